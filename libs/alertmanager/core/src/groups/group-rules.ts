/**
 * @module alertmanager-core/groups/group-rules
 *
 * The rules of an alert group (tests/conformance/spec/alertmanager.md 4.3): when it flushes, which alerts a flush contains,
 * and which ones the group may forget afterwards. The service runs the timers and the pipeline.
 */
import type { RouteNode } from '@tocsin/alertmanager-config';
import type { WallMs } from '@tocsin/kernel';
import {
  addMs,
  compareInstants,
  instantOf,
  isResolvedAt,
  zeroInstant,
  type Alert,
  type Fingerprint,
  type Instant,
  type LabelSet,
} from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';

/** Every flush gets at least this much time, however short its group interval is. */
const FLUSH_DEADLINE_MIN_MS = 10_000;

/**
 * Delay of the first flush of a new group. Only the alert that creates the group counts. If it has been firing
 * for longer than `group_wait`, the group is flushed at once, so that nobody waits again after a reload or a
 * restart.
 */
export const firstFlushDelay = (
  alert: Pick<Alert, 'startsAt'>,
  route: Pick<RouteNode, 'groupWaitMs'>,
  now: WallMs,
): number =>
  compareInstants(addMs(alert.startsAt, route.groupWaitMs), instantOf(now)) < 0 ? 0 : route.groupWaitMs;

/** How much time a flush has to wait, send and retry. It starts when the timer fires. */
export const flushDeadlineMs = (groupIntervalMs: number, waitMs: number): number =>
  Math.max(groupIntervalMs, FLUSH_DEADLINE_MIN_MS) + waitMs;

/**
 * An alert in a flush. Whether it is resolved is decided once, in the snapshot, and stays the same during the
 * flush.
 */
export interface FlushAlert {
  /** The alert as the group held it when the snapshot was taken. */
  readonly alert: Alert;
  readonly isResolved: boolean;
  /**
   * The end of a resolved alert. A firing alert has the zero instant, so that it cannot become resolved during
   * the flush.
   */
  readonly endsAt: Instant;
  /** The alert is resolved, but its end has to wait (`notification/delayed-ends.ts`). */
  readonly isDelayed?: true;
}

/** Whether the flush may act on the end of the alert. Until then, people take the alert to be firing. */
export const isEndDue = ({ isDelayed, isResolved }: FlushAlert): boolean => isResolved && isDelayed !== true;

/** Sorts by job, then by instance (alerts without the label come last), then by all labels. */
export function flushSnapshot(alerts: Iterable<Alert>, now: WallMs): FlushAlert[] {
  return Array.from(alerts, (alert) => flushAlertOf(alert, now)).sort((left, right) =>
    compareForFlush(left.alert.labels, right.alert.labels),
  );
}

export function flushAlertOf(alert: Alert, now: WallMs): FlushAlert {
  const isResolved = isResolvedAt(alert, now);
  return { alert, isResolved, endsAt: isResolved ? alert.endsAt : zeroInstant };
}

/** The order of alerts in notifications and in `GET alerts/groups`. */
export const compareForFlush = (left: LabelSet, right: LabelSet): number =>
  compareLabel('job', left, right) || compareLabel('instance', left, right) || compareLabelSets(left, right);

function compareLabel(name: string, left: LabelSet, right: LabelSet): number {
  const a = left.get(name);
  const b = right.get(name);
  if (a === undefined) return b === undefined ? 0 : 1;
  return b === undefined ? -1 : a === b ? 0 : compareUtf8(a, b);
}

/**
 * Alertmanager's order of label sets. The smaller set comes first. Between sets of equal size, the first name
 * or value that differs decides, and the set that lacks the lower name comes first.
 */
export function compareLabelSets(left: LabelSet, right: LabelSet): number {
  if (left.size !== right.size) return left.size - right.size;
  const { names, values } = left;
  const { names: otherNames, values: otherValues } = right;
  for (let index = 0; index < names.length; index++) {
    const order =
      compareUtf8(otherNames[index] ?? '', names[index] ?? '') ||
      compareUtf8(values[index] ?? '', otherValues[index] ?? '');
    if (order !== 0) return order;
  }
  return 0;
}

/**
 * Returns the alerts that a group may forget after a successful flush: those that were resolved in the snapshot
 * and have neither fired nor ended again since. An alert whose resolve was only sent again may be forgotten,
 * too, but not one whose end is delayed.
 *
 * After a failed flush the group forgets nothing, so that the next one tries again.
 */
export function alertsToDrop(
  groupAlerts: ReadonlyMap<Fingerprint, Alert>,
  snapshot: readonly FlushAlert[],
): Fingerprint[] {
  const dropped: Fingerprint[] = [];
  for (const each of snapshot) {
    if (!isEndDue(each)) continue;
    const { alert } = each;
    const current = groupAlerts.get(alert.labels.fingerprint);
    if (current !== undefined && isSameEnd(current, alert)) dropped.push(alert.labels.fingerprint);
  }
  return dropped;
}

const isSameEnd = (current: Alert, seen: Alert): boolean =>
  current === seen ||
  (compareInstants(current.startsAt, seen.startsAt) === 0 &&
    compareInstants(current.endsAt, seen.endsAt) === 0);

interface RestoredTimer {
  /** The tick passed while the process was down. The group flushes once when the readiness gate opens. */
  readonly isOverdue: boolean;
  /** Later than `now`, and a whole number of intervals from the stored tick. */
  readonly nextTickMs: WallMs;
}

/**
 * Computes the timer of a restored group: the stored tick plus a whole number of group intervals. The stored
 * tick may be further away than the group could ever wait, because the clock was set back or the interval was
 * shortened. Then it is moved closer by whole intervals.
 */
export function restoredTimer(
  storedTickMs: WallMs,
  route: Pick<RouteNode, 'groupWaitMs' | 'groupIntervalMs'>,
  now: WallMs,
): RestoredTimer {
  const interval = route.groupIntervalMs;
  const isOverdue = storedTickMs <= now;
  const isTooFar = storedTickMs > now + Math.max(route.groupWaitMs, interval);
  if (!isOverdue && !isTooFar) return { isOverdue, nextTickMs: storedTickMs };
  return {
    isOverdue,
    nextTickMs: storedTickMs + (Math.floor((now - storedTickMs) / interval) + 1) * interval,
  };
}
