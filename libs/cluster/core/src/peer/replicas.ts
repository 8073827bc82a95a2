/**
 * @module cluster-core/peer/replicas
 *
 * The worker's copy of the entries of all channels, with which it answers push/pulls without the main thread.
 * When it is full, it refuses new keys and counts them. This does no harm to notifications, because decisions
 * are based on the main thread's log.
 *
 * Channels that are not used here are kept, too, with lower limits. They belong to tenants that a peer knew
 * first. When such a tenant is configured here, its notification log must be available.
 */
import { joinDelimited } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import { MAX_USER_STATE_BYTES } from '../memberlist/limits.ts';
import type { ChannelEntry, ChannelName } from '../port.ts';
import { chooseEntry, isExpired, isNewer } from './entry-rules.ts';
import { delimitedLength, encodeFullState } from './part.ts';

export const MAX_REPLICA_ENTRIES: number = 1024 * 1024;
const MAX_REPLICA_BYTES: number = 512 * 1024 * 1024;
/** Limits for all unused channels together. */
export const MAX_UNUSED_CHANNELS = 4096;
export const MAX_UNUSED_ENTRIES: number = MAX_REPLICA_ENTRIES / 8;
const MAX_UNUSED_BYTES: number = MAX_REPLICA_BYTES / 8;
/** Leaves space for keys and lengths in the largest full state that peers accept. */
const MAX_STATE_ENTRIES_BYTES: number = MAX_USER_STATE_BYTES - 256 * 1024;
/** Estimated memory for an entry in addition to its bytes. */
const ENTRY_OVERHEAD_BYTES = 200;

export const BUCKETS = 256;
export const bucketOf = (id: number): number => id % BUCKETS;

export interface KeptEntry extends ChannelEntry {
  /** A hash of 48 bits of channel, key and timestamp. It is the same on all replicas. */
  readonly id: number;
}

interface MergeResult {
  readonly changed: readonly ChannelEntry[];
  /** Number of entries that were not kept because the copy is full. */
  readonly refused: number;
}

interface Channel {
  readonly stored: Map<string, KeptEntry>;
  /** Shared by all used channels, or by all unused ones. */
  readonly total: Total;
}
interface Total {
  entries: number;
  bytes: number;
}

export class Replicas {
  readonly #channels = new Map<ChannelName, Channel>();
  readonly #used: Total = { entries: 0, bytes: 0 };
  readonly #unused: Total = { entries: 0, bytes: 0 };
  readonly #checksums = new Uint32Array(BUCKETS);
  #usedChannels = 0;
  #cached: Uint8Array | undefined;

  constructor(channels: readonly ChannelName[]) {
    for (const channel of channels) this.use(channel);
  }

  /** Estimated memory of all entries. */
  get bytes(): number {
    return this.#used.bytes + this.#unused.bytes;
  }

  /**
   * Marks the channel as used by the main thread, and returns the entries that peers have already sent for
   * it.
   */
  use(channel: ChannelName): readonly ChannelEntry[] {
    const known = this.#channels.get(channel);
    const entries = [...(known?.stored.values() ?? [])];
    if (known?.total === this.#used) return entries;
    this.#usedChannels++;
    for (const entry of entries) {
      count(this.#unused, entry, -1);
      count(this.#used, entry, 1);
    }
    this.#channels.set(channel, { stored: known?.stored ?? new Map<string, KeptEntry>(), total: this.#used });
    this.#cached = undefined;
    return entries;
  }

  get(channel: ChannelName, key: string): ChannelEntry | undefined {
    return this.#channels.get(channel)?.stored.get(key);
  }

  /** Returns the entries that were new. They are copies, so that the packet they came in can be freed. */
  merge(channel: ChannelName, incoming: readonly ChannelEntry[], now: WallMs): MergeResult {
    const into = this.#channels.get(channel) ?? {
      stored: new Map<string, KeptEntry>(),
      total: this.#unused,
    };
    const changed: ChannelEntry[] = [];
    let refused = 0;
    for (const entry of incoming) {
      const before = into.stored.get(entry.key);
      if (chooseEntry(before, entry, now) !== entry || before === entry) continue;
      if (this.#isFull(into, entry, before)) {
        refused++;
        continue;
      }
      const { key, seconds, nanos, expirySeconds, expiryNanos } = entry;
      const bytes = new Uint8Array(entry.bytes);
      const kept = { key, seconds, nanos, expirySeconds, expiryNanos, bytes, id: idOf(channel, entry) };
      this.#put(into, kept, before);
      changed.push(kept);
    }
    if (into.stored.size > 0) this.#channels.set(channel, into);
    if (changed.length > 0) this.#cached = undefined;
    return { changed, refused };
  }

  /** Removes expired entries. */
  collectGarbage(now: WallMs): void {
    for (const [channel, { stored, total }] of this.#channels) {
      for (const entry of stored.values()) {
        if (!isExpired(entry, now)) continue;
        stored.delete(entry.key);
        count(total, entry, -1);
        this.#toggle(entry);
        this.#cached = undefined;
      }
      if (total === this.#unused && stored.size === 0) this.#channels.delete(channel);
    }
  }

  /** One number of 32 bits for each bucket. Replicas with the same entries in a bucket have the same number. */
  checksums(): number[] {
    return [...this.#checksums];
  }

  /** Returns the entries with these IDs that have not expired. */
  select(isWanted: (id: number) => boolean, now: WallMs): (readonly [ChannelName, KeptEntry])[] {
    const found: (readonly [ChannelName, KeptEntry])[] = [];
    for (const [channel, { stored }] of this.#channels)
      for (const entry of stored.values())
        if (isWanted(entry.id) && !isExpired(entry, now)) found.push([channel, entry]);
    return found;
  }

  /**
   * The user state of a push/pull. If it is larger than peers accept, it contains only the newest entries.
   */
  fullState(): Uint8Array {
    this.#cached ??= this.#encode();
    return this.#cached;
  }

  #encode(): Uint8Array {
    const isWhole = this.bytes <= MAX_STATE_ENTRIES_BYTES;
    const chosen = isWhole ? undefined : this.#newestThatFit();
    const parts = [...this.#channels].map(([key, { stored }]) => {
      const entries = [...stored.values()].filter((entry) => chosen === undefined || chosen.has(entry));
      return { key, data: joinDelimited(entries.map((entry) => entry.bytes)) };
    });
    return encodeFullState(parts);
  }

  #newestThatFit(): ReadonlySet<ChannelEntry> {
    const all = [...this.#channels.values()].flatMap(({ stored }) => [...stored.values()]);
    all.sort((left, right) => Number(isNewer(right, left)) - Number(isNewer(left, right)));
    const chosen = new Set<ChannelEntry>();
    let freeBytes = MAX_STATE_ENTRIES_BYTES;
    for (const entry of all) {
      freeBytes -= delimitedLength(entry.bytes.length);
      if (freeBytes < 0) break;
      chosen.add(entry);
    }
    return chosen;
  }

  #isFull({ stored, total }: Channel, entry: ChannelEntry, before: ChannelEntry | undefined): boolean {
    const entries = before === undefined ? 1 : 0;
    const bytes = sizeOf(entry) - (before === undefined ? 0 : sizeOf(before));
    if (this.#used.entries + this.#unused.entries + entries > MAX_REPLICA_ENTRIES) return true;
    if (this.#used.bytes + this.#unused.bytes + bytes > MAX_REPLICA_BYTES) return true;
    if (total === this.#used) return false;
    if (stored.size === 0 && this.#channels.size - this.#usedChannels >= MAX_UNUSED_CHANNELS) return true;
    return total.entries + entries > MAX_UNUSED_ENTRIES || total.bytes + bytes > MAX_UNUSED_BYTES;
  }

  #put({ stored, total }: Channel, entry: KeptEntry, before: KeptEntry | undefined): void {
    if (before !== undefined) {
      count(total, before, -1);
      this.#toggle(before);
    }
    stored.set(entry.key, entry);
    count(total, entry, 1);
    this.#toggle(entry);
  }

  /** Adds the entry to the checksum of its bucket, or removes it. */
  #toggle({ id }: KeptEntry): void {
    const bucket = bucketOf(id);
    this.#checksums[bucket] = (this.#checksums[bucket] ?? 0) ^ Math.floor(id / BUCKETS);
  }
}

/** Replicas compare these IDs. If the formula changed, they would exchange their whole logs every time. */
function idOf(channel: ChannelName, { key, seconds, nanos }: ChannelEntry): number {
  const text = `${channel}\0${key}\0${seconds}.${nanos}`;
  let [low, high] = [0x811c9dc5, 0x9e3779b9];
  for (let index = 0; index < text.length; index++) {
    const code = text.charCodeAt(index);
    low = mix(low ^ code, 0x85ebca6b);
    high = mix(high ^ code, 0xc2b2ae35);
  }
  return (mix(high ^ low, 0x85ebca6b) >>> 16) * 2 ** 32 + (mix(low, 0xc2b2ae35) >>> 0);
}

function mix(value: number, factor: number): number {
  const product = Math.imul(value, factor);
  return product ^ (product >>> 15);
}

function count(total: Total, entry: ChannelEntry, sign: 1 | -1): void {
  total.entries += sign;
  total.bytes += sign * sizeOf(entry);
}

const sizeOf = (entry: ChannelEntry): number => entry.bytes.length + entry.key.length + ENTRY_OVERHEAD_BYTES;
