/** People read host names instead of the generated IDs of replicas. */
import type { Explanation, NotificationPage, ShownCluster } from '@tocsin/api';
import { reportedNames, type ClusterReport } from '@tocsin/doctor';
import type { HttpRequest } from '@tocsin/kernel';
import { MemoryLedger } from '@tocsin/kernel/testing';
import { expect, it } from 'vitest';
import { withCluster, type TestCluster } from './world/test-cluster.ts';

const uuid = (index: number): string => `${String(index).repeat(8)}-f13b-4c6e-9a51-0d2f7c3b8e44`;
const ulid = (index: number, start = 0): string => `01JD${index}${start}ZQ8W5T3N7R9V2X4B6C8E`;

/** A replica without a host name is shown by its ID. */
function restart(cluster: TestCluster, index: number, host: string | undefined, start = 0): void {
  cluster.at(index).crash();
  cluster.at(index).setUp = {
    ...cluster.at(index).setUp,
    cluster: { name: ulid(index, start) },
    settings: { replica: uuid(index), ...(host !== undefined && { displayName: host }) },
  };
  cluster.at(index).start();
}

const onHosts = (
  hosts: readonly (string | undefined)[],
  test: (cluster: TestCluster) => Promise<void>,
  isStoreShared = false,
): Promise<void> =>
  withCluster({ receivers: 0, isStoreShared }, async (cluster) => {
    const shared = isStoreShared ? new MemoryLedger() : undefined;
    for (const [index, host] of hosts.entries()) {
      cluster.at(index).setUp = { ledger: shared ?? new MemoryLedger() };
      restart(cluster, index, host);
    }
    await cluster.run(75_000);
    await test(cluster);
  });

const read = async <T>(cluster: TestCluster, path: string, query: HttpRequest['query'] = []): Promise<T> =>
  (await cluster.answer(cluster.at(1).get(`/api/v2/tocsin/${path}`, query))) as T;

const memberNames = async (cluster: TestCluster): Promise<readonly (readonly string[])[]> =>
  (await cluster.reports()).map(({ members }) => members.map(({ name }) => name));

async function fire(cluster: TestCluster, labels: Readonly<Record<string, string>>): Promise<void> {
  for (const replica of cluster.universe.alertmanagers) void replica.post('/api/v2/alerts', [{ labels }]);
  await cluster.run(60_000);
}

const why = (cluster: TestCluster): Promise<Explanation> =>
  read(cluster, 'explain', [
    ['filter', 'alertname=Down'],
    ['replicas', 'all'],
  ]);

it('shows host names in explanations, notifications and the report of the cluster', () =>
  onHosts(['ash', 'birch', 'cedar'], async (cluster) => {
    await fire(cluster, { alertname: 'Down' });
    const explanation = await why(cluster);
    expect(explanation.summary.join()).toContain('by replica ash');
    expect(new Set(explanation.story.map(({ replica }) => replica))).toEqual(
      new Set(['ash', 'birch', 'cedar']),
    );
    const sent = await read<NotificationPage>(cluster, 'notifications', [['replica', 'ash']]);
    expect(sent.notifications).toMatchObject([{ deliveredBy: ['ash'] }]);
    const details = await read(cluster, 'notifications', [['id', sent.notifications[0]?.id ?? '']]);
    const whole = await read<ShownCluster>(cluster, 'cluster', [['replicas', 'all']]);
    expect(whole.members.map(({ name }) => name)).toEqual(['ash', 'birch', 'cedar']);
    expect(JSON.stringify([explanation, sent, details, whole])).not.toMatch(/f13b|01JD/);
    const byId = await read<NotificationPage>(cluster, 'notifications', [['replica', uuid(0)]]);
    expect(byId.notifications).toEqual(sent.notifications);
  }));

it('adds a suffix to equal host names, and to one that is the given name of another member', async () => {
  await onHosts(['ash', 'ash', 'cedar'], async (cluster) => {
    for (const names of await memberNames(cluster))
      expect(names).toEqual(['ash-000000', 'ash-111111', 'cedar']);
    cluster.at(0).crash();
    await cluster.run(60_000);
    expect(await read(cluster, 'cluster')).toMatchObject({
      name: 'ash',
      missingMembers: [{ name: 'ash-000000' }],
    });
  });
  await onHosts(['am-2', 'birch'], async (cluster) => {
    for (const names of await memberNames(cluster)) expect(names).toEqual(['am-2-000000', 'birch', 'am-2']);
  });
});

it('names a replica that has restarted and is gone, also after a restart of the one that answers', () =>
  onHosts(
    ['ash', 'birch', 'cedar'],
    async (cluster) => {
      await fire(cluster, { alertname: 'Down' });
      restart(cluster, 0, 'ash', 1);
      await cluster.run(60_000);
      cluster.at(0).crash();
      await cluster.run(60_000);
      restart(cluster, 1, 'birch', 1);
      await cluster.run(60_000);
      const explanation = await why(cluster);
      expect(explanation.story.map(({ text }) => text).join()).toMatch(/notified at \S+ by ash/);
      expect(JSON.stringify(explanation)).not.toMatch(/f13b|01JD/);
      const sent = await read<NotificationPage>(cluster, 'notifications');
      expect(sent.notifications[0]?.deliveredBy).toEqual(['ash']);
      expect((await read<ShownCluster>(cluster, 'cluster')).missingMembers).toMatchObject([{ name: 'ash' }]);
      await cluster.answer(cluster.at(1).delete('/api/v2/tocsin/cluster/missing?name=ash'));
      expect((await read<ShownCluster>(cluster, 'cluster')).missingMembers).toBeUndefined();
    },
    true,
  ));

it('keeps IDs in labels, for other replicas, for tocsin doctor, and if a replica publishes no name', () =>
  onHosts(['ash', 'birch', undefined], async (cluster) => {
    await fire(cluster, { alertname: 'Down', peer: ulid(0) });
    expect((await why(cluster)).alert.labels['peer']).toBe(ulid(0));
    const forPeers = await read<Explanation>(cluster, 'explain', [
      ['filter', 'alertname=Down'],
      ['replicas', 'own'],
    ]);
    expect(forPeers.replica).toBe(uuid(1));
    const fresh = await read<ClusterReport>(cluster, 'cluster', [
      ['fresh', 'true'],
      ['replicas', 'all'],
    ]);
    const ids = fresh.members.map(({ name }) => name);
    expect(ids).toEqual([ulid(0), ulid(1), ulid(2)]);
    expect(ids.map(reportedNames([fresh]))).toEqual(['ash', 'birch', ulid(2)]);
  }));
