/**
 * @module cluster/channel/heartbeat-pace
 *
 * Decides which heartbeats to one replica list the leases. In a storm, a replica holds thousands, and reading
 * that list many times a second would take all the CPU time of the others. So the longer a list is, the longer
 * the next one waits. Heartbeats in between are only signs of life.
 *
 * A late list causes no duplicate: a replica that does not know of a lease makes a claim, and learns of it then.
 */
import type { MonoMs } from '@tocsin/kernel';
import { MAX_DELIVERED } from './envelope.ts';
import type { Activity } from './envelope.ts';

/** Shorter lists fit into a packet and never wait. */
const LONG_LIST = 20;
const PAUSE_MS_PER_ITEM = 5;
const MAX_PAUSE_MS = 2000;
const MIN_SIGN_GAP_MS = 250;

export class HeartbeatPace {
  #listAt: MonoMs = -Infinity;
  #sentAt: MonoMs = -Infinity;
  /** Deliveries from the lists that were left out. */
  readonly #delivered = new Set<string>();

  /** Returns what to send: a list, only a sign of life, or nothing. */
  next({ leases, delivered }: Activity, now: MonoMs): Activity | 'sign' | 'nothing' {
    for (const id of delivered) this.#delivered.add(id);
    const length = leases.length + this.#delivered.size;
    if (length > LONG_LIST && now < this.#listAt && this.#delivered.size < MAX_DELIVERED) {
      if (now < this.#sentAt + MIN_SIGN_GAP_MS) return 'nothing';
      this.#sentAt = now;
      return 'sign';
    }
    this.#sentAt = now;
    this.#listAt = now + Math.min(length * PAUSE_MS_PER_ITEM, MAX_PAUSE_MS);
    const ids = [...this.#delivered].slice(0, MAX_DELIVERED);
    for (const id of ids) this.#delivered.delete(id);
    return { leases, delivered: ids };
  }
}
