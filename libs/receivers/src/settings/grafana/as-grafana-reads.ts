/**
 * Prepares the settings of a contact point in the same way as Grafana: names and words may differ in upper and lower
 * case, numbers and booleans may be strings, empty strings count as missing, and unknown settings are ignored. After
 * that, the common code can read them.
 */
import { HARMLESS_FIELDS, scalarAt } from '@tocsin/config-files';
import { goQuote } from '@tocsin/model';
import { Field, jsonOf, type DocEntry, type DocNode, type Position } from '@tocsin/settings';
import type { SettingRow, SettingRows } from '../setting-rows.ts';

/** Adds a warning for every setting that is ignored. */
export const normalizeSettings = (rows: SettingRows, field: Field, warnings: string[]): Field =>
  new Field(objectNode(rows, field.node, field.path, warnings), field.path, field.errors);

/** Returns the setting that Grafana finds under this name. */
export function settingName(rows: SettingRows, written: string): string | undefined {
  if (Object.hasOwn(rows, written)) return written;
  const lowerCase = written.toLowerCase();
  return Object.keys(rows).find((name) => name.toLowerCase() === lowerCase);
}

function objectNode(rows: SettingRows, node: DocNode, path: string, warnings: string[]): DocNode {
  if (node.kind !== 'map') return node;
  const written = new Set(node.entries.map(({ key }) => key));
  const entries = node.entries.flatMap((entry) => {
    const name = settingName(rows, entry.key) ?? '';
    if (name !== entry.key && written.has(name)) {
      warnings.push(
        `${placeOf(entry)}${path}: setting ${goQuote(entry.key)} has no effect, because ${name} is set`,
      );
      return [];
    }
    const row = Object.hasOwn(rows, name) ? rows[name] : undefined;
    const isEmpty = entry.value.kind === 'scalar' && entry.value.text === '';
    if (row === undefined && !isEmpty && !hasHarmlessValue(entry))
      warnings.push(`${placeOf(entry)}${path}: setting ${goQuote(entry.key)} is unknown and has no effect`);
    if (row === undefined || isEmpty) return [];
    return [{ ...entry, key: name, value: valueNode(row, entry.value, `${path}.${name}`, warnings) }];
  });
  return { ...node, entries };
}

const hasHarmlessValue = ({ key, value }: DocEntry): boolean =>
  value.kind === 'scalar' && Object.hasOwn(HARMLESS_FIELDS.integrationSettings, `${key}=${value.text}`);

export const placeOf = ({ file, line }: Position): string => (file === undefined ? '' : `${file}:${line}: `);

function valueNode(row: SettingRow, node: DocNode, path: string, warnings: string[]): DocNode {
  if (row.type === 'object') return objectNode(row.fields, node, path, warnings);
  if (row.type === 'objects' && node.kind === 'list') {
    const items = node.items.map((item, index) =>
      objectNode(row.fields, item, `${path}[${index}]`, warnings),
    );
    return { ...node, items };
  }
  if (row.type === 'map' && row.isJson === true && node.kind === 'map')
    return { ...node, entries: node.entries.map((entry) => ({ ...entry, value: asJsonText(entry.value) })) };
  if (row.type === 'word' && node.kind === 'scalar') {
    const text = row.words.find((word) => word.toLowerCase() === node.text.toLowerCase());
    return text === undefined ? node : { ...node, text };
  }
  return row.type === 'bool' || row.type === 'integer' ? unquoted(node) : node;
}

const asJsonText = (node: DocNode): DocNode =>
  node.kind === 'scalar' ? node : scalarAt(node, JSON.stringify(jsonOf(node)));

/** Lets a string be read as a number or boolean. */
export const unquoted = (node: DocNode): DocNode =>
  node.kind === 'scalar' ? { ...node, text: node.text.trim(), isPlain: true } : node;

/** Inserts secure settings into the others. `tlsConfig.clientKey` is the setting `clientKey` in `tlsConfig`. */
export function withSecureSettings(settings: Field, secure: Field | undefined): Field {
  const given = secure?.entries() ?? [];
  const node = given.reduce(
    (merged, [path, { node: value }]) =>
      value.kind === 'scalar' && value.text === '' ? merged : placed(merged, path.split('.'), value),
    settings.node,
  );
  return new Field(node, settings.path, settings.errors);
}

function placed(node: DocNode, [name = '', ...inner]: readonly string[], value: DocNode): DocNode {
  const { line, column } = value;
  const entries = node.kind === 'map' ? node.entries : [];
  const there = entries.find(({ key }) => key === name);
  const empty: DocNode = { kind: 'map', entries: [], line, column };
  const entry = {
    key: name,
    line,
    column,
    value: inner.length === 0 ? value : placed(there?.value ?? empty, inner, value),
  };
  const others = entries.filter((each) => each !== there);
  return { ...node, kind: 'map', entries: [...others, entry] };
}
