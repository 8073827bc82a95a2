/** What can happen to cells. Each scenario begins after some everyday life, so that its faults hit at random moments. */
import type { Random } from '@tocsin/kernel';
import { FAILOVER_MS } from '../cells/history.ts';
import type { CellStage, StageOptions } from '../cells/stage.ts';
import { between, pick } from '../faults.ts';
import type { CellScenario } from '../run.ts';
import type { AlertmanagerProcess } from '../world/alertmanager-process.ts';

const MINUTE_MS = 60_000;
const LEASE_MS = 20_000;
const TWO = ['a', 'b'];
const THREE = ['a', 'b', 'c'];
const UNREACHABLE = ['refuses', 'times-out'] as const;

const otherThan = (cell: string | undefined): string => (cell === 'a' ? 'b' : 'a');

const scenario = (
  name: string,
  about: string,
  play: CellScenario['play'],
  options: Partial<StageOptions> = {},
): CellScenario => ({
  name,
  about,
  isOnlyNightly: false,
  stage: { tenants: 20, cells: TWO, ...options },
  play: async (stage, random) => {
    await stage.run(between(random, MINUTE_MS, 3 * MINUTE_MS));
    await play(stage, random);
  },
});

/** All tenants have about the same load, so it is enough to count them. */
function expectEvenLoads(stage: CellStage, cells: readonly string[]): void {
  const counts = cells.map((cell) => stage.tenantsOf(cell).length);
  const least = Math.min(...counts);
  stage.expect(Math.max(...counts) <= Math.max(1.5 * least, least + 1), 'the loads are even');
}

async function expectFailover(stage: CellStage, cell: string): Promise<void> {
  await stage.run(FAILOVER_MS);
  stage.expect(stage.tenantsOf(cell).length === 0, `other cells have taken all tenants of cell ${cell}`);
}

/** Plays a failure of one of two cells, which lasts for `forMs`. */
async function failAndReturn(
  stage: CellStage,
  cell: string,
  repair: () => void,
  forMs: number,
): Promise<void> {
  await expectFailover(stage, cell);
  await stage.run(forMs - FAILOVER_MS);
  repair();
  await stage.run(2 * MINUTE_MS);
  expectEvenLoads(stage, TWO);
}

async function moves(stage: CellStage, random: Random): Promise<void> {
  // With a slow receiver, many moves begin while a notification is on its way.
  stage.universe.sink.answerMs = pick(random, [5, 700, 3_000]);
  const restless = stage.tenants.slice(0, 6);
  for (let count = 0; count < 20; count++) {
    const tenant = pick(random, restless);
    const to = otherThan(stage.cellOf(tenant));
    await stage.move(tenant, to);
    stage.expect(stage.cellOf(tenant) === to, `"${tenant}" has moved to cell ${to}`);
    await stage.run(random.below(20_000));
  }
}

/** The old or the new cell fails in the middle of a move, for a moment or for longer than a lease. */
async function interruptedMoves(stage: CellStage, random: Random): Promise<void> {
  for (let count = 0; count < 3; count++) {
    const tenant = pick(random, stage.tenants);
    const to = otherThan(stage.cellOf(tenant));
    await stage.beginMove(tenant, to);
    await stage.run(random.below(1_500));
    const repair = stage[pick(random, ['kill', 'pause'] as const)](pick(random, TWO));
    await stage.run(between(random, 2_000, 3 * LEASE_MS));
    repair();
    await stage.run(2 * MINUTE_MS);
    stage.expect(stage.cellOf(tenant) === to, `"${tenant}" has moved to cell ${to} after all`);
  }
}

async function kill(stage: CellStage, random: Random): Promise<void> {
  const cell = pick(random, TWO);
  await failAndReturn(stage, cell, stage.kill(cell), between(random, MINUTE_MS, 6 * MINUTE_MS));
}

async function pause(stage: CellStage, random: Random): Promise<void> {
  const cell = pick(random, TWO);
  const { database, world } = stage.universe;
  const resume = stage.pause(cell);
  // A cell that wakes must connect again, so it does not know the owners for a second or two.
  const wake = (): void => {
    database.delayMs = between(random, 300, 900);
    world.timers.after(2_000, () => (database.delayMs = 0));
    resume();
  };
  await failAndReturn(stage, cell, wake, 2 * MINUTE_MS);
}

/** The cell returns just before its lease expires, or while its tenants are being taken. */
async function briefFailures(stage: CellStage, random: Random): Promise<void> {
  for (let count = 0; count < 3; count++) {
    const repair = stage[pick(random, ['kill', 'pause'] as const)](pick(random, TWO));
    await stage.run(between(random, LEASE_MS - 8_000, LEASE_MS + 5_000));
    repair();
    await stage.run(between(random, 90_000, 2 * MINUTE_MS));
  }
  // Balancing moves no tenant twice in an hour, so after several failovers it may have none left to move.
  const fuller = stage.tenantsOf(stage.tenantsOf('a').length > stage.tenantsOf('b').length ? 'a' : 'b');
  if (fuller.some((tenant) => stage.at(0).cells.placementOf(tenant)?.balancedAt === undefined))
    expectEvenLoads(stage, TWO);
}

const databaseOutage = (stage: CellStage, random: Random): Promise<void> =>
  stage.expectNoMove(async () => {
    const { database } = stage.universe;
    const mode = pick(random, UNREACHABLE);
    database.mode = mode;
    await stage.run(2 * MINUTE_MS);
    // The cells do not connect again at the same moment.
    for (const { address } of stage.replicasOf(pick(random, TWO))) database.modeFor.set(address, mode);
    database.mode = 'works';
    await stage.run(between(random, 3_000, 8_000));
    database.modeFor.clear();
    await stage.run(MINUTE_MS);
  });

async function cutOff(stage: CellStage, random: Random): Promise<void> {
  const cell = pick(random, TWO);
  const repair = stage.cutOff(cell, pick(random, UNREACHABLE));
  await failAndReturn(stage, cell, repair, between(random, 2 * MINUTE_MS, 15 * MINUTE_MS));
}

async function thirdCell(stage: CellStage, random: Random): Promise<void> {
  for (const replica of stage.replicasOf('c')) replica.start();
  await stage.run(between(random, 90_000, 3 * MINUTE_MS));
  expectEvenLoads(stage, THREE);
  await stage.drain('c');
  await stage.run(random.below(MINUTE_MS));
  stage.expect(stage.tenantsOf('c').length === 0, 'the drained cell stays empty');
  for (const replica of stage.replicasOf('c')) await stage.stop(replica);
  expectEvenLoads(stage, TWO);
}

/** The write with which one cell takes a tenant is delayed until the other cell has sent its own. */
async function race(stage: CellStage, random: Random): Promise<void> {
  const { database, world } = stage.universe;
  const kept: NonNullable<typeof database.delayedWrites> = [];
  const writers = (): readonly (string | undefined)[] => [
    ...new Set(
      kept.map(({ from }) => stage.universe.alertmanagers.find(({ address }) => address === from)?.cell),
    ),
  ];
  database.delayedWrites = kept;
  stage.kill('c');
  await world.runUntil(() => kept.length > 0, FAILOVER_MS);
  const wake = stage.pause(writers()[0] ?? 'a');
  await world.runUntil(() => writers().length > 1, FAILOVER_MS);
  stage.expect(writers().length === 2, 'two cells try to take a tenant');
  for (const failure of stage.history.failures) failure.servedAt = world.now + FAILOVER_MS;
  database.delayedWrites = undefined;
  wake();
  for (const { arrive } of kept) world.timers.after(random.below(5), arrive);
  await expectFailover(stage, 'c');
  await stage.run(MINUTE_MS);
}

async function restart(
  stage: CellStage,
  random: Random,
  replicas: readonly AlertmanagerProcess[],
): Promise<void> {
  for (const replica of replicas) {
    await stage.stop(replica);
    await stage.run(between(random, 500, 30_000));
    await stage.start(replica);
    await stage.run(random.below(5_000));
  }
  await stage.run(FAILOVER_MS);
}

const rollingRestart = (stage: CellStage, random: Random): Promise<void> =>
  stage.expectNoMove(() => restart(stage, random, stage.universe.alertmanagers));

async function invalidConfiguration(stage: CellStage, random: Random): Promise<void> {
  const tenants = stage.tenantsOf('c').filter((tenant) => tenant !== '');
  const cell = pick(random, TWO);
  stage.invalid.set(cell, tenants);
  // A reload would keep the last valid configuration.
  await restart(stage, random, stage.replicasOf(cell));
  stage.kill('c');
  await expectFailover(stage, 'c');
  await stage.run(MINUTE_MS);
  const isElsewhere = tenants.every((tenant) => stage.cellOf(tenant) === otherThan(cell));
  stage.expect(isElsewhere, `cell ${cell} has no tenant whose configuration is invalid there`);
}

async function pinned(stage: CellStage, random: Random): Promise<void> {
  const [tenant, cell] = [pick(random, stage.tenants), pick(random, TWO)];
  await stage.move(tenant, cell);
  await stage.run(random.below(30_000));
  await failAndReturn(stage, cell, stage.kill(cell), between(random, FAILOVER_MS, 3 * MINUTE_MS));
  stage.expect(stage.cellOf(tenant) === cell, `"${tenant}" has returned to cell ${cell}`);
}

/** A replica is down while tenants leave its cell and come back, so its files look like those of the owner. */
async function outdatedFiles(stage: CellStage, random: Random): Promise<void> {
  const replica = pick(random, stage.replicasOf('a'));
  const tenants = stage.tenantsOf('a');
  await stage.run(2 * MINUTE_MS);
  await stage.stop(replica);
  for (const tenant of tenants) await stage.move(tenant, 'b');
  // Alerts that were firing end meanwhile, and their rows are deleted.
  await stage.run(between(random, 10 * MINUTE_MS, 14 * MINUTE_MS));
  for (const tenant of tenants) await stage.move(tenant, 'a');
  await stage.run(between(random, 2_000, 20_000));
  // Its peer would correct some of what it believes.
  const repair = stage.kill('a');
  await stage.start(replica);
  await stage.listAll(replica);
  await stage.run(MINUTE_MS);
  repair();
}

async function wrongClock(stage: CellStage, random: Random): Promise<void> {
  const byMs = pick(random, [-1, 1]) * between(random, 2 * LEASE_MS, pick(random, [2, 120]) * MINUTE_MS);
  await stage.expectNoMove(async () => {
    stage.skew(pick(random, TWO), byMs);
    await stage.run(MINUTE_MS);
  });
  const cell = pick(random, TWO);
  const repair = stage.kill(cell);
  await stage.expectNoMove(() => stage.run(LEASE_MS - 2_000));
  await stage.run(FAILOVER_MS - LEASE_MS);
  stage.expect(stage.tenantsOf(cell).length === 0, `the lease of cell ${cell} has expired in time`);
  repair();
}

export const cellScenarios: readonly CellScenario[] = [
  scenario('cell-moves', 'tenants move 20 times under load', moves),
  {
    ...scenario('cell-mid-move', 'a cell is killed or paused in the middle of a move', interruptedMoves),
    isOnlyNightly: true,
  },
  scenario('cell-kill', 'a whole cell is killed, and returns minutes later', kill),
  scenario('cell-pause', 'a whole cell wakes from a pause of two minutes', pause),
  {
    ...scenario('cell-brief', 'cells are killed or paused for about one lease', briefFailures),
    isOnlyNightly: true,
  },
  scenario('cell-database', 'the database of the cells stops for two minutes', databaseOutage),
  scenario('cell-cut-off', 'one cell cannot reach the database for up to 15 minutes', cutOff),
  scenario('cell-third', 'a third cell is added, and later drained', thirdCell, {
    cells: THREE,
    lateCell: 'c',
  }),
  scenario('cell-race', 'two cells take the same tenant at once', race, { cells: THREE }),
  scenario('cell-restart', 'the replicas of all cells restart one by one', rollingRestart),
  scenario('cell-invalid', 'a cell fails whose tenants are invalid in another', invalidConfiguration, {
    cells: THREE,
  }),
  scenario('cell-pinned', 'the cell of a pinned tenant is killed, and returns', pinned),
  scenario('cell-files', 'a replica is down while tenants leave its cell and come back', outdatedFiles),
  scenario('cell-clock', 'the clocks of a cell are wrong, and a cell is killed', wrongClock),
];
