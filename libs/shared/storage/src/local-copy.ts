/** The file in which a replica keeps what was edited through the APIs, so that it can start without the database. */
import { join } from 'node:path';
import type { LocalCopy } from '@tocsin/kernel';
import { nodeDisk } from './disk.ts';

export function localCopy(folder: string, name: string): LocalCopy {
  const path = join(folder, name);
  return {
    read: async () => (await nodeDisk.read(path))?.toString(),
    async write(content) {
      await nodeDisk.makeFolder(folder);
      await nodeDisk.replace(path, [Buffer.from(content)]);
    },
  };
}
