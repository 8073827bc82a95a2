/**
 * @module alertmanager-core/clocks/sent-ends
 *
 * A sender states the end of an alert by its own clock. An end that has passed by our clock therefore does not prove
 * that the sender has ended the alert, and an end in our future does not prove that it fires. These functions decide
 * what the sender meant, and return the alert with an end by our clock. `updatedAt` is the time of receipt.
 *
 * Why: docs/adr/0119-wrong-clocks.md
 */
import { CLOCK_TOLERANCE_MS, isEndedBySender } from '@tocsin/alerting';
import { CLOCKS_AGREE_MS } from '@tocsin/cluster';
import type { WallMs } from '@tocsin/kernel';
import { addMs, compareInstants, instantOf, msOf, type Alert, type Instant } from '@tocsin/model';

/** A firing alert lasts at least this long after its arrival. A closer end would mean that its sender has resolved it. */
const FIRING_MIN_MS = CLOCK_TOLERANCE_MS + 1_000;

/** Senders that repeat their alerts make them valid for less than this. */
const USUAL_VALID_MAX_MS = 30 * 60_000;

/** What this replica knew of an alert before. */
export interface Earlier {
  readonly alert: Alert;
  /** The end in the last message of a sender, as it was written. */
  readonly sentEnd: Instant | undefined;
}

/** For a scheduler, which says when it sent the alert. A firing alert stays firing, however late it arrives. */
export function sinceReceipt(alert: Alert, sentAt: Instant, earlier: Earlier | undefined): Alert {
  const [end, now] = [msOf(alert.endsAt), msOf(alert.updatedAt)];
  if (compareInstants(alert.endsAt, sentAt) <= 0)
    return isEndedBySender(alert) ? alert : ended(alert, earlier);
  const lagMs = now - msOf(sentAt);
  const ownEnd = Math.max(Math.abs(lagMs) > CLOCKS_AGREE_MS ? end + lagMs : end, now + FIRING_MIN_MS);
  return ownEnd === end ? alert : { ...alert, endsAt: instantOf(ownEnd) };
}

/**
 * For the HTTP API while the time is in dispute. The sender may share any of the clocks. An alert
 * that has ended by some clocks only is firing, unless its end has moved back: repeats move it forward.
 *
 * @param dispute As in `ClusterClock`.
 */
export function inDispute(alert: Alert, dispute: readonly number[], earlier: Earlier | undefined): Alert {
  if (alert.isTimeout) return alert;
  const [start, end, now] = [msOf(alert.startsAt), msOf(alert.endsAt), msOf(alert.updatedAt)];
  const latestMs = dispute.at(-1) ?? 0;
  // The alert has started by the clock of its sender. A start that equals the end was only filled in.
  const hasStartedBy = (ms: number): boolean => start === end || start <= now + ms + CLOCK_TOLERANCE_MS;
  // An end that is far from an earlier clock, and closer to ours, was not written by that clock.
  const fitsEnd = (ms: number): boolean =>
    ms >= 0 || end - (now + ms) <= Math.max(USUAL_VALID_MAX_MS, -ms / 2);
  const earliestMs = dispute.find((ms) => hasStartedBy(ms) && fitsEnd(ms)) ?? latestMs;
  const hasEndedBy = (aheadMs: number): boolean => end <= now + aheadMs + CLOCK_TOLERANCE_MS;
  if (hasEndedBy(earliestMs) || (hasEndedBy(latestMs) && earlier && isReportedEnd(alert, earlier, latestMs)))
    return isEndedBySender(alert) ? alert : ended(alert, earlier);
  // It is marked as a timeout, so that anything that its sender says next takes precedence.
  return { ...alert, endsAt: addMs(alert.endsAt, -earliestMs), isTimeout: true };
}

function isReportedEnd({ startsAt, endsAt }: Alert, { alert, sentEnd }: Earlier, latestMs: number): boolean {
  const before: WallMs = sentEnd === undefined ? Infinity : msOf(sentEnd);
  if (isEndedBySender(alert))
    return compareInstants(startsAt, alert.startsAt) === 0 && msOf(endsAt) <= before;
  // The two servers of a Prometheus pair can overtake each other, so the earlier end must have been beyond doubt.
  const wasFiringByAll =
    sentEnd !== undefined && before > msOf(alert.updatedAt) + latestMs + CLOCK_TOLERANCE_MS;
  return wasFiringByAll && msOf(endsAt) < before - CLOCK_TOLERANCE_MS;
}

/**
 * Whether a message that looks like an end may be a repeat, read by a clock that is ahead. An end that a sender reports
 * lies before the one that it had announced, and stays the same when it is sent again. Repeats move it forward.
 */
export const mayBeRepeat = (alert: Alert, { sentEnd }: Earlier): boolean =>
  isEndedBySender(alert) && sentEnd !== undefined && compareInstants(alert.endsAt, sentEnd) > 0;

/** Senders repeat an end for minutes, which must not move it. */
const ended = (alert: Alert, earlier: Earlier | undefined): Alert => ({
  ...alert,
  endsAt: earlier !== undefined && isEndedBySender(earlier.alert) ? earlier.alert.endsAt : alert.updatedAt,
});

/** Returns a held alert after our clock has stepped forward by `stepMs`. Only an end that a sender wrote stays. */
export const afterStep = ({ alert, sentEnd }: Earlier, stepMs: number): Alert => ({
  ...alert,
  updatedAt: addMs(alert.updatedAt, stepMs),
  endsAt: isAsSent({ alert, sentEnd }) ? alert.endsAt : addMs(alert.endsAt, stepMs),
});

export const isAsSent = ({ alert, sentEnd }: Earlier): boolean =>
  sentEnd !== undefined && compareInstants(alert.endsAt, sentEnd) === 0;
