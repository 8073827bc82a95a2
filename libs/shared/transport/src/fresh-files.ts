/**
 * @module transport/fresh-files
 *
 * A value that is read from files which may change while the process runs, such as certificates and keys.
 * When the value is needed, the files are checked again, at most once per second. While they are invalid, the
 * last valid value stays in use, because a half-written renewal must not disconnect a replica.
 */
import { stat } from 'node:fs/promises';
import { AppError, messageOf, type Logger } from '@tocsin/kernel';
import { readTextFile } from '@tocsin/runtime';

const CHECK_INTERVAL_MS = 1_000;

interface FreshFilesOptions<T> {
  /** Names the files in log lines, for example "cluster secret". */
  readonly what: string;
  /** The flag that names `path`. Errors begin with both. */
  readonly flag: string;
  readonly path: string;
  /** Gets the text of `path`. It adds the paths of further files that it reads to `files`. */
  readonly read: (text: string, files: string[]) => T | Promise<T>;
  readonly logger: Logger;
  /** The minimum time between two checks. Default: 1000. */
  readonly checkIntervalMs?: number;
}

interface Loaded<T> {
  readonly value: T;
  readonly files: readonly string[];
}

export class FreshFiles<T> {
  readonly #options: FreshFilesOptions<T>;
  #value: T;
  #files: readonly string[];
  #signatures = '';
  #checkedAt = 0;
  #checking: Promise<void> | undefined;
  #loggedError: string | undefined;

  private constructor(options: FreshFilesOptions<T>, first: Loaded<T>) {
    this.#options = options;
    this.#value = first.value;
    this.#files = first.files;
  }

  /** Rejects with AppError `invalid`, which names the flag and the file. */
  static async open<T>(options: FreshFilesOptions<T>): Promise<FreshFiles<T>> {
    return new FreshFiles(options, await load(options));
  }

  /** The last known value, without checking the files. */
  get value(): T {
    return this.#value;
  }

  /** Checks the files if necessary and returns the newest valid value. Never rejects. */
  async latest(): Promise<T> {
    const { checkIntervalMs = CHECK_INTERVAL_MS } = this.#options;
    if (this.#checking === undefined && performance.now() - this.#checkedAt >= checkIntervalMs)
      this.#checking = this.#check().finally(() => {
        this.#checkedAt = performance.now();
        this.#checking = undefined;
      });
    await this.#checking;
    return this.#value;
  }

  async #check(): Promise<void> {
    const { logger, what } = this.#options;
    // Signatures are taken before reading, so that the next check notices files that change meanwhile.
    const signatures = await signaturesOf(this.#files);
    if (signatures === this.#signatures) return;
    const isFirst = this.#signatures === '';
    try {
      const { value, files } = await load(this.#options);
      this.#signatures = files.join() === this.#files.join() ? signatures : '';
      this.#value = value;
      this.#files = files;
      if (!isFirst || this.#loggedError !== undefined)
        logger.info(`Read the ${what} again`, { files: files.join() });
      this.#loggedError = undefined;
    } catch (cause) {
      const err = messageOf(cause);
      if (err !== this.#loggedError)
        logger.error(`Cannot use the changed ${what}; keeping the last valid version. Fix the files`, {
          err,
        });
      this.#loggedError = err;
    }
  }
}

async function load<T>({ flag, path, read }: FreshFilesOptions<T>): Promise<Loaded<T>> {
  const files = [path];
  try {
    return { value: await read(await readTextFile(path), files), files };
  } catch (cause) {
    throw AppError.invalid(`${flag}: ${path}: ${messageOf(cause)}`);
  }
}

/** Returns a text that changes whenever one of the files changes. */
export const signaturesOf = async (paths: readonly string[]): Promise<string> =>
  (await Promise.all(paths.map(signature))).join();

async function signature(path: string): Promise<string> {
  try {
    const { ino, size, mtimeNs, ctimeNs } = await stat(path, { bigint: true });
    return `${ino}:${size}:${mtimeNs}:${ctimeNs}`;
  } catch (cause) {
    return messageOf(cause);
  }
}
