/**
 * @module alertmanager-features/cells/cell-rows
 *
 * Cells share one database, but each must behave as if it had its own. The core knows nothing of that: it gets a store
 * that reads and writes only the rows of the tenants that its cell holds. Rows are left out as they come from the
 * database, before they are copied to the files of the replica, or compete for its memory. Writes reach the database
 * with the epoch of their tenant, so it refuses those of a cell that has not yet noticed that it has lost the tenant.
 *
 * The files remember the epoch of each tenant's rows. With another epoch in the table, the tenant has been in another
 * cell, and these rows are outdated. The replica then does not hold the tenant until `take` has replaced them.
 *
 * Some rows describe a cluster and not a tenant: its replicas, and its missing members. Each cell sees only its own.
 */
import {
  assert,
  messageOf,
  type Seams,
  type SharedStateStore,
  type StateKind,
  type StateRow,
  type StateStore,
  type WallMs,
} from '@tocsin/kernel';
import { jsonOrUndefined, decodeUtf8, encodeUtf8 } from '@tocsin/wire';
import type { Placement, Tenant } from '@tocsin/model';
import { RECENT_MS } from '../common/signs-of-life.ts';

type RowId = Pick<StateRow, 'tenant' | 'key'>;

const TENANT_KINDS = ['nflog', 'silence', 'alert', 'group', 'record', 'dead-letter'] as const;
const MISSING_MEMBER = 'missing-member/';
/** Files that name no epoch have the rows of a new tenant, or of a replica that ran without a cell. */
const FIRST_EPOCH = 1;
/** The files have no rows of the tenant. */
const NO_EPOCH = 0;

/** These records are among those of the default tenant, but do not move with it. */
const isClusterRecord = (kind: StateKind, { tenant, key }: RowId): boolean =>
  kind === 'record' && (key.startsWith(MISSING_MEMBER) || (tenant === '' && key.startsWith('replica-name/')));

const isMissingMember = (kind: StateKind, row: RowId, tenant: Tenant): boolean =>
  kind === 'record' && row.tenant === tenant && row.key.startsWith(MISSING_MEMBER);

interface Replica {
  readonly name?: string;
  readonly cell?: string;
  /** Replicas without a cell join this address. */
  readonly address?: string;
  readonly addressInCell?: string;
}

const replicaOf = ({ bytes }: StateRow): Replica =>
  (jsonOrUndefined(decodeUtf8(bytes)) as Replica | undefined) ?? {};

const withReplica = (row: StateRow, replica: Replica): StateRow => ({
  ...row,
  bytes: encodeUtf8(JSON.stringify(replica)),
});

const runsWithoutCell = (row: StateRow, now: WallMs): boolean =>
  now - row.seconds * 1000 < RECENT_MS && replicaOf(row).cell === undefined;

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
  placementOf: (tenant: Tenant) => Placement | undefined = () => undefined;
  readonly #name: string;
  /** The missing members of this cell are stored under this name. */
  readonly #ownTenant: Tenant;
  readonly #epochsInFiles = new Map<Tenant, number>();
  #stores: { readonly database: SharedStateStore; readonly files: StateStore } | undefined;
  #replica = '';
  #isOfOldCluster = false;
  /** Changes of the files run one after the other. */
  #changingFiles: Promise<void> = Promise.resolve();

  constructor(name: string) {
    this.#name = name;
    this.#ownTenant = `cell/${name}`;
  }

  /** Whether replicas without `--cell.name` belong to the cluster of this replica, while cells are being turned on. */
  get #isWithOldReplicas(): boolean {
    return this.#isOfOldCluster || this.placementOf('')?.cell === this.#name;
  }

  /** Returns undefined unless this cell owns the tenant, and this replica has its state. */
  epochOf(tenant: Tenant): number | undefined {
    const { cell, epoch } = this.placementOf(tenant) ?? {};
    return cell === this.#name && epoch === (this.#epochsInFiles.get(tenant) ?? FIRST_EPOCH)
      ? epoch
      : undefined;
  }

  /**
   * Returns the two stores from which the store of the replica is to be built. `direct` is a second store on the same
   * database. A store reports only once that its database was replaced, and the store of the replica must get that.
   */
  beneath(
    { database, files }: { readonly database: StateStore; readonly files: StateStore },
    direct: SharedStateStore,
  ): { readonly database: StateStore; readonly files: StateStore } {
    this.#stores = { database: direct, files };
    const epochOf = (kind: StateKind, row: RowId): number | undefined =>
      kind === 'replica' || isClusterRecord(kind, row) ? undefined : (this.epochOf(row.tenant) ?? NO_EPOCH);
    const fenced = <R extends RowId>(
      kind: StateKind,
      rows: readonly R[],
      copy: (row: R, epoch: number) => R,
    ): readonly R[] =>
      rows.flatMap((row) => {
        const epoch = epochOf(kind, row);
        return epoch === undefined ? row : epoch === NO_EPOCH ? [] : copy(row, epoch);
      });
    const writing = withMethods(database, {
      // The fields of a row may be getters.
      merge: (kind, rows) =>
        database.merge(
          kind,
          fenced(kind, rows, ({ bytes, expiresAtMs, key, nanos, seconds, tenant }, epoch) => ({
            tenant,
            key,
            seconds,
            nanos,
            expiresAtMs,
            bytes,
            epoch,
          })),
        ),
      remove: (kind, rows) =>
        database.remove(
          kind,
          fenced(kind, rows, ({ key, nanos, seconds, tenant }, epoch) => ({
            tenant,
            key,
            seconds,
            nanos,
            epoch,
          })),
        ),
      ...(database.loadPage && { loadPage: database.loadPage.bind(database) }),
    });
    return { database: this.#reading(writing), files: this.#reading(files) };
  }

  /** Returns the store for the core. */
  above(store: StateStore): StateStore {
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
        const rows = await store.load(kind, now);
        if (kind === 'record')
          return rows.map((row) =>
            isMissingMember(kind, row, this.#ownTenant) ? { ...row, tenant: '' } : row,
          );
        if (kind !== 'replica') return rows;
        return rows.map((row) => {
          const replica = replicaOf(row);
          return withReplica(row, { ...replica, address: replica.addressInCell ?? replica.address ?? '' });
        });
      },
    });
  }

  /** To be called before any tenant is loaded. `inTime` limits the wait for the database. Never rejects. */
  async open(replica: string, now: WallMs, inTime: <T>(read: Promise<T>) => Promise<T>): Promise<void> {
    this.#replica = replica;
    const { database, files } = this.#opened;
    // Files that cannot be read have no rows, either. The store of the replica reports both failures.
    for (const { seconds, tenant } of await files.load('epoch', now).catch(() => []))
      this.#epochsInFiles.set(tenant, seconds);
    const replicas = await inTime(database.load('replica', now)).catch(() => []);
    this.#isOfOldCluster = replicas.some((row) => row.key === replica && replicaOf(row).cell === undefined);
  }

  /**
   * Says in which cluster replicas without `--cell.name` have run in the last minute. They serve every tenant, so another
   * cell would notify beside them. `members` are the names in the cluster of this replica. Rejects with AppError `unavailable`.
   */
  async oldReplicas(now: WallMs, members: readonly string[]): Promise<'none' | 'here' | 'elsewhere'> {
    const rows = await this.#opened.database.load('replica', now);
    const old = rows.filter((row) => row.key !== this.#replica && runsWithoutCell(row, now));
    this.#isOfOldCluster ||= old.some((row) => members.includes(replicaOf(row).name ?? ''));
    return old.length === 0 ? 'none' : this.#isWithOldReplicas ? 'here' : 'elsewhere';
  }

  /**
   * Shuts out the writes of earlier epochs, reads the rows of the tenant, and puts them into the files in place of the old
   * ones. `onRows` gets them in the turn from which this replica holds the tenant. Rejects with AppError `unavailable`.
   */
  async take(
    tenant: Tenant,
    epoch: number,
    seams: Seams,
    onRows: (rows: Pick<StateStore, 'load'>) => void,
  ): Promise<void> {
    const { database, files } = this.#opened;
    await database.claim(tenant, epoch);
    const found = new Map<StateKind, readonly StateRow[]>();
    for (const kind of TENANT_KINDS) {
      const rows = await database.loadTenant(kind, tenant, seams.clock.wall());
      found.set(
        kind,
        rows.filter((row) => !isMissingMember(kind, row, '')),
      );
    }
    await this.#changeFiles(seams, async () => {
      await this.#removeFromFiles(new Set([tenant]), seams.clock.wall());
      for (const [kind, rows] of found) if (rows.length > 0) await files.merge(kind, rows);
      const bytes = new Uint8Array();
      await files.merge('epoch', [
        { tenant, key: '', seconds: epoch, nanos: 0, expiresAtMs: Number.MAX_SAFE_INTEGER, bytes },
      ]);
    });
    this.#epochsInFiles.set(tenant, epoch);
    onRows({ load: (kind) => Promise.resolve(found.get(kind) ?? []) });
  }

  /** Frees the local copies of the rows of those tenants that belong to other cells, in the background. */
  forget(tenants: readonly Tenant[], seams: Seams): void {
    const gone = tenants.filter(
      (tenant) =>
        this.#epochsInFiles.get(tenant) !== NO_EPOCH &&
        (this.placementOf(tenant)?.cell ?? this.#name) !== this.#name,
    );
    for (const tenant of gone) this.#epochsInFiles.set(tenant, NO_EPOCH);
    if (gone.length > 0)
      void this.#changeFiles(seams, () => this.#removeFromFiles(new Set(gone), seams.clock.wall()));
  }

  get #opened(): { readonly database: SharedStateStore; readonly files: StateStore } {
    assert(this.#stores !== undefined, 'the store of the replica was built with `beneath`');
    return this.#stores;
  }

  /** A full disk must not keep a tenant from running. */
  #changeFiles({ logger }: Seams, change: () => Promise<void>): Promise<void> {
    return (this.#changingFiles = this.#changingFiles.then(change).catch((error: unknown) =>
      logger.warn(
        'Cannot update the files after a tenant has changed cells; check the disk of --storage.path',
        {
          err: messageOf(error),
        },
      ),
    ));
  }

  /** The epochs go first, so that the rest never counts as complete after a crash. */
  async #removeFromFiles(tenants: ReadonlySet<Tenant>, now: WallMs): Promise<void> {
    const { files } = this.#opened;
    for (const kind of ['epoch', ...TENANT_KINDS] as const) {
      const rows = (await files.load(kind, now)).filter(
        (row) => tenants.has(row.tenant) && !isClusterRecord(kind, row),
      );
      if (rows.length > 0) await files.remove(kind, rows);
    }
  }

  #storedReplica(row: StateRow): StateRow {
    const { address = '', ...rest } = replicaOf(row);
    return withReplica(row, {
      ...rest,
      cell: this.#name,
      addressInCell: address,
      ...(this.#isWithOldReplicas && { address }),
    });
  }

  #isOwn(kind: StateKind, row: RowId): boolean {
    if (kind === 'record' && row.key.startsWith(MISSING_MEMBER)) return row.tenant === this.#ownTenant;
    return isClusterRecord(kind, row) || this.epochOf(row.tenant) !== undefined;
  }

  #reading(store: StateStore): StateStore {
    const own = (kind: StateKind, rows: readonly StateRow[], now: WallMs): readonly StateRow[] =>
      rows.filter((row) =>
        kind === 'replica'
          ? replicaOf(row).cell === this.#name || (this.#isWithOldReplicas && runsWithoutCell(row, now))
          : this.#isOwn(kind, row),
      );
    const loadPage = async (
      kind: StateKind,
      now: WallMs,
      from: StateRow | undefined,
    ): Promise<readonly StateRow[]> => {
      for (let after = from; ;) {
        const page = (await store.loadPage?.(kind, now, after)) ?? [];
        const rows = own(kind, page, now);
        if (rows.length > 0 || page.length === 0) return rows;
        after = page.at(-1);
      }
    };
    return withMethods(store, {
      load: async (kind, now) => own(kind, await store.load(kind, now), now),
      ...(store.loadPage !== undefined && { loadPage }),
    });
  }
}
