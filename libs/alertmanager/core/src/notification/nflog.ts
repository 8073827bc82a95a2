/**
 * @module alertmanager-core/notification/nflog
 *
 * The notification log: what was last sent to each receiver about each group, by any replica. Deduplication is
 * based on it. It is gossiped and survives restarts (tests/conformance/spec/gossip.md 4.2).
 *
 * - The newer of two entries with the same key wins. An entry with an equal time never replaces the stored one.
 * - Merging an entry twice changes nothing, and apart from equal times the order of merging does not matter.
 */
import { encodeNflogEntry, type NflogEntry, type ReceiverData } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import {
  addMs,
  compareInstants,
  instantOf,
  isSameReceiver,
  msOf,
  laterOf,
  type AlertHash,
  type Instant,
  type ReceiverRef,
} from '@tocsin/model';
import { hex32At } from '@tocsin/wire';

/** Beyond this number, new keys from peers are rejected and counted. */
const NFLOG_MAX_ENTRIES = 1_000_000;

const NO_BYTES: Uint8Array = new Uint8Array();

export interface Notified {
  readonly groupKey: string;
  readonly receiver: ReceiverRef;
  readonly now: WallMs;
  /** In the order of the batch. */
  readonly firing: readonly AlertHash[];
  readonly resolved: readonly AlertHash[];
  readonly receiverData: ReceiverData;
  readonly repeatIntervalMs: number;
  /** `--data.retention`. */
  readonly retentionMs: number;
  /** The entry that the log currently holds for this key. */
  readonly replaces: Pick<NflogEntry, 'at' | 'expiresAt'> | undefined;
  readonly encode?: typeof encodeNflogEntry;
}

/**
 * Without its entry, a new episode gets the notification id of the last one. Receivers know an id for this long, and
 * would drop the message as a duplicate.
 */
const LIFETIME_MIN_MS = 10 * 60_000;

/** How long an entry is useful. */
export const nflogLifetimeMs = (repeatIntervalMs: number, retentionMs: number): number =>
  Math.min(retentionMs, Math.max(2 * repeatIntervalMs, LIFETIME_MIN_MS));

/**
 * Creates the log entry of a notification that was sent.
 *
 * It expires after two repeat intervals, but at least 10 minutes and at most the retention period, and never before the
 * entry that it replaces. Otherwise, after an interval was shortened, a replica that was disconnected could
 * bring the old entry back, and alerts that fire again would count as notified.
 */
export function nflogEntryFor(notified: Notified): NflogEntry {
  const { groupKey, receiver, firing, resolved, receiverData, now, encode = encodeNflogEntry } = notified;
  const isLater = notified.replaces === undefined || msOf(notified.replaces.at) < Math.floor(now);
  const at = isLater ? addMs(instantOf(now), nanosOf(notified) * 1e-6) : stampAfter(notified.replaces, now);
  const ownEnd = addMs(instantOf(now), nflogLifetimeMs(notified.repeatIntervalMs, notified.retentionMs));
  const entry = {
    bytes: NO_BYTES,
    groupKey,
    receiver,
    at,
    firing,
    resolved,
    receiverData,
    expiresAt: laterOf(ownEnd, notified.replaces?.expiresAt),
  };
  entry.bytes = encode(entry);
  return entry;
}

/** A prime number. Most of the millisecond is left for renewals, which add further nanoseconds. */
const CONTENT_NANOS = 65_521;

/**
 * Replicas flush at the same time, so both sides of a partition often notify in the same millisecond. With equal times,
 * each would keep its own entry for good. So the nanoseconds depend on the alerts, in any order.
 */
function nanosOf({ firing, resolved }: Notified): number {
  let nanos = 0;
  for (const hash of firing) nanos = (nanos + hex32At(hash, 8)) % CONTENT_NANOS;
  for (const hash of resolved) nanos = (nanos + 31 * hex32At(hash, 8)) % CONTENT_NANOS;
  return nanos;
}

/**
 * Returns a time for a new entry that is later than the one it replaces, even if that came from a peer whose
 * clock is ahead of ours. An entry that lost against it would be forgotten, and the same alerts would be sent
 * again at every flush.
 */
export function stampAfter(replaced: { readonly at: Instant } | undefined, now: WallMs): Instant {
  const stamp = instantOf(now);
  if (replaced === undefined || compareInstants(replaced.at, stamp) < 0) return stamp;
  return addMs(replaced.at, 1e-6);
}

/** Mutable, and used by a single tenant. */
export class Nflog {
  /** Each flush reads the log. A key that includes the receiver would have to be built and hashed each time. */
  readonly #byGroup = new Map<string, readonly NflogEntry[]>();
  readonly #maxEntries: number;
  #size = 0;
  #refused = 0;
  #encodedBytes = 0;

  constructor(maxEntries: number = NFLOG_MAX_ENTRIES) {
    this.#maxEntries = maxEntries;
  }

  get size(): number {
    return this.#size;
  }

  /** An estimate. An entry is held encoded and decoded, and again by the gossip thread. */
  get memoryBytes(): number {
    return 1_000 * this.#size + 6 * this.#encodedBytes;
  }

  /** Number of entries from peers that were rejected at the limit. */
  get refused(): number {
    return this.#refused;
  }

  /** Also returns an entry that has expired but was not collected yet. */
  get(groupKey: string, receiver: ReceiverRef): NflogEntry | undefined {
    return this.#byGroup.get(groupKey)?.find((entry) => isSameReceiver(entry.receiver, receiver));
  }

  /** All entries, for snapshots and full state. */
  *entries(): Iterable<NflogEntry> {
    for (const entries of this.#byGroup.values()) yield* entries;
  }

  /**
   * Stores an entry that this replica has just created. Returns true when it must be broadcast and persisted,
   * or false when the log already holds an entry that is at least as new.
   */
  log(entry: NflogEntry): boolean {
    const stored = this.get(entry.groupKey, entry.receiver);
    if (stored !== undefined && compareInstants(stored.at, entry.at) >= 0) return false;
    this.#replace(entry.groupKey, stored, entry);
    return true;
  }

  /** Adds entries from peers or from the store. Returns those that changed the log, so that they are passed on. */
  merge(
    entries: Iterable<NflogEntry>,
    now: WallMs,
    onReplaced?: (stored: NflogEntry, entry: NflogEntry) => void,
  ): NflogEntry[] {
    const changed: NflogEntry[] = [];
    const instant = instantOf(now);
    for (const entry of entries) {
      if (compareInstants(entry.expiresAt, instant) < 0) continue;
      const stored = this.get(entry.groupKey, entry.receiver);
      if (stored !== undefined && compareInstants(stored.at, entry.at) >= 0) continue;
      if (stored === undefined && this.#size >= this.#maxEntries) {
        this.#refused++;
        continue;
      }
      this.#replace(entry.groupKey, stored, entry);
      if (stored !== undefined) onReplaced?.(stored, entry);
      changed.push(entry);
    }
    return changed;
  }

  /** Removes and returns the entries that have expired by `now`, except those that were written after `keptSince`. */
  gc(now: WallMs, keptSince: WallMs = Infinity): NflogEntry[] {
    const collected: NflogEntry[] = [];
    const instant = instantOf(now);
    for (const entry of this.entries()) {
      if (compareInstants(entry.expiresAt, instant) > 0 || msOf(entry.at) > keptSince) continue;
      this.#replace(entry.groupKey, entry, undefined);
      collected.push(entry);
    }
    return collected;
  }

  #replace(groupKey: string, before: NflogEntry | undefined, after: NflogEntry | undefined): void {
    const kept = this.#byGroup.get(groupKey) ?? [];
    const others = kept.filter((entry) => entry !== before);
    const entries = after === undefined ? others : others.length === 0 ? [after] : others.concat(after);
    if (entries.length === 0) this.#byGroup.delete(groupKey);
    else this.#byGroup.set(groupKey, entries);
    this.#size += entries.length - kept.length;
    this.#encodedBytes += (after?.bytes.length ?? 0) - (before?.bytes.length ?? 0);
  }
}
