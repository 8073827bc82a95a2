/** Renews the leases of one replica, reads those of all others, and knows how well it reaches the database. */
import type { AgedLease, Clock, LeaseStore, MonoMs } from '@tocsin/kernel';
import { jsonOrUndefined } from '@tocsin/wire';
import { CELL_LEASE_MS, type CellLease, type CellLeases, type ReplicaLease } from './overview.ts';

const CELL = 'cell/';
const REPLICA = 'replica/';
/** After this time without a renewal, the database counts as unreachable. Leases that are read after a shorter gap cannot have expired because of it. */
const GAP_MS = CELL_LEASE_MS / 2;
const JUMP_MS = 2_000;
/** A replica that has missed two renewals may be dead. */
const SILENT_MS = 2_500;

const parsed = <T>(all: readonly AgedLease[], prefix: string): readonly (T & { readonly ageMs: number })[] =>
  all.flatMap(({ ageMs, name, text }) => {
    const lease = name.startsWith(prefix) ? (jsonOrUndefined(text) as T | undefined) : undefined;
    return lease === undefined ? [] : { ageMs, ...lease };
  });

export class Leases {
  /** All leases as of the last renewal. This is another object after each. */
  all: CellLeases = { cells: [], replicas: [] };
  /** When a replica of any cell was last found to have stopped renewing its lease, or this one started. */
  replicaLostAt: MonoMs = -Infinity;
  readonly #store: LeaseStore;
  readonly #clock: Clock;
  /** When the last successful renewal began. */
  #renewedAt: MonoMs = -Infinity;
  #reachedSince: MonoMs = Infinity;

  constructor(store: LeaseStore, clock: Clock) {
    this.#store = store;
    this.#clock = clock;
  }

  /** Whether `all` is recent, and the leases of this replica cannot have expired. */
  get isConfirmed(): boolean {
    return this.#clock.mono() - this.#renewedAt < GAP_MS;
  }

  /** Whether the database has answered for a whole lease, so that every cell that runs has had time to renew its own. */
  get isSteady(): boolean {
    return this.isConfirmed && this.#renewedAt - this.#reachedSince >= CELL_LEASE_MS;
  }

  /** Rejects with AppError `unavailable`. */
  async renew(replica: ReplicaLease, cell: CellLease | undefined): Promise<void> {
    const startedAt = this.#clock.mono();
    const all = await this.#store.renew([
      { name: REPLICA + replica.processId, text: JSON.stringify(replica) },
      ...(cell === undefined ? [] : [{ name: CELL + cell.cell, text: JSON.stringify(cell) }]),
    ]);
    const cells = parsed<CellLease>(all, CELL);
    if (!this.isConfirmed || this.#hasJumped(cells)) this.#reachedSince = this.#clock.mono();
    this.#renewedAt = startedAt;
    const renewing = (): readonly string[] =>
      this.all.replicas.flatMap((each) => (each.ageMs < SILENT_MS ? each.processId : []));
    const before = renewing();
    this.all = { cells, replicas: parsed<ReplicaLease>(all, REPLICA) };
    const after = renewing();
    // A replica that has just started has missed the repeats of its own absence.
    if (before.length === 0 || before.some((id) => !after.includes(id)))
      this.replicaLostAt = this.#clock.mono();
  }

  /**
   * Whether a lease has aged faster than time has passed, or has vanished. Then the database was restored or replaced,
   * or its clock was set, and the other cells only look dead.
   */
  #hasJumped(cells: CellLeases['cells']): boolean {
    const passedMs = this.#clock.mono() - this.#renewedAt;
    return this.all.cells.some(({ ageMs, cell }) => {
      const newAgeMs = cells.find((each) => each.cell === cell)?.ageMs ?? Infinity;
      return ageMs < CELL_LEASE_MS && newAgeMs > ageMs + passedMs + JUMP_MS;
    });
  }

  /** Lets moves go on without this replica. The lease of its cell stays. Rejects with AppError `unavailable`. */
  leave(processId: string): Promise<void> {
    return this.#store.remove(REPLICA + processId);
  }
}
