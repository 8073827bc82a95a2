/** Takes one step of a move. Any replica of any cell can do that, because it asks the two cells for the evidence. */
import {
  isWholeCell,
  judgeMove,
  nextPlacement,
  requireCell,
  type CellReports,
  type MoveReport,
} from '@tocsin/alerting';
import type { AlertmanagerCore } from '@tocsin/alertmanager-core';
import type { Input, MoveProgress, postTenantMove } from '@tocsin/api';
import { CLOCKS_AGREE_MS } from '@tocsin/cluster';
import { AppError, withTimeout, type Clock, type Timers } from '@tocsin/kernel';
import { cellsOf, type CellTable, type Placement, type Tenant } from '@tocsin/model';
import type { Cells } from '../cells.ts';
import { asking, isAnswer } from './link.ts';

const REPORT_MS = 5_000;
const TABLE_WAIT_MS = 2_000;

type Wish = Input<typeof postTenantMove>['body'];

/** Never rejects, and does not wait long for the database. */
export const readTable = ({ source }: Cells, timers: Timers): Promise<void> =>
  withTimeout(timers, TABLE_WAIT_MS, 'the table', source.catchUp()).catch(() => undefined);

/** Rejects with AppError: `invalid`, `not-found`, `conflict`, or `unavailable` if the table cannot be written. */
export async function takeStep(
  { parts, tenants }: AlertmanagerCore,
  cells: Cells,
  wish: Wish,
  by: string,
): Promise<MoveProgress> {
  const { force: isForced, tenant } = wish;
  if (!tenants.has(tenant))
    throw new AppError(
      'not-found',
      `tenant ${JSON.stringify(tenant)} is unknown; "tocsin tenant list" shows all`,
    );
  await readTable(cells, parts.timers);
  const placement = cells.placementOf(tenant);
  const to = targetOf(wish, placement);
  requireCell(cells.table, to);
  const next = nextPlacement(placement, to);
  const from = cellsOf(placement).find((cell) => cell !== to);
  const isBeginning = from !== undefined && placement.move === undefined;
  const [keeping, leaving] = await Promise.all([
    reportsOf(cells, wish, to),
    from === undefined ? undefined : reportsOf(cells, wish, from),
    isBeginning && !isForced ? requireSameTime(cells, parts.clock, from, to) : undefined,
  ]);
  const isUnloaded = leaving !== undefined && isUnloadedIn(leaving, placement);
  if (isUnloaded && placement.move === undefined && !isForced)
    throw new AppError(
      'conflict',
      `cannot move the tenant, because no replica of cell ${placement.cell} has loaded it. Its configuration may be invalid; see the log of that cell`,
    );
  // If neither cell runs the tenant, there is nothing to hand over, and the database keeps its state.
  if (
    isUnloaded &&
    to === placement.move?.from &&
    isUnloadedIn(keeping, placement) &&
    cells.source.isEditable
  ) {
    const undone = await cells.changePlacement(tenant, by, ({ version }) =>
      version <= placement.version ? { cell: to } : undefined,
    );
    const isDone = undone.cell === to && undone.move === undefined;
    const replicas = keeping.reports.length;
    return { to, isDone, waitingFor: [], confirmed: 0, replicas, ...rolesIn(undone) };
  }
  const verdict = judgeMove({ placement, keeping, leaving, isForced });
  const isSafe = verdict.waitingFor.length === 0 && cells.placementOf(tenant).version === placement.version;
  const progress = { to, isDone: isSafe && next === undefined, ...rolesIn(placement), ...verdict };
  if (!cells.source.isEditable)
    return isSafe && next ? { ...progress, edit: editOf(cells.table, tenant, next) } : progress;
  // A database that was restored from a backup has an older placement than the cells, and gets theirs back.
  const isBehind = (cells.table.tenants.get(tenant)?.version ?? 0) < placement.version;
  if (!isBehind && !(isSafe && next)) return progress;
  const written = await cells.changePlacement(tenant, by, ({ version }) => {
    if (version < placement.version) return placement;
    return isSafe && version === placement.version ? next : undefined;
  });
  return { to, isDone: false, waitingFor: [], confirmed: 0, replicas: verdict.replicas, ...rolesIn(written) };
}

/** Silences would begin and end at other times in the new cell. */
async function requireSameTime({ links }: Cells, clock: Clock, from: string, to: string): Promise<void> {
  // The move waits for a cell that does not answer, and says so.
  const answers = await Promise.all([from, to].map((cell) => links.compareTime(cell, clock))).catch(() => []);
  const [oldMs = 0, newMs = 0] = answers;
  const apartMs = Math.abs(newMs - oldMs);
  if (apartMs <= CLOCKS_AGREE_MS) return;
  throw new AppError(
    'conflict',
    `cannot move the tenant, because the clocks of cells ${from} and ${to} differ by ${Math.round(apartMs / 1000)} s. Synchronise them, or add --force to leave a cell whose clock is wrong`,
  );
}

/** Whether all replicas of the cell know the placement, and none has loaded the tenant. */
const isUnloadedIn = ({ reports, silent }: CellReports, placement: Placement): boolean =>
  silent.length === 0 &&
  isWholeCell(reports) &&
  reports.every(({ state, version }) => state === 'absent' && version === placement.version);

function targetOf({ to, undo }: Wish, { cell, move }: Placement): string {
  if (undo === (to !== undefined)) throw AppError.invalid('expected either the cell in "to", or "undo"');
  const target = to ?? move?.from;
  if (target !== undefined) return target;
  throw new AppError(
    'conflict',
    `there is no move to undo: the tenant lives in cell ${cell}. Move it to another cell`,
  );
}

function rolesIn(placement: Placement): Pick<MoveProgress, 'leader' | 'follower'> {
  const [, follower] = cellsOf(placement);
  return { leader: placement.cell, ...(follower !== undefined && { follower }) };
}

function editOf({ tenants }: CellTable, tenant: Tenant, { cell, move, ...next }: Placement): string {
  // All entries of a file have its version, and that must not go down for a tenant that the file did not list.
  const [listed] = tenants.values();
  const version = Math.max(next.version, (listed?.version ?? 0) + 1);
  const value = move === undefined ? cell : `{from: ${move.from}, to: ${move.to}, step: ${move.step}}`;
  return `set "version: ${version}", and below "tenants:" set ${JSON.stringify(tenant)}: ${value}`;
}

async function reportsOf(
  cells: Cells,
  { force: isForced, tenant }: Wish,
  cell: string,
): Promise<CellReports> {
  const ask = asking(
    () => ({ tenant, cell: cells.name, placement: cells.placementOf(tenant), time: undefined }),
    ({ placement }) => cells.learn(tenant, placement),
  );
  const replicas = cells.links.replicasOf(cell);
  const answers = await Promise.all(
    replicas.map((each) => ask(each, 'report', { isReadingTable: true, isForced }, REPORT_MS)),
  );
  const reports = answers
    .filter(isAnswer)
    .flatMap(({ members, output, replica }): MoveReport[] =>
      output ? [{ members, replica, ...output }] : [],
    );
  const silent = answers.flatMap((answer, at) =>
    isAnswer(answer) ? [] : `${replicas[at]?.address} (${answer})`,
  );
  return { cell, reports, silent };
}
