import { link, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { AppError, messageOf } from '@tocsin/kernel';

/**
 * Creates a file that only its owner can read, and its folder. Returns false, and changes nothing, if the file already
 * exists. The file appears with its complete content, even for programs that wait for it. Throws an AppError
 * that names the path.
 */
export async function createPrivateFile(path: string, text: string): Promise<boolean> {
  let folder: string | undefined;
  try {
    await mkdir(dirname(path), { recursive: true });
    folder = await mkdtemp(join(dirname(path), '.new-'));
    const whole = join(folder, 'file');
    await writeFile(whole, text, { mode: 0o600 });
    await link(whole, path);
    return true;
  } catch (cause) {
    if (folder !== undefined && cause instanceof Error && 'code' in cause && cause.code === 'EEXIST')
      return false;
    throw new AppError('unavailable', `${path}: cannot be created: ${messageOf(cause)}`, { cause });
  } finally {
    if (folder !== undefined) await rm(folder, { recursive: true });
  }
}
