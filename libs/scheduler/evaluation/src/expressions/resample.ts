/** Converts series to equal time steps, like the `resample` expression of Grafana (tests/conformance/spec/rules.md 3.4). */
import { AppError } from '@tocsin/kernel';
import type { WallMs } from '@tocsin/kernel';
import { reduceNumbers } from './reduce.ts';
import type { Point, Value } from './value.ts';

export const DOWNSAMPLERS = ['sum', 'mean', 'min', 'max', 'last'] as const;
export const UPSAMPLERS = ['pad', 'backfilling', 'fillna'] as const;

export interface Resampling {
  /** Length of a step, more than 0. */
  readonly windowMs: number;
  /** Used for steps with several points. */
  readonly downsampler: (typeof DOWNSAMPLERS)[number];
  /** Used for steps without a point. */
  readonly upsampler: (typeof UPSAMPLERS)[number];
}

export interface TimeRange {
  readonly from: WallMs;
  readonly to: WallMs;
}

/** Maximum number of steps in a series. */
const STEPS_MAX = 50_000;

/**
 * Throws AppError `invalid` for other values than series and for a range shorter than the window, or `limit` for
 * too many steps.
 */
export function resampleValues(
  values: readonly Value[],
  resampling: Resampling,
  range: TimeRange,
): readonly Value[] {
  const resampled: Value[] = [];
  for (const value of values) {
    if (value.kind === 'no-data') return [...resampled, value];
    if (value.kind !== 'series') throw AppError.invalid(`expected series to resample, found a ${value.kind}`);
    resampled.push({ ...value, points: resamplePoints(value.points, resampling, range) });
  }
  return resampled;
}

function resamplePoints(
  points: readonly Point[],
  { downsampler, upsampler, windowMs }: Resampling,
  { from, to }: TimeRange,
): readonly Point[] {
  const steps = Math.floor((to - from) / windowMs);
  if (steps < 1) throw AppError.invalid('expected a time range that is longer than the window');
  if (steps > STEPS_MAX) throw new AppError('limit', `expected at most ${STEPS_MAX} steps, found ${steps}`);
  const resampled: Point[] = [];
  let next = 0;
  for (let step = 0; step <= steps; step++) {
    const at = from + step * windowMs;
    const first = next;
    while ((points[next]?.at ?? Infinity) <= at) next++;
    const bucket = points.slice(first, next).map(({ value }) => value);
    const gap = (): number | null => {
      if (upsampler === 'fillna') return null;
      return points[upsampler === 'pad' ? next - 1 : next]?.value ?? null;
    };
    const [only = null] = bucket;
    const value =
      bucket.length === 0 ? gap() : bucket.length === 1 ? only : reduceNumbers(bucket, downsampler);
    resampled.push({ at, value });
  }
  return resampled;
}
