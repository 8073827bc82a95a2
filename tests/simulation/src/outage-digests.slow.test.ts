/**
 * Goal: after an outage of a chat, all replicas together send a few digests that name each alert once.
 *
 * Method: complete services in the virtual world. Each case was found by a search over random outages.
 */
import { expect, it } from 'vitest';
import { farApart } from './faults.ts';
import type { Arrival, Sink } from './world/sink.ts';
import { withCluster } from './world/test-cluster.ts';

/** A digest arrives once for each of its groups. */
const messagesOf = (arrivals: readonly Arrival[]): number =>
  Math.round(arrivals.reduce((sum, { reason }) => sum + 1 / Number(/\d+/.exec(reason)?.[0] ?? 1), 0));

interface Outage {
  readonly replicas: number;
  readonly groups: number;
  readonly distanceMs?: number;
  readonly mode: Sink['mode'];
  readonly answerMs: number;
  readonly forMs: number;
}

/** Checks that each alert is named once, and returns the number of messages. */
async function messagesAfter({
  replicas,
  groups,
  distanceMs,
  mode,
  answerMs,
  forMs,
}: Outage): Promise<number> {
  let messages = NaN;
  await withCluster({ toChat: true, alertmanagers: replicas }, async (cluster) => {
    const { alertmanagers, sink } = cluster.universe;
    if (distanceMs !== undefined) farApart(distanceMs).begin(cluster.universe);
    sink.mode = mode;
    sink.answerMs = answerMs;
    const alerts = Array.from({ length: groups }, (_, at) => ({
      labels: { alertname: `Disk${at}Full`, instance: 'a' },
    }));
    for (const replica of alertmanagers) void replica.post('/api/v2/alerts', alerts);
    await cluster.run(forMs);
    sink.mode = 'works';
    await cluster.run(60_000);
    const named = sink.arrivals.flatMap(({ firing }) => firing);
    expect([named.length, new Set(named).size]).toEqual([groups, groups]);
    messages = messagesOf(sink.arrivals);
  });
  return messages;
}

it('sends nothing one by one between the digests of a peer', async () => {
  const outage: Outage = { replicas: 2, groups: 60, mode: 'fails', answerMs: 1_000, forMs: 63_533 };
  expect(await messagesAfter(outage)).toBeLessThan(10);
});

it.each<[string, Outage]>([
  [
    'later replicas have queued for longer than they wait for leases',
    { replicas: 3, groups: 200, distanceMs: 100, mode: 'hangs', answerMs: 5, forMs: 87_671 },
  ],
  [
    'the first replica has queued with leases until the chat asked for a pause',
    { replicas: 2, groups: 200, mode: 'limits', answerMs: 1_000, forMs: 37_029 },
  ],
])('sends no duplicate after an outage if %s', async (_, outage) => {
  expect(await messagesAfter(outage)).toBeLessThan(40);
});
