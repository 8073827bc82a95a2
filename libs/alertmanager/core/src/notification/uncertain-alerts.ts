/** What a replica does not know for sure must not change what people were notified of. */
import { isListed, type NflogEntry } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import { compareInstants, msOf, type AlertHash } from '@tocsin/model';
import { longestDelayMs } from './delayed-ends.ts';
import type { Batch } from './suppressed-ends.ts';
import type { FlushAlert } from '../groups/group-rules.ts';
import { isPostponed, postponedAt, statedOf } from '../alerts/postponed-timeouts.ts';
import type { FlushContext } from './flush-context.ts';

/** Within this time, a sender repeats an alert, or it times out on a peer that has missed its end. */
const PEER_LEARNS_MS = 5 * 60_000;

/**
 * Leaves out a postponed alert if a notification after its stated end did not list it as firing. Another replica has
 * seen it time out, and it would be notified as new. An entry that this replica wrote before it had the alert says
 * nothing about it.
 */
export function withoutNotifiedTimeouts(
  alerts: readonly FlushAlert[],
  entry: NflogEntry | undefined,
  isOwnEntry: (entry: NflogEntry) => boolean,
): readonly FlushAlert[] {
  if (entry === undefined || !alerts.some(({ alert }) => isPostponed(alert))) return alerts;
  return alerts.filter(({ alert, isResolved }) => {
    const { hash } = alert.labels;
    if (isResolved || !isPostponed(alert) || isListed(entry.firing, hash)) return true;
    const { endsAt, updatedAt } = statedOf(alert);
    if (isListed(entry.resolved, hash)) return compareInstants(entry.at, updatedAt) < 0;
    const isUnaware = isOwnEntry(entry) && msOf(entry.at) <= (postponedAt(alert) ?? 0);
    return isUnaware || compareInstants(entry.at, endsAt) < 0;
  });
}

/** Returns the alerts that people were notified of as firing, and that the group does not have on this replica. */
export function lackingAlerts(
  { suppressed, unsuppressed }: Batch,
  entry: NflogEntry | undefined,
): readonly AlertHash[] {
  if (entry === undefined) return [];
  const kept = new Set([...unsuppressed, ...suppressed].map(({ alert }) => alert.labels.hash));
  return entry.firing.filter((hash) => !kept.has(hash));
}

/**
 * Whether to wait for the peer that wrote the entry to send our ends. The wait is over when the peer has had time to
 * learn of them and to flush, and before the entry expires, because no end is sent without an entry.
 */
export function isPeerAwaited(
  { deadline, group, now }: FlushContext,
  batch: Batch,
  entry: NflogEntry | undefined,
): boolean {
  const since = now - PEER_LEARNS_MS - group.route.groupIntervalMs - longestDelayMs(group.route);
  const isRecent = [...batch.unsuppressed, ...batch.suppressed].some(
    ({ alert, isResolved }) => isResolved && msOf(alert.endsAt) > since,
  );
  return isRecent && entry !== undefined && deadline() < msOf(entry.expiresAt);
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
