/** The alertmanagers or the schedulers of one cluster, and the order in which requests try them. */
import { messageOf, tenantOfRequest, withTimeout, type Cancel, type HttpRequest } from '@tocsin/kernel';
import { newestTable, replicasOfTenant, type SenderTable } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import type { GatewayParts } from '../parts.ts';
import { addressOf, type BackendUrl } from './backend-url.ts';
import { Backend } from './backend.ts';

const RESOLVE_EVERY_MS = 5_000;
const RESOLVE_TIMEOUT_MS = 5_000;
const RANKS = { healthy: 0, 'not-ready': 1, unreachable: 2, foreign: 3 } as const;

/** Puts the backend first that is healthier, or has newer edits. */
const byFitness = (left: Backend, right: Backend): number =>
  RANKS[left.health] - RANKS[right.health] || right.revision - left.revision;

/** Any alertmanager can refuse a malformed name. */
function tenantIn(request: HttpRequest): string {
  try {
    return tenantOfRequest(request);
  } catch {
    return '';
  }
}

export class Pool {
  backends: readonly Backend[] = [];
  readonly #parts: GatewayParts;
  /** The hosts behind each URL. A name stands for itself until it is resolved, so that it is listed with its error. */
  readonly #hosts: Map<BackendUrl, readonly string[]>;
  readonly #unresolved = new Set<BackendUrl>();
  /** Each cell has a turn of its own, or requests that alternate between cells would always reach the same replicas. */
  readonly #turns = new Map<string | undefined, number>();
  #table: SenderTable | undefined;
  #cancel: Cancel | undefined;
  #isStopped = false;

  constructor(urls: readonly BackendUrl[], parts: GatewayParts) {
    this.#parts = parts;
    this.#hosts = new Map(urls.map((url) => [url, [url.host]]));
  }

  /** Follows the DNS names. Resolves when each backend was checked once. */
  async start(): Promise<void> {
    const names = [...this.#hosts.keys()].filter(({ isDiscovered }) => isDiscovered);
    await Promise.all(names.map((url) => this.#resolve(url)));
    if (this.#isStopped) return;
    if (names.length > 0) this.#cancel = this.#parts.timers.after(RESOLVE_EVERY_MS, () => void this.start());
    await this.#updateBackends();
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel?.();
    for (const backend of this.backends) backend.stop();
  }

  /** Returns the backends in the cell of the request's tenant. Without cells, these are all. */
  serving(request: HttpRequest): readonly Backend[] {
    this.#table = newestTable(this.backends) ?? this.#table;
    if (this.#table === undefined) return this.backends;
    return replicasOfTenant(this.backends, this.#table, tenantIn(request));
  }

  /** Returns the best backend first. Unreachable ones come last, because the last check may be outdated. */
  ranked(request: HttpRequest): readonly Backend[] {
    return this.serving(request).toSorted(byFitness);
  }

  /** Works like `ranked`, but equally good backends take turns. */
  balanced(request: HttpRequest): readonly Backend[] {
    const ranked = this.ranked(request);
    const best = ranked.filter((each) => byFitness(each, ranked[0] ?? each) === 0);
    const turn = this.#turns.get(best[0]?.cell) ?? 0;
    this.#turns.set(best[0]?.cell, turn + 1);
    const first = turn % best.length;
    return [...best.slice(first), ...best.slice(0, first), ...ranked.slice(best.length)];
  }

  async #resolve(url: BackendUrl): Promise<void> {
    const { logger, resolve, timers } = this.#parts;
    try {
      const hosts = await withTimeout(timers, RESOLVE_TIMEOUT_MS, 'DNS', resolve(url.host));
      if (hosts.length > 0) this.#hosts.set(url, hosts.toSorted(compareUtf8));
      this.#unresolved.delete(url);
    } catch (error) {
      if (!this.#unresolved.has(url))
        logger.warn('Cannot resolve the name of backends; keeping the last known addresses', {
          name: url.host,
          err: messageOf(error),
        });
      this.#unresolved.add(url);
    }
  }

  async #updateBackends(): Promise<void> {
    const before = new Map(this.backends.map((backend) => [backend.address, backend]));
    const urls = [...this.#hosts].flatMap(([url, hosts]) => hosts.map((host) => ({ ...url, host })));
    const wanted = new Map(urls.map((url) => [addressOf(url), url]));
    this.backends = [...wanted].map(([address, url]) => before.get(address) ?? new Backend(url, this.#parts));
    for (const [address, backend] of before) if (!wanted.has(address)) backend.stop();
    await Promise.all(
      this.backends.filter(({ address }) => !before.has(address)).map((added) => added.start()),
    );
  }
}
