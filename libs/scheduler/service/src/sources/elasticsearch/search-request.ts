/** Builds a search with aggregations from the fields of Grafana's query editor. */
import type { GrafanaQuery } from '@tocsin/scheduler-evaluation';
import { isRecord } from '@tocsin/settings';
import type { Span } from '../data-source.ts';
import { itemsIn, error, textIn, withVariables } from '../query-window.ts';

export type Facts = Readonly<Record<string, unknown>>;

export const factsOf = (value: unknown): Facts => (isRecord(value) ? value : {});

/** A metric, or a way to group documents. Later groups are inside earlier ones. */
export interface Aggregation {
  readonly id: string;
  readonly type: string;
  readonly field: string;
  readonly settings: Facts;
  /** All fields of the editor. */
  readonly model: Facts;
}

export interface Search {
  readonly groups: readonly Aggregation[];
  readonly metrics: readonly Aggregation[];
}

const DOCUMENTS = new Set(['logs', 'raw_data', 'raw_document']);

/** Throws AppError `invalid` if the query returns documents instead of numbers. */
export function searchOf(query: GrafanaQuery): Search {
  const { bucketAggs, metrics } = query.model;
  const found = {
    groups: itemsIn(bucketAggs).map(aggregationOf),
    metrics: itemsIn(metrics).map(aggregationOf),
  };
  const [first] = found.metrics;
  if (textIn(query, 'queryType').toLowerCase() === 'ppl')
    throw error(query, 'queryType', 'PPL is not supported; use Lucene');
  if (first === undefined || DOCUMENTS.has(first.type))
    throw error(query, 'metrics', 'expected a metric, because a rule evaluates numbers and no documents');
  if (found.groups.length === 0)
    throw error(query, 'bucketAggs', 'expected a group, such as date_histogram or terms');
  return found;
}

function aggregationOf(given: unknown): Aggregation {
  const model = factsOf(given);
  const text = (name: string): string => (typeof model[name] === 'string' ? model[name] : '');
  // Old editors stored empty settings as "null".
  const settings = Object.entries(factsOf(model['settings'])).filter(([, value]) => value !== 'null');
  return {
    id: text('id'),
    type: text('type'),
    field: text('field'),
    settings: Object.fromEntries(settings.map(([name, value]) => [name, withNumbers(value)])),
    model,
  };
}

/** The editor stores numbers as text, which the server does not accept everywhere. */
function withNumbers(value: unknown): unknown {
  if (typeof value === 'string') return /^-?\d+(\.\d+)?$/.test(value) ? Number(value) : value;
  if (Array.isArray(value)) return (value as readonly unknown[]).map(withNumbers);
  return typeof value === 'object' && value !== null
    ? Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, withNumbers(inner)]))
    : value;
}

/** The body of the request, as JSON. */
export function searchBody(query: GrafanaQuery, search: Search, window: Span, timeField: string): string {
  const { from, to } = window;
  const text = textIn(query, 'query');
  const filter = [
    { range: { [timeField]: { gte: from, lte: to, format: 'epoch_millis' } } },
    ...(text.trim() === '' ? [] : [queryString(text)]),
  ];
  const aggs = aggregations(search.groups, search.metrics, window, timeField);
  return withVariables(JSON.stringify({ size: 0, query: { bool: { filter } }, aggs }), window);
}

const queryString = (query: string): Facts => ({ query_string: { analyze_wildcard: true, query } });

function aggregations(
  [group, ...inner]: readonly Aggregation[],
  metrics: readonly Aggregation[],
  window: Span,
  timeField: string,
): Facts {
  if (group === undefined) return Object.fromEntries(metrics.flatMap((metric) => metricOf(metric, metrics)));
  const ordering = metrics.find(({ id, type }) => type !== 'count' && id === orderingMetric(group));
  return {
    [group.id]: {
      [group.type]: groupSettings(group, metrics, window, timeField),
      aggs: {
        ...(ordering === undefined ? {} : Object.fromEntries(metricOf(ordering, metrics))),
        ...aggregations(inner, metrics, window, timeField),
      },
    },
  };
}

const CALENDAR_INTERVALS = new Set(['1w', '1M', '1q', '1y']);
const TERMS_MAX = 500;

function groupSettings(
  group: Aggregation,
  metrics: readonly Aggregation[],
  { from, stepMs, to }: Span,
  timeField: string,
): Facts {
  const { field, settings, type } = group;
  if (type === 'date_histogram') {
    const { interval = 'auto', min_doc_count = 0, missing, offset, timeZone = 'utc' } = settings;
    const isCalendar = CALENDAR_INTERVALS.has(String(interval));
    return {
      field: field || timeField,
      [isCalendar ? 'calendar_interval' : 'fixed_interval']: interval === 'auto' ? `${stepMs}ms` : interval,
      min_doc_count,
      extended_bounds: { min: from, max: to },
      format: 'epoch_millis',
      offset,
      missing,
      ...(timeZone === 'utc' ? {} : { time_zone: timeZone }),
    };
  }
  if (type === 'terms') {
    const { min_doc_count, missing, order = 'desc', size } = settings;
    return {
      field,
      size: Number(size) || TERMS_MAX,
      min_doc_count,
      missing,
      order: { [orderKey(group, metrics)]: order },
    };
  }
  if (type === 'filters') {
    const filters = itemsIn(settings['filters']).map((filter): readonly [string, Facts] => {
      const { label, query } = factsOf(filter);
      return [String(label || query), queryString(String(query))];
    });
    return { filters: Object.fromEntries(filters) };
  }
  if (type === 'nested') return { path: field };
  if (type === 'histogram') return { interval: 1000, min_doc_count: 0, ...settings, field };
  return { ...settings, field };
}

/** `orderBy` may name a value of a metric, such as `1[95.0]`. */
const orderingMetric = (group: Aggregation): string | undefined => /^\d+/.exec(orderBy(group))?.[0];

function orderBy({ settings }: Aggregation): string {
  const given = settings['orderBy'];
  return typeof given === 'string' || typeof given === 'number' ? String(given) : '_count';
}

function orderKey(group: Aggregation, metrics: readonly Aggregation[]): string {
  const given = orderBy(group);
  if (given === '_term') return '_key';
  const metric = metrics.find(({ id }) => id === orderingMetric(group));
  return metric?.type === 'count' ? '_count' : given;
}

/** Metrics that are calculated from other metrics. */
const PIPELINES = new Set([
  'bucket_script',
  'cumulative_sum',
  'derivative',
  'moving_avg',
  'moving_fn',
  'serial_diff',
]);

/** Counting documents needs no aggregation. */
function metricOf(
  { field, id, model, settings, type }: Aggregation,
  metrics: readonly Aggregation[],
): readonly (readonly [string, Facts])[] {
  if (type === 'count') return [];
  const pathTo = (name: unknown): unknown =>
    metrics.find((metric) => metric.id === name)?.type === 'count' ? '_count' : name;
  const script = factsOf(settings['script'])['inline'] ?? settings['script'];
  const own = { ...settings, ...(script === undefined ? {} : { script }) };
  if (!PIPELINES.has(type)) return [[id, { [type]: { ...own, ...(field === '' ? {} : { field }) } }]];
  const variables = itemsIn(model['pipelineVariables']).map((variable) => factsOf(variable));
  const path =
    type === 'bucket_script'
      ? Object.fromEntries(variables.map(({ name, pipelineAgg }) => [String(name), pathTo(pipelineAgg)]))
      : pathTo(field || model['pipelineAgg']);
  return [[id, { [type]: { ...own, buckets_path: path } }]];
}
