/**
 * Goal: silences that Tocsin creates, extends and ends by itself hold through kills and partitions, and never come
 * back after somebody has expired them.
 *
 * Method: complete alertmanagers in the virtual world. Hours pass by setting all clocks forward.
 */
import { managedSilencesOf } from '@tocsin/alertmanager-features';
import type { ChangedSilences, ShownRecurringSilence } from '@tocsin/api';
import { silenceState } from '@tocsin/contracts';
import { describe, expect, it } from 'vitest';
import { withCluster, type TestCluster } from './world/test-cluster.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const OWN = '/api/v2/tocsin/silences';
const USUAL = { matchers: 'alertname=DiskFull', comment: 'known' };
const ALL = [0, 1, 2];

const wallOf = (cluster: TestCluster, index = 0): number => cluster.now + cluster.at(index).skippedMs;
const timeIn = (cluster: TestCluster, ms: number): string => new Date(wallOf(cluster) + ms).toISOString();

async function fire(cluster: TestCluster, forMs: number, replicas: readonly number[] = ALL): Promise<void> {
  const alert = {
    labels: { alertname: 'DiskFull' },
    startsAt: timeIn(cluster, 0),
    endsAt: timeIn(cluster, forMs),
  };
  for (const index of replicas) await cluster.answer(cluster.at(index).post('/api/v2/alerts', [alert]));
}

async function untilResolved(cluster: TestCluster, by = 0): Promise<string> {
  const answer = await cluster.answer(cluster.at(by).post(OWN, { ...USUAL, untilResolved: true }));
  await cluster.run(2_000);
  return (answer as ChangedSilences).silenceIDs[0] ?? '';
}

/** Its first window starts in an hour and lasts two. */
async function daily(cluster: TestCluster): Promise<ShownRecurringSilence> {
  const [from, to] = [1, 3].map((hours) => timeIn(cluster, hours * HOUR_MS).slice(11, 16));
  const answer = await cluster.answer(
    cluster.at(0).post(`${OWN}/recurring`, { ...USUAL, schedule: { from, to, timeZone: 'UTC' } }),
  );
  await cluster.run(2_000);
  return answer as ShownRecurringSilence;
}

function skipHours(cluster: TestCluster, hours: number): Promise<void> {
  for (const replica of cluster.universe.alertmanagers) replica.skippedMs += hours * HOUR_MS;
  return cluster.run(20_000);
}

/** Returns the IDs of the active silences on each replica. */
const active = (cluster: TestCluster): string[][] =>
  ALL.map((index) =>
    [...cluster.at(index).tenant.log.silences.entries()]
      .filter((silence) => silenceState(silence, wallOf(cluster, index)) === 'active')
      .map(({ id }) => id),
  );

/** Replica 0 knows of the expiry, and must not hide alerts again even for a second. */
async function healAndExpectNoSilence(cluster: TestCluster): Promise<void> {
  cluster.heal();
  for (let second = 0; second < 90; second++) {
    await cluster.run(1_000);
    expect(active(cluster)[0]).toEqual([]);
  }
  expect(active(cluster)).toEqual([[], [], []]);
}

describe('a silence until resolved', () => {
  it.each([
    ['gossip', {}],
    ['a message bus', { onBus: true }],
  ])('holds for days over %s while each replica is killed in turn, and ends with its alert', (_, topology) =>
    withCluster(topology, async (cluster) => {
      const id = await untilResolved(cluster);
      await fire(cluster, 61 * HOUR_MS);
      for (const index of ALL) {
        cluster.at(index).crash();
        await skipHours(cluster, 10);
        await skipHours(cluster, 10);
        cluster.at(index).start();
        await cluster.run(40_000);
      }
      expect(active(cluster)).toEqual([[id], [id], [id]]);
      await skipHours(cluster, 2);
      await cluster.run(6 * MINUTE_MS);
      expect(active(cluster)).toEqual([[], [], []]);
      expect(cluster.universe.sink.arrivals).toHaveLength(0);
    }),
  );

  it('is not ended by a replica that is cut off from its peers and from the alerts', () =>
    withCluster({}, async (cluster) => {
      const id = await untilResolved(cluster);
      await cluster.run(20_000);
      cluster.isolate(2);
      await fire(cluster, HOUR_MS, [0, 1]);
      await cluster.run(8 * MINUTE_MS);
      cluster.heal();
      await cluster.run(2 * MINUTE_MS);
      expect(active(cluster)).toEqual([[id], [id], [id]]);
    }));

  it('holds while only one replica has the alert', () =>
    withCluster({}, async (cluster) => {
      cluster.at(2).crash();
      cluster.at(2).setUp = { cluster: { exchangesAlerts: false } };
      cluster.at(2).start();
      await cluster.run(40_000);
      const id = await untilResolved(cluster);
      await fire(cluster, HOUR_MS, [2]);
      await cluster.run(8 * MINUTE_MS);
      expect(cluster.at(0).tenant.alerts.size).toBe(0);
      expect(active(cluster)).toEqual([[id], [id], [id]]);
    }));

  it.each([
    ['a replica', {}],
    ['a member that knows nothing of it', { foreign: [1] }],
  ])('stays expired through %s, although the other side of a partition extends it later', (_, topology) =>
    withCluster(topology, async (cluster) => {
      const id = await untilResolved(cluster);
      await fire(cluster, 99 * HOUR_MS);
      cluster.isolate(2);
      await cluster.answer(cluster.at(1).delete(`/api/v2/silence/${id}`));
      await skipHours(cluster, 20);
      await skipHours(cluster, 20);
      expect(active(cluster)).toEqual([[], [], [id]]);
      await healAndExpectNoSilence(cluster);
    }),
  );

  it('stays expired although it was created with a clock that is ahead', () =>
    withCluster({}, async (cluster) => {
      cluster.at(2).skewMs = 10 * MINUTE_MS;
      const id = await untilResolved(cluster, 2);
      await fire(cluster, 99 * HOUR_MS);
      cluster.isolate(2);
      await cluster.answer(cluster.at(0).delete(`/api/v2/silence/${id}`));
      await skipHours(cluster, 20);
      await healAndExpectNoSilence(cluster);
    }));
});

describe('a recurring silence', () => {
  it('becomes the same silence on both sides of a partition while its creator is dead', () =>
    withCluster({}, async (cluster) => {
      const id = (await daily(cluster)).upcoming[2]?.silenceID;
      cluster.at(0).crash();
      cluster.isolate(2);
      await skipHours(cluster, 50);
      await fire(cluster, HOUR_MS, [1, 2]);
      await cluster.run(MINUTE_MS);
      cluster.heal();
      cluster.at(0).start();
      await cluster.run(MINUTE_MS);
      expect(active(cluster)).toEqual([[id], [id], [id]]);
      expect(cluster.universe.sink.arrivals).toHaveLength(0);
    }));

  it('does not bring back an expired occurrence when a cut-off replica creates it later', () =>
    withCluster({ foreign: [1] }, async (cluster) => {
      const id = (await daily(cluster)).upcoming[2]?.silenceID;
      cluster.at(2).crash();
      await skipHours(cluster, 50);
      await cluster.answer(cluster.at(1).delete(`/api/v2/silence/${id}`));
      cluster.isolate(2);
      cluster.at(2).start();
      await cluster.run(MINUTE_MS);
      expect(active(cluster)).toEqual([[], [], [id]]);
      await healAndExpectNoSilence(cluster);
    }));

  it('stays deleted although a cut-off replica has created further occurrences', () =>
    withCluster({}, async (cluster) => {
      const { id, upcoming } = await daily(cluster);
      cluster.isolate(2);
      void managedSilencesOf(cluster.at(0).tenant).deleteRecurring(id);
      await skipHours(cluster, 50);
      expect(active(cluster)).toEqual([[], [], [upcoming[2]?.silenceID]]);
      await healAndExpectNoSilence(cluster);
    }));
});
