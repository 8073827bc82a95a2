/**
 * @module runtime/append-file
 *
 * Appends lines to a file. If the file was moved or deleted, for example by log rotation, it is created again
 * without a signal. If it was truncated, writing continues at its new end. If a write fails half-way, for
 * example because the disk is full, the incomplete lines are removed.
 */
import type { Stats } from 'node:fs';
import { open, stat, type FileHandle } from 'node:fs/promises';
import { AppError, messageOf } from '@tocsin/kernel';

interface AppendFile {
  /** Rejects with AppError `unavailable`, which names the path. Then nothing was written. */
  write(lines: string): Promise<void>;
  /** Reopens the file with the next write. */
  renew(): void;
  close(): Promise<void>;
}

/** Opens the file with the first write. Callers must wait for each write before the next one. */
export function appendFile(path: string): AppendFile {
  return new ReopeningFile(path);
}

/** Writes lines to the standard output of this process. */
export function appendStdout(): AppendFile {
  return {
    write: (lines) =>
      new Promise((resolve, reject) => {
        process.stdout.write(lines, (error) => {
          if (error === undefined || error === null) resolve();
          else reject(new AppError('unavailable', `stdout: ${messageOf(error)}`, { cause: error }));
        });
      }),
    renew: () => undefined,
    close: () => Promise.resolve(),
  };
}

class ReopeningFile implements AppendFile {
  readonly #path: string;
  #handle: FileHandle | undefined;
  #isStale = false;

  constructor(path: string) {
    this.#path = path;
  }

  async write(lines: string): Promise<void> {
    try {
      const handle = await this.#current();
      await this.#append(handle, Buffer.from(lines));
    } catch (cause) {
      if (cause instanceof AppError) throw cause;
      throw new AppError('unavailable', `${this.#path}: cannot be written: ${messageOf(cause)}`, { cause });
    }
  }

  renew(): void {
    this.#isStale = true;
  }

  async close(): Promise<void> {
    const handle = this.#handle;
    this.#handle = undefined;
    await handle?.close();
  }

  /** Returns the open file, or opens the path again if it leads to another file now. */
  async #current(): Promise<FileHandle> {
    if (this.#handle !== undefined && (this.#isStale || !(await this.#isStillThere(this.#handle)))) {
      await this.close().catch(() => undefined);
    }
    this.#isStale = false;
    return (this.#handle ??= await open(this.#path, 'a', 0o640));
  }

  async #isStillThere(handle: FileHandle): Promise<boolean> {
    const [ours, named] = await Promise.all([
      handle.stat(),
      stat(this.#path).catch((): Stats | undefined => undefined),
    ]);
    return named !== undefined && named.ino === ours.ino && named.dev === ours.dev;
  }

  async #append(handle: FileHandle, bytes: Buffer): Promise<void> {
    const before = await handle.stat();
    try {
      for (let at = 0; at < bytes.length;) {
        const { bytesWritten } = await handle.write(bytes, at);
        at += bytesWritten;
      }
    } catch (cause) {
      // Pipes and devices cannot be truncated.
      if (before.isFile()) await handle.truncate(before.size).catch(() => undefined);
      throw cause;
    }
  }
}
