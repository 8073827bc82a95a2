/**
 * @module scheduler-evaluation/source-watch
 *
 * Detects when a data source does not answer, or has lost all its series. Its rules would then see their alerts end, although nobody has
 * fixed anything. The decision is a pure function of the number of series before and now.
 *
 * A loss of only some series is no outage, because it looks the same when targets leave on purpose. A source that does not answer
 * stays in its outage without a time limit, because only an answer can show that series were removed on purpose.
 */
import type { WallMs } from '@tocsin/kernel';

/** Current number of series, or `away` if the source does not answer. */
export type SourceSize = number | 'away';

export interface SourceWatch {
  /** Number of series before the outage. Undefined if the source has not answered yet. */
  readonly known: number | undefined;
  readonly outage?: SourceOutage;
}

export interface SourceOutage {
  readonly since: WallMs;
  /** Number of series at the last check. */
  readonly size: SourceSize;
  /** Since when every check was answered. Undefined while the source does not answer. */
  readonly answeringSince?: WallMs;
  /** When the series returned. */
  readonly backSince?: WallMs;
}

export type OutageChange = 'began' | 'back' | 'given-up';

/** After the series are back, rates need this time to become meaningful again. */
export const SETTLE_MS = 120_000;

export const unwatched: SourceWatch = { known: undefined };

/**
 * Whether an evaluation at `slot` must keep its alerts. The result does not depend on the current time. So
 * schedulers that checked the source at the same times agree, and no scheduler reports an end on its own.
 */
export const isHeldAt = (
  { answeringSince = Infinity, backSince = Infinity }: SourceOutage,
  slot: WallMs,
  holdMs: number,
): boolean => slot < Math.min(answeringSince + holdMs, backSince + SETTLE_MS);

/**
 * Processes a check at `now`, which must not be before the previous one. If the source has answered without series for
 * `holdMs`, the loss is considered intended.
 */
export function watchSource(
  { known, outage }: SourceWatch,
  size: SourceSize,
  now: WallMs,
  holdMs: number,
): { readonly watch: SourceWatch; readonly change?: OutageChange } {
  const since = outage?.since ?? now;
  const began = outage === undefined ? ({ change: 'began' } as const) : {};
  if (size === 'away') return { watch: { known, outage: { since, size } }, ...began };
  const isLost = size === 0 && (known ?? 0) > 0;
  if (outage === undefined && !isLost) return { watch: { known: size } };
  const next: SourceOutage = {
    since,
    size,
    answeringSince: outage?.answeringSince ?? now,
    ...(isLost ? {} : { backSince: outage?.backSince ?? now }),
  };
  return outage === undefined || isHeldAt(next, now, holdMs)
    ? { watch: { known, outage: next }, ...began }
    : { watch: { known: size }, change: isLost ? 'given-up' : 'back' };
}
