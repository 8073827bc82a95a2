/**
 * A data source that answers many evaluations from the result of one range query. A backtest over a month
 * needs a few dozen queries instead of 40,000.
 */
import { setNewest, type WallMs } from '@tocsin/kernel';
import type { DataSource, QueryOptions, RangeResult } from '../sources/data-source.ts';

/** Number of evaluations that one query covers. */
const POINTS_PER_QUERY = 1_000;
/** Number of expressions whose last result is cached. */
const STRETCHES_MAX = 100;

/**
 * Evaluations must be `stepMs` apart, and `end` is the last one. Data sources without range queries are returned
 * unchanged.
 */
export function prefetchedSource(source: DataSource, stepMs: number, end: WallMs): DataSource {
  const { range } = source;
  if (range === undefined) return source;
  const stretches = new Map<
    string,
    { readonly from: WallMs; readonly to: WallMs; readonly points: Promise<RangeResult> }
  >();
  const stretchAt = (expr: string, at: WallMs, options: QueryOptions): Promise<RangeResult> => {
    const known = stretches.get(expr);
    if (known !== undefined && known.from <= at && at <= known.to) return known.points;
    const to = Math.min(at + (POINTS_PER_QUERY - 1) * stepMs, Math.max(at, end));
    const points = range(expr, { from: at, to, stepMs }, options);
    setNewest(stretches, expr, { from: at, to, points }, STRETCHES_MAX);
    return points;
  };
  return {
    ...source,
    async instant(expr, at, options) {
      // The meaning of these modifiers depends on the start and end of the range query.
      if (/@\s*(start|end)\b/.test(expr)) return source.instant(expr, at, options);
      return { samples: (await stretchAt(expr, at, options)).get(at) ?? [], warnings: [] };
    },
  };
}
