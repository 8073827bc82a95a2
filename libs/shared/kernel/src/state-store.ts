/**
 * State that survives a restart. Replicas write rows in any order. A row only replaces a stored one if its
 * (seconds, nanos) is greater, so an older version never overwrites a newer one.
 */
export type StateKind =
  | 'nflog'
  | 'silence'
  | 'alert'
  | 'group'
  | 'rule-instance'
  | 'replica'
  | 'rule-history'
  | 'unsent-resolve'
  | 'dead-letter'
  | 'record'
  | 'epoch';

export interface StateRow {
  readonly tenant: string;
  readonly key: string;
  /**
   * The time of this version: seconds since the Unix epoch, and nanoseconds from 0 to 999,999,999. They are
   * separate, because timestamps of PostgreSQL are less precise.
   */
  readonly seconds: number;
  readonly nanos: number;
  /** The wall-clock time after which the row may be deleted. */
  readonly expiresAtMs: number;
  /** The unmodified bytes from the network, so that unknown fields of newer releases survive. */
  readonly bytes: Uint8Array;
  /** A row that encodes its bytes on demand may offer the text, whose UTF-8 they are. That saves a copy. */
  readonly text?: string;
  /** With cells, the epoch in which the writer runs the tenant. It is not stored; see `SharedStateStore`. */
  readonly epoch?: number | undefined;
}

/**
 * Takes the rows of one kind while a store reads them, for kinds that may have more rows than fit into memory. It keeps
 * the newest version of each row, as long as the row fits, and may replace it by an equal one that needs less memory.
 */
export interface RowCollector {
  put(row: StateRow): void;
  /** Forgets a row, unless its version is newer than the given one. */
  remove(row: Pick<StateRow, 'tenant' | 'key' | 'seconds' | 'nanos'>): void;
  /** Returns the rows that were kept. To be called once, at the end. */
  finish(): readonly StateRow[];
}

/** Creates a collector for each time that a kind is read. Other kinds are read completely. */
export type RowCollectors = Readonly<Partial<Record<StateKind, () => RowCollector>>>;

export interface StateStore {
  /**
   * Stores all rows or none, and resolves when they are durable. Rejects with AppError `unavailable` when the
   * store is unreachable.
   */
  merge(kind: StateKind, rows: readonly StateRow[]): Promise<void>;
  /** Returns all rows that have not expired at `nowMs`, except those that a `RowCollector` of the store left out. */
  load(kind: StateKind, nowMs: number): Promise<readonly StateRow[]>;
  /**
   * Only for stores that do not hold their rows in memory. Returns the next few megabytes of unexpired rows, or none at
   * the end. `after` is the last row of the previous page.
   */
  loadPage?(kind: StateKind, nowMs: number, after: StateRow | undefined): Promise<readonly StateRow[]>;
  /** Deletes rows, unless a newer version than the given one has been stored. */
  remove(
    kind: StateKind,
    rows: readonly Pick<StateRow, 'tenant' | 'key' | 'seconds' | 'nanos' | 'epoch'>[],
  ): Promise<void>;
  /** Deletes expired rows and returns their number. */
  collectGarbage(kind: StateKind, nowMs: number): Promise<number>;
  /**
   * Only for stores that can start while a part of them is unreachable. Returns undefined if `load` has
   * returned everything. Otherwise the promise resolves when `load` can return the rest.
   */
  whenComplete?(): Promise<void> | undefined;
  /**
   * Only for stores that keep rows elsewhere while their database is unreachable. This is the reason, or
   * undefined when the database accepts rows.
   */
  readonly unreachable?: string | undefined;
  close(): Promise<void>;
}

/**
 * A database that several cells share. `merge` and `remove` leave out each row whose `epoch` is older than the one that
 * was claimed for its tenant, and carry out the others. Rows without an epoch are never left out.
 */
export interface SharedStateStore extends StateStore {
  /** When this resolves, no write with an older epoch can succeed any more. A claim of an older epoch changes nothing. */
  claim(tenant: string, epoch: number): Promise<void>;
  /** Like `load`, but reads only the rows of one tenant. */
  loadTenant(kind: StateKind, tenant: string, nowMs: number): Promise<readonly StateRow[]>;
}

/** Like `StateStore.loadPage`, but for any store. One that holds its rows in memory has a single page. */
export function loadPageOf(
  store: StateStore,
  kind: StateKind,
  nowMs: number,
  after: StateRow | undefined,
): Promise<readonly StateRow[]> {
  if (store.loadPage !== undefined) return store.loadPage(kind, nowMs, after);
  return after === undefined ? store.load(kind, nowMs) : Promise.resolve([]);
}
