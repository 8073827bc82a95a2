/**
 * The data source of rule tests. It holds the series of the current test. A Prometheus that reads them from here
 * evaluates the expressions. Without one, only selectors and set operators work.
 */
import { messageOf } from '@tocsin/kernel';
import type { WallMs } from '@tocsin/kernel';
import {
  evaluateSet,
  metricsIn,
  needsSeries,
  parseSetExpression,
  promqlError,
} from '@tocsin/scheduler-evaluation';
import type { Sample, SetExpression } from '@tocsin/scheduler-evaluation';
import type { DataSource, QueryOptions, RangeResult } from '../sources/data-source.ts';
import { requiredText } from '../sources/query-window.ts';
import type { InputSeries } from './input-series.ts';
import { decodeReadRequest, encodeReadResponse } from './remote-read.ts';
import { SeriesStore } from './series-store.ts';

/** Prometheus allows 11,000 points in each series of an answer. */
const POINTS_PER_QUERY = 5_000;

export class TestSource {
  store: SeriesStore = new SeriesStore();
  /** For rules. They must be evaluated one after the other. */
  readonly query: DataSource;
  readonly #prometheus: DataSource | undefined;
  /** Answers for all times of a test, by expression. */
  readonly #prefetched = new Map<string, RangeResult>();
  /** Whether an expression is valid and has no result without series. */
  readonly #needsSeries = new Map<string, boolean>();
  readonly #parsed = new Map<string, SetExpression>();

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
    const parsed = this.#parsed.get(expr) ?? parseSetExpression(expr);
    this.#parsed.set(expr, parsed);
    return evaluateSet(parsed, this.store.samplesAt(at));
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
    let isNeeded = this.#needsSeries.get(expr);
    if (isNeeded === undefined) {
      isNeeded = needsSeries(expr) && promqlError(expr, { features: [], isRule: true }) === undefined;
      this.#needsSeries.set(expr, isNeeded);
    }
    return isNeeded && metricsIn(expr, this.store.names).length === 0;
  }
}
