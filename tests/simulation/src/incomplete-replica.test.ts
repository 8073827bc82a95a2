/**
 * Goal: a replica that lacks alerts of its peers says so, keeps fetching them, and calls no group resolved meanwhile.
 *
 * Method: two complete alertmanagers in the virtual world. One starts with an empty disk, while the main thread of the
 * other is too busy to answer in time.
 */
import { expect, it } from 'vitest';
import { withCluster, type TestCluster } from './world/test-cluster.ts';

async function post(cluster: TestCluster, index: number, instance: string, endsInMs: number): Promise<void> {
  const startsAt = new Date(cluster.now - cluster.universe.world.now).toISOString();
  const endsAt = new Date(cluster.now + endsInMs).toISOString();
  const alert = { labels: { alertname: 'DiskFull', instance }, startsAt, endsAt };
  await cluster.answer(cluster.at(index).post('/api/v2/alerts', [alert]));
}

/** Runs the test when the first replica is ready without the alerts `a` and `b`. Its peer needs `answerMs` to answer. */
const withIncompleteReplica = (
  answerMs: number,
  test: (cluster: TestCluster) => Promise<void>,
): Promise<void> =>
  withCluster({ alertmanagers: 2 }, async (cluster) => {
    for (const instance of ['a', 'b']) await post(cluster, 1, instance, 3_600_000);
    await cluster.run(20_000);
    cluster.at(0).crash();
    cluster.at(0).disk.replace();
    cluster.at(1).portDelayMs = () => answerMs / 2;
    cluster.at(0).start();
    expect(await cluster.universe.world.runUntil(() => cluster.at(0).isReady, 60_000)).toBe(true);
    expect(cluster.at(0).tenant.alerts.size).toBe(0);
    await test(cluster);
  });

async function signsOf(cluster: TestCluster): Promise<readonly string[] | undefined> {
  const { findings } = (await cluster.answer(cluster.at(0).get('/api/v2/tocsin/cluster'))) as {
    readonly findings: readonly { readonly check: string; readonly seen: readonly string[] }[];
  };
  return findings.find(({ check }) => check === 'alerts-incomplete')?.seen;
}

it('says that it is incomplete, and keeps fetching from a peer that needs 20 seconds for each answer', () =>
  withIncompleteReplica(20_000, async (cluster) => {
    const atStart = await signsOf(cluster);
    await cluster.run(120_000);
    expect(cluster.at(0).tenant.alerts.size).toBe(2);
    expect(atStart).toEqual(['am-0 is still fetching alerts from am-1']);
    expect(await signsOf(cluster)).toBeUndefined();
  }));

it('does not call a group resolved while the log lists a firing alert that it lacks', () =>
  withIncompleteReplica(200_000, async (cluster) => {
    const { arrivals } = cluster.universe.sink;
    const byFirst = (): readonly (readonly number[])[] =>
      arrivals
        .slice(1)
        .flatMap(({ by, firing, resolved }) => (by === 'am-0' ? [[firing.length, resolved.length]] : []));
    // The notification about `c` must not make the log forget `b`.
    await post(cluster, 0, 'c', 3_600_000);
    await cluster.run(30_000);
    for (const instance of ['a', 'c']) await post(cluster, 0, instance, 0);
    await cluster.run(70_000);
    expect(byFirst()).toEqual([[1, 0]]);
    // Nobody is left who could know more, so the ends are notified after all.
    cluster.at(1).crash();
    await cluster.run(150_000);
    expect(byFirst()).toEqual([
      [1, 0],
      [0, 2],
    ]);
  }));
