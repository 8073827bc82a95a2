/**
 * @module cluster-core/lease/deliveries
 *
 * Detects notifications that two replicas have sent. In its heartbeats, each replica lists the notifications
 * that it delivered recently. It remembers its own deliveries and those of others. The later one of the two
 * reveals the duplicate, even if the replica that sent first has been restarted since.
 *
 * Heartbeats can be lost, and a replica that counts as dead gets none. When it returns, it gets a list of
 * what was delivered in the meantime.
 */
import { setNewest, type MonoMs } from '@tocsin/kernel';
import { MAX_DELIVERED } from '../channel/envelope.ts';

/** A delivery is listed in this many heartbeats, in case one is lost. */
const REPETITIONS = 3;
/** Deliveries remembered, of this replica and of others. */
const MAX_REMEMBERED = 100_000;
/** Deliveries this long before a replica became absent may not have reached it. */
const UNCERTAIN_MS = 10_000;
const SHORT_ID_DIGITS = 16;

export class Deliveries {
  /** Deliveries of this replica by ID, oldest first. */
  readonly #own = new Map<string, MonoMs>();
  /** Other replicas that sent a notification, by its ID. */
  readonly #others = new Map<string, readonly string[]>();
  #unannounced: { readonly id: string; times: number }[] = [];

  get hasUnannounced(): boolean {
    return this.#unannounced.length > 0;
  }

  /** Returns the replicas that are known to have sent the same notification. */
  add(notificationId: string, now: MonoMs): readonly string[] {
    const id = notificationId.slice(0, SHORT_ID_DIGITS);
    if (id === '') return [];
    this.#unannounced.push({ id, times: REPETITIONS });
    setNewest(this.#own, id, now, MAX_REMEMBERED);
    return this.#others.get(id) ?? [];
  }

  /** Returns true, once for each peer, if this replica has sent the same notification. */
  onPeerDelivered(peer: string, id: string): boolean {
    const known = this.#others.get(id) ?? [];
    if (known.includes(peer)) return false;
    setNewest(this.#others, id, [...known, peer], MAX_REMEMBERED);
    return this.#own.has(id);
  }

  /** To be called when a replica returns that was absent since that time. */
  announceAgain(absentSince: MonoMs): void {
    const waiting = new Set(this.#unannounced.map(({ id }) => id));
    for (const [id, at] of this.#own)
      if (at >= absentSince - UNCERTAIN_MS && !waiting.has(id))
        this.#unannounced.push({ id, times: REPETITIONS });
  }

  /** Returns the IDs for the next heartbeat. */
  next(): readonly string[] {
    const ids = this.#unannounced.slice(0, MAX_DELIVERED).map((each) => (each.times--, each.id));
    this.#unannounced = this.#unannounced.filter(({ times }) => times > 0);
    return ids;
  }
}
