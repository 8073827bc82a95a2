/** Converts the aggregations of an answer to series, or to a table if there are no times. */
import { AppError, parseJson } from '@tocsin/kernel';
import type { SqlColumn } from '@tocsin/kernel';
import type { Point, Value } from '@tocsin/scheduler-evaluation';
import { itemsIn } from '../query-window.ts';
import { labelSetOf, tableValues, withoutNames } from '../table.ts';
import { factsOf } from './search-request.ts';
import type { Aggregation, Facts, Search } from './search-request.ts';

type Labels = Readonly<Record<string, string>>;

/**
 * Throws AppError: `invalid` if the server rejected the search, `unavailable` if it failed, even in part, `limit` if there
 * are too many series.
 */
export function searchValues(
  status: number,
  text: string,
  search: Search,
  what: string,
  samplesMax: number,
): readonly Value[] {
  const answer = answerOf(status, text, what);
  const found = valuesIn(factsOf(answer['aggregations']), search.groups, search.metrics, {});
  if (found.length > samplesMax)
    throw new AppError(
      'limit',
      `${what}: the query gave ${found.length} series, expected at most ${samplesMax}`,
    );
  return found.length === 0 ? [{ kind: 'no-data' }] : found;
}

function answerOf(status: number, text: string, what: string): Facts {
  const parsed = parseJson(text);
  if (parsed === undefined)
    throw new AppError('unavailable', `${what}: HTTP ${status}, expected JSON: ${text.slice(0, 200)}`);
  const answer = factsOf(parsed);
  if (status < 300) {
    // The numbers would be too small, which can resolve alerts.
    if (answer['timed_out'] === true || Number(factsOf(answer['_shards'])['failed'] ?? 0) > 0)
      throw new AppError(
        'unavailable',
        `${what}: the answer is incomplete, because shards failed or timed out`,
      );
    return answer;
  }
  const error = factsOf(answer['error']);
  const cause = factsOf(itemsIn(error['root_cause'])[0]);
  const reason = cause['reason'] ?? error['reason'] ?? answer['error'];
  throw new AppError(
    status >= 500 || status === 429 ? 'unavailable' : 'invalid',
    `${what}: the server refuses the search: ${typeof reason === 'string' ? reason : `HTTP ${status}`}`,
  );
}

const METRIC_LABELS = ['metric', 'field', 'metricId'];

function valuesIn(
  aggregations: Facts,
  [group, ...inner]: readonly Aggregation[],
  metrics: readonly Aggregation[],
  labels: Labels,
): readonly Value[] {
  if (group === undefined) return [];
  const found = factsOf(aggregations[group.id]);
  if (group.type === 'nested') return valuesIn(found, inner, metrics, labels);
  const buckets = bucketsOf(found, group);
  if (inner.length > 0)
    return buckets.flatMap(({ bucket, own }) => valuesIn(bucket, inner, metrics, { ...labels, ...own }));
  const shown = metrics.filter(({ model }) => model['hide'] !== true);
  return group.type === 'date_histogram'
    ? withoutNames(
        shown.flatMap((metric) => seriesOf(trimmed(buckets, group), metric, labels)),
        METRIC_LABELS,
      )
    : tableOf(buckets, shown, labels);
}

interface Bucket {
  readonly bucket: Facts;
  /** The label that the group adds. */
  readonly own: Labels;
}

/** Buckets are a list, except those of the type `filters`, which have names. */
function bucketsOf({ buckets }: Facts, { field }: Aggregation): readonly Bucket[] {
  if (!Array.isArray(buckets))
    return Object.entries(factsOf(buckets)).map(([filter, bucket]) => ({
      bucket: factsOf(bucket),
      own: { filter },
    }));
  return (buckets as readonly unknown[]).map((each) => {
    const bucket = factsOf(each);
    return { bucket, own: { [field]: String(bucket['key_as_string'] ?? bucket['key']) } };
  });
}

/** Leaves out the first and last buckets, which are often incomplete. */
function trimmed(buckets: readonly Bucket[], { settings }: Aggregation): readonly Bucket[] {
  const edge = Number(settings['trimEdges']) || 0;
  return buckets.length > 2 * edge ? buckets.slice(edge, buckets.length - edge) : buckets;
}

function seriesOf(buckets: readonly Bucket[], metric: Aggregation, labels: Labels): readonly Value[] {
  const first = buckets[0]?.bucket ?? {};
  // A derivative is missing in the first bucket, for example. A null point there would make most reductions NaN.
  const filled = buckets.filter(({ bucket }) => metric.type === 'count' || bucket[metric.id] !== undefined);
  return numbersIn(first, metric).map(([own]): Value => {
    const points = filled.map(({ bucket }): Point => {
      const value = numbersIn(bucket, metric).find(
        ([other]) => other['metric'] === own['metric'] && other['field'] === own['field'],
      );
      return { at: Number(bucket['key']), value: value?.[1] ?? null };
    });
    return { kind: 'series', labels: labelSetOf({ ...labels, ...own }), points };
  });
}

function tableOf(
  buckets: readonly Bucket[],
  metrics: readonly Aggregation[],
  labels: Labels,
): readonly Value[] {
  if (buckets.length === 0) return [];
  const rows = buckets.map(({ bucket, own }) => ({
    labels: { ...labels, ...own },
    numbers: metrics.flatMap((metric) => numbersIn(bucket, metric)),
  }));
  const [first] = rows;
  const texts = Object.keys(first?.labels ?? {}).map((name): SqlColumn => ({
    name,
    kind: 'text',
    values: rows.map((row) => row.labels[name] ?? null),
  }));
  const numbers = (first?.numbers ?? []).map(([{ field, metric = '' }], index): SqlColumn => ({
    name: field === undefined ? metric : `${metric} ${field}`,
    kind: 'number',
    values: rows.map((row) => row.numbers[index]?.[1] ?? null),
  }));
  return tableValues([...texts, ...numbers]);
}

/** The values of a metric in one bucket. Its labels say which value it is. */
function numbersIn(
  bucket: Facts,
  { field, id, model, settings, type }: Aggregation,
): readonly (readonly [Labels, number | null])[] {
  if (type === 'count') return [[{ metric: 'count' }, numberOf(bucket['doc_count'])]];
  const found = factsOf(bucket[id]);
  if (type === 'percentiles')
    return Object.entries(factsOf(found['values'])).map(([name, value]) => [
      { metric: `p${name}`, field },
      numberOf(value),
    ]);
  if (type === 'extended_stats') {
    const bounds = factsOf(found['std_deviation_bounds']);
    const all: Facts = {
      ...found,
      std_deviation_bounds_upper: bounds['upper'],
      std_deviation_bounds_lower: bounds['lower'],
    };
    return Object.entries(factsOf(model['meta']))
      .filter(([, isWanted]) => isWanted === true)
      .map(([metric]) => [{ metric, field }, numberOf(all[metric])]);
  }
  if (type === 'top_metrics') {
    const top = factsOf(factsOf(itemsIn(found['top'])[0])['metrics']);
    return itemsIn(settings['metrics']).map((name) => [
      { metric: type, field: String(name) },
      numberOf(top[String(name)]),
    ]);
  }
  return [[{ metric: type, field, metricId: id }, numberOf(found['normalized_value'] ?? found['value'])]];
}

const numberOf = (value: unknown): number | null => (typeof value === 'number' ? value : null);
