/**
 * Goal: requests that have waited in a paused replica do not bring back an alert whose end was notified, and a new
 * episode of the alert is still notified.
 *
 * Method: complete services in the virtual world. Requests to a paused replica are read shortly after it resumes.
 */
import { expect, it } from 'vitest';
import { Sender } from './world/sender.ts';
import { withCluster, type TestCluster } from './world/test-cluster.ts';
import { configurationWith } from './world/universe.ts';

const ALL = [0, 1, 2];
const MINUTE = 60_000;

const withSender = (
  test: (sender: Sender, cluster: TestCluster) => Promise<void>,
  { alertmanagers = ALL.length } = {},
): Promise<void> =>
  withCluster({ alertmanagers }, async (cluster) => {
    for (const replica of cluster.universe.alertmanagers) void replica.reload(configurationWith('', 5_000));
    await cluster.run(1_000);
    await test(new Sender(cluster), cluster);
  });

it.each([
  [0, 8_000, 0],
  [1, 8_000, 0],
  [0, 4 * MINUTE, 1_500],
])(
  'notifies short alerts once if replica %d pauses, they are valid for %d ms, and it reads requests after %d ms',
  (paused, validMs, readAfterMs) =>
    withSender(async (sender, cluster) => {
      const begin = cluster.now;
      const alerts = Array.from({ length: 6 }, (_, index) => {
        const start = begin + index * 5_000;
        return { name: `Short${index}`, start, end: start + 12_000 };
      });
      for (let second = 0; second < 60; second++) {
        const { now } = cluster;
        if (second === 8) cluster.at(paused).pause();
        for (const { name, start, end } of alerts)
          if (start <= now && now < end + 30_000)
            sender.post(ALL, name, start, now < end ? now + validMs : end);
        if (second === 38) await sender.resume(paused, readAfterMs);
        await cluster.run(1_000);
      }
      await cluster.run(2 * MINUTE);
      const notified = alerts.map(({ name }) => `${name} ${sender.notified(name)}`);
      expect(notified).toEqual(alerts.map(({ name }) => `${name} firing,resolved`));
    }),
);

it.each([
  ['has expired in the socket', 8_000, 0],
  ['still fires', 10 * MINUTE, 0],
  ['comes from a sender whose clock is behind', 10 * MINUTE, -3_000],
])('notifies a new episode that only the paused replica gets, and that %s', (_, validMs, skewMs) =>
  withSender(async (sender, cluster) => {
    const start = cluster.now;
    sender.post(ALL, 'DiskFull', start, start + 4 * MINUTE);
    await cluster.run(15_500);
    cluster.at(0).pause();
    await cluster.run(5_000);
    sender.post(ALL, 'DiskFull', start, cluster.now + skewMs);
    await cluster.run(500);
    sender.post([0], 'DiskFull', cluster.now + skewMs, cluster.now + validMs);
    await cluster.run(30_000);
    expect(sender.notified('DiskFull')).toBe('firing,resolved');
    await sender.resume(0);
    await cluster.run(MINUTE);
    expect(sender.notified('DiskFull')).toMatch(/^firing,resolved,firing/);
  }),
);

it('notifies again of an alert that has only timed out on the peers, when its sender repeats it', () =>
  withSender(async (sender, cluster) => {
    const start = cluster.now;
    for (let second = 0; second < 80; second++) {
      if (second === 10) cluster.at(0).pause();
      if (second === 50) await sender.resume(0);
      sender.post([0], 'DiskFull', start, cluster.now + 8_000);
      await cluster.run(1_000);
    }
    expect(sender.notified('DiskFull')).toBe('firing,resolved,firing');
  }));

it.each([1, 3, 4])('notifies many short alerts once while replicas pause at random, seed %d', (seed) =>
  withSender(async (sender, cluster) => {
    const { timers } = cluster.universe.world;
    const random = cluster.universe.world.random.fork(`pauses ${seed}`);
    const begin = cluster.now;
    const validMs = seed % 3 === 0 ? 4 * MINUTE : 8_000;
    const alerts = Array.from({ length: 40 }, (_, index) => {
      const start = begin + index * 1_500 + random.below(1_000);
      return { labels: { alertname: `Short${index}` }, start, end: start + 8_000 + random.below(8_000) };
    });
    const repeat = (): void => {
      const { now } = cluster;
      const due = alerts.filter(({ start, end }) => start <= now && now < end + 30_000);
      sender.postAll(
        ALL,
        due.map((alert) => (now < alert.end ? { ...alert, end: now + validMs } : alert)),
      );
      timers.after(1_000, repeat);
    };
    repeat();
    while (cluster.now < begin + 70_000) {
      const paused = random.below(ALL.length);
      await cluster.run(2_000 + random.below(2_000));
      cluster.at(paused).pause();
      await cluster.run(2_000 + random.below(20_000));
      await sender.resume(paused, random.below(2) * random.below(1_500), () => random.below(300));
    }
    await cluster.run(MINUTE);
    const notified = alerts.map(({ labels: { alertname } }) => `${alertname} ${sender.notified(alertname)}`);
    expect(notified.filter((each) => !each.endsWith(' firing,resolved'))).toEqual([]);
  }),
);

it('does not notify again of an ended alert if a further entry has replaced the one with its end', () =>
  withSender(async (sender, cluster) => {
    const post = (to: readonly number[], instance: string, start: number, end: number): void =>
      sender.postAll(to, [{ labels: { alertname: 'DiskFull', instance }, start, end }]);
    const start = cluster.now;
    cluster.at(0).pause();
    post(ALL, 'ended', start, start + 4 * MINUTE);
    await cluster.run(20_000);
    post([1, 2], 'ended', start, cluster.now);
    await cluster.run(20_000);
    post(ALL, 'lasting', cluster.now, cluster.now + 4 * MINUTE);
    await cluster.run(20_000);
    await sender.resume(0);
    await cluster.run(2 * MINUTE);
    expect(sender.notified('DiskFull')).toBe('firing,resolved,firing');
  }));

it.each([
  ['was known before the pause', 15_000, 10 * MINUTE, [1, 2]],
  ['began during the pause', 0, 10 * MINUTE, [1, 2]],
  ['has expired in the socket', 15_000, 20_000, [1, 2]],
  ['has expired in the socket behind its end', 15_000, 20_000, ALL],
])('notifies a new episode with the old start of an alert that %s', (_, pauseAfterMs, validMs, endTo) =>
  withSender(async (sender, cluster) => {
    const start = cluster.now;
    if (pauseAfterMs === 0) cluster.at(0).pause();
    sender.post(pauseAfterMs === 0 ? [1, 2] : ALL, 'DiskFull', start, start + validMs);
    await cluster.run(15_000);
    cluster.at(0).pause();
    await cluster.run(2_000);
    sender.post(endTo, 'DiskFull', start, cluster.now);
    await cluster.run(1_000);
    sender.post([0], 'DiskFull', start, cluster.now + validMs);
    await cluster.run(30_000);
    expect(sender.notified('DiskFull')).toBe('firing,resolved');
    await sender.resume(0);
    await cluster.run(3 * MINUTE);
    expect(sender.notified('DiskFull')).toBe(`firing,resolved,firing${validMs < MINUTE ? ',resolved' : ''}`);
  }),
);

it('takes an end just after a pause for an end, if the alert is too young to have expired', () =>
  withSender(
    async (sender, cluster) => {
      cluster.at(0).pause();
      await cluster.run(25_000);
      const start = cluster.now;
      sender.post([0], 'DiskFull', start, start + 40_000);
      await cluster.run(2_000);
      await sender.resume(0);
      await cluster.run(8_000);
      sender.post([0], 'DiskFull', start, cluster.now);
      await cluster.run(15_000);
      expect(sender.notified('DiskFull')).toBe('firing,resolved');
    },
    { alertmanagers: 1 },
  ));

it('does not let an end that has waited end a new episode that only the peers have got', () =>
  withSender(async (sender, cluster) => {
    const start = cluster.now;
    sender.post(ALL, 'DiskFull', start, start + 4 * MINUTE);
    await cluster.run(15_000);
    cluster.at(0).pause();
    await cluster.run(2_000);
    sender.post(ALL, 'DiskFull', start, cluster.now);
    await cluster.run(15_000);
    sender.post([1, 2], 'DiskFull', cluster.now, cluster.now + 4 * MINUTE);
    await cluster.run(2_000);
    await sender.resume(0);
    await cluster.run(MINUTE);
    expect(sender.notified('DiskFull')).toBe('firing,resolved,firing');
  }));

it.each([
  ['before the pause', false],
  ['after the pause', true],
])(
  'keeps an episode that expired during a pause across a restart, if the last end was read %s',
  (_, isLate) =>
    withSender(
      async (sender, cluster) => {
        const replica = cluster.at(0);
        const start = cluster.now;
        sender.post([0], 'DiskFull', start, start + 4 * MINUTE);
        await cluster.run(10_000);
        sender.post([0], 'DiskFull', start, cluster.now);
        await cluster.run(20_000);
        replica.pause();
        await cluster.run(2_000);
        const expired = [cluster.now, cluster.now + 8_000] as const;
        await cluster.run(20_000);
        await sender.resume(0);
        if (isLate) sender.post([0], 'DiskFull', start, start + 11_000);
        await cluster.run(1_000);
        // The new group would be flushed at once, so the receiver fails until the restart.
        cluster.universe.sink.mode = 'fails';
        sender.post([0], 'DiskFull', ...expired);
        await cluster.run(2_000);
        replica.crash();
        cluster.universe.sink.mode = 'works';
        replica.start();
        await cluster.run(7 * MINUTE);
        expect(sender.notified('DiskFull')).toBe('firing,resolved,firing,resolved');
      },
      { alertmanagers: 1 },
    ),
);

it('notifies of a new alert whose request has waited through minutes of pauses, but not of repeated ends', () =>
  withSender(
    async (sender, cluster) => {
      const start = cluster.now + 10_000;
      for (let round = 0; round < 60; round++) {
        cluster.at(0).pause();
        await cluster.run(5_000);
        await sender.resume(0);
        await cluster.run(100);
        if (round === 1) sender.post([0], 'Seen', start, start + 4 * MINUTE);
        if (round === 3) sender.post([0], 'Seen', start, start + 8_000);
      }
      sender.post([0], 'Older', start - MINUTE, start + 8_000);
      for (const name of ['Seen', 'New']) sender.post([0], name, start, start + 8_000);
      await cluster.run(7 * MINUTE);
      expect(['New', 'Seen', 'Older'].map((name) => sender.notified(name))).toEqual([
        'firing,resolved',
        'firing,resolved',
        '',
      ]);
    },
    { alertmanagers: 1 },
  ));

it('does not let a repeat that has waited undo the end that has overtaken it', () =>
  withSender(
    async (sender, cluster) => {
      const start = cluster.now;
      sender.post([0], 'DiskFull', start, start + 4 * MINUTE);
      await cluster.run(15_000);
      cluster.at(0).pause();
      await cluster.run(20_000);
      await sender.resume(0);
      sender.post([0], 'DiskFull', start, start + 30_000);
      sender.post([0], 'DiskFull', start, start + 20_000 + 4 * MINUTE);
      await cluster.run(15_000);
      expect(sender.notified('DiskFull')).toBe('firing,resolved');
    },
    { alertmanagers: 1 },
  ));

it.each([
  ['resolves', false, 'firing,resolved'],
  ['does not resolve', true, 'firing'],
])(
  '%s an alert of the peers whose end only the paused replica gets (sent again since: %s)',
  (_, isSentAgain, expected) =>
    withSender(async (sender, cluster) => {
      cluster.at(0).pause();
      await cluster.run(2_000);
      const start = cluster.now;
      sender.post([1, 2], 'DiskFull', start, start + 4 * MINUTE);
      await cluster.run(20_000);
      sender.post([0], 'DiskFull', start, cluster.now);
      await cluster.run(10_000);
      if (isSentAgain) sender.post([1, 2], 'DiskFull', start, cluster.now + 4 * MINUTE);
      await sender.resume(0);
      await cluster.run(MINUTE);
      expect(sender.notified('DiskFull')).toBe(expected);
    }),
);

it('does not send an end from before its pause if the alert has fired again on the peers', () =>
  withSender(async (sender, cluster) => {
    const start = cluster.now;
    sender.post(ALL, 'DiskFull', start, start + 4 * MINUTE);
    await cluster.run(16_000);
    sender.post(ALL, 'DiskFull', start, cluster.now);
    await cluster.run(100);
    cluster.at(0).pause();
    await cluster.run(20_000);
    sender.post([1, 2], 'DiskFull', cluster.now, cluster.now + 4 * MINUTE);
    await cluster.run(20_000);
    await sender.resume(0);
    await cluster.run(MINUTE);
    expect(sender.notified('DiskFull')).toBe('firing,resolved,firing');
  }));

it('sends an end from before its pause that the peers have missed', () =>
  withSender(async (sender, cluster) => {
    const post = (to: readonly number[], instance: string, start: number, end: number): void =>
      sender.postAll(to, [{ labels: { alertname: 'DiskFull', instance }, start, end }]);
    const start = cluster.now;
    post(ALL, 'ended', start, start + 60 * MINUTE);
    await cluster.run(16_000);
    post([0], 'ended', start, cluster.now);
    await cluster.run(1);
    cluster.at(0).pause();
    await cluster.run(20_000);
    post(ALL, 'lasting', cluster.now, cluster.now + 60 * MINUTE);
    await cluster.run(20_000);
    await sender.resume(0);
    await cluster.run(MINUTE);
    const counts = cluster.universe.sink.arrivals.map(({ firing, resolved }) => [
      firing.length,
      resolved.length,
    ]);
    expect(counts).toEqual([
      [1, 0],
      [2, 0],
      [1, 1],
    ]);
  }));
