/**
 * @module alertmanager-features/cells/cells
 *
 * One replica's part in the cells. In each round it renews its leases, reads the table, starts and stops tenants
 * accordingly, and carries out the next step of its cell. Cells tell each other nothing: the database decides.
 *
 * Invariants
 *  - A placement changes only by compare-and-set, and each change of the cell raises the epoch.
 *  - A replica takes an existing tenant only while its reading of the leases is recent and steady.
 *  - Without the database, nothing changes, except that a tenant that was about to move runs on where it was.
 *  - After a pause, nothing is sent or accepted until the table has been read, or a few seconds have passed.
 *
 * Why: docs/design/tenants-and-cells.md
 */
import {
  every,
  POSTPONED_MAX_MS,
  type AlertmanagerCore,
  type AlertmanagerParts,
} from '@tocsin/alertmanager-core';
import {
  AppError,
  delay,
  EditedTexts,
  messageOf,
  uuidV4,
  watchPauses,
  withTimeout,
  type Cancel,
  type MonoMs,
  type PauseWatch,
  type RuleChange,
} from '@tocsin/kernel';
import type { CellTable, Placement, Tenant } from '@tocsin/model';
import { isLeaving, nextPlacementStep, placeNewTenants, type PlacementStep } from './placement.ts';
import { overviewOf, type CellLeases, type Overview } from './overview.ts';
import { CellLinks } from './cell-links.ts';
import { Leases } from './leases.ts';
import { OwnTenants } from './own-tenants.ts';
import type { CellParts } from './parts.ts';
import { placementChange, TABLE_STORE_TENANT, TableBook } from './table.ts';

const ROUND_MS = 1_000;
/** Rounds follow each other this quickly while a tenant moves, because its requests wait. */
const QUICK_ROUND_MS = 200;
/** A start, a reload, a request or a replica that wakes waits this long for the database or for a move. */
const WAIT_MS = 4_000;
/** Other cells can take a tenant only after a much longer pause. */
const PAUSE_MS = 5_000;
/** A cell takes tenants only up to this share of its memory for alerts, so that its own can still grow. */
const MEMORY_SHARE = 0.8;
/** The core then waits for one more repeat. Together, that is as long as the last repeat to that replica was valid. */
const REPLICA_LOST_MS = 100_000;
const BY_CELLS = '__cells__';

export class Cells {
  /** The cell of this replica. */
  readonly name: string;
  readonly links: CellLinks;
  readonly own: OwnTenants;
  readonly #parts: AlertmanagerParts;
  readonly #given: CellParts;
  readonly #processId: string;
  readonly #leases: Leases;
  readonly #edited: EditedTexts<TableBook>;
  /** Since when this replica has been ready to finish the move of each tenant. */
  readonly #waitingSince = new Map<Tenant, MonoMs>();
  #core: AlertmanagerCore | undefined;
  #overview: (Overview & { readonly leases: CellLeases }) | undefined;
  #round: Promise<void> | undefined;
  #stepping: Promise<void> | undefined;
  #placing: Promise<void> | undefined;
  #confirming: Promise<void> | undefined;
  #pauses: PauseWatch | undefined;
  #isFailing = false;
  #isStopped = false;
  #cancelTick: Cancel | undefined;
  #cancelQuick: Cancel | undefined;

  constructor(parts: AlertmanagerParts, given: CellParts) {
    this.name = given.name;
    this.#parts = parts;
    this.#given = given;
    this.#processId = uuidV4(parts.random);
    this.#leases = new Leases(given.leases, parts.clock);
    const texts = { what: 'table of cells', book: new TableBook(), tenant: TABLE_STORE_TENANT };
    this.#edited = new EditedTexts({ ...parts, ...given.table, ...texts });
    this.links = new CellLinks({ ...parts, dial: given.dial }, () => this.overview);
    this.own = new OwnTenants(parts, given.rows, {
      name: this.name,
      placementOf: (tenant) => this.placementOf(tenant),
      isLeaving: (placement) => this.#isLeaving(placement),
    });
    this.#edited.onChange = () => Promise.resolve(this.#onChange());
    given.rows.placementOf = (tenant) => this.placementOf(tenant);
  }

  get table(): CellTable {
    return this.#edited.book.table;
  }

  /** False while this replica cannot reach the database. `overview` is then what it last knew. */
  get isConfirmed(): boolean {
    return this.#leases.isConfirmed;
  }

  get overview(): Overview {
    const [{ table }, leases] = [this, this.#leases.all];
    if (this.#overview?.table !== table || this.#overview.leases !== leases)
      this.#overview = {
        leases,
        ...overviewOf(table, leases, this.#core?.tenants.names ?? [...table.tenants.keys()]),
      };
    return this.#overview;
  }

  placementOf(tenant: Tenant): Placement | undefined {
    return this.table.tenants.get(tenant);
  }

  runs(tenant: Tenant): boolean {
    return this.own.runs(tenant);
  }

  /**
   * Whether repeats may be going to a cell that has taken tenants from here, or to one that is down. Behind one address,
   * that also happens to tenants which have never lived there, and any replica that has gone may have got the only copy.
   */
  mayMissRepeats(): boolean {
    if (!this.isConfirmed || this.#parts.clock.mono() - this.#leases.replicaLostAt < REPLICA_LOST_MS)
      return true;
    for (const { ageMs, isDrained, isUp } of this.overview.cells.values())
      if (!isUp && !isDrained && ageMs < POSTPONED_MAX_MS) return true;
    return false;
  }

  /** Returns undefined unless this process has just been paused. Otherwise it resolves when lost tenants are stopped. */
  whenConfirmed(): Promise<void> | undefined {
    this.#pauses?.check();
    return this.#confirming;
  }

  /**
   * Resolves with the cell that runs the tenant. If that is this one, the tenant has started. It waits a few seconds for
   * a move to end, and rejects with AppError `unavailable` otherwise.
   */
  async ownerOf(tenant: Tenant): Promise<string> {
    const { clock } = this.#parts;
    const deadline = clock.mono() + WAIT_MS;
    await this.whenConfirmed();
    for (;;) {
      if (this.runs(tenant)) await this.#core?.tenants.settle(tenant);
      if (this.runs(tenant)) return this.name;
      const placement = this.placementOf(tenant);
      const isMoving = placement !== undefined && this.#isLeaving(placement);
      if (placement !== undefined && placement.cell !== this.name && !isMoving) return placement.cell;
      if (clock.mono() >= deadline || !this.isConfirmed)
        throw new AppError(
          'unavailable',
          isMoving
            ? `the tenant is moving to cell ${placement.movingTo ?? ''}`
            : `the tenant ${placement === undefined ? 'has no cell yet' : `is starting in cell ${this.name}`}, and needs the database for that`,
        );
      await this.own.nextChange(deadline - clock.mono());
    }
  }

  /** Reads the table, but waits for at most a second, and not at all during an outage. Never rejects. */
  async catchUp(): Promise<void> {
    if (!this.isConfirmed) return;
    await withTimeout(this.#parts.timers, ROUND_MS, 'the database', this.#edited.catchUp()).catch(
      () => undefined,
    );
  }

  /** `plan` gets the newest table, and runs again if another replica was faster. Rejects with its error, or `unavailable`. */
  async edit(by: string, plan: (overview: Overview) => readonly RuleChange[]): Promise<void> {
    await this.#edited.edit(by, () => ({ changes: plan(this.overview) }));
  }

  /** To be called before any tenant is loaded. Does not wait long for the database. */
  async start(): Promise<void> {
    const { clock, settings, timers } = this.#parts;
    await Promise.all([
      this.#edited.start(),
      this.#given.rows.open(settings.replica, clock.wall(), (read) =>
        withTimeout(timers, WAIT_MS, 'the database', read),
      ),
      withTimeout(timers, WAIT_MS, 'the database', this.#renew()).catch(() => undefined),
    ]);
    this.#pauses = watchPauses(this.#parts, {
      longerThanMs: PAUSE_MS,
      onPause: () => {
        const confirming = this.#confirm().finally(() => {
          if (this.#confirming === confirming) this.#confirming = undefined;
        });
        this.#confirming = confirming;
      },
    });
    this.#cancelTick = every(timers, ROUND_MS, () => {
      void this.whenConfirmed();
      this.#startRound();
      // Time alone can change what runs, and this also tries again if a tenant could not be started.
      this.own.settle();
    });
  }

  /** From now on, changes of the table start and stop tenants. */
  follow(core: AlertmanagerCore): void {
    this.#core = core;
    this.#overview = undefined;
    this.own.follow(core);
  }

  /** To be called when the tenants have written their rows. Never rejects. */
  async stop(): Promise<void> {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.#cancelTick?.();
    this.#pauses?.stop();
    this.#cancelQuick?.();
    this.links.close();
    const left = Promise.resolve(this.#round).then(() => this.#leases.leave(this.#processId));
    // Otherwise the lease expires.
    await withTimeout(this.#parts.timers, ROUND_MS, 'the database', left).catch(() => undefined);
    await this.#edited.stop();
  }

  /** Gives a cell to each tenant that has none. Never rejects, and does not wait long. Each round tries again. */
  async place(tenants: readonly Tenant[]): Promise<void> {
    if (!this.isConfirmed || tenants.every((tenant) => this.table.tenants.has(tenant))) return;
    const placing = Promise.resolve(this.#placing)
      .then(() => this.#place(tenants))
      .catch((error: unknown) => this.#noteFailure(error))
      .finally(() => {
        if (this.#placing === placing) this.#placing = undefined;
      });
    this.#placing = placing;
    await withTimeout(this.#parts.timers, WAIT_MS, 'the database', placing).catch(() => undefined);
  }

  async #place(tenants: readonly Tenant[]): Promise<void> {
    const old = await this.#oldReplicas();
    if (old === 'elsewhere') return;
    await this.edit(BY_CELLS, (overview) => {
      const missing = tenants.filter((tenant) => !overview.table.tenants.has(tenant));
      return [...placeNewTenants(overview, missing, this.name)].map(([tenant, cell]) =>
        placementChange(tenant, { cell: old === 'here' ? this.name : cell, epoch: 1 }),
      );
    });
  }

  #oldReplicas(): ReturnType<CellParts['rows']['oldReplicas']> {
    const { clock, cluster } = this.#parts;
    return this.#given.rows.oldReplicas(
      clock.wall(),
      cluster.view().members.map(({ name }) => name),
    );
  }

  #isLeaving(placement: Placement): boolean {
    return placement.movingTo !== undefined && this.isConfirmed && isLeaving(this.overview, placement);
  }

  async #confirm(): Promise<void> {
    const { clock, timers } = this.#parts;
    const deadline = clock.mono() + WAIT_MS;
    // The first attempt may fail only because the connection or its deadline has not survived the pause.
    while (clock.mono() < deadline) {
      try {
        await withTimeout(timers, deadline - clock.mono(), 'the database', this.#edited.refresh());
        break;
      } catch {
        await delay(timers, QUICK_ROUND_MS);
      }
    }
    this.#onChange();
  }

  #onChange(): void {
    this.own.settle();
    const isMoving = [...this.table.tenants.values()].some((each) => this.#isLeaving(each));
    if (!isMoving || this.#isStopped) return;
    this.#cancelQuick?.();
    this.#cancelQuick = this.#parts.timers.after(QUICK_ROUND_MS, () => this.#startRound());
  }

  /** A database that hangs must not collect one round after the other. */
  #startRound(): void {
    this.#round ??= this.#renew()
      .then(() => this.#edited.refresh())
      .then(() => {
        this.#isFailing = false;
        this.#onChange();
        this.links.refresh();
        const core = this.#core;
        if (core === undefined || core.life.isStopping) return;
        if (this.#placing === undefined) void this.place(core.tenants.names);
        if (this.#stepping !== undefined) return;
        // Starting a large tenant takes longer than a lease, so the next round does not wait for this.
        this.#stepping = this.#takeSteps()
          .catch((error: unknown) => this.#noteFailure(error))
          .finally(() => (this.#stepping = undefined));
      })
      .catch((error: unknown) => this.#noteFailure(error))
      .finally(() => (this.#round = undefined));
  }

  get #isReady(): boolean {
    return this.#core?.isReady === true && !this.#core.life.isStopping && this.#given.address() !== '';
  }

  /** A tenant cannot start here until the database has all rows from an outage. */
  get #canTake(): boolean {
    return this.#isReady && this.#leases.isSteady && this.#parts.store.unreachable === undefined;
  }

  #renew(): Promise<void> {
    const { limitBytes = Infinity, usedBytes = 0 } = this.#parts.alertMemory ?? {};
    const tenants = this.#core?.tenants;
    // The row of a deleted tenant stays, because its state needs the epoch if it comes back. No cell reports its size.
    const reported = this.#leases.all.cells.flatMap(({ sizes }) => sizes.map(({ tenant }) => tenant));
    const inUse = [...new Set([...(tenants?.names ?? []), ...reported])];
    const ids = { cell: this.name, processId: this.#processId };
    return this.#leases.renew(
      {
        ...ids,
        address: this.#given.address(),
        isTaking: this.#canTake,
        freeBytes: Math.min(Math.max(0, MEMORY_SHARE * limitBytes - usedBytes), Number.MAX_SAFE_INTEGER),
        unable: tenants === undefined ? [] : inUse.filter((tenant) => !tenants.canRun(tenant)),
        released: this.own.released,
      },
      this.#isReady ? { ...ids, ...this.own.report(this.overview) } : undefined,
    );
  }

  /** Takes one tenant at a time: the next step waits until the tenant of the last one has started. */
  async #takeSteps(): Promise<void> {
    const { logger } = this.#parts;
    while (this.#nextStep() !== undefined) {
      if ((await this.#oldReplicas()) === 'elsewhere') return;
      let taken: PlacementStep | undefined;
      await this.edit(BY_CELLS, () => {
        taken = this.#nextStep();
        return taken === undefined ? [] : [placementChange(taken.tenant, taken.next)];
      });
      if (taken === undefined) return;
      const { from, reason, tenant } = taken;
      if (reason === 'failover')
        logger.warn('Taking a tenant from a cell whose lease has expired', { tenant, from });
      else if (reason === 'cancelled')
        logger.warn('Keeping a tenant, because the cell that it was moving to is gone', { tenant });
      else if (reason !== 'moved') logger.info('Moving a tenant to this cell', { tenant, from, reason });
      if (!(await this.own.whenSettled(tenant))) return;
    }
  }

  #nextStep(): PlacementStep | undefined {
    const { clock } = this.#parts;
    const canAct = this.#canTake;
    for (const tenant of this.#waitingSince.keys())
      if (!canAct || this.placementOf(tenant)?.movingTo !== this.name) this.#waitingSince.delete(tenant);
    if (!canAct) return undefined;
    const waitedMs = (tenant: Tenant): number => {
      const since = this.#waitingSince.get(tenant) ?? clock.mono();
      this.#waitingSince.set(tenant, since);
      return clock.mono() - since;
    };
    // What this replica has just taken is not in its lease yet, so it checks its own memory once more.
    const step = nextPlacementStep(this.overview, this.name, { now: clock.wall(), waitedMs });
    const { limitBytes = Infinity, usedBytes = 0 } = this.#parts.alertMemory ?? {};
    const isFull =
      step?.reason === 'failover' && usedBytes + this.overview.sizeOf(step.tenant).bytes > limitBytes;
    return isFull ? undefined : step;
  }

  #noteFailure(error: unknown): void {
    if (!this.#isFailing && !this.#isStopped)
      this.#parts.logger.warn(
        'Cannot renew the lease of this cell, or use the table of cells; keeping its tenants. Check the database',
        { err: messageOf(error) },
      );
    this.#isFailing = true;
  }
}
