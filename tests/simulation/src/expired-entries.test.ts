/** Without a log entry, two episodes get the same notification id, and receivers take the second for a duplicate. */
import { nflogLifetimeMs } from '@tocsin/alertmanager-core';
import { outcomeKeptMs } from '@tocsin/contracts';
import { expect, it } from 'vitest';
import { withCluster } from './world/test-cluster.ts';

it.each([
  ['keeps running', false],
  ['has restarted', true],
])(
  'notifies of an alert that fires again after two short repeat intervals, if the replica %s',
  (_, restarts) =>
    withCluster({ alertmanagers: 1, receivers: 1 }, async (cluster) => {
      const { configuration, sink } = cluster.universe;
      void cluster.at(0).reload(configuration.replace(/repeat_interval: \w+/, 'repeat_interval: 70s'));
      await cluster.run(1_000);
      for (let episode = 0; episode < 2; episode++) {
        const times = { startsAt: new Date(cluster.now), endsAt: new Date(cluster.now + 30_000) };
        void cluster.at(0).post('/api/v2/alerts', [{ labels: { alertname: 'DiskFull' }, ...times }]);
        await cluster.run(5 * 60_000);
        if (restarts) {
          cluster.at(0).crash();
          cluster.at(0).start();
        }
        await cluster.run(2 * 60_000);
      }
      expect(sink.arrivals.map(({ firing }) => firing.length)).toEqual([1, 0, 1, 0]);
    }),
);

it('keeps log entries for at least as long as receivers remember a notification id', () => {
  expect(nflogLifetimeMs(1_000, Infinity)).toBeGreaterThanOrEqual(outcomeKeptMs);
});
