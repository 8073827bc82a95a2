/**
 * The sections and variables of the files in Grafana's folder `provisioning/alerting`. The scheduler reads the rules in
 * them, and the alertmanager reads the rest.
 */
import { messageOf } from '@tocsin/kernel';
import {
  expandVariables,
  Field,
  type DocumentErrors,
  type DocEntry,
  type DocNode,
  type JsonValue,
  type DocumentError,
  type VariableLookup,
} from '@tocsin/settings';
import { fieldAt } from './fields.ts';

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

/** `owner` is an object of a file whose variables need not be replaced yet. */
export function orgIdOf(owner: Field, variables: VariableLookup): number {
  const field = fieldAt(owner, 'orgId');
  if (field?.node.kind !== 'scalar') return 1;
  const id = new Field(interpolated(field.node, 'orgId', variables, owner.errors), field.path, owner.errors);
  return id.isNull || id.string() === '' ? 1 : Math.max(id.integer() ?? 1, 1);
}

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

export const withValues = (node: DocNode, valueOf: (entry: DocEntry) => DocNode): DocNode =>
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
export function escaped(value: JsonValue, path: string): JsonValue {
  if (LITERAL.has(path)) return value;
  if (typeof value === 'string') return value.replaceAll('$', '$$$$');
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return (value as readonly JsonValue[]).map((item) => escaped(item, path));
  return Object.fromEntries(
    Object.entries(value).map(([key, each]) => [key, escaped(each, below(path, key))]),
  );
}
