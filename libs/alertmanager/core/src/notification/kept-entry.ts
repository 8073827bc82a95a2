import type { RouteNode } from '@tocsin/alertmanager-config';
import { encodeNflogEntry, isListed, type NflogEntry } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import { addMs, instantOf, msOf } from '@tocsin/model';

/**
 * Renews a log entry that no repeat will replace before `until`. Without it, people would get another "first
 * notification". Returns undefined while the entry lasts for another repeat interval and two more flushes. The renewed
 * entry is only a nanosecond later, so that it wins on all replicas and the repeat stays overdue.
 */
export function entryKeptUntil(
  entry: NflogEntry,
  until: WallMs,
  route: Pick<RouteNode, 'groupIntervalMs' | 'repeatIntervalMs'>,
  now: WallMs,
): NflogEntry | undefined {
  const marginMs = Math.max(route.repeatIntervalMs, 2 * route.groupIntervalMs);
  if (msOf(entry.expiresAt) >= Math.min(now, until) + marginMs) return undefined;
  const renewed = { ...entry, at: addMs(entry.at, 1e-6), expiresAt: instantOf(until + marginMs) };
  return { ...renewed, bytes: encodeNflogEntry(renewed) };
}

/** Tells whether two entries stand for the same notification. The later one may lack alerts that have ended. */
export const isRenewalOf = (entry: NflogEntry, before: NflogEntry): boolean =>
  Math.abs(msOf(entry.at) - msOf(before.at)) < 1 &&
  entry.firing.every((hash) => isListed(before.firing, hash)) &&
  entry.resolved.join() === before.resolved.join();
