/** Implements the part of Grafana's API for folders that Terraform uses. Folders contain rules and other folders. */
import { fieldAt } from '@tocsin/config-files';
import { AppError, type RuleChange } from '@tocsin/kernel';
import { checkUid } from '@tocsin/scheduler-evaluation';
import { Field } from '@tocsin/settings';
import { compareUtf8 } from '@tocsin/wire';
import { folderKey, keyOf, textOf, type EditedFolder } from '../edited-rules/definition.ts';
import { checkNotProvisioned, grafanaGroups } from './catalogue.ts';
import { foldersOf, lineOf, type Folder } from './folders.ts';
import { currentFolders, newUid } from './grafana-rules-body.ts';
import { changing, READING, type ApiCall, type ApiRoute, type RuleApiDeps } from './route.ts';

const ROOT = '/api/folders';
const PAGES = { limit: 'Folders on a page. Default 1000.', page: 'The first page is 1.' };
/** These are the limits of Grafana. */
const DEPTH_MAX = 8;
const TITLE_CHARS_MAX = 189;

export const folderRoutes: readonly ApiRoute[] = [
  {
    ...READING,
    path: ROOT,
    id: 'getFolders',
    summary: 'The folders at the top, or in a folder',
    query: { parentUid: 'The folders in this one.', ...PAGES },
    answer: (call, deps) => page(call, deps, ({ parentUid }) => parentUid === call.query('parentUid')),
  },
  {
    ...READING,
    path: '/api/search',
    id: 'searchFolders',
    summary: 'Finds folders; there are no dashboards',
    query: {
      query: 'Text in the title.',
      type: 'With `dash-db`, nothing is found.',
      folderUIDs: 'Only in this folder. Repeatable.',
      ...PAGES,
    },
    answer(call, deps) {
      const parents = call.queries('folderUIDs');
      return page(
        call,
        deps,
        ({ parentUid, title }) =>
          call.query('type') !== 'dash-db' &&
          title.toLowerCase().includes(call.query('query').toLowerCase()) &&
          (parents.length === 0 || parents.includes(parentUid)),
      );
    },
  },
  {
    ...READING,
    path: `${ROOT}/{uid}`,
    id: 'getFolder',
    summary: 'One folder',
    answer: (call, deps) => shown(found(call.part('uid'), deps)),
  },
  {
    method: 'POST',
    path: ROOT,
    ...changing('folder.save'),
    id: 'postFolder',
    summary: 'Creates a folder',
    body: 'title, and optionally uid and parentUid.',
    status: 200,
    answer(call, deps) {
      const given = readFolder(call);
      const uid = checkUid(given.uid === '' ? newUid(deps) : given.uid, 'uid');
      return save(call, uid, deps, () => {
        if (deps.edited.textOf(folderKey(uid)) !== undefined)
          throw new AppError('conflict', `a folder with uid ${JSON.stringify(uid)} already exists`);
        const parents =
          given.parentUid === '' ? [] : lineOf(found(given.parentUid, deps).uid, currentFolders(deps));
        if (parents.length >= DEPTH_MAX || parents.some((parent) => parent.uid === uid))
          throw AppError.invalid(
            `parentUid: expected another folder at most ${DEPTH_MAX - 1} levels deep, found ${JSON.stringify(given.parentUid)}`,
          );
        return { ...given, uid };
      });
    },
  },
  {
    method: 'PUT',
    path: `${ROOT}/{uid}`,
    ...changing('folder.save'),
    id: 'putFolder',
    summary: 'Renames a folder, which changes the label grafana_folder of its alerts',
    body: 'title.',
    status: 200,
    answer(call, deps) {
      const [uid, { title }] = [call.part('uid'), readFolder(call)];
      return save(call, uid, deps, () => ({
        kind: 'folder',
        uid,
        title,
        parentUid: found(uid, deps).parentUid,
      }));
    },
  },
  {
    method: 'DELETE',
    path: `${ROOT}/{uid}`,
    ...changing('folder.delete'),
    id: 'deleteFolder',
    summary: 'Deletes a folder with the folders in it',
    query: { forceDeleteRules: 'true: also deletes their rules. Otherwise there must be none.' },
    status: 200,
    async answer(call, deps) {
      const { title, uid } = found(call.part('uid'), deps);
      await deps.edited.edit(call.user, (book) => {
        const inside = editableTree(uid, currentFolders(deps), deps);
        const rules = book.rules.filter(({ definition }) => inside.has(definition.rule.folderUid));
        if (rules.length > 0 && call.query('forceDeleteRules') !== 'true')
          throw AppError.invalid(
            `folder ${JSON.stringify(title)} contains alert rules; delete them first, or set forceDeleteRules=true`,
          );
        const gone = [
          ...rules.map(({ definition }) => definition),
          ...book.folders.filter((each) => inside.has(each.uid)),
        ];
        return { changes: gone.map((each) => ({ key: keyOf(each), text: undefined })) };
      });
      return { message: 'Folder deleted', title };
    },
  },
];

/** Stores the folder that `plan` returns, together with the new paths of the rules below it. */
async function save(
  call: ApiCall,
  uid: string,
  deps: RuleApiDeps,
  plan: () => EditedFolder,
): Promise<object> {
  await deps.edited.edit(call.user, (book): { readonly changes: readonly RuleChange[] } => {
    const folder = plan();
    const folders = foldersOf(grafanaGroups(deps), [...book.folders, folder]);
    const path = folders.get(uid)?.path;
    if ([...folders.values()].some((each) => each.uid !== uid && each.path === path))
      throw new AppError('conflict', `a folder ${JSON.stringify(path)} already exists`);
    const inside = editableTree(uid, folders, deps);
    const moved = book.rules
      .filter(({ definition }) => inside.has(definition.rule.folderUid))
      .map(({ definition }) => ({
        ...definition,
        folder: folders.get(definition.rule.folderUid)?.path ?? '',
      }));
    const changes = [folder, ...moved].map((each) => ({ key: keyOf(each), text: textOf(each) }));
    return { changes: changes.filter(({ key, text }) => text !== deps.edited.textOf(key)) };
  });
  return shown(found(uid, deps));
}

/** Returns the UIDs of a folder and all below it. Throws AppError `conflict` if they contain rules from files. */
function editableTree(
  uid: string,
  folders: ReadonlyMap<string, Folder>,
  deps: RuleApiDeps,
): ReadonlySet<string> {
  const inside = new Set(
    [...folders.keys()].filter((each) => lineOf(each, folders).some((above) => above.uid === uid)),
  );
  for (const group of grafanaGroups(deps)) if (inside.has(group.folderUid)) checkNotProvisioned(deps, group);
  return inside;
}

function found(uid: string, deps: RuleApiDeps): Folder {
  const folder = currentFolders(deps).get(uid);
  if (folder === undefined)
    throw new AppError('not-found', `there is no folder with uid ${JSON.stringify(uid)}`);
  return folder;
}

const shown = ({ parentUid, title, uid }: Folder): object => ({
  uid,
  title,
  type: 'dash-folder',
  url: '/rules',
  ...(parentUid !== '' && { parentUid, folderUid: parentUid }),
});

function page(call: ApiCall, deps: RuleApiDeps, isWanted: (folder: Folder) => boolean): object {
  const number = (name: string, otherwise: number): number => {
    const text = call.query(name);
    if (/^\d{0,9}$/.test(text)) return Number(text) || otherwise;
    throw AppError.invalid(`${name}: expected a whole number, found ${JSON.stringify(text)}`);
  };
  const limit = number('limit', 1_000);
  const from = (number('page', 1) - 1) * limit;
  return [...currentFolders(deps).values()]
    .filter(isWanted)
    .sort((a, b) => compareUtf8(a.path, b.path))
    .slice(from, from + limit)
    .map(shown);
}

/** Throws AppError `invalid`. */
function readFolder(call: ApiCall): EditedFolder {
  const root = Field.root(call.body());
  const textAt = (name: string): string => fieldAt(root, name)?.string()?.trim() ?? '';
  const folder = {
    kind: 'folder',
    uid: textAt('uid'),
    title: textAt('title'),
    parentUid: textAt('parentUid'),
  } as const;
  root.errors.throwIfAny();
  const { length } = folder.title;
  if (length === 0 || length > TITLE_CHARS_MAX)
    throw AppError.invalid(`title: expected 1 to ${TITLE_CHARS_MAX} characters, found ${length}`);
  return folder;
}
