/**
 * @module scheduler-service/alertmanagers/cell-directory
 *
 * Decides which alertmanagers get the alerts of a tenant. A scheduler is given the alertmanagers of all cells, and asks
 * each of them regularly for its cell and for the table. It needs no setting and no database for that.
 *
 * Why: docs/design/tenants-and-cells.md
 */
import { messageOf, type Cancel, type Logger, type Timers } from '@tocsin/kernel';
import { newestTable, replicasOfTenant, type SenderTable, type Tenant } from '@tocsin/model';
import type { AlertmanagerDirectory, AlertmanagerLink, CellChoice } from './alertmanager-link.ts';

const ASK_EVERY_MS = 2_000;
/** An alertmanager only gets a cell when it restarts, and it accepts all alerts without one. */
const ASK_WITHOUT_CELL_MS = 15_000;

interface Replica {
  readonly link: AlertmanagerLink;
  cell: string | undefined;
  table: SenderTable | undefined;
  isGone: boolean;
  /** Why the last question has failed. */
  error?: string | undefined;
  cancel?: Cancel;
}

export class CellDirectory implements AlertmanagerDirectory, CellChoice {
  readonly cells: CellChoice = this;
  readonly #directory: AlertmanagerDirectory;
  readonly #deps: { readonly timers: Timers; readonly logger: Logger };
  readonly #replicas = new Map<string, Replica>();
  readonly #listeners = new Set<() => void>();
  readonly #cancel: Cancel;
  #table: SenderTable | undefined;
  #runningCells: ReadonlySet<string> = new Set();

  constructor(directory: AlertmanagerDirectory, deps: { readonly timers: Timers; readonly logger: Logger }) {
    this.#directory = directory;
    this.#deps = deps;
    this.#cancel = directory.onChange(() => this.#follow());
    this.#follow();
  }

  links: AlertmanagerDirectory['links'] = () => this.#directory.links();
  dropped: AlertmanagerDirectory['dropped'] = () => this.#directory.dropped();
  alertRelabelRules: AlertmanagerDirectory['alertRelabelRules'] = () => this.#directory.alertRelabelRules();
  externalLabels: AlertmanagerDirectory['externalLabels'] = () => this.#directory.externalLabels();
  reload: AlertmanagerDirectory['reload'] = () => this.#directory.reload();

  onChange(changed: () => void): Cancel {
    this.#listeners.add(changed);
    return () => void this.#listeners.delete(changed);
  }

  cellOf(tenant: Tenant): string | undefined {
    return this.#table?.cellOf.get(tenant);
  }

  linksOf(tenant: Tenant, links: readonly AlertmanagerLink[]): readonly AlertmanagerLink[] {
    const chosen = replicasOfTenant([...this.#replicas.values()], this.#table, tenant);
    const targets = new Set(chosen.map(({ link }) => link.target));
    return links.filter(({ target }) => targets.has(target) || !this.#replicas.has(target));
  }

  errorOf(target: string): string | undefined {
    return this.#replicas.get(target)?.error;
  }

  close(): void {
    this.#cancel();
    for (const { cancel } of this.#replicas.values()) cancel?.();
    this.#replicas.clear();
  }

  #follow(): void {
    const links = this.links().filter(({ describeCell }) => describeCell !== undefined);
    for (const [target, { cancel }] of this.#replicas) {
      if (links.some((link) => link.target === target)) continue;
      cancel?.();
      this.#replicas.delete(target);
    }
    for (const link of links) {
      if (this.#replicas.has(link.target)) continue;
      const replica: Replica = { link, cell: undefined, table: undefined, isGone: false };
      this.#replicas.set(link.target, replica);
      void this.#ask(replica);
    }
    this.#changed();
  }

  async #ask(replica: Replica): Promise<void> {
    const { link } = replica;
    const stateOf = (): string => JSON.stringify([replica.cell, replica.table?.revision, replica.isGone]);
    const before = stateOf();
    try {
      const view = await link.describeCell?.(replica.table);
      Object.assign(replica, { cell: view?.cell ?? '', table: view?.table, isGone: false, error: undefined });
    } catch (cause) {
      // A single failure may be a restart, or a moment of overload.
      replica.isGone = replica.error !== undefined;
      replica.error = messageOf(cause);
      // If the database is restored meanwhile, the replica may return with another table of the same revision.
      if (replica.isGone) replica.table = undefined;
    }
    if (this.#replicas.get(link.target) !== replica) return;
    const waitMs = replica.cell === '' ? ASK_WITHOUT_CELL_MS : ASK_EVERY_MS;
    replica.cancel = this.#deps.timers.after(waitMs, () => void this.#ask(replica));
    if (stateOf() !== before) this.#changed();
  }

  #changed(): void {
    const replicas = [...this.#replicas.values()];
    this.#table = newestTable(replicas) ?? this.#table;
    const before = this.#runningCells;
    const cells = new Set(replicas.flatMap(({ cell = '', isGone }) => (isGone || cell === '' ? [] : cell)));
    this.#runningCells = cells;
    const { logger } = this.#deps;
    for (const cell of cells) if (!before.has(cell)) logger.info('A cell is reachable', { cell });
    for (const cell of before)
      if (!cells.has(cell))
        logger.warn(
          'No replica of a cell is reachable; the alerts of its tenants go to another cell, and are retried until they are accepted',
          { cell },
        );
    for (const listener of this.#listeners) listener();
  }
}
