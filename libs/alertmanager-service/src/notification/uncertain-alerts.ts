/** What a replica does not know for sure must not change what people were notified of. */
import type { Batch, FlushAlert, NflogEntry } from '@tocsin/alerting';
import { compareInstants, msOf, type AlertHash } from '@tocsin/model';
import { isPostponed, postponedAt, statedOf } from '../postponed-timeouts.ts';

/**
 * Leaves out postponed alerts that a notification after their stated end did not list as firing. A replica that was
 * not behind has seen them time out, and they would be notified as new. An entry that this replica wrote before it
 * had the alert says nothing about it.
 */
export function withoutTimedOut(
  alerts: readonly FlushAlert[],
  entry: NflogEntry | undefined,
  isOwnEntry: (entry: NflogEntry) => boolean,
): readonly FlushAlert[] {
  if (entry === undefined || !alerts.some(({ alert }) => isPostponed(alert))) return alerts;
  const firing = new Set(entry.firing);
  const resolved = new Set(entry.resolved);
  return alerts.filter(({ alert }) => {
    const { hash } = alert.labels;
    if (!isPostponed(alert) || firing.has(hash)) return true;
    if (!resolved.has(hash) && isOwnEntry(entry) && msOf(entry.at) <= (postponedAt(alert) ?? 0)) return true;
    const { endsAt, updatedAt } = statedOf(alert);
    return compareInstants(entry.at, resolved.has(hash) ? updatedAt : endsAt) < 0;
  });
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
