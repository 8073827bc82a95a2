/**
 * @module alertmanager-service/notification/forgotten-alerts
 *
 * A log entry replaces the one before it. A peer that lacks an alert, or the previous entry, writes one that does not
 * list the alert at all. The log has then forgotten that people were notified of it, and nobody would send its end.
 *
 * So each replica remembers which firing alerts vanished from the log with the entry of a peer. If it holds one of them
 * as resolved, it decides as if the entry still listed it as firing. This can only add notifications: an alert that
 * still fires counts as new.
 *
 * Why: docs/adr/0112-late-requests-and-lacking-peers.md
 */
import { isListed, type FlushAlert, type NflogEntry } from '@tocsin/alerting';
import { msOf, type AlertHash } from '@tocsin/model';

/** Silenced alerts vanish, too, and are never listed again. This limits how many are passed on from entry to entry. */
const INHERITED_MAX = 1_000;

const forgotten = new WeakMap<NflogEntry, readonly AlertHash[]>();

/** To be called when the entry of a peer has replaced another one. */
export function noteForgotten(replaced: NflogEntry, entry: NflogEntry): void {
  const hashes = replaced.firing
    .concat(forgotten.get(replaced)?.slice(0, INHERITED_MAX) ?? [])
    .filter((hash) => !isListed(entry.firing, hash) && !isListed(entry.resolved, hash));
  if (hashes.length > 0) forgotten.set(entry, hashes);
}

/**
 * Returns the entry, with the forgotten alerts that have ended as firing. An alert that ended a whole group interval
 * before the entry is left out, because an entry in between, which this replica never got, can have covered it.
 */
export function withForgottenEnds(
  entry: NflogEntry | undefined,
  alerts: readonly FlushAlert[],
  groupIntervalMs: number,
): Pick<NflogEntry, 'at' | 'firing' | 'resolved'> | undefined {
  const hashes = entry && forgotten.get(entry);
  if (entry === undefined || hashes === undefined) return entry;
  const coveredUntil = msOf(entry.at) - groupIntervalMs;
  const ended = alerts
    .filter(({ alert, isResolved }) => isResolved && msOf(alert.endsAt) > coveredUntil)
    .map(({ alert }) => alert.labels.hash)
    .filter((hash) => isListed(hashes, hash));
  return { at: entry.at, firing: entry.firing.concat(ended), resolved: entry.resolved };
}
