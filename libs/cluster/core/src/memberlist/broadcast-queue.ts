/**
 * @module cluster-core/memberlist/broadcast-queue
 *
 * Messages that wait to be gossiped. Those with the fewest transmissions are taken first, then the longest,
 * then the newest. Messages that do not fit into the packet are skipped. After a number of transmissions that
 * depends on the size of the cluster, a message is dropped (tests/conformance/spec/gossip.md 2.9).
 *
 * The messages are grouped by transmissions and by length, so that taking some is fast with thousands
 * waiting.
 */
import { retransmitLimit } from './formulas.ts';

interface BroadcastQueueOptions {
  readonly retransmitMultiplier: number;
  /** If there are more, those that would be taken last are dropped. */
  readonly maxQueued: number;
}

interface Queued {
  readonly id: number;
  readonly message: Uint8Array;
  readonly key: string | undefined;
  readonly onDone: (() => void) | undefined;
  transmits: number;
}

/** Messages by their length, each list sorted by ID. */
type Tier = Map<number, Queued[]>;

export class BroadcastQueue {
  readonly #options: BroadcastQueueOptions;
  readonly #tiers: (Tier | undefined)[] = [];
  readonly #byKey = new Map<string, Queued>();
  #nextId = 1;
  #size = 0;

  constructor(options: BroadcastQueueOptions) {
    this.#options = options;
  }

  get size(): number {
    return this.#size;
  }

  /**
   * A new message with a `key` replaces the waiting one with the same key. `onDone` is called once: when the
   * message was sent often enough, replaced, or dropped. Returns how many messages had to be dropped to stay
   * within the limit.
   */
  add(message: Uint8Array, options: { readonly key?: string; readonly onDone?: () => void } = {}): number {
    const { key, onDone } = options;
    if (key !== undefined) this.#forget(this.#byKey.get(key));
    const queued: Queued = { id: this.#nextId++, message, key, onDone, transmits: 0 };
    if (key !== undefined) this.#byKey.set(key, queued);
    this.#insert(queued);
    return this.prune(this.#options.maxQueued);
  }

  /**
   * Returns messages that fit into `limit` bytes, counting `overhead` for each. `n` is the size of the
   * cluster.
   */
  take(overhead: number, limit: number, n: number): Uint8Array[] {
    const taken: Queued[] = [];
    if (this.#size === 0) return [];
    let free = limit;
    // Messages are put back only afterwards, so that none is sent twice in one packet.
    for (let transmits = 0; transmits < this.#tiers.length; transmits++) {
      for (;;) {
        const next = longestFitting(this.#tiers[transmits], free - overhead);
        if (next === undefined) break;
        this.#remove(next);
        taken.push(next);
        free -= next.message.length + overhead;
      }
    }
    const maxTransmits = retransmitLimit(this.#options.retransmitMultiplier, n);
    for (const queued of taken) {
      queued.transmits++;
      if (queued.transmits < maxTransmits) this.#insert(queued);
      else this.#finish(queued);
    }
    return taken.map((queued) => queued.message);
  }

  /** Drops messages until at most `keep` are left. Returns how many were dropped. */
  prune(keep: number): number {
    let dropped = 0;
    for (; this.#size > keep; dropped++) {
      const last = this.#lastInOrder();
      if (last === undefined) break;
      this.#forget(last);
    }
    return dropped;
  }

  #lastInOrder(): Queued | undefined {
    for (let transmits = this.#tiers.length - 1; transmits >= 0; transmits--) {
      const tier = this.#tiers[transmits];
      if (tier === undefined || tier.size === 0) continue;
      return tier.get(Math.min(...tier.keys()))?.[0];
    }
    return undefined;
  }

  #insert(queued: Queued): void {
    const tier = (this.#tiers[queued.transmits] ??= new Map());
    const bucket = tier.get(queued.message.length);
    if (bucket === undefined) tier.set(queued.message.length, [queued]);
    else bucket.splice(insertionIndex(bucket, queued.id), 0, queued);
    this.#size++;
  }

  #remove(queued: Queued): void {
    const tier = this.#tiers[queued.transmits];
    const bucket = tier?.get(queued.message.length);
    if (tier === undefined || bucket === undefined) return;
    bucket.splice(insertionIndex(bucket, queued.id) - 1, 1);
    if (bucket.length === 0) tier.delete(queued.message.length);
    this.#size--;
  }

  #forget(queued: Queued | undefined): void {
    if (queued === undefined) return;
    this.#remove(queued);
    this.#finish(queued);
  }

  #finish(queued: Queued): void {
    if (queued.key !== undefined && this.#byKey.get(queued.key) === queued) this.#byKey.delete(queued.key);
    queued.onDone?.();
  }
}

/** Returns the newest of the longest messages that fit. */
function longestFitting(tier: Tier | undefined, freeBytes: number): Queued | undefined {
  if (tier === undefined || freeBytes < 0) return undefined;
  let best = -1;
  for (const length of tier.keys()) if (length <= freeBytes && length > best) best = length;
  return tier.get(best)?.at(-1);
}

/** Index after the last element whose id is at most `id`. */
function insertionIndex(bucket: readonly Queued[], id: number): number {
  let low = 0;
  let high = bucket.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((bucket[middle]?.id ?? 0) <= id) low = middle + 1;
    else high = middle;
  }
  return low;
}
