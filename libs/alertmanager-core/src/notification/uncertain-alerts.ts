/** What a replica does not know for sure must not change what people were notified of. */
import {
  isListed,
  longestDelayMs,
  type Batch,
  type DedupAnswer,
  type FlushAlert,
  type NflogEntry,
} from '@tocsin/alerting';
import type { WallMs } from '@tocsin/kernel';
import { compareInstants, msOf, type Alert, type AlertHash, type Fingerprint } from '@tocsin/model';
import { isPostponed, postponedAt, statedOf } from '../alerts/postponed-timeouts.ts';
import type { FlushContext } from './flush-context.ts';
import { endsOf } from './notified-ends.ts';

/** Within this time, a sender repeats an alert, or it times out on a peer that has missed its end. */
const PEER_LEARNS_MS = 5 * 60_000;

export interface LateAlertDeps {
  /** Whether this replica wrote the entry. */
  readonly isOwnEntry: (entry: NflogEntry) => boolean;
  /** See `PostponedTimeouts.recoveryMs`. */
  readonly recoveryMs: () => number;
  /** See `PostponedTimeouts.unreadSince`. */
  readonly unreadSince: () => WallMs | undefined;
  /** See `AlertStore.mayHaveWaited`. */
  readonly mayHaveWaited: (fingerprint: Fingerprint) => boolean;
  /** See `AlertStore.sentAt`. */
  readonly sentAt: (fingerprint: Fingerprint, validMs: number) => WallMs;
}

/**
 * Leaves out alerts that only seem to fire because this replica is behind. They would be notified as new.
 *  - If the log has an end of the alert, it stays if it has started since. After a pause, it also stays if it was sent
 *    since, and is left out otherwise.
 *  - A postponed alert is left out if a notification after its stated end did not list it as firing, because another
 *    replica has seen it time out. An entry that this replica wrote before it had the alert says nothing about it.
 */
export function withoutNotifiedEnds(
  { isOwnEntry, mayHaveWaited, recoveryMs, sentAt }: LateAlertDeps,
  alerts: readonly FlushAlert[],
  entry: NflogEntry | undefined,
): readonly FlushAlert[] {
  const isRecovering = recoveryMs() > 0;
  const mayBeOutdated = (alert: Alert): boolean => isRecovering || mayHaveWaited(alert.labels.fingerprint);
  if (entry === undefined || !alerts.some(({ alert }) => isPostponed(alert) || mayBeOutdated(alert)))
    return alerts;
  const ends = endsOf(entry);
  return alerts.filter(({ alert, isResolved }) => {
    const { fingerprint, hash } = alert.labels;
    if (isResolved || isListed(entry.firing, hash)) return true;
    const { startsAt, endsAt, updatedAt } = statedOf(alert);
    // A start that equals the end was only filled in.
    const end = compareInstants(startsAt, endsAt) < 0 ? ends.get(hash) : undefined;
    if (end !== undefined && msOf(startsAt) >= end.at) return true;
    // The last message may be that end itself, if it was read while the flush was waiting.
    if (end !== undefined && mayBeOutdated(alert))
      return Math.floor(sentAt(fingerprint, end.validMs)) > end.at;
    if (!isPostponed(alert)) return true;
    if (isListed(entry.resolved, hash)) return compareInstants(entry.at, updatedAt) < 0;
    const isUnaware = isOwnEntry(entry) && msOf(entry.at) <= (postponedAt(alert) ?? 0);
    return isUnaware || compareInstants(entry.at, endsAt) < 0;
  });
}

/**
 * Returns the ended alerts that a peer has notified as firing since, while this replica was paused. They have probably
 * fired again, and this replica has yet to read that. If the peer has only missed the end, it gets it from here.
 */
export function outdatedEnds(
  { isOwnEntry, unreadSince }: LateAlertDeps,
  alerts: readonly FlushAlert[],
  entry: NflogEntry | undefined,
): ReadonlySet<FlushAlert> | undefined {
  if (entry === undefined || msOf(entry.at) <= (unreadSince() ?? Infinity) || isOwnEntry(entry))
    return undefined;
  const found = alerts.filter(
    ({ alert, isResolved }) =>
      isResolved && compareInstants(alert.endsAt, entry.at) < 0 && isListed(entry.firing, alert.labels.hash),
  );
  return found.length > 0 ? new Set(found) : undefined;
}

/** Returns the alerts that people were notified of as firing, and that the group does not have on this replica. */
export function lackingAlerts(
  { suppressed, unsuppressed }: Batch,
  entry: NflogEntry | undefined,
): readonly AlertHash[] {
  if (entry === undefined) return [];
  const held = new Set([...unsuppressed, ...suppressed].map(({ alert }) => alert.labels.hash));
  return entry.firing.filter((hash) => !held.has(hash));
}

/**
 * Replaces "all alerts resolved" if the entry of a peer lists firing alerts that this replica lacks. The peer may still
 * hold them, and its next flush then reports our ends in a true message. Returns undefined if the message must be sent.
 *
 * The peer may also be dead. So the wait ends when it has had time to learn of the ends and to flush, and before the
 * entry expires, because no end is sent without an entry.
 *
 * @param hasNews Whether the batch has an end that people were not notified of.
 */
export function leaveEndToPeer(
  { deadline, group, now }: FlushContext,
  batch: Batch,
  entry: NflogEntry,
  hasNews: boolean,
): DedupAnswer | undefined {
  if (lackingAlerts(batch, entry).length === 0) return undefined;
  if (!hasNews) return { send: false, reason: 'none' };
  const since = now - PEER_LEARNS_MS - group.route.groupIntervalMs - longestDelayMs(group.route);
  const isRecent = [...batch.unsuppressed, ...batch.suppressed].some(
    ({ alert, isResolved }) => isResolved && msOf(alert.endsAt) > since,
  );
  return isRecent && deadline() < msOf(entry.expiresAt)
    ? { send: false, reason: 'none', isEndHeld: true }
    : undefined;
}

/**
 * Whether a peer has sent a later message while the answer to ours was on its way, and that message only adds alerts.
 * People then know all of them, in whichever order the two have arrived. In any other case ours may have arrived last
 * and be wrong, so it replaces the entry and the next flush corrects it.
 */
export function isExtendedBy(
  { firing, resolved }: Pick<NflogEntry, 'firing' | 'resolved'>,
  askedAt: WallMs,
  later: NflogEntry,
): boolean {
  const isFiring = (hash: AlertHash): boolean => isListed(later.firing, hash);
  const hasMore = firing.length > 0 && later.firing.length > firing.length;
  return hasMore && msOf(later.at) > askedAt && firing.every(isFiring) && !resolved.some(isFiring);
}
