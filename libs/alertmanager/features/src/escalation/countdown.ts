/**
 * @module alertmanager-features/escalation/countdown
 *
 * If nobody acknowledges what a receiver was notified of within `escalate_after`, its fallback is notified, once in
 * each episode. An episode of a group lasts from the first delivered notification until its alerts have ended.
 *
 * The notification log cannot tell when that was, because each repeat replaces the entry. So replicas keep a
 * countdown, which they derive from the log before and after each flush. The escalation itself is an ordinary
 * notification under a log key of its own, with the same turns, leases and retries.
 *
 * Invariants
 *  - Any replica can derive a missing countdown, also from the entry of a foreign peer. Losing one delays or repeats
 *    an escalation, but never prevents it.
 *  - Only a log entry that is newer than the start of the episode counts as its escalation.
 *  - New alerts and repeats never postpone an escalation that an earlier alert is waiting for.
 */
import {
  isEpisodeOver,
  knownStartOf,
  keepingIncidentOpen,
  type FlushAlert,
  type Batch,
} from '@tocsin/alertmanager-core';
import { isListed, type NflogEntry } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import { msOf, type Alert } from '@tocsin/model';
import type { IntegrationConfig } from '@tocsin/receivers';

type Entry = Pick<NflogEntry, 'at' | 'firing'>;

export interface Countdown {
  /** The episode began at this time. */
  readonly startedAt: WallMs;
  /** `escalate_after` counts from here. It is null until the notification that restarts the count is delivered. */
  readonly waitingSince: WallMs | null;
}

interface GroupNow {
  readonly batch: Batch;
  readonly isAcknowledged: (alert: Alert) => boolean;
  readonly now: WallMs;
}

export interface CountdownQuestion extends GroupNow {
  readonly countdown: Countdown | undefined;
  /** These are the log entries of the receiver that has `escalate_after`. */
  readonly entries: readonly Entry[];
  /** Tells whether an episode of the alert has ended after that time, which its log entries may not show. */
  readonly hasEndedSince: (alert: Alert, at: WallMs) => boolean;
  /** The route has `resolve_delay`, so the resolved alerts of the batch may have ended long ago. */
  readonly isDamped?: boolean;
}

const isFiring = ({ isResolved }: FlushAlert): boolean => !isResolved;

const unansweredOf = ({ batch, isAcknowledged }: GroupNow): readonly FlushAlert[] =>
  batch.unsuppressed.filter(({ alert }) => !isAcknowledged(alert));

const isEndLogged = ({ countdown, entries }: CountdownQuestion): boolean =>
  countdown !== undefined &&
  entries.every(({ firing }) => firing.length === 0) &&
  entries.some(({ at }) => msOf(at) >= countdown.startedAt);

/** Ends or restarts a countdown. Returns the same object if nothing changes. */
export function countdownBeforeFlush(
  question: CountdownQuestion,
  isNewGroup: boolean,
): Countdown | undefined {
  const { batch, countdown } = question;
  if (countdown === undefined || isEndLogged(question)) return undefined;
  const { startedAt, waitingSince } = countdown;
  const all = [...batch.unsuppressed, ...batch.suppressed];
  const unanswered = unansweredOf(question).filter((each) => question.isDamped !== true || isFiring(each));
  const isAllNews = unanswered.some(isFiring) && firstNotifiedAt(unanswered, question) === undefined;
  // The previous episode ended without a flush, for example while all replicas were down.
  if (isNewGroup && all.every(({ alert }) => knownStartOf(alert) > startedAt)) return undefined;
  // The flush of another group saw the end.
  if (all.every(({ alert }) => question.hasEndedSince(alert, startedAt))) return undefined;
  // Everything that people know is acknowledged, suppressed or over, so they get the full time for the new alerts.
  const isRestart = isAllNews && unanswered.length < all.length && waitingSince !== null;
  return isRestart ? { startedAt, waitingSince: null } : countdown;
}

/**
 * Starts a countdown if a notification was delivered, and ends it with the episode. An end counts only if the flush
 * has handled it; otherwise an alert that flaps between flushes would never escalate. Returns the same object if
 * nothing changes.
 *
 * @param wasOver The episode was already over when the flush began.
 */
export function countdownAfterFlush(question: CountdownQuestion, wasOver: boolean): Countdown | undefined {
  const { batch, countdown, now } = question;
  if (isEndLogged(question) || (wasOver && isEpisodeOver(batch))) return undefined;
  if (countdown !== undefined && countdown.waitingSince !== null) return countdown;
  const firing = (countdown === undefined ? batch.unsuppressed : unansweredOf(question)).filter(isFiring);
  const notifiedAt = firstNotifiedAt(firing, question);
  if (notifiedAt === undefined) return countdown;
  // An entry is older than its alerts if they ended and fired again, and no Tocsin replica saw that.
  const firstStart = firing.reduce((first, { alert }) => Math.min(first, knownStartOf(alert)), now);
  const waitingSince = Math.floor(Math.max(notifiedAt, firstStart));
  return { startedAt: countdown?.startedAt ?? waitingSince, waitingSince };
}

function firstNotifiedAt(
  alerts: readonly FlushAlert[],
  { entries, hasEndedSince }: CountdownQuestion,
): WallMs | undefined {
  const times = entries
    .filter(({ at, firing }) =>
      alerts.some(({ alert }) => isListed(firing, alert.labels.hash) && !hasEndedSince(alert, msOf(at))),
    )
    .map(({ at }) => msOf(at));
  return times.length === 0 ? undefined : Math.min(...times);
}

/** Returns undefined while the time does not count. */
export function escalationDueAt(countdown: Countdown | undefined, afterMs: number): WallMs | undefined {
  const since = countdown?.waitingSince ?? undefined;
  return since === undefined ? undefined : since + afterMs;
}

/** Tells whether the entry is the escalation of the current episode. */
export const isEscalated = (entry: Entry | undefined, countdown: Countdown | undefined): boolean =>
  entry !== undefined &&
  countdown !== undefined &&
  entry.firing.length > 0 &&
  msOf(entry.at) >= countdown.startedAt;

interface EscalationQuestion extends GroupNow {
  readonly countdown: Countdown | undefined;
  readonly afterMs: number;
  /** The integration of the second receiver has this entry under its `escalationRef`. */
  readonly entry: Entry | undefined;
  readonly integration: Pick<IntegrationConfig, 'sendResolvedWhenSuppressed'>;
}

/** Returns the alerts for the second receiver: those of the escalation, the end of an escalated episode, or none. */
export function escalatedAlerts(question: EscalationQuestion): readonly FlushAlert[] {
  const { afterMs, batch, countdown, entry, integration, now } = question;
  if (isEpisodeOver(batch)) {
    const keepsIncident = integration.sendResolvedWhenSuppressed === true;
    if (keepsIncident && keepingIncidentOpen(batch, entry).length > 0) return [];
    const suppressed = keepsIncident ? batch.suppressed : [];
    const alerts = batch.unsuppressed.length > 0 ? batch.unsuppressed : suppressed;
    const isOpen = entry !== undefined && entry.firing.length > 0;
    return isOpen ? alerts : [];
  }
  const isDue = now >= (escalationDueAt(countdown, afterMs) ?? Infinity);
  if (!isDue || isEscalated(entry, countdown) || !unansweredOf(question).some(isFiring)) return [];
  return batch.unsuppressed.filter(isFiring);
}
