import { join } from 'node:path';
import { AppError, messageOf, type Logger } from '@tocsin/kernel';
import { newUuid } from '@tocsin/runtime';
import { nodeDisk } from '@tocsin/storage';
import { encodeUtf8 } from '@tocsin/wire';

const FILE = 'tocsin.replica-id';

/**
 * The ID of this replica in the database. It is created at the first start and stored in the storage folder. Rejects
 * with AppError `unavailable` if that fails, unless the disk is full, because notifying needs no disk.
 */
export async function keptId(
  storagePath: string,
  logger: Logger,
  disk: typeof nodeDisk = nodeDisk,
): Promise<string> {
  const path = join(storagePath, FILE);
  try {
    await disk.makeFolder(storagePath);
    const known = String((await disk.read(path)) ?? '').trim();
    if (known !== '') return known;
    const fresh = newUuid();
    await disk.replace(path, [encodeUtf8(`${fresh}\n`)]).catch((cause: NodeJS.ErrnoException) => {
      if (cause.code !== 'ENOSPC' && cause.code !== 'EDQUOT') throw cause;
      logger.warn('Cannot store the ID of the replica; the next start creates another one. Free disk space', {
        path,
        err: messageOf(cause),
      });
    });
    return fresh;
  } catch (cause) {
    throw new AppError(
      'unavailable',
      `--storage.path=${storagePath}: cannot store the ID of the replica: ${messageOf(cause)}`,
      { cause },
    );
  }
}
