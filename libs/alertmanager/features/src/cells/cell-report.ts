/** What a replica says about the cells to `tocsin doctor`, and to the gateway. */
import type { AlertmanagerCore } from '@tocsin/alertmanager-core';
import { getCellTable, type CellReport } from '@tocsin/api';
import { AppError, hasEverywhere, messageOf } from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';
import { CELL_LEASE_MS, type CellState } from './overview.ts';
import { obstacleOf } from './placement.ts';
import { handle } from '../http/handle.ts';
import type { V2Route } from '../http/route.ts';
import { ping } from './cell-links.ts';
import type { Cells } from './cells.ts';

const LINES_MAX = 100;

export const shownTenant = (tenant: Tenant): string =>
  tenant === '' ? 'the default tenant' : `tenant ${tenant}`;

/** Such a cell was shut down on purpose. */
export const isForgotten = ({ isDrained, isUp, tenants }: CellState): boolean =>
  isDrained && !isUp && tenants.length === 0;

/** Returns why no cell has taken the tenant yet, or nothing if one can. */
export function obstaclesOf({ overview }: Cells, tenant: Tenant): readonly string[] {
  const owner = overview.table.tenants.get(tenant)?.cell;
  const others = [...overview.cells.values()].filter((cell) => cell.name !== owner && !isForgotten(cell));
  const obstacles = others.flatMap(({ name }) => obstacleOf(overview, name, tenant) ?? []);
  if (others.length === 0) return ['there is no other cell'];
  return obstacles.length < others.length ? [] : obstacles;
}

export class CellReporter {
  readonly #cells: Cells;
  readonly #core: Pick<AlertmanagerCore, 'tenants'>;
  /** Why each of these cells did not answer the last ping. */
  #errors: ReadonlyMap<string, string> = new Map();

  constructor(cells: Cells, core: Pick<AlertmanagerCore, 'tenants'>) {
    this.#cells = cells;
    this.#core = core;
  }

  /** Pings the other cells. Never rejects. */
  async examine(): Promise<void> {
    const errors = new Map<string, string>();
    const pings = this.#others().map(({ name }) =>
      Promise.any(this.#cells.links.replicasOf(name).map((each) => each.call(ping, { value: null }))).catch(
        ({ errors: [first = 'no replica is known'] }: AggregateError) => errors.set(name, messageOf(first)),
      ),
    );
    await Promise.all(pings);
    this.#errors = errors;
  }

  report(): CellReport {
    const { name, overview, table } = this.#cells;
    const others = this.#others().map((cell) => {
      const error = cell.isUp ? this.#errors.get(cell.name) : 'its lease has expired';
      return { name: cell.name, tenants: cell.tenants.length, ...(error !== undefined && { error }) };
    });
    const stranded = this.#core.tenants.names.flatMap((tenant) => {
      const owner = overview.cells.get(table.tenants.get(tenant)?.cell ?? '');
      if (owner === undefined)
        return `${shownTenant(tenant)} has no cell; placing it needs the database, and waits for replicas without --cell.name`;
      const obstacles =
        owner.name === name || owner.ageMs < 2 * CELL_LEASE_MS ? [] : obstaclesOf(this.#cells, tenant);
      return obstacles.length === 0
        ? []
        : `${shownTenant(tenant)} is in cell ${owner.name}, which is down, and ${obstacles.join(', and ')}`;
    });
    const tenants = overview.cells.get(name)?.tenants.length ?? 0;
    return { name, revision: table.revision, tenants, others, stranded: stranded.slice(0, LINES_MAX) };
  }

  /** A cell that is still starting for the first time is left out. */
  #others(): readonly CellState[] {
    const { name, overview } = this.#cells;
    return [...overview.cells.values()].filter(
      (cell) =>
        cell.name !== name &&
        !isForgotten(cell) &&
        (cell.ageMs < Infinity || (cell.tenants.length > 0 && cell.replicas.length === 0)),
    );
  }
}

export const tenantCells = ({ table }: Cells): { tenant: Tenant; cell: string }[] =>
  [...table.tenants].map(([tenant, { cell }]) => ({ tenant, cell }));

/** `cells` is undefined without `--cell.name`. */
export const cellTableRoute = (cells: Cells | undefined): V2Route =>
  handle(getCellTable, ({ request }) => {
    if (cells === undefined) throw new AppError('not-found', 'this installation has no cells');
    if (!hasEverywhere(request.identity?.grants, 'view'))
      throw new AppError(
        'permission',
        "the table names all tenants, so this needs a role with tenants: ['*']",
      );
    return { revision: cells.table.revision, tenants: tenantCells(cells) };
  });
