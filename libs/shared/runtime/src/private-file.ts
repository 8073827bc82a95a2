import { link, mkdir, mkdtemp, open, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { AppError, messageOf } from '@tocsin/kernel';

/**
 * Creates a file that only its owner can read, and its folder. Returns false, and changes nothing, if the file already
 * exists. The file appears with its complete content, even for programs that wait for it, and survives a
 * power cut. Throws an AppError that names the path.
 */
export async function createPrivateFile(path: string, text: string): Promise<boolean> {
  let folder: string | undefined;
  try {
    await mkdir(dirname(path), { recursive: true });
    folder = await mkdtemp(join(dirname(path), '.new-'));
    const whole = join(folder, 'file');
    await writeFile(whole, text, { mode: 0o600, flush: true });
    await link(whole, path);
    await syncFolder(dirname(path));
    return true;
  } catch (cause) {
    if (folder !== undefined && cause instanceof Error && 'code' in cause && cause.code === 'EEXIST')
      return false;
    throw new AppError('unavailable', `${path}: cannot be created: ${messageOf(cause)}`, { cause });
  } finally {
    if (folder !== undefined) await rm(folder, { recursive: true });
  }
}

/** Without this, a new file name may be lost in a power cut. File systems that reject it do not need it. */
export async function syncFolder(path: string): Promise<void> {
  const folder = await open(path, 'r').catch(() => undefined);
  try {
    await folder?.sync();
  } catch (cause) {
    const { code = '' } = cause as NodeJS.ErrnoException;
    if (!['EINVAL', 'EPERM', 'ENOTSUP', 'EISDIR'].includes(code)) throw cause;
  } finally {
    await folder?.close();
  }
}
