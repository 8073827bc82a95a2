/** Finds Grafana's provisioning files for alerting and data sources. */
import { readdir, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { compareUtf8 } from '@tocsin/wire';

/**
 * Returns all .yaml, .yml and .json files in `folder` and its subfolders, sorted. `folder` is either the
 * folder `alerting` or its parent. Rejects when a folder cannot be read.
 */
export async function provisioningFilesIn(folder: string): Promise<readonly string[]> {
  const inner = join(folder, 'alerting');
  return filesBelow((await isFolder(inner)) ? inner : folder);
}

/** Returns the files in the folder `datasources`, which is beside or below `folder`. Empty if there is none. */
export async function dataSourceFilesIn(folder: string): Promise<readonly string[]> {
  for (const parent of [folder, dirname(folder)]) {
    const found = join(parent, 'datasources');
    if (await isFolder(found)) return filesBelow(found);
  }
  return [];
}

export const isFolder = (path: string): Promise<boolean> =>
  stat(path).then(
    (found) => found.isDirectory(),
    () => false,
  );

/**
 * Ignores names that start with a dot, because Kubernetes uses them for the versions of a mounted ConfigMap.
 */
async function filesBelow(folder: string): Promise<readonly string[]> {
  const names = (await readdir(folder)).filter((name) => !name.startsWith('.')).sort(compareUtf8);
  const found = await Promise.all(
    names.map(async (name) => {
      const path = join(folder, name);
      if ((await stat(path)).isDirectory()) return filesBelow(path);
      return /\.(ya?ml|json)$/.test(name) ? [path] : [];
    }),
  );
  return found.flat();
}
