/**
 * Goal: a replica does not call a group resolved while a peer holds a firing alert of it, and no end is lost that way.
 *
 * Method: two complete alertmanagers in the virtual world that exchange their logs, but no alerts. The first in turn
 * never gets the alert `b`.
 */
import { msOf } from '@tocsin/model';
import { expect, it } from 'vitest';
import { withoutRealWorld } from './world/real-world.ts';
import { TestCluster, withCluster } from './world/test-cluster.ts';

const MINUTE = 60_000;

async function post(cluster: TestCluster, to: readonly number[], instance: string, endsInMs: number) {
  const startsAt = new Date(cluster.now - cluster.universe.world.now).toISOString();
  const endsAt = new Date(cluster.now + endsInMs).toISOString();
  const alert = { labels: { alertname: 'DiskFull', instance }, startsAt, endsAt };
  for (const index of to) await cluster.answer(cluster.at(index).post('/api/v2/alerts', [alert]));
}

/** The numbers of firing and resolved alerts in each message after the first two, without repeats. */
const messages = ({ universe }: TestCluster): readonly string[] =>
  universe.sink.arrivals
    .filter(({ reason }) => reason !== 'repeat interval elapsed')
    .map(({ firing, resolved }) => `${firing.length}/${resolved.length}`)
    .slice(2);

/** Runs the test when the second replica has notified people of `a` and `b`. */
const withLackingPeer = (test: (cluster: TestCluster) => Promise<void>): Promise<void> =>
  withoutRealWorld(async () => {
    const cluster = new TestCluster({ alertmanagers: 2 });
    for (const replica of cluster.universe.alertmanagers)
      replica.setUp = { cluster: { exchangesAlerts: false } };
    cluster.universe.start();
    await cluster.run(30_000);
    await post(cluster, [0, 1], 'a', 60 * MINUTE);
    await post(cluster, [1], 'b', 60 * MINUTE);
    await cluster.run(20_000);
    expect(cluster.universe.sink.arrivals.map(({ firing }) => firing.length)).toEqual([1, 2]);
    await test(cluster);
  });

it('leaves the end of an alert to the peer that holds the rest of the group', () =>
  withLackingPeer(async (cluster) => {
    await post(cluster, [0, 1], 'a', 0);
    await cluster.run(9 * MINUTE);
    expect(messages(cluster)).toEqual(['1/1']);
    expect(cluster.at(0).tenant.dispatcher.groups).toEqual([]);
    await post(cluster, [1], 'b', 0);
    await cluster.run(2 * MINUTE);
    expect(messages(cluster)).toEqual(['1/1', '0/1']);
  }));

it('sends the end itself if that peer has died and no sender brings the alert', () =>
  withLackingPeer(async (cluster) => {
    cluster.at(1).crash();
    await post(cluster, [0], 'a', 0);
    await cluster.run(5 * MINUTE);
    expect(messages(cluster)).toEqual([]);
    await cluster.run(3 * MINUTE);
    expect(messages(cluster)).toEqual(['0/1']);
  }));

it('sends the end before the log entry expires, after which nobody would', () =>
  withLackingPeer(async (cluster) => {
    await cluster.run(4 * MINUTE);
    cluster.at(1).crash();
    await cluster.run(50_000);
    await post(cluster, [0], 'a', 0);
    await cluster.run(5 * MINUTE);
    expect(messages(cluster)).toEqual(['0/1']);
  }));

it('agrees on one log entry after both sides of a partition have notified in the same millisecond', () =>
  withCluster({ alertmanagers: 2 }, async (cluster) => {
    cluster.isolate(1);
    await cluster.run(MINUTE);
    for (const [index, instance] of ['a', 'b'].entries())
      void cluster.at(index).post('/api/v2/alerts', [{ labels: { alertname: 'DiskFull', instance } }]);
    await cluster.run(10_000);
    const entries = () => [0, 1].flatMap((index) => [...cluster.at(index).tenant.log.nflog.entries()]);
    const [first, second] = entries();
    expect(first?.firing).not.toEqual(second?.firing);
    expect(first && msOf(first.at)).toBe(second && msOf(second.at));
    cluster.heal();
    await cluster.run(40_000);
    expect(cluster.universe.sink.arrivals).toHaveLength(2);
    expect(entries()[0]?.firing).toEqual(entries()[1]?.firing);
  }));
