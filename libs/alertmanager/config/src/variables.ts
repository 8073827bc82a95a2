/**
 * @module alertmanager-config/variables
 *
 * Replaces `${NAME}` with an environment variable in the `global` section and in integrations. `$${NAME}` stands
 * for the literal text.
 *
 * Message texts are not changed. `${POD}` may be part of a command that people should see, and a file of
 * Alertmanager must keep its meaning. Contact points of Grafana are not changed either: provisioning files have
 * their own syntax, and people who edit contact points through the API must not be able to read our environment.
 */
import { SECRET_TOKEN } from '@tocsin/config-files';
import { integrationSchemas, isTextRow, keysOf, type SettingRow, type SettingRows } from '@tocsin/receivers';
import { isNull, type DocEntry, type DocNode, type DocumentErrors } from '@tocsin/settings';

export type Environment = (name: string) => string | undefined;

/** A variable that is not set is reported as an error at its position. `written` gets each text by its result. */
export function withVariables(
  document: DocNode,
  environment: Environment,
  errors: DocumentErrors,
  written?: Map<string, string>,
): DocNode {
  const expanded = (node: DocNode): DocNode => {
    if (node.kind !== 'scalar') return mapChildren(node, ({ value }) => expanded(value), expanded);
    if (!node.text.includes('${')) return node;
    const text = node.text.replace(VARIABLE, (all, dollar: string, name: string) => {
      if (dollar !== '') return all.slice(1);
      const value = environment(name);
      if (value === undefined)
        errors.add(
          node,
          '',
          `the environment variable ${name} is not set; write $\${${name}} for the literal text`,
        );
      return value ?? SECRET_TOKEN;
    });
    written?.set(text, node.text);
    // A variable with the value `null` is still a text.
    return { ...node, text, isPlain: node.isPlain && !isNull({ ...node, text }) };
  };
  const ofRows = (rows: SettingRows, node: DocNode): DocNode =>
    mapChildren(
      node,
      ({ key, value }) => {
        const row = Object.hasOwn(rows, key) ? rows[key] : undefined;
        if (row === undefined)
          return keysOf(rows).includes(key) || key === 'http_config' ? expanded(value) : value;
        if (row.type === 'object' || row.type === 'objects') return ofRows(row.fields, value);
        return isMessage(row) ? value : expanded(value);
      },
      (item) => ofRows(rows, item),
    );
  const ofReceiver = ({ key, value }: DocEntry): DocNode => {
    const schema = key.endsWith(LIST) ? integrationSchemas.get(key.slice(0, -LIST.length)) : undefined;
    return schema === undefined ? value : ofRows(schema.settings, value);
  };
  return mapChildren(document, ({ key, value }) => {
    if (key === 'global') return expanded(value);
    return key === 'receivers'
      ? mapChildren(value, undefined, (receiver) => mapChildren(receiver, ofReceiver))
      : value;
  });
}

const VARIABLE = /(\$?)\$\{([A-Za-z_][A-Za-z0-9_]*)\}/g;
const LIST = '_configs';

const isMessage = (row: SettingRow): boolean =>
  !('isSecret' in row) &&
  (row.type === 'values' || ('template' in row && (!isTextRow(row) || row.type === 'text')));

const unchanged = (node: DocNode): DocNode => node;

function mapChildren(
  node: DocNode,
  ofEntry: (entry: DocEntry) => DocNode = ({ value }) => value,
  ofItem: (item: DocNode) => DocNode = unchanged,
): DocNode {
  if (node.kind === 'list') return { ...node, items: node.items.map(ofItem) };
  if (node.kind === 'scalar') return node;
  return { ...node, entries: node.entries.map((entry) => ({ ...entry, value: ofEntry(entry) })) };
}
