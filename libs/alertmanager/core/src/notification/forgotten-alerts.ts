/**
 * @module alertmanager-core/notification/forgotten-alerts
 *
 * A log entry replaces the one before it. A peer that lacks an alert, or the previous entry, writes one that does not
 * list the alert at all. The log has then forgotten that people were notified of it, and nobody would send its end.
 *
 * So each replica remembers which firing alerts vanished from the log with the entry of a peer. If it holds one of them
 * as resolved, it decides as if the entry still listed it as firing. This can only add notifications: an alert that
 * still fires counts as new. A replicated record keeps this knowledge for a replica that restarts before its next flush.
 */
import type { RouteNode } from '@tocsin/alertmanager-config';
import { isListed, type NflogEntry } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import { msOf, type AlertHash } from '@tocsin/model';
import { isRenewalOf } from './kept-entry.ts';
import { leaseKey } from './notification-id.ts';
import { longestDelayMs } from './delayed-ends.ts';
import type { FlushAlert } from '../groups/group-rules.ts';
import type { RecordTable, ReplicatedRecords } from '../replication/replicated-records.ts';

/** Silenced alerts vanish, too, and are never listed again. This limits how many are passed on and stored. */
const INHERITED_MAX = 1_000;

/** After a partition, alerts vanish from many entries at once, and each record is sent to all replicas. */
const RECORDS_MAX = 1_000;
const RECORD_KEPT_MS = 3_600_000;

const forgotten = new WeakMap<NflogEntry, readonly AlertHash[]>();

/** The alerts that vanished with the entry that was written at `at`. */
interface Stored {
  readonly at: WallMs;
  readonly hashes: readonly AlertHash[];
}
export type ForgottenRecords = RecordTable<Stored>;

function isStored(value: unknown): value is Stored {
  const { at, hashes } = (value ?? {}) as Partial<Stored>;
  return typeof at === 'number' && Array.isArray(hashes);
}

export const forgottenRecords = (records: ReplicatedRecords): ForgottenRecords =>
  records.table('forgotten-alerts', isStored);

/** Each tenant has its own records, so the key needs none. */
const keyOf = ({ groupKey, receiver }: NflogEntry): string => leaseKey('', groupKey, receiver);

/** To be called when the entry of a peer has replaced another one. */
export function noteForgotten(
  replaced: NflogEntry,
  entry: NflogEntry,
  records: ForgottenRecords | undefined,
): void {
  const isUnlisted = (hash: AlertHash): boolean =>
    !isListed(entry.firing, hash) && !isListed(entry.resolved, hash);
  const vanished = replaced.firing.filter(isUnlisted);
  const hashes = vanished.concat(forgotten.get(replaced)?.slice(0, INHERITED_MAX).filter(isUnlisted) ?? []);
  if (hashes.length > 0) forgotten.set(entry, hashes);
  // A renewal only removes alerts whose end is not owed.
  if (vanished.length === 0 || isRenewalOf(entry, replaced)) return;
  if (records === undefined || records.size >= RECORDS_MAX) return;
  const [key, at] = [keyOf(entry), msOf(entry.at)];
  if ((records.get(key)?.at ?? 0) < at)
    void records.put(key, { at, hashes: hashes.slice(0, INHERITED_MAX) }, at + RECORD_KEPT_MS);
}

/** To be called for each entry that is restored. */
export function restoreForgotten(entry: NflogEntry, records: ForgottenRecords | undefined): void {
  const stored = records !== undefined && records.size > 0 ? records.get(keyOf(entry)) : undefined;
  if (stored?.at === msOf(entry.at)) forgotten.set(entry, stored.hashes);
}

/**
 * Returns the entry, with those forgotten alerts as firing that have ended, or may have ended. An alert that ended a
 * whole group interval before the entry is left out, because an entry in between, which this replica never got, can
 * have covered it. The time for which the route may delay an end does not count.
 *
 * @param isOutdated See `RestoredAlerts.isOutdated`. Such an alert is not new, and its end is sent when it times out.
 */
export function withForgottenEnds(
  entry: NflogEntry | undefined,
  alerts: readonly Pick<FlushAlert, 'alert' | 'isResolved'>[],
  route: Pick<RouteNode, 'groupIntervalMs' | 'resolveDelayMs'>,
  isOutdated: (hash: AlertHash) => boolean = () => false,
): Pick<NflogEntry, 'at' | 'firing' | 'resolved'> | undefined {
  const hashes = entry && forgotten.get(entry);
  if (entry === undefined || hashes === undefined) return entry;
  const coveredUntil = msOf(entry.at) - route.groupIntervalMs - longestDelayMs(route);
  const ended = alerts
    .filter(
      ({ alert, isResolved }) =>
        (isResolved || isOutdated(alert.labels.hash)) && msOf(alert.endsAt) > coveredUntil,
    )
    .map(({ alert }) => alert.labels.hash)
    .filter((hash) => isListed(hashes, hash));
  return { at: entry.at, firing: entry.firing.concat(ended), resolved: entry.resolved };
}
