/**
 * A stand-in sends no "resolved". When the owner is back, it adds the alerts that the stand-in has notified to its own
 * log. It then sends their "resolved", and does not notify them a second time.
 */
import type { WallMs } from '@tocsin/kernel';
import { addMs, instantOf, isResolvedAt, laterOf, msOf, type Alert, type ReceiverRef } from '@tocsin/model';
import { encodeNflogEntry } from '../nflog-codec.ts';
import type { NflogEntry } from '../nflog-entry.ts';

/** The last message in which a stand-in has notified an integration that an alert fires. */
export interface StandInMessage {
  readonly groupKey: string;
  readonly receiver: ReceiverRef;
  readonly at: WallMs;
  /** When a log entry about it would expire. */
  readonly expiresAt: WallMs;
}

/** Returns the owner's entry with these alerts listed as firing, or undefined if it needs no change. */
export function withStandInAlerts(
  entry: NflogEntry | undefined,
  notified: readonly { readonly alert: Alert; readonly message: StandInMessage }[],
  now: WallMs,
): NflogEntry | undefined {
  const [firing, resolved] = [new Set(entry?.firing), new Set(entry?.resolved)];
  const added = notified.filter(({ alert, message }) => {
    const isEntryLater = entry !== undefined && msOf(entry.at) >= message.at;
    // The owner may have sent the end of the listed episode without learning that. With the same entry, the next end
    // would get the same id, and count as delivered.
    if (entry !== undefined && firing.has(alert.labels.hash))
      return !isEntryLater && msOf(alert.startsAt) > msOf(entry.at);
    if (isResolvedAt(alert, now)) return !(isEntryLater && resolved.has(alert.labels.hash));
    // Listing a firing alert prevents its notification, so people's last message must be about this episode.
    return !isEntryLater && msOf(alert.startsAt) <= message.at;
  });
  const message = added[0]?.message;
  if (message === undefined) return undefined;
  const hashes = new Set(added.map(({ alert }) => alert.labels.hash));
  const changed = {
    groupKey: message.groupKey,
    receiver: message.receiver,
    // The time hardly changes, so that the repeats of the other alerts are not delayed.
    at: entry === undefined ? instantOf(message.at) : addMs(entry.at, hashes.size * 1e-6),
    firing: [...new Set([...firing, ...hashes])],
    resolved: [...resolved].filter((hash) => !hashes.has(hash)),
    expiresAt: laterOf(instantOf(message.expiresAt), entry?.expiresAt),
    receiverData: entry?.receiverData ?? new Map(),
  };
  return { ...changed, bytes: encodeNflogEntry(changed) };
}
