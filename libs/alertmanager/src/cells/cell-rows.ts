/**
 * @module alertmanager/cells/cell-rows
 *
 * Cells share one database, but each must behave as if it had its own. The core knows nothing of that: it gets a store
 * that reads and writes only the rows of the tenants that its cell holds.
 *
 * Rows are left out as they come from the database, before they are copied to the files of the replica, or compete for
 * its memory. Writes are dropped before they reach either.
 *
 * Some rows describe a cluster and not a tenant: its replicas, and its missing members. The first cell keeps them where
 * replicas without `--cell.name` have them, because these belong to it. The other cells hide theirs from those.
 */
import type { StateKind, StateRow, StateStore, WallMs } from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';
import { decodeUtf8, encodeUtf8 } from '@tocsin/wire';
import { RECENT_MS } from '../cluster-check/signs-of-life.ts';

type RowId = Pick<StateRow, 'tenant' | 'key'>;

const TENANT_KINDS = ['nflog', 'silence', 'alert', 'group', 'record', 'dead-letter'] as const;
const MISSING_MEMBER = 'missing-member/';

/** These records are among those of the default tenant, but do not move with it. */
export const isClusterRecord = ({ tenant, key }: RowId): boolean =>
  tenant === '' && (key.startsWith(MISSING_MEMBER) || key.startsWith('replica-name/'));

interface Replica {
  readonly cell?: string;
  readonly address?: string;
  /** Replicas without a cell would join `address`. */
  readonly addressInCell?: string;
}

function replicaOf({ bytes }: StateRow): Replica {
  try {
    return (JSON.parse(decodeUtf8(bytes)) as Replica | null) ?? {};
  } catch {
    return {};
  }
}

const withReplica = (row: StateRow, replica: Replica): StateRow => ({
  ...row,
  bytes: encodeUtf8(JSON.stringify(replica)),
});

/** A store may be an instance of a class, so spreading it would lose its methods. */
const withMethods = (store: StateStore, methods: Partial<StateStore>): StateStore => ({
  merge: (kind, rows) => store.merge(kind, rows),
  load: (kind, now) => store.load(kind, now),
  remove: (kind, rows) => store.remove(kind, rows),
  collectGarbage: (kind, now) => store.collectGarbage(kind, now),
  whenComplete: () => store.whenComplete?.(),
  get unreachable(): string | undefined {
    return store.unreachable;
  },
  close: () => store.close(),
  ...methods,
});

export class CellRows {
  /** This is set before anything is read. */
  holds: (tenant: Tenant) => boolean = () => false;
  readonly #name: string;
  readonly #isFirst: boolean;
  /** The missing members of this cell are stored under this name. */
  readonly #ownTenant: Tenant;
  #database: StateStore | undefined;
  #files: StateStore | undefined;

  constructor(name: string, firstCell: string) {
    this.#name = name;
    this.#isFirst = name === firstCell;
    this.#ownTenant = this.#isFirst ? '' : `cell/${name}`;
  }

  /** The rows of the kind `stand-in` are only in the database, and all cells share them. */
  get ofStandIns(): StateStore | undefined {
    return this.#database;
  }

  /**
   * Returns the two stores from which the store of the replica is to be built. `direct` is a second store on the same
   * database. A store reports only once that its database was replaced, and the store of the replica must get that.
   */
  beneath(
    stores: { readonly database: StateStore; readonly files: StateStore },
    direct: StateStore = stores.database,
  ): typeof stores {
    this.#database = direct;
    this.#files = stores.files;
    return { database: this.#reading(stores.database), files: this.#reading(stores.files) };
  }

  /** Returns the store for the core. */
  above(store: StateStore): StateStore {
    this.#files ??= store;
    const own = <R extends RowId>(kind: StateKind, rows: readonly R[]): readonly R[] =>
      rows
        .map((row) => (isMissingMember(kind, row, '') ? { ...row, tenant: this.#ownTenant } : row))
        .filter((row) => kind === 'replica' || this.#isOwn(kind, row));
    return withMethods(store, {
      merge: async (kind, given) => {
        const rows = kind === 'replica' ? given.map((row) => this.#storedReplica(row)) : own(kind, given);
        if (rows.length > 0) await store.merge(kind, rows);
      },
      remove: (kind, rows) => store.remove(kind, own(kind, rows)),
      load: async (kind, now) => {
        const rows = await this.#reading(store).load(kind, now);
        if (kind === 'record')
          return rows.map((row) =>
            isMissingMember(kind, row, this.#ownTenant) ? { ...row, tenant: '' } : row,
          );
        if (kind !== 'replica' || this.#isFirst) return rows;
        return rows.map((row) =>
          withReplica(row, { ...replicaOf(row), address: replicaOf(row).addressInCell ?? '' }),
        );
      },
    });
  }

  /** Returns the rows of all cells, or none without a database. Rejects with AppError `unavailable`. */
  async ofAllCells(kind: StateKind, now: WallMs): Promise<readonly StateRow[]> {
    return (await this.#database?.load(kind, now)) ?? [];
  }

  /** Whether replicas without `--cell.name` have used the database in the last minutes. */
  async hasReplicasWithoutCell(now: WallMs): Promise<boolean> {
    return (await this.ofAllCells('replica', now)).some((row) => replicaOf(row).cell === undefined);
  }

  /** Returns this cell, and the cell of each replica that has written to the database in the last minute. */
  async runningCells(now: WallMs): Promise<readonly string[]> {
    const rows = await this.ofAllCells('replica', now);
    const recent = rows.filter(({ seconds }) => now - seconds * 1000 < RECENT_MS);
    return [this.#name, ...recent.flatMap((row) => replicaOf(row).cell ?? [])];
  }

  /**
   * Frees the local copies of a tenant's rows. The database keeps them. Without one, only alerts and timers are removed,
   * because an alert that ends in the other cell would fire again when the tenant returns. Rejects with AppError if the
   * disk fails.
   */
  async forgetCopies(tenant: Tenant, now: WallMs): Promise<void> {
    for (const kind of this.#database === undefined ? (['alert', 'group'] as const) : TENANT_KINDS) {
      const rows = (await this.#files?.load(kind, now)) ?? [];
      const gone = rows.filter((row) => row.tenant === tenant && !this.#isOwn(kind, row));
      if (gone.length > 0) await this.#files?.remove(kind, gone);
    }
  }

  #storedReplica(row: StateRow): StateRow {
    const { address = '', ...rest } = replicaOf(row);
    return withReplica(row, {
      ...rest,
      cell: this.#name,
      [this.#isFirst ? 'address' : 'addressInCell']: address,
    });
  }

  #isOwn(kind: StateKind, row: RowId): boolean {
    if (kind === 'record' && row.key.startsWith(MISSING_MEMBER)) return row.tenant === this.#ownTenant;
    return (kind === 'record' && isClusterRecord(row)) || this.holds(row.tenant);
  }

  #reading(store: StateStore): StateStore {
    const own = (kind: StateKind, rows: readonly StateRow[]): readonly StateRow[] =>
      rows.filter((row) => {
        if (kind !== 'replica') return this.#isOwn(kind, row);
        const { cell } = replicaOf(row);
        return cell === undefined ? this.#isFirst : cell === this.#name;
      });
    const loadPage = async (
      kind: StateKind,
      now: WallMs,
      from: StateRow | undefined,
    ): Promise<readonly StateRow[]> => {
      for (let after = from; ;) {
        const page = (await store.loadPage?.(kind, now, after)) ?? [];
        const rows = own(kind, page);
        if (rows.length > 0 || page.length === 0) return rows;
        after = page.at(-1);
      }
    };
    return withMethods(store, {
      load: async (kind, now) => own(kind, await store.load(kind, now)),
      ...(store.loadPage !== undefined && { loadPage }),
    });
  }
}

const isMissingMember = (kind: StateKind, row: RowId, tenant: Tenant): boolean =>
  kind === 'record' && row.tenant === tenant && row.key.startsWith(MISSING_MEMBER);
