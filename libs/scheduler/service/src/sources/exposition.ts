/**
 * A data source that reads a `/metrics` page, for alerting without Prometheus. The page is read at most once
 * per evaluation time, so that all rules of a group see the same values.
 */
import { AppError, messageOf, setNewest } from '@tocsin/kernel';
import type { WallMs } from '@tocsin/kernel';
import { parseExposition, parseSelector, select } from '@tocsin/scheduler-evaluation';
import type { Exposition, Sample, Selector } from '@tocsin/scheduler-evaluation';
import type { DataSource, QueryOptions } from './data-source.ts';
import { requiredText } from './query-window.ts';
import { SampleHistory } from './sample-history.ts';
import { httpSettings, linkBase, SourceHttp } from './source-http.ts';
import { sourceType } from './source-type.ts';
import type { SourceType } from './source-type.ts';

/**
 * Number of cached pages, one for each evaluation time. Groups overlap, but each needs only its current page.
 */
const PAGES_KEPT = 16;

export const exposition: SourceType = sourceType({
  doc: 'A `/metrics` page, without a Prometheus. Expressions are selectors with a comparison, such as `up{job="x"} == 0`. For charts, the scheduler [keeps the samples of the last hour](../guides/console.md#charts-of-rules-on-a-metrics-page).',
  settings: httpSettings,
  open(values, { concurrentMax, isIsolated, name, samplesMax }, deps): DataSource {
    const pages = new Pages(new SourceHttp(name, concurrentMax, values, deps));
    // Rule tests use an isolated data source, and no chart shows their samples.
    const history = isIsolated === true ? undefined : new SampleHistory(deps.clock);
    const samplesOf = async (expr: string, at: WallMs, options: QueryOptions): Promise<readonly Sample[]> => {
      const page = await pages.at(at, options).catch((error: unknown) => {
        history?.record(expr, at, () => []);
        throw error;
      });
      const selector = parseSelector(expr);
      history?.record(expr, at, () => selectForChart(page, selector));
      const samples = selectFrom(page, selector);
      if (samples.length <= samplesMax) return samples;
      throw new AppError('limit', `the query gave ${samples.length} samples, expected at most ${samplesMax}`);
    };
    return {
      expressionError(expr) {
        try {
          parseSelector(expr);
          return undefined;
        } catch (cause) {
          return messageOf(cause);
        }
      },
      // No page shows a single expression, so this links to the metrics page.
      link: () => linkBase(values),
      instant: async (expr, at, options) => ({ samples: await samplesOf(expr, at, options), warnings: [] }),
      ...(history && { recorded: (expr) => history.read(expr) }),
      // Only the rule editor gets the names. A metric that a page lacks at the moment is no reason for a warning.
      ...(isIsolated === true && {
        metricNames: async (options) => new Set((await pages.at(deps.clock.wall(), options)).keys()),
      }),
      async size(at, options) {
        let size = 0;
        for (const samples of (await pages.at(at, options)).values()) size += samples.length;
        return size;
      },
      async query(query, at, options) {
        const samples = await samplesOf(requiredText(query, 'expr', 'a selector'), at, options);
        return samples.length === 0
          ? [{ kind: 'no-data' }]
          : samples.map(({ labels, value }) => ({ kind: 'number', labels, value }));
      },
    };
  },
});

function selectFrom(page: Exposition, selector: Selector): readonly Sample[] {
  if (selector.metric !== undefined) return select(selector, page.get(selector.metric) ?? []);
  return [...page.values()].flatMap((samples) => select(selector, samples));
}

/** Ignores the comparison. A label that is too long for a pattern leaves a gap, and does not fail the rule. */
function selectForChart(page: Exposition, selector: Selector): readonly Sample[] {
  try {
    return selectFrom(page, { ...selector, comparison: undefined });
  } catch (error) {
    if (error instanceof AppError && error.code === 'limit') return [];
    throw error;
  }
}

class Pages {
  readonly #http: SourceHttp;
  readonly #known = new Map<WallMs, Promise<Exposition>>();

  constructor(http: SourceHttp) {
    this.#http = http;
  }

  /** Failures are cached, too, so that an unreachable page is requested once and not for each rule. */
  at(at: WallMs, options: QueryOptions): Promise<Exposition> {
    const known = this.#known.get(at);
    if (known !== undefined) return known;
    const page = this.#read(options);
    void setNewest(this.#known, at, page, PAGES_KEPT);
    return page;
  }

  async #read(options: QueryOptions): Promise<Exposition> {
    const { what } = this.#http;
    const request = {
      method: 'GET',
      path: '',
      accept: 'text/plain;version=0.0.4,*/*;q=0.1',
    } as const;
    const { status, text } = await this.#http.send(request, options);
    if (status !== 200) throw new AppError('unavailable', `${what}: HTTP ${status}, expected 200`);
    try {
      return parseExposition(text);
    } catch (cause) {
      throw new AppError('unavailable', `${what}: ${messageOf(cause)}`, { cause });
    }
  }
}
