import { expect, it } from 'vitest';
import { crash, schedule } from './faults.ts';
import { withCluster, type TestCluster } from './world/test-cluster.ts';

/** Posts 50 groups to all replicas. Returns the sender and the number of alerts of each message. */
async function stormIn(cluster: TestCluster): Promise<readonly string[]> {
  const { alertmanagers, sink } = cluster.universe;
  const alerts = Array.from({ length: 50 }, (_, at) => ({
    labels: { alertname: 'Down', instance: `host-${at}` },
  }));
  for (const replica of alertmanagers) void replica.post('/api/v2/alerts', alerts);
  await cluster.run(40_000);
  const named = sink.arrivals.flatMap(({ firing }) => firing);
  expect([named.length, new Set(named).size]).toEqual([50, 50]);
  return [...new Set(sink.arrivals.map(({ by, reason }) => `${by} ${reason || 'singly'}`))];
}

const topology = { toChat: true, hasStormDigest: true };

it('peers send nothing while the first replica collects a digest', () =>
  withCluster(topology, async (cluster) => {
    expect(await stormIn(cluster)).toEqual(['am-0 singly', 'am-0 in a digest of 47']);
  }));

it('the second replica sends the digest if the first one dies while it collects', () =>
  withCluster(topology, async (cluster) => {
    schedule(cluster.universe, [crash('am-0', cluster.universe.world.now + 7_000, 60_000)]);
    expect(await stormIn(cluster)).toEqual(['am-0 singly', 'am-1 singly', 'am-1 in a digest of 44']);
  }));
