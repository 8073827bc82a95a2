/**
 * The few operations that the file stores need from a disk. Each of them happens completely or not at all.
 * Tests replace this port to fill the disk or to cut the power between any two operations.
 */
import {
  chmod,
  constants,
  copyFile,
  mkdir,
  open,
  readFile,
  readdir,
  rename,
  rm,
  stat,
  statfs,
} from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { AppError, messageOf } from '@tocsin/kernel';
import { syncFolder } from '@tocsin/runtime';

export interface Disk {
  makeFolder(path: string): Promise<void>;
  /** The files of a folder, in any order. */
  list(path: string): Promise<readonly { readonly name: string; readonly bytes: number }[]>;
  /** The share of the file system of `path` that this process may still use: 0 when it is full, 1 when it is empty. */
  freeShare(path: string): Promise<number>;
  /** Undefined when there is no such file. */
  read(path: string): Promise<Buffer | undefined>;
  /** Reads `length` bytes from the position `from`, or fewer if the file ends. Undefined when there is no such file. */
  readPart(path: string, from: number, length: number): Promise<Buffer | undefined>;
  /**
   * Opens a file to append after its first `length` bytes, and cuts off the rest. Creates the file if it is
   * missing.
   */
  openAt(path: string, length: number): Promise<DiskFile>;
  /**
   * Atomic: after a crash, the file has either its old or its new content. Returns the new size in bytes.
   */
  replace(path: string, chunks: Iterable<Uint8Array>): Promise<number>;
  keepCopy(path: string, as: string): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  /** Does nothing when there is no such file. */
  remove(path: string): Promise<void>;
}

export interface DiskFile {
  /**
   * Resolves when the bytes are on the disk. After a rejection the end of the file is undefined: reopen it.
   */
  append(bytes: Uint8Array): Promise<void>;
  close(): Promise<void>;
}

/** Alerts and silences are confidential, so other users of the machine must not read them. */
const FILE_MODE = 0o600;
const FOLDER_MODE = 0o700;

/**
 * A full or read-only disk and missing permissions can be fixed while the process runs, so they are
 * `unavailable`.
 */
export const diskError = (doing: string, cause: unknown): AppError =>
  cause instanceof AppError ? cause : new AppError('unavailable', `${doing}: ${messageOf(cause)}`, { cause });

export const nodeDisk: Disk = {
  makeFolder: async (path) => {
    // The parent folder keeps default permissions, because services of other users may have their folders
    // there.
    await mkdir(dirname(path), { recursive: true });
    await mkdir(path, { recursive: true, mode: FOLDER_MODE });
  },
  list: async (path) => {
    const names = await readdir(path);
    return Promise.all(names.map(async (name) => ({ name, bytes: (await stat(join(path, name))).size })));
  },
  freeShare: async (path) => {
    const { bavail, blocks } = await statfs(path);
    return blocks === 0 ? 1 : bavail / blocks;
  },
  read: async (path) => {
    try {
      return await readFile(path);
    } catch (cause) {
      if (isAbsent(cause)) return undefined;
      throw cause;
    }
  },
  readPart,
  openAt,
  replace,
  keepCopy: async (path, as) => {
    await copyFile(path, as, constants.COPYFILE_FICLONE);
    await chmod(as, FILE_MODE);
  },
  rename: async (from, to) => {
    await rename(from, to);
    await syncFolder(dirname(to));
  },
  remove: async (path) => {
    await rm(path, { force: true });
    await syncFolder(dirname(path));
  },
};

/** Opens a file that only its owner can read, even if Alertmanager created it differently. */
async function openPrivate(path: string, flags: string | number): Promise<FileHandle> {
  const handle = await open(path, flags, FILE_MODE);
  // Only the owner may change the mode. If we are not the owner but can write, we continue anyway.
  await handle.chmod(FILE_MODE).catch(() => undefined);
  return handle;
}

async function readPart(path: string, from: number, length: number): Promise<Buffer | undefined> {
  const handle = await open(path, 'r').catch((cause: unknown) => {
    if (!isAbsent(cause)) throw cause;
  });
  if (handle === undefined) return undefined;
  try {
    const part = Buffer.allocUnsafe(Math.max(0, Math.min(length, (await handle.stat()).size - from)));
    for (let done = 0; done < part.length;) {
      const { bytesRead } = await handle.read(part, done, part.length - done, from + done);
      if (bytesRead === 0) return part.subarray(0, done);
      done += bytesRead;
    }
    return part;
  } finally {
    await handle.close();
  }
}

async function openAt(path: string, length: number): Promise<DiskFile> {
  const handle = await openPrivate(path, constants.O_RDWR | constants.O_CREAT);
  try {
    await handle.truncate(length);
    await syncFolder(dirname(path));
  } catch (cause) {
    await handle.close();
    throw cause;
  }
  let end = length;
  return {
    async append(bytes) {
      await writeAll(handle, bytes, end);
      await handle.datasync();
      end += bytes.length;
    },
    close: () => handle.close(),
  };
}

async function replace(path: string, chunks: Iterable<Uint8Array>): Promise<number> {
  const temporary = `${path}.tmp`;
  let size = 0;
  try {
    const handle = await openPrivate(temporary, 'w');
    try {
      for (const chunk of chunks) {
        await writeAll(handle, chunk, size);
        size += chunk.length;
      }
      await handle.sync();
    } finally {
      await handle.close();
    }
    await rename(temporary, path);
  } catch (cause) {
    await rm(temporary, { force: true }).catch(() => undefined);
    throw cause;
  }
  await syncFolder(dirname(path));
  return size;
}

async function writeAll(handle: FileHandle, bytes: Uint8Array, position: number): Promise<void> {
  for (let done = 0; done < bytes.length;) {
    const { bytesWritten } = await handle.write(bytes, done, bytes.length - done, position + done);
    done += bytesWritten;
  }
}

const codeOf = (cause: unknown): unknown =>
  cause instanceof Error && 'code' in cause ? cause.code : undefined;
export const isAbsent = (cause: unknown): boolean => codeOf(cause) === 'ENOENT';
