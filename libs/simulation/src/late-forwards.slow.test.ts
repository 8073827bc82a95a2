/**
 * Goal: requests that have waited in a paused cell mislead nobody when that cell forwards them, and an owner that has
 * paused loses no end.
 *
 * Method: complete services in the virtual world. The default tenant lives in cell a, and cell b holds no tenant.
 */
import { AlertmanagerMethods } from '@tocsin/contracts';
import { loopback, type Random } from '@tocsin/kernel';
import { instantOf } from '@tocsin/model';
import { expect, it } from 'vitest';
import { Sender } from './world/sender.ts';
import { withCells, type TestCells } from './world/test-cells.ts';
import { configurationWith } from './world/universe.ts';

const OWNER = 0;
const [PAUSED, RUNNING] = [2, 3];
const FORWARDERS = [PAUSED, RUNNING];
const MINUTE = 60_000;

const withSender = (test: (sender: Sender, world: TestCells) => Promise<void>): Promise<void> =>
  withCells([], async (world) => {
    const configuration = configurationWith('', 5_000).replace(/repeat_interval: \w+/, 'repeat_interval: 4h');
    for (const replica of world.universe.alertmanagers) void replica.reload(configuration);
    await world.run(1_000);
    await test(new Sender(world), world);
  });

it.each([
  ['before its end is notified', 500],
  ['after its end was notified', 20_000],
  ['after a clean-up in its own cell', 75_000],
  ['after its own cell has deleted it', 7 * MINUTE],
])('does not bring an ended alert back %s', (_, pauseMs) =>
  withSender(async (sender, world) => {
    const start = world.now;
    sender.post([RUNNING], 'DiskFull', start, start + 5 * MINUTE);
    await world.run(20_000);
    world.at(PAUSED).pause();
    await world.run(1_000);
    sender.post([PAUSED], 'DiskFull', start, world.now + 5 * MINUTE);
    await world.run(2_000);
    sender.post([RUNNING], 'DiskFull', start, world.now);
    await world.run(pauseMs);
    await sender.resume(PAUSED);
    await world.run(1_000);
    // An alert that is listed also inhibits others.
    if (pauseMs < 5 * MINUTE) expect(await world.answer(world.at(OWNER).get('/api/v2/alerts'))).toEqual([]);
    await world.run(6 * MINUTE);
    expect(sender.notified('DiskFull')).toBe('firing,resolved');
  }),
);

it('does not bring an ended alert back with the batch of a scheduler', () =>
  withSender(async (sender, world) => {
    const start = world.now;
    const send = (to: number, sentAt: number, end: number): void => {
      const labels = [{ name: 'alertname', value: 'DiskFull' }];
      const times = { startsAt: instantOf(start), endsAt: instantOf(end) };
      const alerts = [{ labels, annotations: [], generatorUrl: '', traceparent: '', ...times }];
      const batch = {
        number: 1,
        tenant: '',
        alerts,
        sender: 'one',
        traceparent: '',
        sentAt: instantOf(sentAt),
      };
      void loopback(world.at(to).running.rpc).call(AlertmanagerMethods.postAlerts, batch, {
        deadlineMs: MINUTE,
      });
    };
    send(RUNNING, start, start + 4 * MINUTE);
    await world.run(20_000);
    world.at(PAUSED).pause();
    await world.run(3_000);
    send(RUNNING, world.now, world.now);
    await world.run(3_000);
    await sender.resume(PAUSED);
    send(PAUSED, start + 21_000, start + 21_000 + 4 * MINUTE);
    await world.run(2 * MINUTE);
    expect(sender.notified('DiskFull')).toBe('firing,resolved');
  }));

it.each([
  ['a new start', true],
  ['the old start', false],
])('does not end a new episode that has %s', (_, isStartNew) =>
  withSender(async (sender, world) => {
    const start = world.now;
    sender.post(FORWARDERS, 'DiskFull', start, start + 4 * MINUTE);
    await world.run(15_000);
    world.at(PAUSED).pause();
    await world.run(2_000);
    sender.post(FORWARDERS, 'DiskFull', start, world.now + 4 * MINUTE);
    await world.run(2_000);
    sender.post(FORWARDERS, 'DiskFull', start, world.now);
    await world.run(15_000);
    sender.post([RUNNING], 'DiskFull', isStartNew ? world.now : start, world.now + 4 * MINUTE);
    await world.run(15_000);
    await sender.resume(PAUSED);
    await world.run(MINUTE);
    expect(sender.notified('DiskFull')).toBe('firing,resolved,firing');
  }),
);

it.each([
  ['firing', 10 * MINUTE, 'firing,resolved,firing'],
  ['expired', 8_000, 'firing,resolved,firing,resolved'],
])('notifies a new episode that only the paused replica gets, and that arrives %s', (_, validMs, expected) =>
  withSender(async (sender, world) => {
    const start = world.now;
    sender.post(FORWARDERS, 'DiskFull', start, start + 4 * MINUTE);
    await world.run(15_000);
    world.at(PAUSED).pause();
    await world.run(2_000);
    sender.post(FORWARDERS, 'DiskFull', start, world.now);
    await world.run(500);
    sender.post([PAUSED], 'DiskFull', world.now, world.now + validMs);
    await world.run(30_000);
    await sender.resume(PAUSED);
    await world.run(3 * MINUTE);
    expect(sender.notified('DiskFull')).toBe(expected);
  }),
);

it.each([
  ['its own cell', 'up'],
  ['a stand-in', 'down'],
])('lets %s notify a new alert that has expired in the socket', (_, owner) =>
  withSender(async (sender, world) => {
    if (owner === 'down') for (const replica of world.replicasOf('a')) replica.crash();
    world.at(PAUSED).pause();
    await world.run(2_000);
    sender.post([PAUSED], 'DiskFull', world.now, world.now + 8_000);
    await world.run(30_000);
    await sender.resume(PAUSED);
    await world.run(15_000);
    if (owner === 'down') for (const replica of world.replicasOf('a')) replica.start();
    await world.run(5 * MINUTE);
    expect(sender.notified('DiskFull')).toBe('firing,resolved');
  }),
);

it('takes an end that only the paused replica gets, behind a repeat without times', () =>
  withSender(async (sender, world) => {
    const post = (times: object): void =>
      void world.at(PAUSED).post('/api/v2/alerts', [{ labels: { alertname: 'DiskFull' }, ...times }]);
    post({});
    await world.run(15_000);
    world.at(PAUSED).pause();
    await world.run(30_000);
    await sender.resume(PAUSED);
    post({});
    await world.run(10);
    post({ endsAt: new Date(world.now - 20_000) });
    await world.run(20_000);
    expect(sender.notified('DiskFull')).toBe('firing,resolved');
  }));

it('does not stand in because of calls whose deadline has passed during its own pause', () =>
  withSender(async (sender, world) => {
    // Within 5 seconds, the owner is pinged, too.
    for (const replica of world.replicasOf('a')) replica.pause();
    await world.run(1_000);
    sender.post([PAUSED], 'Before', world.now, world.now + 4 * MINUTE);
    await world.run(3_500);
    world.at(PAUSED).pause();
    for (const replica of world.replicasOf('a')) replica.resume();
    await world.run(20_000);
    sender.post([PAUSED], 'During', world.now, world.now + 4 * MINUTE);
    await sender.resume(PAUSED, 100);
    await world.run(1_000);
    expect(world.at(PAUSED).running.tenants.find('')?.role).toBeUndefined();
    await world.run(30_000);
    expect(['Before', 'During'].map((name) => sender.notified(name))).toEqual(['firing', 'firing']);
  }));

it.each([
  ['right after its pause', 0, 0],
  ['during its pause', 15_000, 0],
  ['during its pause, and reads it after the database', 15_000, 2_000],
])(
  'resolves an alert that only a stand-in has, if the owner gets its only end %s',
  (_, waitedMs, readAfterMs) =>
    withSender(async (sender, world) => {
      const owners = world.replicasOf('a');
      for (const replica of owners) replica.pause();
      await world.run(15_000);
      const start = world.now;
      sender.post(FORWARDERS, 'DiskFull', start, start + 4 * MINUTE);
      await world.run(20_000);
      const end = world.now - 1_000;
      await world.run(waitedMs);
      world.universe.database.delayMs = 400;
      for (const replica of owners) replica.resume();
      await world.run(readAfterMs);
      sender.post([OWNER], 'DiskFull', start, end);
      await world.run(30_000);
      expect(sender.notified('DiskFull')).toBe('firing,resolved');
      await world.run(5 * MINUTE);
      expect(sender.notified('DiskFull')).toBe('firing,resolved');
    }),
);

it('resolves the episode of a stand-in if the owner has paused just after it sent the previous end', () =>
  withSender(async (sender, world) => {
    const { sink, world: time } = world.universe;
    const first = world.now;
    sender.post(FORWARDERS, 'DiskFull', first, first + 4 * MINUTE);
    await world.run(15_000);
    sender.post(FORWARDERS, 'DiskFull', first, world.now);
    await time.runUntil(() => sink.arrivals.length === 2, MINUTE);
    for (const replica of world.replicasOf('a')) replica.pause();
    await world.run(30_000);
    const second = world.now;
    sender.post(FORWARDERS, 'DiskFull', second, second + 4 * MINUTE);
    await world.run(30_000);
    for (const replica of world.replicasOf('a')) replica.resume();
    await world.run(30_000);
    sender.post(FORWARDERS, 'DiskFull', second, world.now);
    await world.run(30_000);
    expect(sender.notified('DiskFull')).toBe('firing,resolved,firing,resolved');
  }));

interface Flapping {
  readonly labels: { readonly alertname: string };
  readonly episodes: readonly { readonly start: number; readonly end: number }[];
}

/** Sends 20 alerts with two episodes each to both replicas of cell b, every 4 seconds. */
function flap(
  sender: Sender,
  world: TestCells,
  random: Random,
  { validMs, endRepeatedForMs }: Record<'validMs' | 'endRepeatedForMs', number>,
): readonly Flapping[] {
  const begin = world.now;
  const alerts = Array.from({ length: 20 }, (_, index) => {
    // A repeat that is sent a few milliseconds before an end looks like a new episode.
    let end = begin + 500;
    const episodes = [0, 1].map(() => {
      const start = end + (20 + random.below(40)) * 1_000;
      end = start + (20 + random.below(40)) * 1_000;
      return { start, end };
    });
    return { labels: { alertname: `Flapping${index}` }, episodes };
  });
  const repeat = (): void => {
    const { now } = world;
    const due = alerts.flatMap(({ labels, episodes }) => {
      const { start = 0, end = 0 } = episodes.findLast((each) => each.start <= now) ?? {};
      return now < end + endRepeatedForMs ? { labels, start, end: now < end ? now + validMs : end } : [];
    });
    if (due.length > 0) sender.postAll(FORWARDERS, due);
    world.universe.world.timers.after(4_000, repeat);
  };
  repeat();
  return alerts;
}

it.each([2, 3, 5])(
  'notifies each episode once while the forwarding replicas pause at random, seed %d',
  (seed) =>
    withSender(async (sender, world) => {
      const random = world.universe.world.random.fork(`pauses ${seed}`);
      const begin = world.now;
      const validMs = seed % 2 === 0 ? 4 * MINUTE : 20_000;
      // Some senders never repeat an end.
      const endRepeatedForMs = seed % 3 === 0 ? 4_000 : MINUTE;
      const alerts = flap(sender, world, random, { validMs, endRepeatedForMs });
      while (world.now < begin + 4 * MINUTE) {
        const paused = PAUSED + random.below(2);
        // Ends are in doubt for 10 seconds after a pause, so one that is not repeated needs the other replica.
        await world.run((endRepeatedForMs < MINUTE ? 11_000 : 2_000) + random.below(10_000));
        world.at(paused).pause();
        await world.run(2_500 + random.below(80_000));
        await sender.resume(paused, random.below(2) * random.below(1_000), () => random.below(300));
      }
      await world.run(MINUTE);
      const notified = alerts.map(
        ({ labels: { alertname } }) => `${alertname} ${sender.notified(alertname)}`,
      );
      expect(notified.filter((each) => !each.endsWith(' firing,resolved,firing,resolved'))).toEqual([]);
    }),
);

it.each([12, 103])(
  'loses and falsifies nothing while replicas of both cells pause at random, seed %d',
  (seed) =>
    withSender(async (sender, world) => {
      const random = world.universe.world.random.fork(`both cells ${seed}`);
      const begin = world.now;
      const alerts = flap(sender, world, random, { validMs: 4 * MINUTE, endRepeatedForMs: 15 * MINUTE });
      while (world.now < begin + 4 * MINUTE) {
        const paused = [[0, 1], [0, 1], [0], [PAUSED], [RUNNING]][random.below(5)] ?? [];
        await world.run(2_000 + random.below(20_000));
        for (const index of paused) world.at(index).pause();
        await world.run(2_500 + random.below(60_000));
        for (const index of paused) await sender.resume(index, 0, () => random.below(300));
      }
      await world.run(MINUTE);
      const offsetMs = world.now - world.universe.world.now;
      const faults = alerts.flatMap(({ labels: { alertname }, episodes }) => {
        const got = world.universe.sink.arrivals
          .filter(({ groupKey }) => groupKey.includes(`"${alertname}"`))
          .map(({ at, firing }) => ({ at: at + offsetMs, isFiring: firing.length > 0 }));
        const isOpenAt = (time: number): boolean => got.findLast(({ at }) => at <= time)?.isFiring === true;
        // A change needs 4 seconds to be sent, and up to 7 more to reach the owner through a stand-in.
        const isFalse = ({ at, isFiring }: (typeof got)[number]): boolean =>
          !isFiring && episodes.some(({ start, end }) => start + 11_000 < at && at < end);
        const isLost = ({ start, end }: (typeof episodes)[number]): boolean =>
          !isOpenAt(start) && !got.some(({ at, isFiring }) => isFiring && start < at && at < end + MINUTE);
        return [
          ...(got.some(isFalse) ? [`${alertname} was resolved while it fired`] : []),
          ...(episodes.some(isLost) ? [`${alertname} was not notified`] : []),
          ...(isOpenAt(Infinity) ? [`${alertname} was not resolved`] : []),
        ];
      });
      expect(faults).toEqual([]);
    }),
);
