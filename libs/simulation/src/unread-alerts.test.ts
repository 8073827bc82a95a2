/**
 * Goal: people are notified of an alert that ended while its request waited for a paused replica, and only once.
 *
 * Method: complete alertmanagers in the virtual world. The request is posted right after the pause, with the times that
 * it would have had if it had waited in a socket.
 */
import { expect, it } from 'vitest';
import { withCluster, type TestCluster } from './world/test-cluster.ts';

const MINUTE = 60_000;
const ALONE = { alertmanagers: 1 };

/** The alert lasts for 8 seconds unless `forMs` says otherwise. */
async function post(cluster: TestCluster, index: number, instance: string, agoMs: number, forMs = 8_000) {
  const [startsAt, endsAt] = [0, forMs].map((ms) => new Date(cluster.now - agoMs + ms).toISOString());
  const alert = { labels: { alertname: 'DiskFull', instance }, startsAt, endsAt };
  await cluster.answer(cluster.at(index).post('/api/v2/alerts', [alert]));
}

async function pause(cluster: TestCluster, forMs: number): Promise<void> {
  cluster.at(0).pause();
  await cluster.run(forMs);
  cluster.at(0).resume();
  await cluster.run(0);
}

/** The numbers of firing and resolved alerts in each message, without repeats. */
async function messages(cluster: TestCluster): Promise<readonly string[]> {
  await cluster.run(7 * MINUTE);
  return cluster.universe.sink.arrivals
    .filter(({ reason }) => reason !== 'repeat interval elapsed')
    .map(({ firing, resolved }) => `${firing.length}/${resolved.length}`);
}

it('notifies of an alert that started and ended during the pause, and then of its end', () =>
  withCluster(ALONE, async (cluster) => {
    await pause(cluster, 20_000);
    await post(cluster, 0, 'a', 18_000);
    expect(await messages(cluster)).toEqual(['1/0', '0/1']);
  }));

it('notifies of it if the flush that was due during the pause ran before the request was read', () =>
  withCluster(ALONE, async (cluster) => {
    await post(cluster, 0, 'lasting', 0, 60 * MINUTE);
    await cluster.run(58_000);
    await pause(cluster, 11_000);
    await cluster.run(500);
    await post(cluster, 0, 'a', 10_000);
    expect(await messages(cluster)).toEqual(['1/0', '2/0', '1/1']);
  }));

it('notifies of it if the replica has just notified its group without it', () =>
  withCluster(ALONE, async (cluster) => {
    await post(cluster, 0, 'lasting', 0, 60 * MINUTE);
    await pause(cluster, 20_000);
    await cluster.run(2_000);
    await post(cluster, 0, 'a', 20_000);
    expect(await messages(cluster)).toEqual(['1/0', '2/0', '1/1']);
  }));

it('does not notify of it again if a peer has done so during the pause', () =>
  withCluster({ alertmanagers: 2 }, async (cluster) => {
    cluster.at(0).pause();
    await cluster.run(5_000);
    await post(cluster, 1, 'a', 0, 20_000);
    await pause(cluster, 2 * MINUTE);
    await post(cluster, 0, 'a', 2 * MINUTE, 20_000);
    expect(await messages(cluster)).toEqual(['1/0', '0/1']);
  }));

it('does not notify of alerts that ended before the pause, or that arrive long after it', () =>
  withCluster(ALONE, async (cluster) => {
    await pause(cluster, 20_000);
    await post(cluster, 0, 'a', 30_000);
    await cluster.run(11_000);
    await post(cluster, 0, 'b', 20_000);
    expect(await messages(cluster)).toEqual([]);
  }));
