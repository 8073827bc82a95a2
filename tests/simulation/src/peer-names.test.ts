/** Replicas that were all given the same peer name still form one cluster and notify once. */
import { describe, expect, it } from 'vitest';
import { withCluster, type TestCluster } from './world/test-cluster.ts';

const SUFFIXED: unknown = expect.stringMatching(/^am-0-[0-9a-f]{6}$/);

function restartAs(cluster: TestCluster, index: number, name: string): void {
  cluster.at(index).crash();
  cluster.at(index).setUp = { cluster: { name } };
  cluster.at(index).start();
}

/** Checks that all replicas know each other and notify once. Returns their names. */
async function namesOfWorking(cluster: TestCluster): Promise<readonly string[]> {
  await cluster.run(75_000);
  const reports = await cluster.reports();
  const names = reports.map(({ name }) => name);
  const all = names.toSorted().map((name) => ({ name, isTocsin: true, isAbsent: false }));
  for (const { members } of reports) expect(members).toMatchObject(all);
  expect(await cluster.notificationsOfNewAlert()).toBe(1);
  return names;
}

// A receivers replica would hide duplicates.
describe.each([
  ['gossip', { receivers: 0 }],
  ['a message bus', { receivers: 0, onBus: true }],
])('with %s', (_, topology) => {
  it('gives a suffix to a new replica whose name a running one has', () =>
    withCluster(topology, async (cluster) => {
      restartAs(cluster, 2, 'am-0');
      await cluster.universe.world.runUntil(() => cluster.at(2).isReady, 20_000);
      expect((await cluster.reports())[2]?.name).toEqual(SUFFIXED);
      expect(await namesOfWorking(cluster)).toEqual(['am-0', 'am-1', SUFFIXED]);
    }));

  it('gives no suffix to a replica that takes the name of a crashed one', () =>
    withCluster(topology, async (cluster) => {
      restartAs(cluster, 0, 'am-9');
      restartAs(cluster, 2, 'am-0');
      expect(await namesOfWorking(cluster)).toEqual(['am-9', 'am-1', 'am-0']);
    }));

  it('forms one cluster of replicas that start together with the same name', () =>
    withCluster(topology, async (cluster) => {
      for (const index of [0, 1, 2]) restartAs(cluster, index, 'am-0');
      expect(new Set(await namesOfWorking(cluster)).size).toBe(3);
    }));
});

it('separates two replicas with the same name that meet after a partition', () =>
  withCluster({ receivers: 0 }, async (cluster) => {
    cluster.isolate(2);
    restartAs(cluster, 2, 'am-0');
    await cluster.run(60_000);
    cluster.heal();
    expect(await namesOfWorking(cluster)).toContainEqual(SUFFIXED);
  }));

it('gives no suffix to a replica whose previous address still leads to itself', () =>
  withCluster({}, async (cluster) => {
    cluster.at(2).crash();
    cluster.at(2).setUp = { cluster: { advertiseAddress: '172.17.0.2:9094' } };
    cluster.at(2).start();
    await cluster.run(20_000);
    expect((await cluster.reports())[2]?.name).toBe('am-2');
  }));
