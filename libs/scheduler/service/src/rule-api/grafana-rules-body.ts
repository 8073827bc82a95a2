/** Reads rules and groups from requests to Grafana's APIs. */
import { fieldAt } from '@tocsin/config-files';
import { AppError } from '@tocsin/kernel';
import { decodeGrafanaGroup, decodeGrafanaRule, checkUid } from '@tocsin/scheduler-evaluation';
import type { GrafanaGroup, GrafanaRule, RuleFormat } from '@tocsin/scheduler-evaluation';
import { Field } from '@tocsin/settings';
import type { DocNode } from '@tocsin/settings';
import { grafanaGroups } from './catalogue.ts';
import { foldersOf, type Folder } from './folders.ts';
import type { RuleApiDeps } from './route.ts';

const NEW_UID_BYTES = 9;
const UID_DIGITS = 'abcdefghijklmnopqrstuvwxyz0123456789';

interface GroupBody {
  readonly group: GrafanaGroup;
  /** The versions that the caller has seen, by UID. */
  readonly known: ReadonlyMap<string, number>;
}

export const currentFolders = (deps: RuleApiDeps): ReadonlyMap<string, Folder> =>
  foldersOf(grafanaGroups(deps), deps.edited.book.folders);

/** Returns the path of a folder. A rule can create its folder, whose UID then also serves as the path. */
export const folderOf = (deps: RuleApiDeps, folderUid: string): string =>
  currentFolders(deps).get(folderUid)?.path ?? folderUid;

export const newUid = ({ random }: Pick<RuleApiDeps, 'random'>): string =>
  [...random.bytes(NEW_UID_BYTES * 2)].map((byte) => UID_DIGITS[byte % UID_DIGITS.length]).join('');

/** Throws AppError `invalid`, which lists all errors. */
export function readGroup(
  body: DocNode,
  folderUid: string,
  format: RuleFormat,
  deps: RuleApiDeps,
): GroupBody {
  const field = Field.root(body);
  const known = new Map<string, number>();
  const group = decodeGrafanaGroup(field, folderOf(deps, folderUid), decodingOf(folderUid, format, deps));
  field.errors.throwIfAny();
  if (group === undefined) throw AppError.invalid('expected a group');
  for (const [index, each] of (fieldAt(field, 'rules')?.items() ?? []).entries()) {
    const version = versionOf(each, format);
    const rule = group.rules[index];
    if (version !== undefined && rule !== undefined) known.set(rule.uid, version);
  }
  return { group, known };
}

export interface RuleBody {
  readonly rule: GrafanaRule;
  /** '' if the body contains none. */
  readonly groupName: string;
  readonly known: ReadonlyMap<string, number>;
}

/**
 * Reads a rule in the format of the provisioning API. If `uid` is not empty, it replaces the one in the body.
 */
export function readRule(body: DocNode, uid: string, deps: RuleApiDeps): RuleBody {
  const field = Field.root(body);
  const textAt = (name: string): string => fieldAt(field, name)?.string() ?? '';
  const folderUid = textAt('folderUID');
  const groupName = textAt('ruleGroup');
  if (folderUid === '') (fieldAt(field, 'folderUID') ?? field).fail('expected a folderUID');
  if (groupName === '') (fieldAt(field, 'ruleGroup') ?? field).fail('expected a ruleGroup');
  const decoding = decodingOf(folderUid, 'provisioning', deps);
  const rule = decodeGrafanaRule(field, uid === '' ? decoding : { ...decoding, newUid: () => uid }, 'rule');
  field.errors.throwIfAny();
  if (rule === undefined) throw AppError.invalid('expected a rule');
  const version = versionOf(field, 'provisioning');
  const named = uid === '' ? rule : { ...rule, uid };
  return { rule: named, groupName, known: new Map(version === undefined ? [] : [[named.uid, version]]) };
}

export function decodingOf(
  folderUid: string,
  format: RuleFormat,
  { edited, random, warnings }: RuleApiDeps,
): Parameters<typeof decodeGrafanaGroup>[2] {
  return {
    format,
    folderUid: checkUid(folderUid, 'folder UID'),
    newUid: () => newUid({ random }),
    warnings,
    ...(format === 'ruler' ? { before: (uid) => edited.book.rule(uid)?.definition.rule } : {}),
  };
}

/** If callers send the version that they have seen, they get an error when there is a newer one. */
function versionOf(rule: Field, format: RuleFormat): number | undefined {
  const field = fieldAt(rule, format === 'ruler' ? 'grafana_alert.version' : 'version');
  return field === undefined || field.isNull ? undefined : field.integer();
}
