/**
 * @module alertmanager-core/alerts/replicated-alert
 *
 * An alert that several replicas hold, each in the version that its senders last sent. `missingFrom` decides
 * what a replica lacks, and `joinCopies` makes copies equal, in whatever order they are exchanged.
 *
 * The later change wins, according to a clock that the replicas share. The end of an alert needs care. A sender
 * that reports it as resolved makes a change. An alert that only times out, because nobody sent it again, does
 * not, and it loses to a copy with a later end. Otherwise a replica that the senders cannot reach would end the
 * alert for all.
 */
import type { WallMs } from '@tocsin/kernel';
import { compareInstants, msOf, type Alert } from '@tocsin/model';
import { CLOCK_TOLERANCE_MS } from './alert-set.ts';

export interface ReplicatedAlert {
  readonly alert: Alert;
  /** When a sender last created, resolved or changed the alert, or made it fire again. */
  readonly changedAt: number;
}

/** A summary of a copy that another replica holds, in a few bytes. */
interface CopyRecord {
  readonly digest: number;
  readonly isOver: boolean;
  readonly leftMs: number;
}

/** A replica that got the alert from its sender this recently will get other changes from that sender, too. */
const SENT_RECENTLY_MS = 2_000;
/** When a sender reaches several replicas, the ends that they compute differ by less than this. */
const END_TOLERANCE_MS = 1_000;

/** True when a sender reported the alert as resolved, false when it only timed out. */
export const isEndedBySender = ({ endsAt, updatedAt, isTimeout }: Alert): boolean =>
  msOf(endsAt) <= msOf(updatedAt) + (isTimeout ? 0 : CLOCK_TOLERANCE_MS);

/**
 * 31 bits of a hash of the annotations. The generator URL is left out, since it differs between a pair of
 * Prometheus servers.
 */
export function digestOf({ annotations }: Alert): number {
  const text = annotations.toJsonText();
  let hash = 0x811c_9dc5;
  for (let index = 0; index < text.length; index++)
    hash = Math.imul(hash ^ text.charCodeAt(index), 0x0100_0193);
  return hash & 0x7fff_ffff;
}

export const recordOf = (alert: Alert, now: WallMs): CopyRecord => ({
  digest: digestOf(alert),
  isOver: isEndedBySender(alert),
  leftMs: Math.max(0, msOf(alert.endsAt) - now),
});

/** Returns what this replica lacks of an alert that another one holds: the alert, only its later end, or nothing. */
export function missingFrom(
  own: Alert | undefined,
  theirs: CopyRecord,
  now: WallMs,
): 'copy' | 'end' | undefined {
  const isFiringThere = !theirs.isOver && theirs.leftMs > 0;
  if (own === undefined) return isFiringThere ? 'copy' : undefined;
  if (isEndedBySender(own)) return isFiringThere ? 'copy' : undefined;
  if (theirs.isOver) return 'copy';
  const isRecent = now - msOf(own.updatedAt) < SENT_RECENTLY_MS;
  if (isFiringThere && !isRecent && digestOf(own) !== theirs.digest) return 'copy';
  return now + theirs.leftMs > msOf(own.endsAt) + END_TOLERANCE_MS ? 'end' : undefined;
}

/**
 * Joins two copies. The result is the same on all replicas, whichever copy came first. Returns `own` itself
 * when the other copy adds nothing.
 */
export function joinCopies(own: ReplicatedAlert, theirs: ReplicatedAlert): ReplicatedAlert {
  const isNewer = isNewerChange(theirs, own);
  const [newer, older] = isNewer ? [theirs, own] : [own, theirs];
  if (isEndedBySender(newer.alert) || isEndedBySender(older.alert)) return newer;
  // Both copies fire, so they are the same occurrence, and the later end applies, with its sender.
  const { startsAt, endsAt, generatorUrl, isTimeout } = older.alert;
  const isLonger = compareInstants(endsAt, newer.alert.endsAt) > 0;
  const isEarlier = compareInstants(startsAt, newer.alert.startsAt) < 0;
  if (!isLonger && !isEarlier) return newer;
  const alert = {
    ...newer.alert,
    ...(isEarlier && { startsAt }),
    ...(isLonger && { endsAt, generatorUrl, isTimeout }),
  };
  return { alert, changedAt: newer.changedAt };
}

/** If two changes happened at the same moment, the firing one wins: a page too many is better than one too few. */
function isNewerChange(left: ReplicatedAlert, right: ReplicatedAlert): boolean {
  if (left.changedAt !== right.changedAt) return left.changedAt > right.changedAt;
  const [isLeftOver, isRightOver] = [isEndedBySender(left.alert), isEndedBySender(right.alert)];
  return isLeftOver === isRightOver ? digestOf(left.alert) > digestOf(right.alert) : isRightOver;
}
