/**
 * @module evaluation/grafana/provisioning-file
 *
 * Reads the rules in files from the folder `provisioning/alerting` of Grafana (conformance/spec/rules.md 1.7). Other
 * sections, such as contact points, are read by the alertmanager.
 */
import { messageOf } from '@tocsin/kernel';
import { expandVariables, Field, DocumentErrors } from '@tocsin/settings';
import type { DocEntry, DocNode, JsonValue, DocumentError, VariableLookup } from '@tocsin/settings';
import type { GrafanaGroup } from './rule.ts';
import { encodeGrafanaGroup } from './rule-encoder.ts';
import { decodeGrafanaGroup, fieldAt, folderUidOf } from './rule-decoder.ts';

export interface ProvisionedRules {
  readonly groups: readonly (GrafanaGroup & { readonly orgId: number })[];
  readonly deleted: readonly { readonly orgId: number; readonly uid: string }[];
  /** Groups and rules with errors are left out. */
  readonly errors: readonly DocumentError[];
  /** UIDs of the rules that were left out. */
  readonly brokenUids: ReadonlySet<string>;
  /** Groups that were left out, as `folder UID;name`. */
  readonly brokenGroups: ReadonlySet<string>;
  readonly warnings: readonly DocumentError[];
}

const SECTIONS: readonly string[] = [
  ['apiVersion', 'groups', 'deleteRules', 'contactPoints', 'deleteContactPoints', 'policies'],
  ['resetPolicies', 'muteTimes', 'deleteMuteTimes', 'templates', 'deleteTemplates'],
  ['inhibitionRules', 'deleteInhibitionRules'],
].flat();

/** Grafana needs no `apiVersion`, and Prometheus has `groups` and Alertmanager `templates`, too. */
export function isProvisioningFile(root: DocNode): boolean {
  const entriesOf = (node: DocNode): readonly DocEntry[] => (node.kind === 'map' ? node.entries : []);
  const inItems = ({ value }: DocEntry): readonly DocEntry[] =>
    value.kind === 'list' ? value.items.flatMap(entriesOf) : [];
  return entriesOf(root).some((section) => {
    if (section.key === 'templates') return inItems(section).length > 0;
    if (section.key !== 'groups') return SECTIONS.includes(section.key);
    return inItems(section).some(
      (field) => field.key === 'folder' || inItems(field).some(({ key }) => key === 'condition'),
    );
  });
}

/** Finds the sections that neither the scheduler nor the alertmanager reads. */
export function unknownSections(file: Field): readonly DocumentError[] {
  if (file.entries() === undefined) return [];
  for (const name of SECTIONS) file.at(name);
  return file.unread();
}

/** Never throws. */
export function decodeProvisioningFile(root: DocNode, variables: VariableLookup): ProvisionedRules {
  const errors = new DocumentErrors();
  const warnings = new DocumentErrors();
  const brokenUids = new Set<string>();
  const brokenGroups = new Set<string>();
  const file = Field.root(root, errors);
  const expanded = ({ node, path }: Field, section: string): Field =>
    new Field(interpolated(node, section, variables, errors), path, errors);
  // Rules are expanded one by one, so that an error concerns only one of them.
  const expandedExceptRules = ({ key, value }: DocEntry): DocNode =>
    key === 'rules' ? value : interpolated(value, `groups.${key}`, variables, errors);
  warnings.list.push(...unknownSections(file));
  const groups = (fieldAt(file, 'groups')?.items() ?? []).flatMap((given) => {
    const each = new Field(withValues(given.node, expandedExceptRules), given.path, errors);
    const folder = fieldAt(each, 'folder');
    const path = folder?.string() ?? '';
    const hasFolder = path.trim() !== '';
    if (!hasFolder) (folder ?? each).fail('expected a folder that is not empty');
    // The decoder reports the fields that have not been read by then.
    each.at('orgId');
    const group = decodeGrafanaGroup(each, path, {
      format: 'file',
      folderUid: folderUidOf(path),
      warnings,
      brokenUids,
      expand: (rule) => expanded(rule, 'groups.rules'),
    });
    if (group === undefined)
      brokenGroups.add(`${folderUidOf(path)};${fieldAt(each, 'name')?.string() ?? ''}`);
    return group === undefined || !hasFolder ? [] : [{ ...group, orgId: orgIdOf(each, variables) }];
  });
  const deleted = (fieldAt(file, 'deleteRules')?.items() ?? []).map((each) => {
    const orgId = orgIdOf(each, variables);
    const uid = each.at('uid');
    warnings.list.push(...each.unread());
    return { orgId, uid: (uid && expanded(uid, 'deleteRules.uid').string()) ?? '' };
  });
  return { groups, deleted, errors: errors.list, warnings: warnings.list, brokenUids, brokenGroups };
}

/** `owner` is an object of a file whose variables need not be replaced yet. */
export function orgIdOf(owner: Field, variables: VariableLookup): number {
  const field = fieldAt(owner, 'orgId');
  if (field?.node.kind !== 'scalar') return 1;
  const id = new Field(interpolated(field.node, 'orgId', variables, owner.errors), field.path, owner.errors);
  return id.isNull || id.string() === '' ? 1 : Math.max(id.integer() ?? 1, 1);
}

/** Creates a provisioning file from groups. Reading it gives the same groups again. */
export const encodeProvisioningFile = (
  groups: readonly GrafanaGroup[],
): { readonly [key: string]: JsonValue } => ({
  apiVersion: 1,
  groups: groups.map((group) => escaped(encodeGrafanaGroup(group, 'file'), 'groups')),
});

/** In these parts of a file `$` has no special meaning, because templates and queries contain it. */
const LITERAL: ReadonlySet<string> = new Set([
  'groups.rules.annotations',
  'groups.rules.data.model',
  'templates.name',
  'templates.template',
  'muteTimes.name',
  'muteTimes.time_intervals',
]);

/**
 * Replaces variables where Grafana does. `path` is the path of `node` in the file, made of the keys of maps:
 * `groups.rules`.
 */
export function interpolated(
  node: DocNode,
  path: string,
  variables: VariableLookup,
  errors: DocumentErrors,
): DocNode {
  if (LITERAL.has(path)) return node;
  const each = (inner: DocNode, at: string): DocNode => interpolated(inner, at, variables, errors);
  if (node.kind === 'list') return { ...node, items: node.items.map((item) => each(item, path)) };
  if (node.kind === 'map') return withValues(node, ({ key, value }) => each(value, below(path, key)));
  if (!node.text.includes('$')) return node;
  try {
    return { ...node, text: interpolate(node.text, variables) };
  } catch (cause) {
    errors.add(node, '', messageOf(cause));
    return node;
  }
}

const withValues = (node: DocNode, valueOf: (entry: DocEntry) => DocNode): DocNode =>
  node.kind === 'map'
    ? { ...node, entries: node.entries.map((entry) => ({ ...entry, value: valueOf(entry) })) }
    : node;

const below = (path: string, key: string): string => (path === '' ? key : `${path}.${key}`);

/**
 * `$$` stands for a literal `$`, and `$NAME` for `${NAME}`. Grafana also removes the special variables of a shell, such
 * as `$1` and `$?`.
 */
const interpolate = (text: string, variables: VariableLookup): string =>
  text
    .split('$$')
    .map((part) =>
      part.replaceAll(/\$(?!__[a-z]+\{)([A-Za-z_]\w*|[\d*#@!?-])/g, (_, name: string) => `\${${name}}`),
    )
    .map((part) => expandVariables(part, variables))
    .join('$');

/** The reverse of `interpolated`. */
function escaped(value: JsonValue, path: string): JsonValue {
  if (LITERAL.has(path)) return value;
  if (typeof value === 'string') return value.replaceAll('$', '$$$$');
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return (value as readonly JsonValue[]).map((item) => escaped(item, path));
  return Object.fromEntries(
    Object.entries(value).map(([key, each]) => [key, escaped(each, below(path, key))]),
  );
}
