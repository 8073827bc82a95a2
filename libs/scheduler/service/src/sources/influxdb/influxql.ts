/** Builds InfluxQL from the fields of Grafana's query editor, and reads the answers of InfluxDB. */
import { AppError, parseJson } from '@tocsin/kernel';
import type { SqlColumn } from '@tocsin/kernel';
import type { GrafanaQuery, Point, Value } from '@tocsin/scheduler-evaluation';
import { formatDuration } from '@tocsin/settings';
import type { Span } from '../data-source.ts';
import { itemsIn, error, requiredText, textIn } from '../query-window.ts';
import { labelSetOf, tableValues, withoutNames } from '../table.ts';

type Facts = Readonly<Record<string, unknown>>;

/** Throws AppError `invalid` if the query is incomplete. */
export function influxQl(query: GrafanaQuery, window: Span): string {
  const text =
    query.model['rawQuery'] === true ? requiredText(query, 'query', 'an InfluxQL query') : built(query);
  const interval = formatDuration(window.stepMs);
  return text
    .replaceAll('$timeFilter', () => timeFilter(window))
    .replaceAll('$__interval_ms', String(window.stepMs))
    .replaceAll(/\$(__)?interval/g, interval);
}

const timeFilter = ({ from, to }: Span): string => `time >= ${from}ms and time <= ${to}ms`;

function built(query: GrafanaQuery): string {
  const selected = itemsIn(query.model['select']).map((parts) =>
    itemsIn(parts).reduce<string>((inner, part) => partOf(part as Facts, inner), ''),
  );
  if (selected.length === 0) throw error(query, 'select', 'expected the fields to select');
  const [measurement, policy, order, limit, seriesLimit, zone] = [
    requiredText(query, 'measurement', 'the name of a measurement'),
    ...['policy', 'orderByTime', 'limit', 'slimit', 'tz'].map((field) => textIn(query, field)),
  ];
  const tags = itemsIn(query.model['tags']).map((tag, index) => condition(tag as Facts, index));
  const groups = itemsIn(query.model['groupBy']).map((group) => group as Facts);
  const grouped = groups.map(
    (group, index) => (index === 0 ? ' ' : group['type'] === 'fill' ? ' ' : ', ') + partOf(group, ''),
  );
  return [
    `SELECT ${selected.join(', ')} FROM `,
    policy === '' || policy === 'default' ? '' : `"${policy}".`,
    isPattern(measurement) ? measurement : `"${measurement}"`,
    ` WHERE ${tags.length === 0 ? '' : `(${tags.join(' ')}) AND `}$timeFilter`,
    grouped.length === 0 ? '' : ` GROUP BY${grouped.join('')}`,
    order === '' ? '' : ` ORDER BY time ${order}`,
    limit === '' ? '' : ` LIMIT ${limit}`,
    seriesLimit === '' ? '' : ` SLIMIT ${seriesLimit}`,
    zone === '' ? '' : ` tz('${zone}')`,
  ].join('');
}

/** `inner` is the expression that the part is applied to. */
function partOf({ params, type }: Facts, inner: string): string {
  const texts = itemsIn(params).map((param) => (param === 'auto' ? '$__interval' : String(param)));
  const [first = ''] = texts;
  if (type === 'field' || type === 'tag') return first === '*' ? '*' : identifier(first);
  if (type === 'math') return `${inner} ${first}`;
  if (type === 'alias') return `${inner} AS "${first}"`;
  return `${String(type)}(${[...(inner === '' ? [] : [inner]), ...texts].join(', ')})`;
}

/** `host::tag` names a tag, and `host::field` a field. */
const identifier = (name: string): string => name.replace(/^(.*?)(::tag|::field)?$/s, '"$1"$2');

const isPattern = (text: string): boolean => /^\/.*\/$/s.test(text);

function condition(tag: Facts, index: number): string {
  const key = String(tag['key']);
  const value = String(tag['value']);
  const given = typeof tag['operator'] === 'string' ? tag['operator'] : '';
  const operator = { '': isPattern(value) ? '=~' : '=', Is: '=', 'Is Not': '!=' }[given] ?? given;
  const isBare =
    /^([<>]=?|[=!]~)$/.test(operator) ||
    (given.startsWith('Is') && !key.endsWith('::tag') && /^(true|false|-?[\d.]+)$/i.test(value));
  const quoted = isBare ? value : `'${value.replaceAll('\\', '\\\\')}'`;
  const joint = typeof tag['condition'] === 'string' && tag['condition'] !== '' ? tag['condition'] : 'AND';
  return `${index === 0 ? '' : `${joint} `}${identifier(key)} ${operator} ${quoted}`;
}

type Cell = string | number | boolean | null;

interface Row {
  /** The measurement. */
  readonly name: string;
  readonly tags: Readonly<Record<string, string>>;
  readonly columns: readonly string[];
  readonly values: readonly (readonly Cell[])[];
}

/**
 * Each column of each group of tags is a series. It has the label `__name__` if there are no tags, or if they do
 * not tell the series apart. The format `table` returns what a table with the tags as columns would give.
 * Throws AppError: `invalid` if the server rejected the query, `limit` if the answer is too large.
 */
export function influxQlValues(
  status: number,
  text: string,
  what: string,
  samplesMax: number,
  query: GrafanaQuery,
): readonly Value[] {
  const rows = rowsOf(status, text, what);
  if (rows.reduce((sum, { values }) => sum + values.length, 0) > samplesMax)
    throw new AppError('limit', `${what}: the answer has more than ${samplesMax} rows`);
  if (rows.length === 0) return [{ kind: 'no-data' }];
  const isTable = textIn(query, 'resultFormat') === 'table';
  const hasTags = rows.some(({ tags }) => Object.keys(tags).length > 0);
  const alias = hasTags ? '' : textIn(query, 'alias');
  const found = rows.flatMap((row) =>
    isTable || !row.columns.includes('time') ? tableValues(tableOf(row)) : seriesOf(row, alias),
  );
  if (found.length === 0)
    throw AppError.invalid(`${what}: expected numbers, but all columns contain text or nothing`);
  return hasTags ? withoutNames(found, ['__name__']) : found;
}

function rowsOf(status: number, text: string, what: string): readonly Row[] {
  const answer = parseJson(text) as Facts | undefined;
  if (answer === undefined)
    throw new AppError('unavailable', `${what}: HTTP ${status}, expected JSON: ${text.slice(0, 200)}`);
  const [result] = itemsIn(answer['results']) as readonly (Facts | undefined)[];
  const refusal = answer['error'] ?? answer['message'] ?? result?.['error'];
  if (refusal !== undefined || status >= 300)
    throw new AppError(
      status >= 500 ? 'unavailable' : 'invalid',
      `${what}: InfluxDB refuses the query: ${typeof refusal === 'string' ? refusal : `HTTP ${status}`}`,
    );
  return itemsIn(result?.['series']).map((series) => {
    const { columns, name, tags, values } = series as Partial<Row>;
    return { name: name ?? '', tags: tags ?? {}, columns: columns ?? [], values: values ?? [] };
  });
}

/** An alias may contain the measurement, its parts between dots by number, and the column. */
function nameOf(measurement: string, column: string, alias: string): string {
  if (alias === '') return `${measurement}.${column}`;
  return alias.replace(/\[\[(\w+)\]\]|\$(\w+)/g, (all, bracketed?: string, bare?: string) => {
    const variable = bracketed ?? bare;
    if (variable === 'm' || variable === 'measurement') return measurement;
    return variable === 'col' ? column : (measurement.split('.')[Number(variable)] ?? all);
  });
}

function seriesOf({ columns, name, tags, values }: Row, alias: string): readonly Value[] {
  const time = columns.indexOf('time');
  return columns.flatMap((column, index): readonly Value[] => {
    if (index === time || values.some((row) => typeof row[index] === 'string')) return [];
    const points = values.map((row): Point => ({ at: Number(row[time]), value: numberOf(row[index]) }));
    const labels = labelSetOf({ __name__: nameOf(name, column, alias), ...tags });
    return [{ kind: 'series', labels, points: points.sort((left, right) => left.at - right.at) }];
  });
}

function tableOf({ columns, tags, values }: Row): readonly SqlColumn[] {
  const own = columns.map((name, index): SqlColumn => {
    const cells = values.map((row) => row[index] ?? null);
    return cells.some((cell) => typeof cell === 'string')
      ? { name, kind: 'text', values: cells.map((cell) => (cell === null ? null : String(cell))) }
      : { name, kind: name === 'time' ? 'time' : 'number', values: cells.map(numberOf) };
  });
  const given = Object.entries(tags).map(([name, value]): SqlColumn => ({
    name,
    kind: 'text',
    values: values.map(() => value),
  }));
  return [...given, ...own];
}

const numberOf = (cell: Cell | undefined): number | null =>
  cell === null || cell === undefined ? null : Number(cell);
