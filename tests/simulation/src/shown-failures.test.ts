/** Only the replica that sends sees a failure, but people may ask any of them. */
import type { ProblemPage } from '@tocsin/api';
import { expect, it } from 'vitest';
import { withCluster } from './world/test-cluster.ts';

it.each([
  ['fails', 'retrying'],
  ['refuses', 'failed'],
] as const)(
  'shows on every replica that a receiver %s, before the second has had its turn',
  (mode, verdict) =>
    withCluster({}, async (cluster) => {
      const { alertmanagers, sink, world } = cluster.universe;
      sink.mode = mode;
      for (const replica of alertmanagers)
        void replica.post('/api/v2/alerts', [{ labels: { alertname: 'Down' } }]);
      const senders = (): number =>
        alertmanagers.filter(({ tenant }) => tenant.destinations.health().some(({ failure }) => failure))
          .length;
      await world.runUntil(() => senders() > 0, 60_000);
      for (const replica of alertmanagers) {
        const { problems } = (await cluster.answer(replica.get('/api/v2/tocsin/problems'))) as ProblemPage;
        expect(problems[0]?.receivers).toMatchObject([{ verdict, alerts: 1, unnotified: 1 }]);
      }
      expect(senders()).toBe(1);
    }),
);
