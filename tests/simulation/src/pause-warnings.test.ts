import { expect, it } from 'vitest';
import { withCluster, type TestCluster } from './world/test-cluster.ts';

const PAUSE_MS = 20_000;

/** A request that was under way when the pause began may fail, and says so itself. */
const warningsOf = ({ universe }: TestCluster, name: string): readonly string[] =>
  universe.trace.lines.flatMap(({ node, text }) =>
    node === name && /^WARN (?!Regular exchange)/.test(text) ? text : [],
  );

it.each(['process', 'main', 'worker'] as const)(
  'logs one warning for each pause of an alertmanager: %s',
  (part) =>
    withCluster({ isStoreShared: true }, async (cluster) => {
      const replica = cluster.at(0);
      for (const count of [1, 2]) {
        // Its repeat is overdue after the pause.
        const endsAt = new Date(cluster.now + PAUSE_MS / 2).toISOString();
        await cluster.answer(
          replica.post('/api/v2/alerts', [{ labels: { alertname: `A${count}` }, endsAt }]),
        );
        if (part === 'process') replica.pause();
        else replica.stall(part, PAUSE_MS);
        await cluster.run(PAUSE_MS);
        replica.resume();
        await cluster.run(90_000);
        expect(warningsOf(cluster, replica.name)).toEqual(
          Array(count).fill(expect.stringContaining('got no CPU time')),
        );
      }
    }),
);
