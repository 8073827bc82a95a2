/**
 * @module alertmanager-features/cells/own-tenants
 *
 * Starts and stops the tenants of one replica, so that they match the table. A move and a failover look the same
 * here: the tenant has a new epoch, so whatever this replica has of it is outdated, and it starts from the database.
 */
import type { AlertmanagerCore, AlertmanagerParts } from '@tocsin/alertmanager-core';
import { backOffMs, messageOf, withTimeout, type MonoMs, type StateStore } from '@tocsin/kernel';
import type { Placement, Tenant } from '@tocsin/model';
import type { CellLease, Overview } from './overview.ts';
import type { CellRows } from './cell-rows.ts';

/** A moving tenant waits this long for the requests that it has begun. */
const REQUESTS_WAIT_MS = 2_000;
const RETRY_FIRST_MS = 500;
/** A tenant that has not started is not notified, so the retries must not become rare. */
const RETRY_MAX_MS = 10_000;

interface Table {
  readonly name: string;
  readonly placementOf: (tenant: Tenant) => Placement | undefined;
  readonly isLeaving: (placement: Placement) => boolean;
}

export class OwnTenants {
  readonly #parts: AlertmanagerParts;
  readonly #rows: CellRows;
  readonly #table: Table;
  /** These have been stopped here, and have written all their rows. */
  readonly #stopped = new Set<Tenant>();
  readonly #settling = new Map<Tenant, Promise<void>>();
  /** The rows of a tenant that is starting. */
  readonly #arrived = new Map<Tenant, Pick<StateStore, 'load'>>();
  /** The requests in progress that may change something. */
  readonly #requests = new Map<Promise<unknown>, Tenant>();
  readonly #waiting = new Set<() => void>();
  /** These could not be started, which was logged. */
  readonly #failing = new Map<Tenant, { readonly count: number; readonly retryAt: MonoMs }>();
  #core: AlertmanagerCore | undefined;

  constructor(parts: AlertmanagerParts, rows: CellRows, table: Table) {
    this.#parts = parts;
    this.#rows = rows;
    this.#table = table;
  }

  follow(core: AlertmanagerCore): void {
    this.#core = core;
    this.settle();
  }

  runs(tenant: Tenant): boolean {
    return this.#rows.epochOf(tenant) !== undefined && this.#isWanted(tenant);
  }

  rowsOf(tenant: Tenant): Pick<StateStore, 'load'> | undefined {
    return this.#arrived.get(tenant);
  }

  /** The moving tenants that another cell may start now. During an outage, the database lacks some of their rows. */
  get released(): readonly Tenant[] {
    if (this.#parts.store.unreachable !== undefined) return [];
    return [...this.#stopped].filter((tenant) => {
      const placement = this.#table.placementOf(tenant);
      return placement?.cell === this.#table.name && this.#table.isLeaving(placement);
    });
  }

  /** A tenant that does not run at the moment keeps the size that was last reported. */
  report({ cells, sizeOf }: Overview): Pick<CellLease, 'sizes' | 'starting'> {
    const running = [...(this.#core?.tenants.all() ?? [])].filter(({ isHosted }) => isHosted);
    const counts = new Map(running.map(({ alerts, tenant }) => [tenant, alerts.size]));
    const total = running.reduce((sum, { alerts }) => sum + alerts.size, 0);
    const bytesOfAlert = (this.#parts.alertMemory?.usedBytes ?? 0) / Math.max(1, total);
    const tenants = cells.get(this.#table.name)?.tenants ?? [];
    const sizes = tenants.map((tenant) => {
      const alerts = counts.get(tenant);
      return alerts === undefined
        ? sizeOf(tenant)
        : { tenant, alerts, bytes: Math.ceil(alerts * bytesOfAlert) };
    });
    return { sizes, starting: tenants.filter((tenant) => !counts.has(tenant)) };
  }

  /** Keeps a move from stopping the tenant in the middle of this request. */
  during<T>(tenant: Tenant, request: Promise<T>): Promise<T> {
    this.#requests.set(request, tenant);
    return request.finally(() => this.#requests.delete(request));
  }

  /** Resolves when the table has been read or a tenant has started, or after `waitMs`. The first caller goes on first. */
  nextChange(waitMs: number): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        cancel();
        this.#waiting.delete(wake);
        resolve();
      };
      const cancel = this.#parts.timers.after(waitMs, wake);
      this.#waiting.add(wake);
    });
  }

  /** Resolves with false if the tenant should run here, but could not be started. */
  async whenSettled(tenant: Tenant): Promise<boolean> {
    await this.#settling.get(tenant);
    return !this.#failing.has(tenant);
  }

  /** Begins to start and stop tenants as the table says. Those that this cell has lost are stopped when this returns. */
  settle(): void {
    const core = this.#core;
    if (core === undefined || core.life.isStopping) return;
    for (const tenant of core.tenants.names) {
      const isRunning = core.tenants.find(tenant)?.isHosted === true;
      if (isRunning && this.#rows.epochOf(tenant) === undefined) void core.tenants.settle(tenant);
      const isSettled = this.#isWanted(tenant)
        ? this.runs(tenant) && (isRunning || !core.tenants.canRun(tenant))
        : this.#stopped.has(tenant);
      if (isSettled) continue;
      (this.#isWanted(tenant) ? this.#stopped : this.#failing).delete(tenant);
      const retryAt = this.#failing.get(tenant)?.retryAt ?? -Infinity;
      if (!this.#settling.has(tenant) && retryAt <= this.#parts.clock.mono())
        this.#settling.set(
          tenant,
          this.#settle(core, tenant, isRunning).finally(() => {
            this.#settling.delete(tenant);
            this.#wake();
          }),
        );
    }
    this.#rows.forget(core.tenants.names, this.#parts);
    this.#wake();
  }

  #wake(): void {
    for (const wake of [...this.#waiting]) wake();
  }

  #isWanted(tenant: Tenant): boolean {
    const placement = this.#table.placementOf(tenant);
    return placement?.cell === this.#table.name && !this.#table.isLeaving(placement);
  }

  /** Never rejects. */
  async #settle({ tenants }: AlertmanagerCore, tenant: Tenant, isRunning: boolean): Promise<void> {
    const { clock, logger, store, timers } = this.#parts;
    try {
      if (!this.runs(tenant)) {
        const requests = [...this.#requests].flatMap(([request, name]) => (name === tenant ? [request] : []));
        if (requests.length > 0)
          await withTimeout(timers, REQUESTS_WAIT_MS, 'requests', Promise.allSettled(requests)).catch(
            () => undefined,
          );
        await tenants.settle(tenant);
        await tenants.whenWritten(tenant);
        if (isRunning) logger.info('Tenant has left this cell', { tenant });
      }
      const placement = this.#table.placementOf(tenant);
      if (placement === undefined || !this.#isWanted(tenant)) return void this.#stopped.add(tenant);
      if (!this.runs(tenant)) {
        // Rows of an earlier epoch that still wait for the database must be dropped first.
        if (store.unreachable !== undefined) throw new Error(store.unreachable);
        await this.#rows.take(tenant, placement.epoch, this.#parts, (rows) =>
          this.#arrived.set(tenant, rows),
        );
      }
      await tenants.settle(tenant);
      this.#failing.delete(tenant);
      if (tenants.find(tenant)?.isHosted === true)
        logger.info('Tenant has come to this cell', { tenant, epoch: placement.epoch });
    } catch (error) {
      const count = this.#failing.get(tenant)?.count ?? 0;
      if (count === 0)
        logger.error(
          'Cannot read the state of a tenant, so it is not notified; trying again. Check the database',
          {
            tenant,
            err: messageOf(error),
          },
        );
      const retryAt = clock.mono() + backOffMs(count, RETRY_FIRST_MS, RETRY_MAX_MS);
      this.#failing.set(tenant, { count: count + 1, retryAt });
    } finally {
      this.#arrived.delete(tenant);
    }
  }
}
