/**
 * PostgreSQL refuses to run as root. So if this process runs as root, the server runs as another user of
 * this machine, who needs access to its programs and data. Otherwise it runs as the current user.
 */
import { chown, lchown, readFile, readdir, realpath, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { AppError } from '@tocsin/kernel';

export interface ServerAccount {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
}

/**
 * The users to try, in this order. PostgreSQL looks up its user name at the start, so a uid without a name
 * would not work.
 */
const accountNames = ['postgres', 'nobody'];

/**
 * Returns undefined when the server can run as the current user. Rejects with AppError `precondition` when
 * root finds no suitable user.
 */
export async function serverAccount(passwdFile = '/etc/passwd'): Promise<ServerAccount | undefined> {
  if (process.getuid?.() !== 0) return undefined;
  const passwd = await readFile(passwdFile, 'utf8').catch(() => '');
  for (const wanted of accountNames) {
    for (const line of passwd.split('\n')) {
      const [name, , uid, gid] = line.split(':');
      if (name === wanted && Number(uid) > 0) return { name, uid: Number(uid), gid: Number(gid) };
    }
  }
  throw new AppError(
    'precondition',
    `PostgreSQL cannot run as root, and ${passwdFile} has neither of the users ${accountNames.join(', ')}: ` +
      'create one (a uid alone is not enough), run as another user, or set --database.url=postgres://…',
  );
}

/**
 * Returns the first folder on the way to `path` that the account may not enter. This may be `path` itself.
 */
export async function inaccessibleFolder(
  path: string,
  account: Pick<ServerAccount, 'uid' | 'gid'>,
): Promise<string | undefined> {
  const folders: string[] = [];
  for (let folder = await realpath(path); ; folder = dirname(folder)) {
    folders.unshift(folder);
    if (folder === dirname(folder)) break;
  }
  for (const folder of folders) {
    const { gid, mode, uid } = await stat(folder);
    const bit = uid === account.uid ? 0o100 : gid === account.gid ? 0o010 : 0o001;
    if ((mode & bit) === 0) return folder;
  }
  return undefined;
}

/** Makes the account the owner of a folder and everything in it, if it is not already. */
export async function changeOwner(path: string, account: ServerAccount): Promise<void> {
  const { uid } = await stat(path);
  if (uid === account.uid) return;
  for (const entry of await readdir(path, { withFileTypes: true, recursive: true })) {
    await lchown(join(entry.parentPath, entry.name), account.uid, account.gid);
  }
  // The folder itself comes last, so that the next start continues an interrupted run.
  await chown(path, account.uid, account.gid);
}
