/**
 * A log entry from a clock that was ahead would postpone reminders by as much, and so would every entry that replaces
 * it, since that must be newer. So its age counts from the first flush that saw it.
 */
import { CLOCKS_AGREE_MS } from '@tocsin/cluster-core';
import type { NflogEntry } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import { msOf } from '@tocsin/model';

const leads = new WeakMap<NflogEntry, number>();

/** How many milliseconds the entry was in the future when it was first seen; usually 0. */
export function leadOf(entry: NflogEntry | undefined, now: WallMs): number {
  if (entry === undefined) return 0;
  const leadMs = msOf(entry.at) - now;
  if (leadMs > CLOCKS_AGREE_MS && !leads.has(entry)) leads.set(entry, leadMs);
  return leads.get(entry) ?? 0;
}
