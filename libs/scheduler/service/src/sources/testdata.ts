/**
 * The part of Grafana's TestData source that alert rules use. It generates example data to try out rules and
 * for tests. All replicas get the same data.
 */
import { AppError, delay, seededRandom } from '@tocsin/kernel';
import type { SqlColumn, Timers } from '@tocsin/kernel';
import { LabelSet } from '@tocsin/model';
import type { GrafanaQuery, Point, Series, Value } from '@tocsin/scheduler-evaluation';
import { parseDuration } from '@tocsin/settings';
import type { DataSource, Span } from './data-source.ts';
import { error, numberIn, queryWindow, textIn } from './query-window.ts';
import { sourceType } from './source-type.ts';
import type { SourceType } from './source-type.ts';
import { tableValues } from './table.ts';

/** Maximum number of points in a series. Nobody needs a year in milliseconds. */
const POINTS_MAX = 10_000;

const NO_EXPRESSIONS =
  'a data source of type testdata only supports scenarios of Grafana rules, not expressions';

export const testdata: SourceType = sourceType({
  doc: "Example data to try out Grafana rules, with the scenarios of Grafana's TestData source.",
  settings: {},
  open: (_values, { samplesMax }, { timers }): DataSource => ({
    expressionError: () => NO_EXPRESSIONS,
    instant: () => Promise.reject(AppError.invalid(NO_EXPRESSIONS)),
    link: () => '',
    size: () => Promise.resolve(1),
    async query(query, at) {
      const id = textIn(query, 'scenarioId') || 'random_walk';
      const scenario = SCENARIOS.get(id);
      if (scenario === undefined)
        throw error(
          query,
          'scenarioId',
          `${id} is not known; expected one of ${[...SCENARIOS.keys()].join(', ')}`,
        );
      const values = await scenario(query, windowOf(query, at), timers);
      if (values.length > samplesMax)
        throw new AppError('limit', `the query gave ${values.length} series, expected at most ${samplesMax}`);
      return values;
    },
  }),
});

type Scenario = (
  query: GrafanaQuery,
  window: Span,
  timers: Timers,
) => readonly Value[] | Promise<readonly Value[]>;

const SCENARIOS: ReadonlyMap<string, Scenario> = new Map<string, Scenario>([
  ['random_walk', randomWalk],
  ['predictable_pulse', predictablePulse],
  ['csv_content', csvContent],
  ['csv_metric_values', csvMetricValues],
  ['no_data_points', () => [{ kind: 'no-data' }]],
  [
    'server_error',
    () => Promise.reject(new AppError('unavailable', 'the scenario server_error always fails')),
  ],
  [
    'slow_query',
    async (query, window, timers) => {
      const wait = parseDuration(textIn(query, 'stringInput') || '5s');
      await delay(timers, wait);
      return randomWalk(query, window);
    },
  ],
]);

function windowOf(query: GrafanaQuery, at: number): Span {
  const window = queryWindow(query, at);
  return { ...window, stepMs: Math.max(window.stepMs, Math.ceil((window.to - window.from) / POINTS_MAX)) };
}

/**
 * Uses the fields `seed`, `seriesCount`, `startValue`, `spread`, `min` and `max`. The same seed always gives
 * the same values.
 */
function randomWalk(query: GrafanaQuery, window: Span): readonly Series[] {
  const count = numberIn(query, 'seriesCount', 1);
  const { max, min, seed, startValue } = query.model;
  const spread = numberIn(query, 'spread', 1);
  const low = typeof min === 'number' ? min : -Infinity;
  const high = typeof max === 'number' ? max : Infinity;
  return Array.from({ length: Math.floor(count) }, (_, index): Series => {
    const random = seededRandom(`${JSON.stringify(seed)}/${query.refId}/${index}`);
    let value = typeof startValue === 'number' ? startValue : random.float() * 100;
    const points = times(window).map((at): Point => {
      value = Math.min(high, Math.max(low, value + (random.float() - 0.5) * spread));
      return { at, value };
    });
    return { kind: 'series', labels: labelsOf(query, index, count), points };
  });
}

/**
 * `pulseWave` defines `onCount` points with `onValue`, followed by `offCount` points with `offValue`, one
 * every `timeStep` seconds of Unix time.
 */
function predictablePulse(query: GrafanaQuery, { from, to }: Span): readonly Series[] {
  const wave = query.model['pulseWave'];
  const given = (typeof wave === 'object' && wave !== null ? wave : {}) as Readonly<Record<string, unknown>>;
  const number = (name: string, otherwise: number): number => {
    const value = Number(given[name] ?? otherwise);
    if (Number.isFinite(value)) return value;
    throw error(query, `pulseWave.${name}`, `expected a number, found ${JSON.stringify(given[name])}`);
  };
  const stepMs = Math.max(number('timeStep', 60) * 1000, Math.ceil((to - from) / POINTS_MAX), 1);
  const onCount = number('onCount', 3);
  const cycle = Math.max(1, onCount + number('offCount', 3));
  const [on, off] = [number('onValue', 2), number('offValue', 1)];
  const points = times({ from, to, stepMs }).map((at): Point => ({
    at,
    value: (at / stepMs) % cycle < onCount ? on : off,
  }));
  return [{ kind: 'series', labels: labelsOf(query, 0, 1), points }];
}

/** `stringInput` contains comma-separated values, which are distributed evenly over the time range. */
function csvMetricValues(query: GrafanaQuery, { from, to }: Span): readonly Value[] {
  const words = textIn(query, 'stringInput')
    .split(',')
    .map((word) => word.trim())
    .filter((word) => word !== '');
  if (words.length === 0) return [{ kind: 'no-data' }];
  const step = words.length === 1 ? 0 : (to - from) / (words.length - 1);
  const points = words.map((word, index): Point => {
    const value = word === 'null' ? null : Number(word);
    if (Number.isNaN(value))
      throw error(query, 'stringInput', `expected numbers, found ${JSON.stringify(word)}`);
    return { at: Math.round(from + index * step), value };
  });
  return [{ kind: 'series', labels: labelsOf(query, 0, 1), points }];
}

/**
 * `csvContent` contains a line with names, followed by rows. If all cells of a column are numbers, it is a
 * numeric column.
 */
function csvContent(query: GrafanaQuery): readonly Value[] {
  const [names = [], ...rows] = textIn(query, 'csvContent')
    .split(/\r?\n/)
    .filter((line) => line.trim() !== '')
    .map((line) => line.split(',').map((cell) => cell.trim().replace(/^"(.*)"$/, '$1')));
  return tableValues(
    names.map((name, index): SqlColumn => {
      const cells = rows.map((row) => row[index] ?? '');
      const texts = cells.map((cell) => (cell === '' || cell === 'null' ? null : cell));
      if (name.toLowerCase() === 'time') return { name, kind: 'time', values: texts.map(timeOf) };
      const isNumeric = texts.every((text) => text === null || Number.isFinite(Number(text)));
      return isNumeric
        ? { name, kind: 'number', values: texts.map((text) => (text === null ? null : Number(text))) }
        : { name, kind: 'text', values: texts };
    }),
  );
}

/** Parses milliseconds or RFC 3339. */
function timeOf(text: string | null): number | null {
  if (text === null) return null;
  const at = /^\d+$/.test(text) ? Number(text) : Date.parse(text);
  return Number.isNaN(at) ? null : at;
}

function times({ from, stepMs, to }: Span): readonly number[] {
  const first = Math.ceil(from / stepMs) * stepMs;
  return Array.from(
    { length: Math.max(0, Math.floor((to - first) / stepMs) + 1) },
    (_, index) => first + index * stepMs,
  );
}

/**
 * `labels` contains comma-separated `name=value` pairs. If there are several series, the label `series`
 * distinguishes them.
 */
function labelsOf(query: GrafanaQuery, index: number, count: number): LabelSet {
  const pairs = textIn(query, 'labels')
    .split(',')
    .filter((pair) => pair.includes('='))
    .map(
      (pair) => [pair.slice(0, pair.indexOf('=')).trim(), pair.slice(pair.indexOf('=') + 1).trim()] as const,
    );
  return LabelSet.of(count > 1 ? [...pairs, ['series', String(index)]] : pairs);
}
