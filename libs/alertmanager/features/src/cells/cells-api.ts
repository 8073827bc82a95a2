/** Shows the cells with their tenants, pins tenants and drains cells. The cells carry out the moves by themselves. */
import type { AlertmanagerCore } from '@tocsin/alertmanager-core';
import { getCells, postCellDrain, postTenantMove, type CellList } from '@tocsin/api';
import { AppError, hasEverywhere, type HttpRequest } from '@tocsin/kernel';
import type { Placement, Tenant } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import { obstacleOf } from './placement.ts';
import type { CellState, Overview } from './overview.ts';
import { handle } from '../http/handle.ts';
import type { V2Route } from '../http/route.ts';
import { isForgotten, obstaclesOf, shownTenant } from './cell-report.ts';
import type { Cells } from './cells.ts';
import { drainChange, placementChange } from './table.ts';

const SENTENCES_MAX = 5;

/** `given` is undefined without `--cell.name`. */
export function cellRoutes(core: AlertmanagerCore, given: Cells | undefined): readonly V2Route[] {
  const cellsFor = ({ identity }: HttpRequest, right: 'view' | 'administer'): Cells => {
    if (given === undefined)
      throw new AppError('not-found', 'this installation has no cells: --cell.name is not set');
    if (hasEverywhere(identity?.grants, right)) return given;
    const role = right === 'view' ? 'viewer' : 'admin';
    throw new AppError(
      'permission',
      `cells concern all tenants, so this needs the role ${role} with tenants: ['*']`,
    );
  };
  return [
    handle(getCells, async ({ request }) => {
      const cells = cellsFor(request, 'view');
      await cells.catchUp();
      return listCells(core, cells);
    }),
    handle(postTenantMove, async ({ input: { body }, request }) => {
      const cells = cellsFor(request, 'administer');
      const { tenant, to } = body;
      if (!core.tenants.has(tenant))
        throw new AppError('not-found', `tenant ${JSON.stringify(tenant)} is not configured`);
      let before: Placement | undefined;
      await cells.edit(request.identity?.name ?? '', (overview) => {
        before = overview.table.tenants.get(tenant);
        if (before === undefined) throw new AppError('unavailable', `${shownTenant(tenant)} has no cell yet`);
        if (before.pinnedTo === (to ?? undefined)) return [];
        if (to !== null) requireOpen(requireCell(overview, to));
        return [placementChange(tenant, { ...before, pinnedTo: to ?? undefined })];
      });
      const after = cells.placementOf(tenant);
      const isRepeated = before?.pinnedTo === (to ?? undefined);
      request.audit?.({ tenant, object: to === null ? 'no pin' : `cell ${to}`, before, after, isRepeated });
      return { waitingFor: to === null ? [] : untilIn(cells.overview, to, tenant) };
    }),
    handle(postCellDrain, async ({ input: { name }, request }) => {
      const cells = cellsFor(request, 'administer');
      let wasDrained = false as boolean;
      await cells.edit(request.identity?.name ?? '', (overview) => {
        const cell = requireCell(overview, name);
        wasDrained = cell.isDrained;
        if (wasDrained) return [];
        if (![...overview.cells.values()].some((each) => each !== cell && each.isUp && !each.isDrained))
          throw new AppError(
            'conflict',
            `cell ${name} cannot be drained, because no other cell is up and not drained`,
          );
        return [drainChange(name, cell.processIds)];
      });
      request.audit?.({ object: name, isRepeated: wasDrained });
      return { waitingFor: untilEmpty(cells, name) };
    }),
  ];
}

function listCells({ tenants }: AlertmanagerCore, { isConfirmed, name, overview, table }: Cells): CellList {
  return {
    cell: name,
    revision: table.revision,
    isCurrent: isConfirmed,
    cells: [...overview.cells.values()]
      .filter((cell) => !isForgotten(cell))
      .map((cell) => ({
        name: cell.name,
        state: cell.isUp ? (cell.isDrained ? 'drained' : 'up') : 'down',
        addresses: cell.replicas.flatMap(({ address }) => address || []).sort(compareUtf8),
        load: cell.load,
      })),
    tenants: tenants.names.toSorted(compareUtf8).map((tenant) => {
      const { cell = null, epoch = 0, movingTo = null, pinnedTo = null } = table.tenants.get(tenant) ?? {};
      return { name: tenant, cell, epoch, movingTo, pinnedTo, alerts: overview.sizeOf(tenant).alerts };
    }),
  };
}

/** Throws AppError `not-found`. */
function requireCell({ cells }: Overview, name: string): CellState {
  const cell = cells.get(name);
  if (cell !== undefined) return cell;
  throw new AppError(
    'not-found',
    `cell ${JSON.stringify(name)} is unknown: expected one of ${[...cells.keys()].join(', ')}. A cell appears when its first replica starts`,
  );
}

function requireOpen({ isDrained, isUp, name, replicas }: CellState): void {
  if (isDrained)
    throw new AppError('conflict', `cell ${name} is drained, and takes no tenant until it restarts`);
  if (!isUp && replicas.length === 0) throw new AppError('conflict', `cell ${name} is down; start it first`);
}

function untilIn(overview: Overview, to: string, tenant: Tenant): readonly string[] {
  const { cell = '', movingTo } = overview.table.tenants.get(tenant) ?? {};
  if (movingTo !== undefined) return [`cell ${cell} is handing the tenant to cell ${movingTo}`];
  if (cell !== to) return [obstacleOf(overview, to, tenant) ?? `cell ${to} has not begun the move yet`];
  return hasStarted(overview, to, tenant) ? [] : [`cell ${to} has not started the tenant yet`];
}

/** Until a replica of the new cell has started the tenant, its alerts wait. */
const hasStarted = ({ cells }: Overview, cell: string, tenant: Tenant): boolean =>
  cells.get(cell)?.running.includes(tenant) === true;

function untilEmpty(cells: Cells, name: string): readonly string[] {
  const tenants = cells.overview.cells.get(name)?.tenants ?? [];
  if (tenants.length === 0) return untilAllStarted(cells.overview);
  const stuck = tenants.flatMap((tenant) => {
    const obstacles = obstaclesOf(cells, tenant);
    return obstacles.length === 0 ? [] : `${shownTenant(tenant)} cannot leave: ${obstacles.join(', and ')}`;
  });
  const left = `cell ${name} still has ${tenants.length} ${tenants.length === 1 ? 'tenant' : 'tenants'}`;
  return [left, ...stuck.slice(0, SENTENCES_MAX)];
}

/** A tenant without a valid configuration would never start. */
const untilAllStarted = ({ cells }: Overview): readonly string[] =>
  [...cells.values()].flatMap(({ isUp, name, replicas, running, tenants }) => {
    const skipped = new Set([...running, ...replicas.flatMap(({ unable }) => unable)]);
    const tenant = isUp ? tenants.find((each) => !skipped.has(each)) : undefined;
    return tenant === undefined ? [] : `cell ${name} has not started ${shownTenant(tenant)} yet`;
  });
