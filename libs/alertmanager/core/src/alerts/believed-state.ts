/**
 * @module alertmanager-core/alerts/believed-state
 *
 * Decides what people believe about a restored alert, if that may differ from its stored state. For example, the alert
 * may have ended while this replica was down, and a peer has notified people of that. The log shows what people were
 * notified of last. The stored end is only what the sender had announced before.
 *
 * L is the first log entry that lists the alert as firing. N stands for the entries that are newer than the stored
 * alert. An alert is *repeated* if its sender has sent it more than once. The stored state of other alerts counts for
 * more, since nobody would report again that they fire. The first matching row decides:
 *
 *   1  had ended, repeated, L is newer than that end          firing
 *   2  had ended, or there is an L, or still awaits a digest  as stored
 *   3  repeated, and its end has passed or there is an N      over
 *   4  its end passed more than an hour ago                   over
 *   5  an N lists it as resolved, or is newer than its end    over
 *   6  otherwise                                              as stored
 */
import { isListed, type NflogEntry } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import { instantOf, isResolvedAt, msOf, type Instant } from '@tocsin/model';
import { versionWhenOver, type RestoredAlert } from './alert-state.ts';

/** If an alert ended longer ago, nobody is notified, even if it is unknown whether anybody was before. */
const FORGOTTEN_AFTER_MS = 3_600_000;

type Entry = Pick<NflogEntry, 'at' | 'firing' | 'resolved'>;

/**
 * Returns undefined if the stored state counts.
 *
 * @param entries The log entries of all groups of the alert, in the order of its routes.
 * @param collectedAt When the alert began to wait for a digest. It still does unless an entry is newer.
 */
export function believedState(
  { alert, isOver: hadEnded, resendMs }: Omit<RestoredAlert, 'changedAt'>,
  entries: readonly Entry[],
  now: WallMs,
  collectedAt?: WallMs,
): 'firing' | 'over' | undefined {
  const { hash } = alert.labels;
  const isRepeated = resendMs > 0;
  const listing = entries.find(({ firing }) => isListed(firing, hash));
  if (hadEnded && isRepeated && listing !== undefined && isNewer(listing, versionWhenOver(alert)))
    return 'firing'; // 1
  const isCollected =
    collectedAt !== undefined && !entries.some((entry) => isNewer(entry, instantOf(collectedAt)));
  if (hadEnded || listing !== undefined || isCollected) return undefined; // 2
  const newer = entries.filter((entry) => isNewer(entry, alert.updatedAt));
  if (isRepeated && (isResolvedAt(alert, now) || newer.length > 0)) return 'over'; // 3
  if (isResolvedAt(alert, now - FORGOTTEN_AFTER_MS)) return 'over'; // 4
  if (newer.some((entry) => isListed(entry.resolved, hash) || isNewer(entry, alert.endsAt))) return 'over'; // 5
  return undefined; // 6
}

/** The nanoseconds of an entry only order it among other entries. */
const isNewer = ({ at }: Entry, than: Instant): boolean => msOf(at) > msOf(than);
