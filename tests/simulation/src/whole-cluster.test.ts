/**
 * Goal: any replica answers for all of them, about the members of the cluster and about dead letters.
 *
 * Method: three complete alertmanagers without a database in the virtual world.
 */
import type { DeadLetterSummary, ShownCluster } from '@tocsin/api';
import { expect, it } from 'vitest';
import { withCluster, type TestCluster } from './world/test-cluster.ts';

const API = '/api/v2/tocsin';
const read = async <T>(cluster: TestCluster, index: number, path: string): Promise<T> =>
  (await cluster.answer(cluster.at(index).get(`${API}/${path}`, [['replicas', 'all']]))) as T;
const missingAt = async (cluster: TestCluster, index: number): Promise<readonly string[]> =>
  (await read<ShownCluster>(cluster, index, 'cluster')).missingMembers?.map(({ name }) => name) ?? [];

it('reports a member as missing until it is dismissed, also after restarts of the others', () =>
  withCluster({}, async (cluster) => {
    expect(await read(cluster, 1, 'cluster')).toMatchObject({
      replicas: { length: 3 },
      findings: [],
      missingReplicas: [],
    });
    cluster.at(2).crash();
    expect(await read(cluster, 1, 'cluster')).toMatchObject({
      replicas: { length: 2 },
      missingReplicas: ['am-2'],
    });
    for (const index of [0, 1]) {
      await cluster.run(60_000);
      cluster.at(index).crash();
      await cluster.run(60_000);
      cluster.at(index).start();
    }
    await cluster.run(60_000);
    expect(await missingAt(cluster, 1)).toEqual(['am-2']);
    await cluster.answer(cluster.at(0).delete(`${API}/cluster/missing?name=am-2`));
    await cluster.run(1_000);
    expect(await missingAt(cluster, 1)).toEqual([]);
  }));

it('misses nobody after a partition has healed', () =>
  withCluster({}, async (cluster) => {
    cluster.isolate(0);
    await cluster.run(90_000);
    expect([await missingAt(cluster, 1), (await missingAt(cluster, 0)).length]).toEqual([['am-0'], 2]);
    cluster.heal();
    await cluster.run(90_000);
    expect([await missingAt(cluster, 0), await missingAt(cluster, 1)]).toEqual([[], []]);
  }));

it('lists more dead letters of peers than fit into a message, and resends one exactly once', () =>
  withCluster({}, async (cluster) => {
    const { sink } = cluster.universe;
    cluster.at(2).crash();
    sink.mode = 'refuses';
    const endsAt = new Date(cluster.now + 90_000).toISOString();
    const alerts = Array.from({ length: 20 }, (_, index) => ({
      labels: { alertname: `${index}`.padEnd(10_000, 'x') },
      startsAt: new Date(cluster.now).toISOString(),
      endsAt,
    }));
    for (const index of [0, 1]) await cluster.answer(cluster.at(index).post('/api/v2/alerts', alerts));
    await cluster.run(300_000);
    sink.mode = 'works';
    cluster.at(2).start();
    await cluster.run(60_000);
    expect(await cluster.answer(cluster.at(2).get(`${API}/deadletters`))).toEqual([]);

    const letters = await read<readonly DeadLetterSummary[]>(cluster, 2, 'deadletters');
    expect(letters).toHaveLength(20);
    const resend = (index: number): Promise<unknown> =>
      cluster.answer(
        cluster.at(index).post(`${API}/deadletters/resend?replicas=all`, { id: letters[0]?.id }),
      );
    expect(await resend(2)).toMatchObject({ status: 'delivered' });
    expect(await resend(1)).toMatchObject({ detail: expect.stringContaining('there is no dead letter') });
    expect(sink.arrivals).toMatchObject([{ firing: [], resolved: { length: 1 } }]);
    expect(await read(cluster, 0, 'deadletters')).toHaveLength(19);
  }));
