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

it('keeps the stored end of an alert after a restart if a peer only knows an earlier one', () =>
  withCluster({ alertmanagers: 2, receivers: 0 }, async (cluster) => {
    // A load balancer passes each repeat to the first replica.
    const repeatAndRun = async (ms: number): Promise<void> => {
      const alert = { labels: { alertname: 'A' }, endsAt: new Date(cluster.now + 240_000) };
      await cluster.answer(cluster.at(0).post('/api/v2/alerts', [alert]));
      await cluster.run(ms);
    };
    for (const ms of [90_000, 90_000, 10_000]) await repeatAndRun(ms);
    cluster.at(0).stop();
    await cluster.run(10_000);
    cluster.at(0).start();
    await cluster.run(50_000 + timings.groupIntervalMs);
    expect(cluster.universe.sink.arrivals.flatMap(({ resolved }) => resolved)).toEqual([]);
  }));

it.each(['main', 'worker'] as const)(
  'repeats nothing if the first replica returns while the %s thread of the one that sends in its place pauses',
  (thread) =>
    withCluster({ receivers: 0 }, async (cluster) => {
      const { alertmanagers, sink } = cluster.universe;
      sink.answerMs = 3_000;
      cluster.at(0).stop();
      await cluster.run(10_000);
      for (const replica of alertmanagers)
        void replica.post('/api/v2/alerts', [{ labels: { alertname: 'A' } }]);
      await cluster.universe.world.runUntil(() => sink.arrivals.length > 0, 2 * timings.groupWaitMs);
      cluster.at(1).stall(thread, 1_400);
      cluster.at(0).start();
      await cluster.run(timings.groupIntervalMs);
      expect(sink.arrivals.map(({ by }) => by)).toEqual(['am-1']);
    }),
);
