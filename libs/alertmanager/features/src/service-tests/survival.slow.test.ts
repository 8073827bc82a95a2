/** What must survive a restart, one promise in each test. */
import { nflogEntryFor, groupStateRow, restoredGroupStates } from '@tocsin/alertmanager-core';
import {
  decodeNflogEntry,
  replicatedNflogEntry,
  AlertmanagerMethods,
  type WireAlert,
} from '@tocsin/contracts';
import { loopback, type StateRow } from '@tocsin/kernel';
import { describe, expect, it } from 'vitest';
import {
  TestAlertmanager,
  HOUR,
  MINUTE,
  SECOND,
  type TestAlertmanagerOptions,
  type PostedAlert,
} from '../testing/test-alertmanager.ts';
import { configurationOf } from '../testing/configuration.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';

const LEAD = 4 * MINUTE;

async function started(options: Partial<TestAlertmanagerOptions> = {}): Promise<TestAlertmanager> {
  const turn = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));
  const alertmanager = new TestAlertmanager({ turn, configuration: configurationOf(), ...options });
  await alertmanager.start();
  return alertmanager;
}
const down = (
  alertmanager: TestAlertmanager,
  instance: string,
  endsInMs: number,
  more: object = {},
): PostedAlert => ({
  labels: { alertname: 'Down', instance },
  endsAt: alertmanager.time(endsInMs),
  ...more,
});
/** Sends alerts again and again like Prometheus, each time with a later end. */
async function resend(
  alertmanager: TestAlertmanager,
  forMs: number,
  ...instances: readonly string[]
): Promise<void> {
  const startsAt = alertmanager.time();
  for (let passed = 0; passed < forMs; passed += MINUTE) {
    await alertmanager.post(...instances.map((instance) => down(alertmanager, instance, LEAD, { startsAt })));
    await alertmanager.run(MINUTE);
  }
}
const textOf = (row: StateRow | undefined): string => new TextDecoder().decode(row?.bytes);

describe('the row of an alert is written', () => {
  it('within a second after its creation, new content, or its end, including a time-out', async () => {
    const alertmanager = await started();
    const stored = async (): Promise<string> => {
      await alertmanager.run(SECOND);
      return textOf(alertmanager.store.rows('alert')[0]);
    };
    const startsAt = alertmanager.time();
    await alertmanager.post(down(alertmanager, 'a', 2 * MINUTE, { startsAt }));
    expect(await stored()).toContain('"isOver":false');
    await alertmanager.post(
      down(alertmanager, 'a', 2 * MINUTE, { startsAt, annotations: { summary: 'worse' } }),
    );
    expect(await stored()).toContain('worse');
    await alertmanager.run(4 * MINUTE);
    expect(textOf(alertmanager.store.rows('alert')[0])).toContain('"isOver":true');
    await alertmanager.post(down(alertmanager, 'a', HOUR));
    expect(await stored()).toContain('"isOver":false');
    await alertmanager.post(down(alertmanager, 'a', 0));
    expect(await stored()).toContain('"isOver":true');
  });

  it('with a later end only when half of the time until the stored end has passed', async () => {
    const alertmanager = await started();
    const rows = (): number =>
      alertmanager.meter.value({ name: 'tocsin_state_commit_rows_total' }, { kind: 'alert' });
    await resend(alertmanager, 20 * MINUTE, 'a', 'b');
    // The end is 4 minutes ahead, so there is a write every two minutes instead of every minute.
    expect(rows()).toBe(2 * 10);
  });

  it('with later ends in several batches if many alerts were sent together', async () => {
    const alertmanager = await started({ configuration: configurationOf({ route: { group_wait: '10m' } }) });
    const rows = (): number =>
      alertmanager.meter.value({ name: 'tocsin_state_commit_rows_total' }, { kind: 'alert' });
    const names = Array.from({ length: 5_000 }, (_, index) => `${index}`);
    await resend(alertmanager, 2 * MINUTE, ...names);
    expect(rows()).toBe(5_000);
    await alertmanager.post(
      ...names.map((name) => down(alertmanager, name, LEAD, { startsAt: alertmanager.time(-2 * MINUTE) })),
    );
    await alertmanager.run(5_500);
    expect(rows()).toBe(7_500);
    await alertmanager.run(5_000);
    expect(rows()).toBe(10_000);
  });

  it('even if the clock was set back, and a later resolve is accepted', async () => {
    const alertmanager = await started();
    await alertmanager.post(down(alertmanager, 'a', 4 * HOUR));
    await alertmanager.run(MINUTE);
    alertmanager.skewMs = -HOUR;
    await alertmanager.post(down(alertmanager, 'a', 0, { startsAt: alertmanager.time(-MINUTE) }));
    await alertmanager.run(2 * MINUTE);
    expect(alertmanager.notified.map(({ resolved }) => resolved)).toEqual([[], ['a']]);
    await alertmanager.restart(SECOND);
    await alertmanager.run(10 * MINUTE);
    expect(alertmanager.notified).toHaveLength(2);
  });
});

describe('alerts that fired before a restart', () => {
  it('stay firing for max(resolve_timeout, 4 x re-send interval) after the readiness gate has opened', async () => {
    let cluster = new FakeCluster();
    const alertmanager = await started({
      cluster: () => (cluster = new FakeCluster({ status: 'settling' })),
    });
    cluster.change({ status: 'ready' });
    await resend(alertmanager, 6 * MINUTE, 'a');
    await alertmanager.restart(10 * MINUTE);
    await alertmanager.run(4 * MINUTE);
    cluster.change({ status: 'ready' });
    await alertmanager.run(4 * MINUTE);
    expect(alertmanager.notified.map(({ resolved }) => resolved)).toEqual([[]]);
    await alertmanager.run(3 * MINUTE);
    expect(alertmanager.notified.map(({ resolved }) => resolved)).toEqual([[], ['a']]);
  });

  it('are not reported as resolved if their end was near and their sender needs a moment to reconnect', async () => {
    const alertmanager = await started();
    await resend(alertmanager, 8 * MINUTE, 'a');
    await alertmanager.restart(2 * MINUTE);
    await alertmanager.run(90 * SECOND);
    await resend(alertmanager, 5 * MINUTE, 'a');
    expect(alertmanager.notified.map(({ firing, resolved }) => [firing, resolved])).toEqual([[['a'], []]]);
  });

  it.each([
    ['has ended', [], [[], ['a']]],
    ['still fires', ['a'], [['a'], []]],
  ] as const)(
    'are not repeated from an old backup until their sender shows that the problem %s',
    async (_, instances, expected) => {
      const alertmanager = await started();
      await resend(alertmanager, 5 * MINUTE, 'a');
      await alertmanager.crash(90 * MINUTE);
      await alertmanager.run(2 * MINUTE);
      expect(alertmanager.notified).toHaveLength(1);
      await resend(alertmanager, 10 * MINUTE, ...instances);
      expect(alertmanager.notified.slice(1).map(({ firing, resolved }) => [firing, resolved])).toEqual([
        expected,
      ]);
    },
  );

  it('are notified neither as firing nor as resolved again if they had timed out before', async () => {
    const alertmanager = await started();
    await resend(alertmanager, 5 * MINUTE, 'a');
    await alertmanager.run(5 * MINUTE);
    expect(alertmanager.notified).toHaveLength(2);
    await alertmanager.restart(MINUTE);
    await alertmanager.run(20 * MINUTE);
    expect(alertmanager.notified).toHaveLength(2);
  });

  it.each([
    ['before', MINUTE],
    ['before', 10 * MINUTE],
    ['after', MINUTE],
  ] as const)(
    'are not notified as firing if a peer has notified of their resolve %s the readiness gate opens, after %i ms',
    async (when, downMs) => {
      let cluster = new FakeCluster();
      const alertmanager = await started({ cluster: () => cluster });
      await resend(alertmanager, 5 * MINUTE, 'a');
      const ours = cluster.sent.findLast(({ channel }) => channel === 'nfl');
      if (ours === undefined) throw new Error('nothing was logged');
      cluster = new FakeCluster({ status: 'settling' });
      // The stored end is still ahead.
      const toldAt = alertmanager.world.clock.wall() + MINUTE;
      await alertmanager.crash(downMs);
      const sent = decodeNflogEntry(ours.entry.bytes);
      const ended = nflogEntryFor({
        ...sent,
        now: toldAt,
        firing: [],
        resolved: sent.firing,
        repeatIntervalMs: HOUR,
        retentionMs: HOUR,
        replaces: sent,
      });
      if (when === 'after') cluster.change({ status: 'ready' });
      await alertmanager.run(SECOND);
      cluster.arrived.push({ channel: 'nfl', entry: replicatedNflogEntry(ended) });
      void cluster.barrier();
      cluster.change({ status: 'ready' });
      await alertmanager.run(10 * MINUTE);
      expect(alertmanager.notified.map(({ firing, resolved }) => [firing, resolved])).toEqual([[['a'], []]]);
    },
  );

  it('are not reported as resolved before they are sent again if a peer has notified that they fire again', async () => {
    let cluster = new FakeCluster();
    const alertmanager = await started({ cluster: () => cluster });
    await resend(alertmanager, 5 * MINUTE, 'a');
    const ours = cluster.sent.findLast(({ channel }) => channel === 'nfl');
    if (ours === undefined) throw new Error('nothing was logged');
    await alertmanager.post(down(alertmanager, 'a', 0));
    await alertmanager.run(5 * MINUTE);
    const before = alertmanager.notified.length;
    cluster = new FakeCluster({ status: 'settling' });
    await alertmanager.crash(2 * MINUTE);
    const sent = decodeNflogEntry(ours.entry.bytes);
    const firedAgain = nflogEntryFor({
      ...sent,
      now: alertmanager.world.clock.wall() - MINUTE,
      repeatIntervalMs: HOUR,
      retentionMs: HOUR,
      replaces: sent,
    });
    cluster.arrived.push({ channel: 'nfl', entry: replicatedNflogEntry(firedAgain) });
    void cluster.barrier();
    cluster.change({ status: 'ready' });
    await alertmanager.run(MINUTE);
    await resend(alertmanager, 3 * MINUTE, 'a');
    expect(alertmanager.notified.slice(before)).toEqual([]);
    await alertmanager.post(down(alertmanager, 'a', 0));
    await alertmanager.run(5 * MINUTE);
    expect(alertmanager.notified.slice(before).map(({ resolved }) => resolved)).toEqual([['a']]);
  });

  it('still inhibit others, even if their end has passed and they are sent again last', async () => {
    const rules = [{ source_matchers: ['alertname="Datacenter"'], target_matchers: ['alertname="Down"'] }];
    const alertmanager = await started({
      configuration: configurationOf({ more: { inhibit_rules: rules } }),
    });
    const source = (): PostedAlert => ({
      labels: { alertname: 'Datacenter' },
      endsAt: alertmanager.time(LEAD),
    });
    await alertmanager.post(source(), down(alertmanager, 'a', LEAD));
    await alertmanager.run(MINUTE);
    for (const again of [() => alertmanager.restart(10 * MINUTE), () => alertmanager.crash(10 * MINUTE)]) {
      await again();
      await resend(alertmanager, 2 * MINUTE, 'a');
      await alertmanager.post(source());
      await resend(alertmanager, 2 * MINUTE, 'a');
      await alertmanager.post(source());
    }
    expect(alertmanager.notified.flatMap(({ firing }) => firing)).toEqual(['Datacenter']);
  });
});

describe('the timer of a group', () => {
  const row = (replica: string, now: number, nextFlushAt: number): StateRow =>
    groupStateRow({
      tenant: '',
      replica,
      groupId: 'g',
      state: { lastFlushAt: undefined, nextFlushAt, flushes: 1 },
      now,
      expiresAtMs: Infinity,
    });

  it('comes from the row of this replica, or else from the newest one', () => {
    const rows = [row('b', 20, 2), row('me', 10, 1), row('c', 30, 3), row('a', 25, 4)];
    expect(restoredGroupStates(rows, 'me').get('g')?.nextFlushAt).toBe(1);
    expect(restoredGroupStates(rows, 'new').get('g')?.nextFlushAt).toBe(3);
  });

  describe('in a tenant with many groups', () => {
    /** Returns 10 seconds before a flush, after ten that had nothing new. */
    async function idle(): Promise<TestAlertmanager> {
      const configuration = configurationOf({ route: { repeat_interval: '4h' } });
      const alertmanager = await started({ configuration, settings: { recordedGroupsMax: 0 } });
      await alertmanager.post(down(alertmanager, 'a', 3 * HOUR));
      await alertmanager.run(11 * MINUTE);
      return alertmanager;
    }
    const storedFlushes = async ({ store, world }: TestAlertmanager): Promise<number[]> => {
      const states = restoredGroupStates(await store.load('group', world.clock.wall()), '');
      return [...states.values()].map(({ flushes }) => flushes);
    };
    const nextFlushAt = ({ service }: TestAlertmanager): number | undefined =>
      service.tenantOf('').dispatcher.groups[0]?.nextFlushAt;

    it('is stored only once an hour while nothing is new', async () => {
      const alertmanager = await idle();
      expect(await storedFlushes(alertmanager)).toEqual([2]);
      await alertmanager.run(HOUR);
      expect(await storedFlushes(alertmanager)).toEqual([62]);
    });

    it.each([
      ['restart', 0],
      ['crash', 1],
    ] as const)('keeps its schedule after a %s, with %i further flushes', async (how, further) => {
      const alertmanager = await idle();
      const [at, before] = [nextFlushAt(alertmanager), alertmanager.decisions('flush-due').length];
      await alertmanager[how](SECOND);
      await alertmanager.run(SECOND);
      expect(nextFlushAt(alertmanager)).toBe(at);
      expect(alertmanager.decisions('flush-due')).toHaveLength(before + further);
      expect(alertmanager.notified).toHaveLength(1);
    });

    it('is stored when an alert joins, so that a crash does not bring its notification forward', async () => {
      const alertmanager = await idle();
      await alertmanager.post(down(alertmanager, 'b', HOUR));
      await alertmanager.run(2 * SECOND);
      await alertmanager.crash(SECOND);
      await alertmanager.run(MINUTE);
      expect(alertmanager.notified.map(({ at }) => at)).toEqual([10 * SECOND, 11 * MINUTE + 10 * SECOND]);
    });
  });

  it('is deleted with the group', async () => {
    const alertmanager = await started();
    await alertmanager.post(down(alertmanager, 'a', HOUR));
    await alertmanager.run(MINUTE);
    expect(await alertmanager.store.load('group', alertmanager.world.clock.wall())).toHaveLength(1);
    await alertmanager.post(down(alertmanager, 'a', 0));
    await alertmanager.run(2 * MINUTE);
    expect(await alertmanager.store.load('group', alertmanager.world.clock.wall())).toEqual([]);
  });
});

it('a silence is acknowledged when a peer has confirmed it, even if the store is unreachable', async () => {
  const cluster = new FakeCluster();
  const alertmanager = await started({ cluster: () => cluster });
  alertmanager.store.isUnreachable = true;
  alertmanager.world.timers.after(100, () => cluster.acknowledge());
  const { status } = await alertmanager.request('POST', '/api/v2/silences', {
    matchers: [{ name: 'instance', value: 'a', isRegex: false }],
    startsAt: alertmanager.time(),
    endsAt: alertmanager.time(HOUR),
    createdBy: 'me',
    comment: 'maintenance',
  });
  expect([status, alertmanager.world.now]).toEqual([200, 100]);
  expect(alertmanager.logger.lines.map(({ message }) => message)).not.toContainEqual(
    expect.stringContaining('Answered a change of a silence before'),
  );
});

it('a receiver that hangs does not delay the shutdown for long, and causes no duplicates for others', async () => {
  const alertmanager = await started();
  await alertmanager.post(down(alertmanager, 'a', HOUR));
  await alertmanager.run(15 * SECOND);
  alertmanager.only.answer = () => new Promise(() => undefined);
  await alertmanager.post({ labels: { alertname: 'Hangs' }, endsAt: alertmanager.time(HOUR) });
  await alertmanager.run(11 * SECOND);
  const before = alertmanager.world.now;
  await alertmanager.restart(0);
  expect(alertmanager.world.now - before).toBeLessThan(20 * SECOND);
  alertmanager.only.answer = () => ({});
  await alertmanager.run(5 * MINUTE);
  expect(alertmanager.notified.map(({ firing }) => firing)).toEqual([['a'], ['Hangs'], ['Hangs']]);
});

describe('senders that are faster than the store', () => {
  const alertOf = (name: string): WireAlert => ({
    labels: [{ name: 'alertname', value: name }],
    annotations: [],
    startsAt: undefined,
    endsAt: undefined,
    generatorUrl: '',
    traceparent: '',
  });
  const unwritten = ({ meter }: TestAlertmanager): number => {
    meter.collect();
    return meter.value({ name: 'tocsin_alerts_unwritten_seconds' });
  };
  const post = async (alertmanager: TestAlertmanager, name: string): Promise<number> => {
    const before = alertmanager.world.now;
    await alertmanager.post({ labels: { alertname: name }, endsAt: alertmanager.time(HOUR) });
    return alertmanager.world.now - before;
  };

  it('wait until it has made progress, unless they only send known alerts again', async () => {
    const alertmanager = await started();
    alertmanager.store.beforeMerge = () =>
      new Promise((resolve) => void alertmanager.world.timers.after(900, resolve));
    expect(await post(alertmanager, 'first')).toBe(0);
    await alertmanager.run(800);
    expect(unwritten(alertmanager)).toBeCloseTo(0.8);
    expect(await post(alertmanager, 'second')).toBe(350);
    await alertmanager.run(5 * SECOND);
    expect(await post(alertmanager, 'second')).toBe(0);
    expect(unwritten(alertmanager)).toBe(0);
  });

  it('wait for their acknowledgement if they are schedulers', async () => {
    const alertmanager = await started();
    alertmanager.store.beforeMerge = () =>
      new Promise((resolve) => void alertmanager.world.timers.after(900, resolve));
    const acks: number[] = [];
    const stream = loopback(alertmanager.service.rpc, 'alertmanager').openStream(
      AlertmanagerMethods.streamAlerts,
      {
        onMessage: ({ number }) => void acks.push(number),
        onEnd: () => undefined,
      },
    );
    const send = (number: number): unknown =>
      stream.send({ number, sender: 'me', tenant: '', traceparent: '', alerts: [alertOf(`${number}`)] });
    send(1);
    await alertmanager.run(800);
    expect(acks).toEqual([1]);
    send(2);
    await alertmanager.run(300);
    expect(acks).toEqual([1]);
    await alertmanager.run(100);
    expect(acks).toEqual([1, 2]);
  });

  it('wait once for at most three seconds if the store is unreachable, and everything is written later', async () => {
    const alertmanager = await started();
    alertmanager.store.isUnreachable = true;
    await post(alertmanager, 'first');
    await alertmanager.run(10 * SECOND);
    expect(await post(alertmanager, 'second')).toBe(3 * SECOND);
    expect(await post(alertmanager, 'third')).toBe(0);
    await alertmanager.run(MINUTE);
    expect(alertmanager.notified).toHaveLength(3);
    alertmanager.store.isUnreachable = false;
    await alertmanager.run(11 * SECOND);
    expect(alertmanager.store.rows('alert')).toHaveLength(3);
  });
});

it('starts and notifies despite rows of any kind that it cannot read, for example from another release', async () => {
  const alertmanager = new TestAlertmanager({
    turn: () => new Promise((resolve) => void setImmediate(resolve)),
    configuration: configurationOf(),
    isStoreShared: true,
  });
  const contents = ['', '\xff\0\x01', 'null', '{}', '[]', '42', '{"v":2}'];
  for (const kind of ['nflog', 'silence', 'alert', 'group', 'replica', 'dead-letter'] as const)
    await alertmanager.store.merge(
      kind,
      contents.map((text, index) => ({
        tenant: '',
        key: `other/${index}`,
        seconds: 1,
        nanos: 0,
        expiresAtMs: Infinity,
        bytes: Buffer.from(text, 'latin1'),
      })),
    );
  await alertmanager.start();
  await alertmanager.post(down(alertmanager, 'a', HOUR));
  await alertmanager.run(31 * MINUTE);
  expect(alertmanager.notified.map(({ firing }) => firing)).toEqual([['a']]);
});
