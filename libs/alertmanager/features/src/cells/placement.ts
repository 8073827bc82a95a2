/**
 * @module alertmanager-features/cells/placement
 *
 * Decides which cell gets which tenant. Every replica applies these rules to what it has read from the database, and
 * carries out only the steps of its own cell. So a cell that is dead or cut off never gets a tenant, and no leader is
 * needed. If two replicas act on different readings, the database accepts one, and the other decides again.
 *
 * Why: docs/design/tenants-and-cells.md
 */
import type { WallMs } from '@tocsin/kernel';
import type { Placement, Tenant } from '@tocsin/model';
import { CELL_LEASE_MS, type CellState, type Overview } from './overview.ts';

/** Balancing begins when one cell has this many times the load of another. */
const IMBALANCE = 1.5;
const BALANCE_EVERY_MS = 3_600_000;

/** One change of the row of a tenant. */
export interface PlacementStep {
  readonly reason: 'moved' | 'cancelled' | 'failover' | 'drain' | 'pin' | 'balance';
  readonly tenant: Tenant;
  readonly from: string;
  readonly next: Placement;
}

interface Moment {
  readonly now: WallMs;
  /** For how long this replica has been waiting for the old cell to release the tenant. */
  readonly waitedMs: (tenant: Tenant) => number;
}

const lightest = (loads: ReadonlyMap<string, number>, names: readonly string[]): string | undefined =>
  names.toSorted((left, right) => (loads.get(left) ?? 0) - (loads.get(right) ?? 0))[0];

const loadsOf = ({ cells }: Overview): Map<string, number> =>
  new Map([...cells].map(([name, { load }]) => [name, load]));

/** Gives each new tenant the running cell with the least load. Without any, it gets `own`. */
export function placeNewTenants(
  overview: Overview,
  tenants: readonly Tenant[],
  own: string,
): ReadonlyMap<Tenant, string> {
  const open = [...overview.cells.values()].filter(({ isDrained }) => !isDrained);
  const up = open.filter(({ isUp }) => isUp);
  // In a new installation, no replica is ready yet.
  const names = (up.length > 0 ? up : open.filter(({ replicas }) => replicas.length > 0)).map(
    ({ name }) => name,
  );
  const loads = loadsOf(overview);
  return new Map(
    tenants.map((tenant) => {
      const cell = lightest(loads, names) ?? own;
      loads.set(cell, (loads.get(cell) ?? 0) + overview.loadOf(tenant));
      return [tenant, cell];
    }),
  );
}

const isTaking = (cell: CellState | undefined): cell is CellState =>
  cell?.isUp === true && !cell.isDrained && cell.replicas.some((each) => each.isTaking);

/** Returns why the cell cannot take the tenant now, or undefined if it can. */
export function obstacleOf({ cells, sizeOf }: Overview, name: string, tenant: Tenant): string | undefined {
  const cell = cells.get(name);
  if (cell?.isDrained === true) return `cell ${name} is drained`;
  if (cell?.isUp !== true) return `cell ${name} is down`;
  const takers = cell.replicas.filter((each) => each.isTaking);
  if (takers.length === 0)
    return `cell ${name} has not yet reached the database for ${CELL_LEASE_MS / 1000} seconds`;
  if (takers.some(({ unable }) => unable.includes(tenant)))
    return `cell ${name} has no valid configuration for it`;
  if (takers.some(({ freeBytes }) => freeBytes < sizeOf(tenant).bytes))
    return `cell ${name} has not enough memory for its alerts`;
  return undefined;
}

/** Whether the owner must stop the tenant. It goes on while the other cell could not finish the move. */
export const isLeaving = ({ cells }: Overview, { movingTo }: Placement): boolean =>
  movingTo !== undefined && isTaking(cells.get(movingTo));

/** Returns the next step of the cell `own`, or undefined if it has nothing to do. */
export function nextPlacementStep(
  overview: Overview,
  own: string,
  moment: Moment,
): PlacementStep | undefined {
  const { cells, table } = overview;
  const placed = [...cells.values()].flatMap(({ tenants }) =>
    tenants.map((tenant): Placed => [tenant, table.tenants.get(tenant) as Placement]),
  );
  const moving = placed.filter(([, { movingTo }]) => movingTo !== undefined);
  const [ending] = moving.flatMap((each) => endOfMove(overview, own, each, moment) ?? []);
  if (ending !== undefined || !isTaking(cells.get(own))) return ending;

  const isUp = (name: string | undefined): boolean => cells.get(name ?? '')?.isUp === true;
  const orphans = placed.filter(
    ([, { cell, movingTo }]) => !isUp(cell) && !isTaking(cells.get(movingTo ?? '')),
  );
  const failovers = spread(overview, orphans);
  const [tenant, placement] = failovers.find(({ to }) => to === own)?.placed ?? [];
  if (tenant !== undefined && placement !== undefined)
    return {
      reason: 'failover',
      tenant,
      from: placement.cell,
      next: takenBy(own, placement),
    };
  if (failovers.length > 0 || moving.length > 0) return undefined;

  const move = (reason: PlacementStep['reason'], [name, current]: Placed): PlacementStep => ({
    reason,
    tenant: name,
    from: current.cell,
    next: { ...current, movingTo: own, ...(reason === 'balance' && { balancedAt: moment.now }) },
  });
  const settled = placed.filter(([, { cell }]) => isUp(cell));
  const drains = spread(
    overview,
    settled.filter(([, { cell }]) => cells.get(cell)?.isDrained === true),
  );
  const drain = drains.find(({ to }) => to === own);
  if (drain !== undefined) {
    // A pin must not outlive its cell.
    const [name, current] = drain.placed;
    return move('drain', [
      name,
      current.pinnedTo === current.cell ? { ...current, pinnedTo: undefined } : current,
    ]);
  }
  if (drains.length > 0) return undefined;
  const canTake = ([name, { cell }]: Placed): boolean =>
    cell !== own && obstacleOf(overview, own, name) === undefined;
  const pinned = settled.find((each) => each[1].pinnedTo === own && canTake(each));
  if (pinned !== undefined) return move('pin', pinned);
  const movable = settled.filter(
    ([, { balancedAt = -Infinity, pinnedTo }]) =>
      pinnedTo === undefined && moment.now - balancedAt >= BALANCE_EVERY_MS,
  );
  const balancing = toBalance(overview, own, movable, canTake);
  return balancing && move('balance', balancing);
}

type Placed = readonly [Tenant, Placement];

const takenBy = (cell: string, { balancedAt, epoch, pinnedTo }: Placement): Placement => ({
  cell,
  epoch: epoch + 1,
  pinnedTo,
  balancedAt,
});

/** The new cell finishes a move. The old one cancels it if the new one has gone. */
function endOfMove(
  overview: Overview,
  own: string,
  [tenant, placement]: Placed,
  { waitedMs }: Moment,
): PlacementStep | undefined {
  const { cell: from, movingTo = '' } = placement;
  const [source, target] = [overview.cells.get(from), overview.cells.get(movingTo)];
  if (from === own && (target?.isUp !== true || target.isDrained))
    return { reason: 'cancelled', tenant, from, next: { ...placement, movingTo: undefined } };
  if (movingTo !== own || !isTaking(target)) return undefined;
  const isReleased = source?.replicas.every(({ released }) => released.includes(tenant)) ?? true;
  if (!isReleased && waitedMs(tenant) < CELL_LEASE_MS) return undefined;
  return {
    reason: 'moved',
    tenant,
    from,
    next: takenBy(own, placement),
  };
}

/** Gives each tenant the cell that it is pinned to, or else the one with the least load. Leaves out those that no cell can take. */
function spread(
  overview: Overview,
  tenants: readonly Placed[],
): readonly { readonly placed: Placed; readonly to: string }[] {
  const loads = loadsOf(overview);
  return tenants.flatMap((placed) => {
    const [tenant, { pinnedTo }] = placed;
    const able = [...loads.keys()].filter((name) => obstacleOf(overview, name, tenant) === undefined);
    const to = able.find((name) => name === pinnedTo) ?? lightest(loads, able);
    if (to === undefined) return [];
    loads.set(to, (loads.get(to) ?? 0) + overview.loadOf(tenant));
    return { placed, to };
  });
}

/** If `own` is the emptiest cell, this returns the tenant that makes it most even with the fullest cell that has one. */
function toBalance(
  overview: Overview,
  own: string,
  movable: readonly Placed[],
  canTake: (placed: Placed) => boolean,
): Placed | undefined {
  const loads = loadsOf(overview);
  const cells = [...overview.cells.values()];
  if (
    lightest(
      loads,
      cells.filter(isTaking).map(({ name }) => name),
    ) !== own
  )
    return undefined;
  const ownLoad = loads.get(own) ?? 0;
  for (const { load, name } of cells.toSorted((left, right) => right.load - left.load)) {
    if (load < IMBALANCE * ownLoad) return undefined;
    const gap = load - ownLoad;
    const gapAfter = ([tenant]: Placed): number => Math.abs(gap - 2 * overview.loadOf(tenant));
    const best = movable
      .filter((each) => each[1].cell === name && gapAfter(each) < gap)
      .sort((left, right) => gapAfter(left) - gapAfter(right))
      .find(canTake);
    if (best !== undefined) return best;
  }
  return undefined;
}
