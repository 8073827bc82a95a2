/**
 * @module alertmanager/cells/cells
 *
 * What one replica knows of the cells: the table, its own place in it, and links to the other cells. It writes its
 * cell and new tenants into the table, and starts and stops tenants when their placement changes.
 *
 * Invariants
 *  - Only `changePlacement` changes the placement of a tenant that has one.
 *  - While the table cannot be written, new tenants live in the first cell, and they stay there afterwards.
 *  - A placement that another cell reports wins if it is newer, so cells agree even without the database. Cells also
 *    ask each other regularly, because one that has missed a whole move gets no call about that tenant. It would let the
 *    alerts time out, and send a false "resolved".
 *
 * Why: docs/adr/0180-each-tenant-lives-in-one-cell.md
 */
import { placementIn, placeTenants, requireCell } from '@tocsin/alerting';
import { every, type AlertmanagerCore, type AlertmanagerParts } from '@tocsin/alertmanager-core';
import { inBackground, messageOf, withTimeout, type Cancel } from '@tocsin/kernel';
import { cellsOf, type CellTable, type Placement, type Tenant } from '@tocsin/model';
import { CellLinks, type CellMethod } from './cell-links.ts';
import type { CellParts } from './parts.ts';
import { cellChange, placementChange, tableSource, type TableSource } from './table-source.ts';

const MAINTAIN_MS = 5_000;
/** Loading configurations waits this long for the database. */
const PLACE_WAIT_MS = 5_000;
const LOOKUP_WAIT_MS = 2_000;
const BY_CELLS = '__cells__';

/** Takes the revision of the caller's table, and returns no placements if that table is not older. */
const listPlacements: CellMethod<number, readonly (readonly [Tenant, Placement])[]> = { name: 'placements' };

export class Cells {
  /** The cell of this replica. */
  readonly name: string;
  readonly first: string;
  readonly links: CellLinks;
  readonly source: TableSource;
  /** Whether this replica runs the tenant, and no other cell has confirmed yet that it has everything. */
  mustKeep: (tenant: Tenant) => boolean = () => false;
  readonly #parts: AlertmanagerParts;
  readonly #given: CellParts;
  /** Placements from other cells that are newer than the table here. */
  readonly #learned = new Map<Tenant, Placement>();
  /** Tenants that the first cell has served, because they could not be placed in time. */
  readonly #unplaced = new Set<Tenant>();
  readonly #listeners: ((tenant: Tenant) => void)[] = [];
  /** The placements that are in effect, without those of version 0. */
  #applied: ReadonlyMap<Tenant, Placement> = new Map();
  #core: AlertmanagerCore | undefined;
  #isRegistered = false;
  #isFailing = false;
  #writing: Promise<void> | undefined;
  #cancel: Cancel | undefined;

  constructor(parts: AlertmanagerParts, given: CellParts) {
    this.name = given.name;
    this.first = given.initial[0];
    this.#parts = parts;
    this.#given = given;
    this.source = tableSource(parts, given.table);
    this.links = new CellLinks({ ...parts, dial: given.dial, resolve: given.resolve }, this.source);
    this.links.answer(listPlacements, (known) => {
      const { revision, tenants } = this.table;
      // The revision of a file is a hash.
      const mayBeOlder = this.source.isEditable ? known < revision : known !== revision;
      return Promise.resolve({ value: mayBeOlder ? [...tenants] : [] });
    });
    given.rows.holds = (tenant) => this.owns(tenant);
  }

  /** Use `placementOf` for decisions: it also knows what other cells have reported. */
  get table(): CellTable {
    return this.source.table;
  }

  placementOf(tenant: Tenant): Placement {
    return this.#applied.get(tenant) ?? { cell: this.first, version: 0 };
  }

  /** Whether the tenant lives in this cell, or moves from or to it. */
  holds(tenant: Tenant): boolean {
    const { cell, move } = this.placementOf(tenant);
    return cell === this.name || move?.from === this.name || move?.to === this.name;
  }

  /** Like `holds`, but it stays true until the tenant was handed over. */
  owns(tenant: Tenant): boolean {
    return this.holds(tenant) || this.mustKeep(tenant);
  }

  /** To be called when `mustKeep` has become false. */
  letGo(tenant: Tenant): void {
    const core = this.#core;
    if (core !== undefined) inBackground(this.#parts.timers, () => this.#startOrStop(core, tenant));
  }

  /** The listener is called when `placementOf` has changed. The tenant may still be starting or stopping. */
  onChange(listener: (tenant: Tenant) => void): void {
    this.#listeners.push(listener);
  }

  /** Takes a placement that another cell has reported, if it is newer. */
  learn(tenant: Tenant, placement: Placement): void {
    this.#learnAll([[tenant, placement]]);
  }

  #learnAll(reported: readonly (readonly [Tenant, Placement])[]): void {
    const newer = reported.filter(([tenant, { version }]) => version > this.placementOf(tenant).version);
    if (newer.length === 0) return;
    for (const [tenant, placement] of newer) this.#learned.set(tenant, placement);
    this.#apply();
    void this.source.catchUp();
  }

  /** Learns which tenants have left this cell. Never rejects; the cluster check reports cells that do not answer. */
  async #askOtherCells(): Promise<void> {
    const { cells, revision } = this.table;
    const ask = async (cell: string): Promise<void> => {
      const { value } = await this.links.callAny(cell, listPlacements, { value: revision });
      this.#learnAll(
        value.filter(([tenant, placement]) => this.holds(tenant) && !cellsOf(placement).includes(this.name)),
      );
    };
    await Promise.allSettled([...cells.keys()].filter((cell) => cell !== this.name).map(ask));
  }

  /**
   * Writes the placement that `plan` returns, with the next version. `plan` gets the newest one, may run several times,
   * and returns undefined to change nothing. Resolves with the placement when this replica acts on it. Rejects with the
   * error of `plan`, or AppError `not-found` for an unknown cell, `precondition` with a file, or `unavailable`.
   */
  async changePlacement(
    tenant: Tenant,
    by: string,
    plan: (current: Placement, table: CellTable) => Omit<Placement, 'version'> | undefined,
  ): Promise<Placement> {
    await this.source.edit(by, (table) => {
      const current = placementIn(table, tenant, this.first);
      const planned = plan(current, table);
      if (planned === undefined) return [];
      const next = { ...planned, version: Math.max(current.version, this.placementOf(tenant).version) + 1 };
      for (const cell of cellsOf(next)) requireCell(table, cell);
      return [placementChange(tenant, next)];
    });
    this.#apply();
    await this.#core?.tenants.settle(tenant);
    return this.placementOf(tenant);
  }

  /** To be called before any tenant is loaded. Rejects with AppError if the file is invalid or lacks this cell. */
  async start(): Promise<void> {
    await this.source.start(() => this.#apply());
    if (!this.source.isEditable) for (const cell of [this.name, this.first]) requireCell(this.table, cell);
    this.#apply();
    const asked = this.links.refresh().then(() => this.#askOtherCells());
    await withTimeout(this.#parts.timers, LOOKUP_WAIT_MS, 'the other cells', asked).catch(() => undefined);
  }

  /** From now on, changes of the table start and stop tenants. */
  async follow(core: AlertmanagerCore): Promise<void> {
    this.#core = core;
    const settle = (): Promise<unknown> =>
      Promise.all(core.tenants.names.map((name) => core.tenants.settle(name)));
    this.#cancel = every(this.#parts.timers, MAINTAIN_MS, () => {
      void this.links.refresh();
      void this.#askOtherCells();
      void this.place(core.tenants.names);
      // This also tries again if a tenant could not be started.
      void settle();
    });
    await settle();
  }

  async stop(): Promise<void> {
    this.#cancel?.();
    this.links.close();
    await this.source.stop();
  }

  /** Writes this cell and the tenants that have no cell into the table. Never rejects, and does not wait long. */
  async place(tenants: readonly Tenant[]): Promise<void> {
    const missing = tenants.filter((tenant) => !this.table.tenants.has(tenant));
    if (!this.source.isEditable || (this.#isRegistered && missing.length === 0)) return;
    const { logger, timers } = this.#parts;
    try {
      // A database that hangs must not collect one write after the other.
      if (this.#writing !== undefined)
        await withTimeout(timers, PLACE_WAIT_MS, 'the database', this.#writing);
      this.#writing ??= this.#write(missing).finally(() => (this.#writing = undefined));
      await withTimeout(timers, PLACE_WAIT_MS, 'the database', this.#writing);
      this.#isFailing = false;
    } catch (error) {
      for (const tenant of missing) this.#unplaced.add(tenant);
      if (!this.#isFailing)
        logger.warn(
          'Cannot write the table of cells; new tenants live in the first cell. Check the database',
          {
            cell: this.first,
            err: messageOf(error),
          },
        );
      this.#isFailing = true;
    }
  }

  async #write(tenants: readonly Tenant[]): Promise<void> {
    const { addresses, initial, rows } = this.#given;
    const now = this.#parts.clock.wall();
    const withState = new Set<Tenant>();
    // Replicas without a cell serve every tenant, and may accept a silence for any of them at any moment.
    const isUpgrading = tenants.length > 0 && (await rows.hasReplicasWithoutCell(now));
    if (tenants.length > 0 && !isUpgrading)
      for (const kind of ['group', 'nflog', 'silence'] as const)
        for (const { tenant } of await rows.ofAllCells(kind, now)) withState.add(tenant);
    const isInFirstCell = (tenant: Tenant): boolean =>
      isUpgrading || withState.has(tenant) || this.#unplaced.has(tenant);
    const running = tenants.length > 0 ? await rows.runningCells(now) : [];
    await this.source.edit(BY_CELLS, (table) => {
      // A cell is written only once after each start, so that it stays removed while its replicas shut down.
      const isKnown = this.#isRegistered || table.cells.get(this.name)?.addresses.join() === addresses.join();
      const placed = placeTenants(table, { tenants, initial, isInFirstCell, running });
      return [
        ...(isKnown ? [] : [cellChange(this.name, addresses)]),
        ...[...placed].map(([tenant, cell]) => placementChange(tenant, { cell, version: 1 })),
      ];
    });
    this.#isRegistered = true;
    for (const tenant of tenants) this.#unplaced.delete(tenant);
    this.#apply();
  }

  #apply(): void {
    const { tenants } = this.table;
    for (const [tenant, { version }] of this.#learned)
      if (version <= (tenants.get(tenant)?.version ?? 0)) this.#learned.delete(tenant);
    const before = this.#applied;
    const after = new Map([...tenants, ...this.#learned]);
    const changed = [...new Set([...before.keys(), ...after.keys()])]
      .filter((tenant) => JSON.stringify(before.get(tenant)) !== JSON.stringify(after.get(tenant)))
      .map((tenant) => ({ tenant, wasHeld: this.owns(tenant) }));
    this.#applied = after;
    const core = this.#core;
    if (core === undefined) return;
    void this.links.refresh();
    for (const { tenant, wasHeld } of changed) {
      for (const listener of this.#listeners) inBackground(this.#parts.timers, () => listener(tenant));
      if (wasHeld !== this.owns(tenant) && core.tenants.has(tenant))
        inBackground(this.#parts.timers, () => this.#startOrStop(core, tenant));
    }
  }

  async #startOrStop({ tenants }: AlertmanagerCore, tenant: Tenant): Promise<void> {
    const { clock, logger, store } = this.#parts;
    logger.info(this.owns(tenant) ? 'Tenant has come to this cell' : 'Tenant has left this cell', {
      tenant,
    });
    await tenants.settle(tenant);
    // During an outage, the files may have rows that the database lacks.
    if (!this.owns(tenant) && store.unreachable === undefined)
      await this.#given.rows.forgetCopies(tenant, clock.wall());
  }
}
