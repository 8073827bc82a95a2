/** Replaces the variables of Grafana in Flux queries, and reads answers in annotated CSV. */
import { AppError, parseJson } from '@tocsin/kernel';
import type { SqlColumn } from '@tocsin/kernel';
import { LabelSet } from '@tocsin/model';
import type { GrafanaQuery, Value } from '@tocsin/scheduler-evaluation';
import { formatDuration } from '@tocsin/settings';
import type { Span } from '../data-source.ts';
import { requiredText } from '../query-window.ts';
import { tableValues, withoutNames } from '../table.ts';

interface FluxNames {
  readonly organization: string;
  readonly bucket: string;
}

/** Throws AppError `invalid` if the query is missing. */
export function fluxQuery(query: GrafanaQuery, { from, stepMs, to }: Span, names: FluxNames): string {
  const variables: Readonly<Record<string, string>> = {
    timeRangeStart: new Date(from).toISOString(),
    timeRangeStop: new Date(to).toISOString(),
    windowPeriod: `${stepMs}ms`,
    bucket: JSON.stringify(names.bucket),
    defaultBucket: JSON.stringify(names.bucket),
    organization: JSON.stringify(names.organization),
  };
  return requiredText(query, 'query', 'a Flux query')
    .replace(
      /\bv\.([a-zA-Z]+)/g,
      (all, name: string) => (Object.hasOwn(variables, name) ? variables[name] : undefined) ?? all,
    )
    .replaceAll('$__interval_ms', String(stepMs))
    .replaceAll('$__interval', formatDuration(stepMs));
}

/**
 * A table with a time is a series, and other tables have a number in each row. The labels are the group key and
 * the columns with text.
 * Throws AppError: `invalid` if the server rejected the query, `limit` if the answer is too large.
 */
export function fluxValues(status: number, text: string, what: string, samplesMax: number): readonly Value[] {
  if (status >= 300) throw refusal(status, reasonIn(text), what);
  const tables = tablesIn(cellsIn(text), what);
  if (tables.reduce((sum, { rows }) => sum + rows.length, 0) > samplesMax)
    throw new AppError('limit', `${what}: the answer has more than ${samplesMax} rows`);
  const found = tables.flatMap((table) => valuesOf(table));
  // Grafana leaves these out of the labels, unless they are ordinary columns of a table without a time.
  const isValueKept = tables.every(({ names }) => names.includes('_value'));
  const names = (isValueKept ? ['_measurement', '_field'] : ['_measurement']).filter((name) =>
    tables.every(
      (table) => !table.names.includes(name) || isInGroupKey(table, name) || table.names.includes('_time'),
    ),
  );
  if (found.length === 0) return [{ kind: 'no-data' }];
  return namedAfterFields(found, names) ?? withoutNames(found, names);
}

/** Series that have no labels except `names` get their field as `__name__`, if that tells them apart. */
function namedAfterFields(values: readonly Value[], names: readonly string[]): readonly Value[] | undefined {
  const byField = new Map<string, Value>();
  for (const value of values) {
    if (value.kind !== 'series' || !value.labels.names.every((name) => names.includes(name)))
      return undefined;
    const field = value.labels.get('_field');
    if (field === undefined || byField.has(field)) return undefined;
    byField.set(field, { ...value, labels: LabelSet.of([['__name__', field]]) });
  }
  return [...byField.values()];
}

const refusal = (status: number, reason: string, what: string): AppError =>
  new AppError(
    status >= 500 || status === 429 ? 'unavailable' : 'invalid',
    `${what}: InfluxDB refuses the query: ${reason}`,
  );

function reasonIn(text: string): string {
  const answer = parseJson(text) as { readonly message?: unknown } | null | undefined;
  return answer === undefined || answer === null ? text.trim().slice(0, 200) : String(answer.message);
}

interface Table {
  readonly names: readonly string[];
  readonly types: readonly string[];
  /** `true` for the columns of the group key. */
  readonly groups: readonly string[];
  readonly rows: (readonly string[])[];
}

const isInGroupKey = ({ groups, names }: Table, name: string): boolean =>
  groups[names.indexOf(name)] === 'true';

/** An annotation line or an empty line begins a new header, and the column `table` numbers the tables. */
function tablesIn(lines: readonly (readonly string[])[], what: string): readonly Table[] {
  const tables = new Map<string, Table>();
  let groups: readonly string[] = [];
  let types: readonly string[] = [];
  let defaults: readonly string[] = [];
  let names: readonly string[] | undefined;
  let block = 0;
  for (const line of lines) {
    const [annotation = ''] = line;
    if (annotation.startsWith('#') || line.length <= 1) {
      if (names !== undefined) block++;
      names = undefined;
      if (annotation === '#datatype') types = line;
      if (annotation === '#group') groups = line;
      if (annotation === '#default') defaults = line;
    } else if (names === undefined) names = line;
    else {
      const cells = line.map((cell, index) => (cell === '' ? (defaults[index] ?? '') : cell));
      const error = cells[names.indexOf('error')];
      if (error !== undefined) throw refusal(200, error, what);
      const key = `${block}/${cells[names.indexOf('table')] ?? ''}`;
      const table = tables.get(key) ?? { names, types, groups, rows: [] };
      tables.set(key, table);
      table.rows.push(cells);
    }
  }
  return [...tables.values()];
}

function valuesOf(table: Table): readonly Value[] {
  const { names, rows, types } = table;
  const columns = names.flatMap((name, index): readonly SqlColumn[] => {
    const isKey = isInGroupKey(table, name);
    const type = types[index] ?? '';
    // A time in the group key, such as `_start`, would give the alert new labels at each evaluation.
    if (['', 'result', 'table'].includes(name) || (isKey && name !== '_time' && type.startsWith('dateTime')))
      return [];
    const cells = rows.map((row) => row[index] ?? '');
    return [columnOf(name, isKey && name !== '_time' ? 'string' : type, cells)];
  });
  // If several columns have times or numbers, those with the usual names count.
  const chosen = (kind: SqlColumn['kind'], usual: string): readonly SqlColumn[] => {
    const all = columns.filter((column) => column.kind === kind);
    return all.some(({ name }) => name === usual) ? all.filter(({ name }) => name === usual) : all;
  };
  const texts = columns.filter(({ kind }) => kind === 'text');
  return tableValues([...chosen('time', '_time'), ...chosen('number', '_value'), ...texts]);
}

function columnOf(name: string, type: string, cells: readonly string[]): SqlColumn {
  const read = (of: (cell: string) => number): readonly (number | null)[] =>
    cells.map((cell) => (cell === '' ? null : of(cell)));
  if (type.startsWith('dateTime')) return { name, kind: 'time', values: read(Date.parse) };
  if (type === 'boolean') return { name, kind: 'number', values: read((cell) => Number(cell === 'true')) };
  return ['double', 'long', 'unsignedLong'].includes(type)
    ? { name, kind: 'number', values: read(Number) }
    : { name, kind: 'text', values: cells };
}

/** Splits CSV into cells. Quoted cells may contain commas, line breaks and doubled quotation marks. */
function cellsIn(text: string): readonly (readonly string[])[] {
  const lines: string[][] = [];
  let line: string[] = [];
  for (const [, quoted, bare = '', end] of text.matchAll(/(?:"((?:[^"]|"")*)"|([^,\r\n]*))(,|\r?\n|$)/g)) {
    line.push(quoted?.replaceAll('""', '"') ?? bare);
    if (end === ',') continue;
    lines.push(line);
    line = [];
  }
  return lines;
}
