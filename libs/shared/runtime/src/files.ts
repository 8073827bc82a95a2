/** Reads text files, with errors that tell operators what is wrong. */
import { closeSync, fstatSync, openSync, readFileSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { AppError, messageOf } from '@tocsin/kernel';
import type { ErrorCode } from '@tocsin/kernel';
import { isUtf8 } from '@tocsin/wire';

const textFileBytesMax: number = 16 * 1024 * 1024;

/**
 * Reads a file in UTF-8, or in UTF-16 if it begins with a byte order mark. Throws AppError `not-found`, `permission`,
 * `limit` or `invalid`, which names the path.
 */
export async function readTextFile(path: string, bytesMax: number = textFileBytesMax): Promise<string> {
  try {
    checkSize(path, (await stat(path)).size, bytesMax);
    return decode(path, await readFile(path), bytesMax);
  } catch (thrown) {
    throw fileError(path, thrown);
  }
}

/** Blocks the process, so use this only at start-up. */
export function readTextFileSync(path: string, bytesMax: number = textFileBytesMax): string {
  let handle: number | undefined;
  try {
    handle = openSync(path, 'r');
    checkSize(path, fstatSync(handle).size, bytesMax);
    return decode(path, readFileSync(handle), bytesMax);
  } catch (thrown) {
    throw fileError(path, thrown);
  } finally {
    if (handle !== undefined) closeSync(handle);
  }
}

function checkSize(path: string, bytes: number, bytesMax: number): void {
  if (bytes > bytesMax)
    throw new AppError('limit', `${path}: ${bytes} bytes; at most ${bytesMax} are allowed`);
}

/** Checks the size again, because pipes and files in /proc report no size before they are read. */
function decode(path: string, bytes: Buffer, bytesMax: number): string {
  checkSize(path, bytes.length, bytesMax);
  // PowerShell writes UTF-16, and Alertmanager accepts configurations in it.
  const [first, second] = bytes;
  const order =
    first === 0xff && second === 0xfe ? 'le' : first === 0xfe && second === 0xff ? 'be' : undefined;
  if (order !== undefined) {
    try {
      return new TextDecoder(`utf-16${order}`, { fatal: true }).decode(bytes);
    } catch {
      throw AppError.invalid(`${path}: is damaged UTF-16 text`);
    }
  }
  if (!isUtf8(bytes)) throw AppError.invalid(`${path}: is not UTF-8 text`);
  return bytes.toString('utf8');
}

const reasons: ReadonlyMap<string, readonly [ErrorCode, string]> = new Map([
  ['ENOENT', ['not-found', 'no such file']],
  ['ENOTDIR', ['not-found', 'a part of the path is not a folder']],
  ['EACCES', ['permission', 'this process may not read it']],
  ['EPERM', ['permission', 'this process may not read it']],
  ['EISDIR', ['invalid', 'is a folder; expected a file']],
]);

function fileError(path: string, thrown: unknown): AppError {
  if (thrown instanceof AppError) return thrown;
  const code = thrown instanceof Error && 'code' in thrown ? String(thrown.code) : '';
  const [kind, why] = reasons.get(code) ?? (['unavailable', messageOf(thrown)] as const);
  return new AppError(kind, `${path}: ${why}`, { cause: thrown });
}
