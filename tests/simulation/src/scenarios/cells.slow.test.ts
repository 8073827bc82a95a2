/** Plays one seed of the scenarios with cells, and fewer tenants. `npm run sim` can play more, with all 20. */
import { expect, it } from 'vitest';
import { run } from '../run.ts';
import { withCells } from '../world/test-cells.ts';
import { cellScenarios } from './cells.ts';

const TENANTS = 6;
const VALID_MS = 240_000;
const PAIR = { alertmanagers: 2 };

it.each(
  cellScenarios.filter((each) => !each.isOnlyNightly).map((each) => [each.name, each.about, each] as const),
)(
  '%s keeps every promise although %s',
  async (_name, _about, scenario) => {
    const { notifications, violations } = await run(
      { ...scenario, stage: { ...scenario.stage, tenants: TENANTS } },
      1,
    );
    expect(violations).toEqual([]);
    expect(notifications).toBeGreaterThan(0);
  },
  120_000,
);

it('resolves nothing falsely in the replica that restarts last', async () => {
  const restarts = cellScenarios.filter(({ name }) => name === 'cell-restart');
  const reports = await Promise.all(restarts.map((scenario) => run(scenario, 701)));
  expect(reports.map(({ violations }) => violations)).toEqual([[]]);
}, 120_000);

it('believes an end at once after a move, although it lies after the stored end', () =>
  withCells(
    [],
    async (world) => {
      const alert = { labels: { alertname: 'Disk' }, startsAt: new Date(world.now) };
      const post = (lastsMs: number): Promise<unknown> =>
        world.answer(
          world.at(0).post('/api/v2/alerts', [{ ...alert, endsAt: new Date(world.now + lastsMs) }]),
        );
      await post(VALID_MS);
      await world.run(100_000);
      // This repeat comes too early to be stored.
      await post(VALID_MS);
      await world.answer(world.at(0).post('/api/v2/tocsin/cells/tenants/move', { tenant: '', to: 'b' }));
      await world.run(150_000);
      await post(0);
      expect(await world.answer(world.at(1).get('/api/v2/alerts'))).toEqual([]);
    },
    PAIR,
  ));

it('postpones the timeouts of a healthy cell while another one is down, which may be getting their repeats', () =>
  withCells(
    [],
    async (world) => {
      void world
        .at(0)
        .post('/api/v2/alerts', [{ labels: { alertname: 'Disk' }, endsAt: new Date(world.now + 60_000) }]);
      const resolved = (): number =>
        world.universe.sink.arrivals.filter((each) => each.resolved.length > 0).length;
      world.at(1).pause();
      await world.run(VALID_MS);
      expect(resolved()).toBe(0);
      world.at(1).resume();
      await world.run(VALID_MS);
      expect(resolved()).toBe(1);
    },
    PAIR,
  ));

it.each(['stop', 'crash'] as const)(
  'lets no alert time out after a %s of the only replica that got its repeats',
  (end) =>
    withCells([], async (world) => {
      const alert = { labels: { alertname: 'Disk' }, startsAt: new Date(world.now) };
      for (let count = 0; count < 4; count++) {
        void world
          .at(count < 3 ? 1 : 0)
          .post('/api/v2/alerts', [{ ...alert, endsAt: new Date(world.now + VALID_MS) }]);
        await world.run(10_000);
        if (count === 1) world.at(1)[end]();
        await world.run(110_000);
      }
      expect(world.universe.sink.arrivals.flatMap(({ resolved }) => resolved)).toEqual([]);
    }),
);
