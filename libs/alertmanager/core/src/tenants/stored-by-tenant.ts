import type { StateKind, StateRow, StateStore } from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';

/** Reads the rows of the store once, for all tenants that are restored together. */
export class StoredByTenant {
  readonly #store: StateStore;
  readonly #kinds = new Map<StateKind, Promise<ReadonlyMap<Tenant, readonly StateRow[]>>>();

  constructor(store: StateStore) {
    this.#store = store;
  }

  of(tenant: Tenant): Pick<StateStore, 'load'> {
    return { load: async (kind, now) => (await this.#load(kind, now)).get(tenant) ?? [] };
  }

  /** Lets go of the rows, which would otherwise stay in memory as long as this object. */
  clear(): void {
    this.#kinds.clear();
  }

  #load(kind: StateKind, now: number): Promise<ReadonlyMap<Tenant, readonly StateRow[]>> {
    let rows = this.#kinds.get(kind);
    if (rows === undefined) {
      rows = this.#store.load(kind, now).then(byTenant);
      this.#kinds.set(kind, rows);
    }
    return rows;
  }
}

function byTenant(rows: readonly StateRow[]): ReadonlyMap<Tenant, readonly StateRow[]> {
  const found = new Map<Tenant, StateRow[]>();
  for (const row of rows) {
    const ofTenant = found.get(row.tenant);
    if (ofTenant === undefined) found.set(row.tenant, [row]);
    else ofTenant.push(row);
  }
  return found;
}
