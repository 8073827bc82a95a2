import { expect, it } from 'vitest';
import { timings } from './timings.ts';
import { withCluster } from './world/test-cluster.ts';

it('repeats nothing if all replicas stop during a delivery and its sender starts last', () =>
  // A receivers replica would hide the duplicate.
  withCluster({ receivers: 0 }, async (cluster) => {
    const { alertmanagers, sink } = cluster.universe;
    sink.answerMs = 1_500;
    for (const replica of alertmanagers)
      void replica.post('/api/v2/alerts', [{ labels: { alertname: 'A' } }]);
    await cluster.run(timings.groupWaitMs + 100);
    for (const replica of alertmanagers) replica.stop();
    await cluster.run(10_000);
    for (const index of [1, 2]) cluster.at(index).start();
    await cluster.run(10_000);
    cluster.at(0).start();
    await cluster.run(timings.groupIntervalMs);
    expect(sink.arrivals.map(({ by }) => by)).toEqual(['am-0']);
  }));
