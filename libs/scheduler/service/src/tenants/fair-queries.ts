/**
 * @module scheduler-service/tenants/fair-queries
 *
 * Divides the connections to a server among the tenants that query it. Many tenants often use one Mimir, and the HTTP
 * client has a limited number of connections for it. In a single queue, slow queries of one tenant would occupy all of
 * them, and the others would skip evaluations.
 *
 * So a tenant gets a further connection only while it holds fewer than are still free. One tenant gets half of them,
 * two get a third each, and so on, which always leaves some for a tenant that has none. A connection that becomes free
 * goes to the waiting tenant that holds fewest. Among equals, the order is round-robin.
 */
import type { Cancel } from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';
import { SlotWaits, type Time } from '../sources/semaphore.ts';
import type { HttpDeps } from '../sources/source-http.ts';

/** The HTTP client opens this many connections to one server. */
const CONNECTIONS_MAX = 128;

export class FairQueries {
  readonly #time: Time;
  readonly #servers = new Map<string, Server>();

  constructor(time: Time) {
    this.#time = time;
  }

  of(tenant: Tenant): NonNullable<HttpDeps['acquireConnection']> {
    return (url, options, what) => {
      const origin = /^[^/]*\/\/(?:[^/?#]*@)?([^/?#]*)/.exec(url)?.[1] ?? '';
      const server = this.#servers.get(origin) ?? new Server(new SlotWaits(this.#time));
      this.#servers.set(origin, server);
      const slots = {
        tryTake: () => server.tryTake(tenant),
        enqueue: (start: () => void) => server.enqueue(tenant, start),
        free: () => {
          server.release(tenant);
          if (server.isIdle) this.#servers.delete(origin);
        },
      };
      return server.waits.acquire(slots, options, what);
    };
  }
}

class Server {
  readonly waits: SlotWaits;
  #free = CONNECTIONS_MAX;
  readonly #used = new Map<Tenant, number>();
  /** The tenant that was served longest ago comes first. */
  readonly #waiting = new Map<Tenant, Set<() => void>>();

  constructor(waits: SlotWaits) {
    this.waits = waits;
  }

  get isIdle(): boolean {
    return this.#used.size === 0;
  }

  tryTake(tenant: Tenant): boolean {
    const used = this.#usedBy(tenant);
    if (used >= this.#free) return false;
    this.#used.set(tenant, used + 1);
    this.#free--;
    return true;
  }

  enqueue(tenant: Tenant, start: () => void): Cancel {
    const queue = this.#waiting.get(tenant) ?? new Set();
    this.#waiting.set(tenant, queue.add(start));
    return () => {
      queue.delete(start);
      if (queue.size === 0) this.#waiting.delete(tenant);
    };
  }

  release(tenant: Tenant): void {
    const used = this.#usedBy(tenant) - 1;
    if (used === 0) this.#used.delete(tenant);
    else this.#used.set(tenant, used);
    this.#free++;
    for (let next = this.#next(); next !== undefined && this.tryTake(next); next = this.#next()) {
      const queue = this.#waiting.get(next) as Set<() => void>;
      const start = queue.values().next().value as () => void;
      queue.delete(start);
      this.#waiting.delete(next);
      if (queue.size > 0) this.#waiting.set(next, queue);
      start();
    }
  }

  #next(): Tenant | undefined {
    let next: Tenant | undefined;
    for (const tenant of this.#waiting.keys()) {
      if (!this.#used.has(tenant)) return tenant;
      if (next === undefined || this.#usedBy(tenant) < this.#usedBy(next)) next = tenant;
    }
    return next;
  }

  #usedBy(tenant: Tenant): number {
    return this.#used.get(tenant) ?? 0;
  }
}
