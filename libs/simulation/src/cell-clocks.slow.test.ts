/** The clocks of all replicas of cell b are wrong. The default tenant lives in cell a, and t1 in cell b. */
import type { ClusterReport } from '@tocsin/cluster';
import { expect, it } from 'vitest';
import { withoutRealWorld } from './world/real-world.ts';
import { Sender } from './world/sender.ts';
import { TestCells } from './world/test-cells.ts';

const MINUTE = 60_000;

const withSkew = (skewMs: number, test: (world: TestCells) => Promise<void>): Promise<void> =>
  withoutRealWorld(async () => {
    const world = new TestCells(['t1']);
    for (const replica of world.replicasOf('b')) replica.skewMs = skewMs;
    const configuration = world.universe.configuration.replace(/repeat_interval: \w+/, 'repeat_interval: 4h');
    world.files.set('t1', configuration);
    for (const replica of world.universe.alertmanagers) replica.setUp = { ...replica.setUp, configuration };
    world.universe.start();
    await world.run(30_000);
    await test(world);
  });

/** Sends an alert as Prometheus does, and calls `onMinute` after each of the 8 minutes for which it fires. */
async function fireAndEnd(
  world: TestCells,
  cell: string,
  tenant: string,
  onMinute: (minute: number) => void,
): Promise<void> {
  const alert = { labels: { alertname: 'DiskFull' }, startsAt: new Date(world.now) };
  const end = world.now + 8 * MINUTE;
  for (let minute = 1; minute <= 10; minute++) {
    const endsAt = new Date(world.now < end ? world.now + 4 * MINUTE : end);
    for (const each of world.replicasOf(cell))
      void each.post('/api/v2/alerts', [{ ...alert, endsAt }], tenant);
    await world.run(MINUTE);
    if (minute <= 8) onMinute(minute);
  }
}

it.each([
  ['is ahead', 6 * MINUTE, 't1'],
  ['is right, while another one is ahead', 6 * MINUTE, ''],
  ['is right, while another one is behind', -6 * MINUTE, ''],
])('notifies an alert and its end on time in a cell that %s', (_, skewMs, tenant) =>
  withSkew(skewMs, async (world) => {
    const sender = new Sender(world);
    await fireAndEnd(world, 'a', tenant, () => expect(sender.notified('DiskFull')).toBe('firing'));
    expect(sender.notified('DiskFull')).toBe('firing,resolved');
  }),
);

it('lets a stand-in that is ahead notify, and causes no false "resolved" when the owner is back', () =>
  withSkew(6 * MINUTE, async (world) => {
    const sender = new Sender(world);
    for (const replica of world.replicasOf('a')) replica.pause();
    await fireAndEnd(world, 'b', '', (minute) => {
      expect(sender.notified('DiskFull')).toMatch(/^firing(,firing)?$/);
      if (minute === 2) for (const replica of world.replicasOf('a')) replica.resume();
    });
    expect(sender.notified('DiskFull')).toMatch(/^firing(,firing)?,resolved$/);
  }));

it.each([6, -6])(
  'reports a cell whose clock is wrong by %d minutes, and moves no tenant into it',
  (minutes) =>
    withSkew(minutes * MINUTE, async (world) => {
      const { cell } = (await world.answer(world.at(0).get('/api/v2/tocsin/cluster'))) as ClusterReport;
      expect(Math.round((cell?.others[0]?.aheadMs ?? 0) / MINUTE)).toBe(minutes);
      const move = (wish: object): Promise<unknown> =>
        world.answer(world.at(0).post('/api/v2/tocsin/cells/tenants/move', wish));
      expect(await move({ tenant: '', to: 'b' })).toMatchObject({
        detail: expect.stringContaining('the clocks of cells a and b differ by 360 s') as string,
      });
      expect(await move({ tenant: 't1', to: 'a', force: true })).toMatchObject({
        leader: 'b',
        follower: 'a',
      });
    }),
);
