/** Coordination may delay a notification, but never prevent it. */
import { alertmanagerMetrics as metrics } from '@tocsin/alertmanager-core';
import { noLeases } from '@tocsin/cluster-core';
import { describe, expect, it } from 'vitest';
import { TestAlertmanager, HOUR, MINUTE, SECOND, type PostedAlert } from '../../testing/test-alertmanager.ts';
import { FakeCluster } from '../../testing/fake-cluster.ts';
import { configurationOf } from '../../testing/configuration.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const never = (): Promise<never> => new Promise(() => undefined);

async function started(cluster: FakeCluster, configuration = configurationOf()): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({ turn, configuration, cluster: () => cluster });
  await alertmanager.start();
  return alertmanager;
}

const down = (alertmanager: TestAlertmanager, forMs = HOUR, alertname = 'Down'): PostedAlert => ({
  labels: { alertname, instance: 'a' },
  startsAt: alertmanager.time(),
  endsAt: alertmanager.time(forMs),
});
const messages = ({ notified }: TestAlertmanager): string[] =>
  notified.map(({ at, firing }) => `${at / SECOND} ${firing.length > 0 ? 'firing' : 'resolved'}`);

describe('a notification is sent at its latest start', () => {
  it('if the replica stalls again during every catch-up', async () => {
    const cluster = new FakeCluster();
    const alertmanager = await started(cluster);
    cluster.barrier = () => new Promise((resolve) => void alertmanager.world.timers.after(700, resolve));
    await alertmanager.post(down(alertmanager));
    await alertmanager.run(MINUTE);
    expect(messages(alertmanager)).toEqual(['14.5 firing']);
    expect(alertmanager.meter.value(metrics.overdue)).toBe(1);
  });

  it('if nobody answers its claim, and catching up has used a part of the allowance', async () => {
    const cluster = new FakeCluster({ position: 1 });
    cluster.leases = { ...noLeases, claim: never };
    const alertmanager = await started(cluster);
    cluster.stalled = new Promise((resolve) => void alertmanager.world.at(27 * SECOND, resolve));
    await alertmanager.post(down(alertmanager));
    await alertmanager.run(MINUTE);
    expect(messages(alertmanager)).toEqual(['29.5 firing']);
  });

  it('if the time of its flush ran out during pauses', async () => {
    const cluster = new FakeCluster();
    const alertmanager = await started(cluster, configurationOf({ route: { group_interval: '5s' } }));
    let answers = 2;
    cluster.barrier = () => (answers-- > 0 ? undefined : never());
    cluster.leases = { ...noLeases, mustClaim: true };
    alertmanager.only.answer = async () => {
      alertmanager.only.answer = () => ({});
      await new Promise<void>((resolve) => void alertmanager.world.timers.after(11 * SECOND, resolve));
      return { status: 'outdated' };
    };
    await alertmanager.post(down(alertmanager));
    await alertmanager.run(MINUTE);
    expect(alertmanager.decisions('delivered')).toHaveLength(1);
  });

  it('if peers take the lease again and again, after each had its time once', async () => {
    const cluster = new FakeCluster({ position: 2 });
    const alertmanager = await started(cluster);
    const holderOf = (): { peer: string; since: number } => ({ peer: 'm0', since: alertmanager.world.now });
    cluster.leases = { ...noLeases, holderOf };
    await alertmanager.post(down(alertmanager));
    await alertmanager.run(3 * MINUTE);
    expect(messages(alertmanager)).toEqual([`${10 + 2 * 15 + 2 * 60 + 5} firing`]);
  });
});

it('a replica that wakes up after its latest start still catches up once', async () => {
  const first = new FakeCluster();
  const cluster = new FakeCluster();
  const [peer, alertmanager] = await Promise.all([started(first), started(cluster)]);
  for (const each of [peer, alertmanager]) await each.post(down(each));
  await peer.run(MINUTE);
  cluster.stalled = never();
  await alertmanager.run(11 * SECOND);
  await alertmanager.pause(40 * SECOND);
  await alertmanager.run(SECOND);
  cluster.arrived.push(...first.sent);
  await alertmanager.run(MINUTE);
  expect(messages(alertmanager)).toEqual([]);
});

it('the pauses of a starved replica do not make its attempt time out', async () => {
  const cluster = new FakeCluster();
  const alertmanager = await started(cluster, configurationOf({ route: { group_interval: '5s' } }));
  cluster.barrier = never;
  alertmanager.only.answer = () =>
    new Promise((resolve) => void alertmanager.world.timers.after(20 * SECOND, () => resolve({})));
  await alertmanager.post(down(alertmanager));
  for (let round = 0; round < 8; round++) {
    await alertmanager.pause(8 * SECOND);
    await alertmanager.run(200);
  }
  expect(alertmanager.decisions('attempted').map(({ status }) => status)).toEqual(['delivered']);
});

describe('an alert that was due and ends before anybody was notified', () => {
  it('is sent as firing and then as resolved if the replica waited for its turn', async () => {
    const alertmanager = await started(new FakeCluster({ position: 1 }));
    await alertmanager.post(down(alertmanager, 20 * SECOND));
    await alertmanager.run(5 * MINUTE);
    expect(messages(alertmanager)).toEqual(['25 firing', '25 resolved']);
  });

  it('is sent only as firing without send_resolved, and again when it fires the next time', async () => {
    const cluster = new FakeCluster({ position: 1 });
    const alertmanager = await started(cluster, configurationOf({ sendResolved: false }));
    for (let episode = 0; episode < 2; episode++) {
      await alertmanager.post(down(alertmanager, 20 * SECOND));
      await alertmanager.run(5 * MINUTE);
    }
    expect(messages(alertmanager)).toEqual(['25 firing', '325 firing']);
  });

  it('is not sent again if a peer has notified the group since the flush', async () => {
    const first = new FakeCluster();
    const cluster = new FakeCluster({ position: 2 });
    const configuration = configurationOf({ route: { group_interval: '15s' } });
    const [peer, alertmanager] = await Promise.all([
      started(first, configuration),
      started(cluster, configuration),
    ]);
    for (const each of [peer, alertmanager]) await each.post(down(each, 20 * SECOND));
    await peer.run(30 * SECOND);
    expect(messages(peer)).toEqual(['10 firing', '25 resolved']);
    cluster.arrived.push(...first.sent);
    await alertmanager.run(5 * MINUTE);
    expect(messages(alertmanager)).toEqual([]);
  });

  it.each([
    ['is sent if the flush itself was late', 20 * SECOND, ['30 firing', '30 resolved']],
    ['is not sent if it had ended before the late flush was due', 5 * SECOND, []],
  ])('%s', async (_, forMs, expected) => {
    const alertmanager = await started(new FakeCluster());
    // The pause would postpone the timeout of any alert but a heartbeat.
    await alertmanager.post(down(alertmanager, forMs, 'Watchdog'));
    await alertmanager.pause(30 * SECOND);
    await alertmanager.run(5 * MINUTE);
    expect(messages(alertmanager)).toEqual(expected);
  });

  it.each([0, 30 * SECOND])('is not sent if it was inhibited (after a pause of %i ms)', async (pauseMs) => {
    const inhibit_rules = [{ source_matchers: ['alertname=Cause'], target_matchers: ['alertname=Down'] }];
    const cluster = new FakeCluster({ position: 1 });
    const alertmanager = await started(cluster, configurationOf({ more: { inhibit_rules } }));
    await alertmanager.post(down(alertmanager, 20 * SECOND), down(alertmanager, 20 * SECOND, 'Cause'));
    await alertmanager.pause(pauseMs);
    await alertmanager.run(5 * MINUTE);
    expect(alertmanager.decisions('delivered').map(({ groupKey }) => groupKey)).toEqual([
      '{}:{alertname="Cause"}',
      '{}:{alertname="Cause"}',
    ]);
  });

  it('becomes a dead letter if it waited for the destination', async () => {
    const alertmanager = await started(new FakeCluster());
    alertmanager.only.answer = () => ({ status: 'retry', reason: 'other', error: 'connection refused' });
    await alertmanager.post(down(alertmanager, 20 * SECOND));
    await alertmanager.run(20 * SECOND);
    alertmanager.only.answer = () => ({});
    await alertmanager.run(5 * MINUTE);
    expect(alertmanager.decisions('delivered')).toEqual([]);
    expect(alertmanager.decisions('dead-letter')).toMatchObject([
      { why: 'ended', error: 'connection refused' },
    ]);
  });
});

it.each([
  ['a later replica continues elsewhere in the queue', 1, false],
  ['the first in turn keeps the order', 0, true],
])('after losing a claim in a storm, %s', async (_title, position, isInOrder) => {
  const cluster = new FakeCluster({ position });
  const alertmanager = await started(cluster);
  let leased: { readonly key: string; readonly since: number } | undefined;
  cluster.leases = {
    ...noLeases,
    mustClaim: true,
    holderOf: (key) => (key === leased?.key ? { peer: 'other', since: leased.since } : undefined),
    claim: (key) => {
      if (leased !== undefined || alertmanager.only.requests.length < 100) return true;
      leased = { key, since: alertmanager.world.now };
      return Promise.resolve(false);
    },
  };
  alertmanager.only.answer = () =>
    new Promise((resolve) => void alertmanager.world.timers.after(SECOND, () => resolve({})));
  await alertmanager.post(
    ...Array.from({ length: 400 }, (_, index) => down(alertmanager, HOUR, `A${index}`)),
  );
  await alertmanager.run(50 * SECOND);
  const order = alertmanager.only.requests.map(({ request }) => Number(/A(\d+)/.exec(request.groupKey)?.[1]));
  expect(new Set(order).size).toBe(399);
  expect(order.every((index, at) => index > (order[at - 1] ?? -1))).toBe(isInOrder);
});
