/**
 * The data source of rule tests. It holds the series of the current test. A Prometheus that reads them from here
 * evaluates the expressions. Without one, only selectors and set operators work.
 */
import { metricNamesIn, metricsIn, promqlError } from '@tocsin/evaluation';
import type { Sample } from '@tocsin/evaluation';
import { messageOf } from '@tocsin/kernel';
import type { WallMs } from '@tocsin/kernel';
import type { DataSource, QueryOptions, RangeResult } from '../sources/data-source.ts';
import { requiredText } from '../sources/query-window.ts';
import type { InputSeries } from './input-series.ts';
import { decodeReadRequest, encodeReadResponse } from './remote-read.ts';
import { SeriesStore } from './series-store.ts';
import { evaluateSet, parseSetExpression } from './set-expression.ts';

/** Prometheus allows 11,000 points in each series of an answer. */
const POINTS_PER_QUERY = 5_000;

/** These return something even if no series exists. */
const NEEDS_NO_SERIES =
  /\b(?:absent|absent_over_time|vector|time|pi|minute|hour|month|year|day_of_\w+|days_in_month)\s*\(/i;

export class TestSource {
  store: SeriesStore = new SeriesStore();
  /** For rules. They must be evaluated one after the other. */
  readonly query: DataSource;
  readonly #prometheus: DataSource | undefined;
  /** Answers for all times of a test, by expression. */
  readonly #prefetched = new Map<string, RangeResult>();
  /** Whether an expression is valid and has no result without series. */
  readonly #needsSeries = new Map<string, boolean>();

  /** `prometheus` must send its remote read requests to `answerRead`. */
  constructor(prometheus: DataSource | undefined) {
    this.#prometheus = prometheus;
    this.query = {
      expressionError: (expr) => this.#error(expr),
      link: (expr) => prometheus?.link(expr) ?? '',
      write: (samples, at) => Promise.resolve(this.store.write(samples, at)),
      size: () => Promise.resolve(this.store.names.size),
      instant: async (expr, at, options) => ({
        samples: await this.#samples(expr, at, options),
        warnings: [],
      }),
      query: async (query, at, options) => {
        if (prometheus !== undefined) return prometheus.query(query, at, options);
        const expr = requiredText(query, 'expr', 'an expression');
        const samples = await this.#samples(expr, at - query.range.toMs, options);
        return samples.length === 0
          ? [{ kind: 'no-data' }]
          : samples.map(({ labels, value }) => ({ kind: 'number', labels, value }));
      },
    };
  }

  /** Whether `prefetch` works. */
  get hasHistory(): boolean {
    return this.#prometheus?.range !== undefined;
  }

  /** Starts the next test. */
  reset(series: readonly InputSeries[]): void {
    this.store = new SeriesStore(series);
    this.#prefetched.clear();
  }

  answerRead(request: Uint8Array): Uint8Array {
    return encodeReadResponse(decodeReadRequest(request).map((query) => this.store.read(query)));
  }

  /**
   * Evaluates the expression at all these times at once, which are `stepMs` apart. `instant` then answers from the
   * result. Resolves to false if there is no result at any time.
   */
  async prefetch(
    expr: string,
    times: readonly WallMs[],
    stepMs: number,
    options: QueryOptions,
  ): Promise<boolean> {
    if (this.#isKnownEmpty(expr)) return false;
    const result = new Map<WallMs, readonly Sample[]>();
    for (let index = 0; index < times.length; index += POINTS_PER_QUERY) {
      const part = times.slice(index, index + POINTS_PER_QUERY);
      const span = { from: part[0] ?? 0, to: part.at(-1) ?? 0, stepMs };
      for (const [at, samples] of (await this.#prometheus?.range?.(expr, span, options)) ?? [])
        result.set(at, samples);
    }
    this.#prefetched.set(expr, result);
    return result.size > 0;
  }

  forget(expr: string): void {
    this.#prefetched.delete(expr);
  }

  async #samples(expr: string, at: WallMs, options: QueryOptions): Promise<readonly Sample[]> {
    const prefetched = this.#prefetched.get(expr);
    if (prefetched !== undefined) return prefetched.get(at) ?? [];
    if (this.#prometheus !== undefined) {
      if (this.#isKnownEmpty(expr)) return [];
      return (await this.#prometheus.instant(expr, at, options)).samples;
    }
    return evaluateSet(parseSetExpression(expr), this.store.samplesAt(at));
  }

  #error(expr: string): string | undefined {
    if (this.#prometheus !== undefined) return this.#prometheus.expressionError(expr);
    try {
      parseSetExpression(expr);
      return undefined;
    } catch (cause) {
      return messageOf(cause);
    }
  }

  /**
   * Whether the expression certainly has no result, because none of its series exist. This saves most of the queries,
   * as a test usually has series for one of many rules. An invalid expression is sent, so that the test fails.
   */
  #isKnownEmpty(expr: string): boolean {
    let needsSeries = this.#needsSeries.get(expr);
    if (needsSeries === undefined) {
      needsSeries = selectsSeries(expr) && promqlError(expr, { features: [], isRule: true }) === undefined;
      this.#needsSeries.set(expr, needsSeries);
    }
    return needsSeries && metricsIn(expr, this.store.names).length === 0;
  }
}

/** Whether the expression has no result without series. */
const selectsSeries = (expr: string): boolean =>
  !NEEDS_NO_SERIES.test(expr) && metricNamesIn(withoutScalars(expr)).length > 0;

/** Removes the calls of `scalar`, which return a number for missing series. */
function withoutScalars(expr: string): string {
  const from = expr.search(/\bscalar\s*\(/);
  if (from < 0) return expr;
  let depth = 0;
  for (let at = expr.indexOf('(', from); at < expr.length; at++) {
    if (expr[at] === '(') depth++;
    if (expr[at] === ')' && --depth === 0)
      return withoutScalars(`${expr.slice(0, from)}0${expr.slice(at + 1)}`);
  }
  return expr.slice(0, from);
}
