/**
 * The folders of Grafana rules. A folder exists because it was created through the API, or because it contains rules.
 * Each rule stores the path of its folder, which becomes the label `grafana_folder` of its alerts.
 */
import type { GrafanaGroup } from '@tocsin/scheduler-evaluation';
import type { EditedFolder } from '../edited-rules/definition.ts';

export interface Folder extends Omit<EditedFolder, 'kind'> {
  /** The titles of its parents and its own, separated by slashes. */
  readonly path: string;
}

/** By UID. `stored` replaces the folders of `groups`. */
export function foldersOf(
  groups: readonly GrafanaGroup[],
  stored: readonly EditedFolder[],
): ReadonlyMap<string, Folder> {
  const known = new Map<string, Omit<Folder, 'path'>>([
    ...groups.map(({ folder: title, folderUid: uid }) => [uid, { uid, title, parentUid: '' }] as const),
    ...stored.map((folder) => [folder.uid, folder] as const),
  ]);
  const pathOf = (uid: string): string =>
    lineOf(uid, known)
      .map(({ title }) => title)
      .join('/');
  return new Map(
    [...known].map(([uid, { parentUid, title }]) => [uid, { uid, title, parentUid, path: pathOf(uid) }]),
  );
}

/** Returns the parents of a folder from the top, followed by the folder. Empty for an unknown UID. */
export function lineOf<F extends Omit<Folder, 'path'>>(
  uid: string,
  folders: ReadonlyMap<string, F>,
): readonly F[] {
  const line: F[] = [];
  for (
    let each = folders.get(uid);
    each !== undefined && !line.includes(each);
    each = folders.get(each.parentUid)
  )
    line.unshift(each);
  return line;
}
