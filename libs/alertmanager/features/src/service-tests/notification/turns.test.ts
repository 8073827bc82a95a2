/** How the activity of other replicas determines when this one sends, and whether it does. */
import type { Holder, LeaseKey, Leases } from '@tocsin/cluster-core';
import { describe, expect, it } from 'vitest';
import { TestAlertmanager, HOUR, MINUTE, SECOND } from '../../testing/test-alertmanager.ts';
import { FakeCluster } from '../../testing/fake-cluster.ts';
import { configurationOf } from '../../testing/configuration.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Another replica that sends, or does not, for every key. */
class OtherReplica implements Leases {
  readonly log: string[] = [];
  readonly #watchers = new Set<() => void>();
  #holder: Holder | undefined;

  set holder(holder: Holder | undefined) {
    this.#holder = holder;
    for (const onChange of [...this.#watchers]) onChange();
  }

  holderOf = (): Holder | undefined => this.#holder;
  keysOfPeers = (): readonly LeaseKey[] => [];
  failureOf = (): undefined => undefined;
  hasGivenUp = (): boolean => this.log.includes('give up');
  mustClaim = false;
  take = (): void => void this.log.push('take');
  claim = (_: LeaseKey, isTakeOver = false): true | Promise<boolean> => {
    this.log.push(isTakeOver ? 'take over' : 'claim');
    return isTakeOver || this.#holder === undefined || Promise.resolve(false);
  };
  release = (): void => void this.log.push('release');
  giveUp = (): void => void this.log.push('give up');
  delivered = (): void => void this.log.push('delivered');
  watch = (_: LeaseKey, onChange: () => void): (() => void) => {
    this.#watchers.add(onChange);
    return () => this.#watchers.delete(onChange);
  };
}

async function replica(
  position: number,
  route: object = {},
): Promise<{ alertmanager: TestAlertmanager; cluster: FakeCluster; other: OtherReplica }> {
  const cluster = new FakeCluster({ position });
  const other = new OtherReplica();
  cluster.leases = other;
  const configuration = configurationOf({ route });
  const alertmanager = new TestAlertmanager({ turn, configuration, cluster: () => cluster });
  await alertmanager.start();
  return { alertmanager, cluster, other };
}

const fire = (alertmanager: TestAlertmanager): Promise<void> =>
  alertmanager.post({ labels: { alertname: 'Down', instance: 'a' }, endsAt: alertmanager.time(HOUR) });
const times = (alertmanager: TestAlertmanager): number[] =>
  alertmanager.notified.map(({ at }) => at / SECOND);
const away = (cluster: FakeCluster): void =>
  cluster.change({
    members: cluster.view().members.map((member) => ({ ...member, isAbsent: !member.isSelf })),
  });

describe('the fourth replica', () => {
  it.each([
    ['helps a slow first one after 25 seconds', true, 35],
    ['waits its full time if a member is a Prometheus Alertmanager', false, 55],
  ])('%s', async (_, isTocsin, sentAt) => {
    const { alertmanager, cluster } = await replica(3);
    await fire(alertmanager);
    const members = cluster.view().members.map((each) => (each.name === 'm1' ? { ...each, isTocsin } : each));
    cluster.change({ isFirstSlow: true, members });
    await alertmanager.run(MINUTE);
    expect(times(alertmanager)).toEqual([sentAt]);
  });
});

describe('a replica whose turn has come', () => {
  it('waits while another one is sending, and sends nothing after that has delivered', async () => {
    const { alertmanager, cluster, other } = await replica(1);
    const first = await replica(0);
    await Promise.all([fire(first.alertmanager), fire(alertmanager)]);
    other.holder = { peer: 'm0', since: 10 * SECOND };
    await first.alertmanager.run(MINUTE);
    await alertmanager.run(50 * SECOND);
    expect(times(alertmanager)).toEqual([]);
    cluster.arrived.push(...first.cluster.sent);
    other.holder = undefined;
    await alertmanager.run(5 * MINUTE);
    expect(times(alertmanager)).toEqual([]);
    expect(alertmanager.decisions('waited-for-turn')[0]).toMatchObject({
      reason: 'lease',
      waitMs: 40 * SECOND,
    });
  });

  it('sends if the other one stops without success, and has its full time for that', async () => {
    const { alertmanager, other } = await replica(1);
    await fire(alertmanager);
    other.holder = { peer: 'm0', since: 10 * SECOND };
    await alertmanager.run(60 * SECOND);
    let failures = 8;
    alertmanager.only.answer = () =>
      failures-- > 0 ? { status: 'retry', reason: 'serverError', error: 'boom' } : {};
    other.holder = undefined;
    await alertmanager.run(50 * SECOND);
    expect(alertmanager.decisions('delivered')).toHaveLength(1);
  });

  it('sends if another one takes too long, because a duplicate is better than no notification', async () => {
    const { alertmanager, other } = await replica(1);
    await fire(alertmanager);
    other.holder = { peer: 'm0', since: 10 * SECOND };
    await alertmanager.run(3 * MINUTE);
    expect(times(alertmanager)).toEqual([85]);
  });

  it('waits for the next sender after it has waited for one that was then declared dead', async () => {
    const { alertmanager, cluster, other } = await replica(2);
    await fire(alertmanager);
    await alertmanager.run(11 * SECOND);
    other.holder = { peer: 'm0', since: alertmanager.world.now };
    await alertmanager.run(79 * SECOND);
    other.holder = { peer: 'm1', since: alertmanager.world.now };
    cluster.change({ members: cluster.view().members.slice(1), position: 1 });
    await alertmanager.run(30 * SECOND);
    expect(times(alertmanager)).toEqual([]);
    await alertmanager.run(MINUTE);
    expect(times(alertmanager)).toHaveLength(1);
  });

  it('asks the others before it takes over, even if it is first in turn', async () => {
    const { alertmanager, other } = await replica(0);
    other.holder = { peer: 'm1', since: 0 };
    await fire(alertmanager);
    await alertmanager.run(3 * MINUTE);
    expect(other.log.slice(0, 2)).toEqual(['claim', 'take over']);
    expect(other.log).not.toContain('take');
  });
});

it('the replica that is first in turn asks the others if it has just given up, since they may be sending', async () => {
  const { alertmanager, other } = await replica(0);
  alertmanager.only.answer = () => ({ status: 'failed', reason: 'clientError', error: 'no such channel' });
  await fire(alertmanager);
  await alertmanager.run(11 * SECOND);
  expect(other.log.filter((what) => what === 'claim')).toHaveLength(0);
  await alertmanager.run(MINUTE);
  expect(other.log.filter((what) => what === 'claim')).toHaveLength(1);
});

describe('a replica with others before it', () => {
  it('sends as soon as all of them are absent, without its full wait', async () => {
    const { alertmanager, cluster, other } = await replica(2);
    await fire(alertmanager);
    await alertmanager.run(12 * SECOND);
    away(cluster);
    other.holder = undefined;
    await alertmanager.run(SECOND);
    expect(times(alertmanager)).toEqual([12]);
    expect(alertmanager.decisions('waited-for-turn')[0]).toMatchObject({ reason: 'earlier-replicas-gone' });
  });

  it('asks the receivers whether an absent replica has sent the notification, and logs that instead of repeating it', async () => {
    const { alertmanager, cluster } = await replica(1);
    away(cluster);
    const delivered = {
      status: 'delivered',
      reason: '',
      error: '',
      retryAfterMs: 0,
      statusCode: 200,
    } as const;
    alertmanager.only.outcomes.get = (id) => ({
      ...delivered,
      notificationId: id,
      receiverData: new Map(),
      attempt: 1,
    });
    await fire(alertmanager);
    await alertmanager.run(5 * MINUTE);
    expect(times(alertmanager)).toEqual([]);
    expect(cluster.sent.filter(({ channel }) => channel === 'nfl')).toHaveLength(1);
    expect(alertmanager.decisions('deduplicated')[0]?.reason).toBe('delivered by a replica that is absent');
  });
});

describe('the first replica in turn', () => {
  it('asks nobody before its first attempt, and all before a retry', async () => {
    const { alertmanager, other } = await replica(0);
    let isFirst = true;
    alertmanager.only.answer = () => {
      if (!isFirst) return {};
      isFirst = false;
      return { status: 'retry', reason: 'serverError', error: 'boom' };
    };
    await fire(alertmanager);
    await alertmanager.run(20 * SECOND);
    expect(other.log).toEqual(['take', 'release', 'claim', 'delivered', 'release']);
  });

  it('does not send after it has consented to a claim, at whatever step another notification reads that', async () => {
    let consents = 0;
    for (let steps = 0; ; steps++) {
      const { alertmanager, cluster, other } = await replica(0);
      const readClaim = async (): Promise<void> => {
        for (let step = 0; step < steps; step++) await Promise.resolve();
        if (!other.log.includes('take')) other.holder = { peer: 'm1', since: alertmanager.world.now };
      };
      cluster.barrier = () => void readClaim();
      await fire(alertmanager);
      await alertmanager.run(20 * SECOND);
      if (other.holderOf() === undefined) break;
      consents++;
      expect(times(alertmanager), `after ${steps} steps`).toEqual([]);
    }
    expect(consents).toBeGreaterThan(0);
  });

  it('asks before the first attempt if the route requires it', async () => {
    const { alertmanager, other } = await replica(0, { dedup: 'claim' });
    await fire(alertmanager);
    await alertmanager.run(20 * SECOND);
    expect(other.log[0]).toBe('claim');
  });
});
