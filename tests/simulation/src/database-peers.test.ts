/** Replicas that share a database form a cluster without a list of peers. */
import { expect, it } from 'vitest';
import type { SetUp } from './world/alertmanager-process.ts';
import { withoutRealWorld } from './world/real-world.ts';
import { TestCluster } from './world/test-cluster.ts';

const withoutPeers = (test: (cluster: TestCluster) => Promise<void>, setUp: SetUp = {}): Promise<void> =>
  withoutRealWorld(() => {
    // A receivers replica would hide duplicates.
    const cluster = new TestCluster({ isStoreShared: true, receivers: 0 });
    for (const replica of cluster.universe.alertmanagers)
      replica.setUp = { ...setUp, cluster: { peers: [], ...setUp.cluster } };
    return test(cluster);
  });

const sizesOf = async (cluster: TestCluster): Promise<readonly number[]> =>
  (await cluster.reports()).map(({ members }) => members.length);

it('forms one cluster before any of the replicas that start together may notify', () =>
  withoutPeers(async (cluster) => {
    const { universe } = cluster;
    universe.start();
    await universe.world.runUntil(() => universe.alertmanagers.some(({ isReady }) => isReady), 20_000);
    expect(await sizesOf(cluster)).toEqual([3, 3, 3]);
    expect(await cluster.notificationsOfNewAlert()).toBe(1);
  }));

it('lets a new replica wait for a running one that answers late', () =>
  withoutPeers(async (cluster) => {
    cluster.at(0).start();
    await cluster.run(10_000);
    cluster.at(0).pause();
    cluster.at(1).start();
    await cluster.run(5_000);
    expect(cluster.at(1).isReady).toBe(false);
    cluster.at(0).resume();
    await cluster.run(5_000);
    expect(cluster.at(1).isReady).toBe(true);
  }));

it('finds the peers in the local files when all restart while the database is unreachable', () =>
  withoutPeers(async (cluster) => {
    cluster.universe.start();
    await cluster.run(30_000);
    cluster.universe.database.mode = 'refuses';
    for (const replica of cluster.universe.alertmanagers) replica.crash();
    await cluster.run(120_000);
    cluster.universe.start();
    await cluster.run(20_000);
    expect(await sizesOf(cluster)).toEqual([3, 3, 3]);
  }));

it('stops dialling a removed replica when its row has expired', () =>
  withoutPeers(async (cluster) => {
    const failedPeers = (): unknown =>
      cluster.at(0).meter.value({ name: 'alertmanager_cluster_failed_peers' }, {});
    for (const index of [0, 1]) cluster.at(index).start();
    await cluster.run(10_000);
    cluster.at(1).stop();
    await cluster.run(30_000);
    expect(failedPeers()).toBe(1);
    await cluster.run(630_000);
    expect(failedPeers()).toBe(0);
  }));

it('forms one cluster even if all replicas have the same name', () =>
  withoutPeers(
    async (cluster) => {
      cluster.universe.start();
      await cluster.run(60_000);
      expect(await sizesOf(cluster)).toEqual([3, 3, 3]);
    },
    { cluster: { name: 'am' }, settings: { replica: 'am' } },
  ));

it('uses only the configured peers if there are any', () =>
  withoutPeers(
    async (cluster) => {
      cluster.universe.start();
      await cluster.run(30_000);
      expect(await sizesOf(cluster)).toEqual([1, 1, 1]);
    },
    { cluster: { peers: ['10.0.0.99:9094'] } },
  ));
