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
import { AppError, type Clock, type OutboundHttp, type Timers } from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';

/** The HTTP client opens this many connections to one server. */
const CONNECTIONS_MAX = 128;

export class FairQueries {
  readonly #deps: { readonly http: OutboundHttp; readonly clock: Clock; readonly timers: Timers };
  readonly #servers = new Map<string, Server>();

  constructor(deps: { readonly http: OutboundHttp; readonly clock: Clock; readonly timers: Timers }) {
    this.#deps = deps;
  }

  of(tenant: Tenant): OutboundHttp {
    return { send: (request) => this.#send(tenant, request) };
  }

  async #send(
    tenant: Tenant,
    request: Parameters<OutboundHttp['send']>[0],
  ): ReturnType<OutboundHttp['send']> {
    const { clock, http, timers } = this.#deps;
    const origin = /^[^/]*\/\/(?:[^/?#]*@)?([^/?#]*)/.exec(request.url)?.[1] ?? '';
    const server = this.#servers.get(origin) ?? new Server();
    this.#servers.set(origin, server);
    let { timeoutMs } = request;
    if (!server.tryTake(tenant)) {
      const deadline = clock.mono() + timeoutMs;
      await server.waitForConnection(tenant, timeoutMs, timers);
      timeoutMs = Math.max(1, Math.round(deadline - clock.mono()));
    }
    try {
      return await http.send(timeoutMs === request.timeoutMs ? request : { ...request, timeoutMs });
    } finally {
      server.release(tenant);
      if (server.isIdle) this.#servers.delete(origin);
    }
  }
}

class Server {
  #free = CONNECTIONS_MAX;
  readonly #held = new Map<Tenant, number>();
  /** The tenant that was served longest ago comes first. */
  readonly #waiting = new Map<Tenant, Set<() => void>>();

  get isIdle(): boolean {
    return this.#held.size === 0;
  }

  tryTake(tenant: Tenant): boolean {
    const held = this.#heldBy(tenant);
    if (held >= this.#free) return false;
    this.#held.set(tenant, held + 1);
    this.#free--;
    return true;
  }

  /** Resolves when the tenant has got a connection. Rejects with AppError `deadline`. */
  waitForConnection(tenant: Tenant, waitMs: number, timers: Timers): Promise<void> {
    const queue = this.#waiting.get(tenant) ?? new Set();
    this.#waiting.set(tenant, queue);
    return new Promise((resolve, reject) => {
      const start = (): void => {
        cancel();
        resolve();
      };
      const cancel = timers.after(waitMs, () => {
        queue.delete(start);
        if (queue.size === 0) this.#waiting.delete(tenant);
        reject(new AppError('deadline', `no connection to the server became free within ${waitMs} ms`));
      });
      queue.add(start);
    });
  }

  release(tenant: Tenant): void {
    const held = this.#heldBy(tenant) - 1;
    if (held === 0) this.#held.delete(tenant);
    else this.#held.set(tenant, held);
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
      if (!this.#held.has(tenant)) return tenant;
      if (next === undefined || this.#heldBy(tenant) < this.#heldBy(next)) next = tenant;
    }
    return next;
  }

  #heldBy(tenant: Tenant): number {
    return this.#held.get(tenant) ?? 0;
  }
}
