/**
 * @module cluster-core/peer/entry-rules
 *
 * How to merge entries of a replicated channel (tests/conformance/spec/gossip.md 4.2 and 5). The worker and the main
 * thread use the same rules, so that both end up with the same entries. The order of arrival does not matter:
 * merging is commutative, associative and idempotent. Only between entries with equal timestamps does the
 * first one win.
 */
import type { WallMs } from '@tocsin/kernel';
import type { ChannelEntry } from '../port.ts';

type Stamp = Pick<ChannelEntry, 'seconds' | 'nanos'>;

/** Entries with equal timestamps are not newer than each other. */
export function isNewer(left: Stamp, right: Stamp): boolean {
  return left.seconds === right.seconds ? left.nanos > right.nanos : left.seconds > right.seconds;
}

/** An entry that expires exactly now is still accepted. */
export function isExpired(entry: ChannelEntry, now: WallMs): boolean {
  const seconds = Math.floor(now / 1000);
  if (entry.expirySeconds !== seconds) return entry.expirySeconds < seconds;
  return entry.expiryNanos < (now - seconds * 1000) * 1e6;
}

/** Returns the entry to keep, or undefined if there was none before and the new one has expired. */
export function chooseEntry(
  kept: ChannelEntry | undefined,
  incoming: ChannelEntry,
  now: WallMs,
): ChannelEntry | undefined {
  if (isExpired(incoming, now)) return kept;
  return kept === undefined || isNewer(incoming, kept) ? incoming : kept;
}
