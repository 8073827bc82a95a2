/**
 * @module alertmanager-core/muting/mute
 *
 * Active and mute time intervals of a route (tests/conformance/spec/alertmanager.md 6.1, stages 3 and 4). Muting only
 * removes alerts from the current flush. It happens before deduplication, so the notification log does not
 * change.
 */
import type { RouteNode } from '@tocsin/alertmanager-config';
import { assert, type WallMs } from '@tocsin/kernel';
import type { NamedTimeInterval } from '@tocsin/model';

interface TimeMute {
  /** Names of the intervals without duplicates, in the order of the route. */
  readonly by: readonly string[];
  /** True: outside all active intervals, and `by` names all of them. False: inside the mute intervals in `by`. */
  readonly isOutsideActive: boolean;
}

type MutedRoute = Pick<RouteNode, 'id' | 'activeTimeIntervals' | 'muteTimeIntervals'>;
type Intervals = ReadonlyMap<string, NamedTimeInterval>;

/** Undefined when the route is not muted. `now` is the moment at which the flush timer fired. */
export function timeMute(route: MutedRoute, intervals: Intervals, now: WallMs): TimeMute | undefined {
  const contains = (name: string): boolean => {
    const interval = intervals.get(name);
    assert(
      interval !== undefined,
      `route ${route.id} names time interval ${name}, which the configuration check let pass`,
    );
    return interval.contains(now);
  };
  const active = [...new Set(route.activeTimeIntervals)];
  if (active.length > 0 && !active.some(contains)) return { by: active, isOutsideActive: true };
  const muting = [...new Set(route.muteTimeIntervals)].filter(contains);
  return muting.length > 0 ? { by: muting, isOutsideActive: false } : undefined;
}

/** Time intervals begin and end at full minutes. */
const MINUTE_MS = 60_000;
/** Limit for the search, since each check of an interval with a time zone is expensive. */
const MINUTES_MAX = 3 * 24 * 60;

const isMutable = ({ activeTimeIntervals, muteTimeIntervals }: MutedRoute): boolean =>
  activeTimeIntervals.length > 0 || muteTimeIntervals.length > 0;

/** Returns when the current mute of a route ends, if that is before `before`. */
export function muteEnd(
  route: MutedRoute,
  intervals: Intervals,
  now: WallMs,
  before: WallMs,
): WallMs | undefined {
  if (!isMutable(route) || timeMute(route, intervals, now) === undefined) return undefined;
  const first = (Math.floor(now / MINUTE_MS) + 1) * MINUTE_MS;
  for (let at = first; at < Math.min(before, first + MINUTES_MAX * MINUTE_MS); at += MINUTE_MS)
    if (timeMute(route, intervals, at) === undefined) return at;
  return undefined;
}

/**
 * With `notify_after_mute`, returns the next time after `now` at which a group checks whether its silences and
 * inhibitions have ended. All replicas compute the same time, so their turns work as usual. The checks are `group_wait`
 * apart, but at least a second and at most a minute.
 */
export function nextSuppressionCheck({ groupWaitMs }: Pick<RouteNode, 'groupWaitMs'>, now: WallMs): WallMs {
  const periodMs = Math.min(Math.max(groupWaitMs, 1_000), MINUTE_MS);
  return (Math.floor(now / periodMs) + 1) * periodMs;
}

/** Finds when the last mute of each route ended. It remembers what it has checked, so that later calls are cheap. */
export class MuteHistory {
  readonly #checked = new WeakMap<
    MutedRoute,
    { readonly minute: number; readonly endedAt: WallMs | undefined }
  >();

  /** Returns undefined if no mute is known. The first call only looks at the last three days. */
  endedAt(route: MutedRoute, intervals: Intervals, now: WallMs): WallMs | undefined {
    if (!isMutable(route)) return undefined;
    const minute = Math.floor(now / MINUTE_MS);
    const known = this.#checked.get(route);
    let endedAt = known?.endedAt;
    for (let at = Math.max(known?.minute ?? 0, minute - MINUTES_MAX); at < minute; at++)
      if (timeMute(route, intervals, at * MINUTE_MS) !== undefined) endedAt = (at + 1) * MINUTE_MS;
    this.#checked.set(route, { minute, endedAt });
    return endedAt;
  }
}
