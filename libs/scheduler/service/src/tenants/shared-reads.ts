/** The stores return the rows of all tenants at once. These views let a thousand tenants share one such read. */
import { append, delay } from '@tocsin/kernel';
import type { Cancel, RuleStore, StateKind, StateRow, StateStore, Timers, WallMs } from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';

/** Tenants only load rows when they start. Those that start within this time use the same rows. */
const KEPT_MS = 10_000;
/** Each tenant asks for garbage to be collected, but one run covers all. */
const GARBAGE_EVERY_MS = 5 * 60_000;
/** Questions for revisions are collected for this long. Each edit has to wait for two of them. */
const COLLECT_MS = 10;

export class SharedState {
  readonly #store: StateStore;
  readonly #timers: Timers;
  readonly #loads = new Map<StateKind, Promise<ReadonlyMap<Tenant, readonly StateRow[]>>>();
  readonly #collectedAt = new Map<StateKind, WallMs>();
  #cancel: Cancel | undefined;

  constructor(store: StateStore, timers: Timers) {
    this.#store = store;
    this.#timers = timers;
  }

  of(tenant: Tenant): StateStore {
    const store = this.#store;
    return {
      merge: (kind, rows) => store.merge(kind, rows),
      remove: (kind, rows) => store.remove(kind, rows),
      load: async (kind, now) => (await this.#load(kind, now)).get(tenant) ?? [],
      collectGarbage: (kind, now) => this.#collectGarbage(kind, now),
      get unreachable(): string | undefined {
        return store.unreachable;
      },
      close: () => Promise.resolve(),
    };
  }

  /** The next load reads the store again. */
  clear(): void {
    this.#cancel?.();
    this.#cancel = undefined;
    this.#loads.clear();
  }

  #load(kind: StateKind, now: WallMs): Promise<ReadonlyMap<Tenant, readonly StateRow[]>> {
    let load = this.#loads.get(kind);
    if (load === undefined) {
      load = this.#store.load(kind, now).then((rows) => {
        const byTenant = new Map<Tenant, StateRow[]>();
        for (const row of rows) append(byTenant, row.tenant, row);
        return byTenant;
      });
      this.#loads.set(kind, load);
      load.catch(() => this.#loads.delete(kind));
      this.#cancel ??= this.#timers.after(KEPT_MS, () => this.clear());
    }
    return load;
  }

  #collectGarbage(kind: StateKind, now: WallMs): Promise<number> {
    if (Math.abs(now - (this.#collectedAt.get(kind) ?? 0)) < GARBAGE_EVERY_MS) return Promise.resolve(0);
    this.#collectedAt.set(kind, now);
    return this.#store.collectGarbage(kind, now);
  }
}

/** Each tenant asks for its revision every few seconds. An answer always comes from a read that began after the call. */
export function withSharedRevisions(store: RuleStore, timers: Timers): RuleStore {
  const readAll = store.revisions?.bind(store);
  if (readAll === undefined) return store;
  let next: Promise<ReadonlyMap<Tenant, number>> | undefined;
  return {
    async revision(tenant) {
      next ??= delay(timers, COLLECT_MS).then(() => {
        next = undefined;
        return readAll();
      });
      return (await next).get(tenant) ?? 0;
    },
    load: (tenant, since) => store.load(tenant, since),
    write: (write) => store.write(write),
    versions: (tenant, key, limit) => store.versions(tenant, key, limit),
    forget: (tenant, before) => store.forget(tenant, before),
    close: () => Promise.resolve(),
  };
}
