/**
 * Goal: all replicas end up with the newest version of each record, without a database.
 *
 * Method: complete alertmanagers in the virtual world, which are killed and cut off.
 */
import type { RecordTable } from '@tocsin/alertmanager-core';
import { describe, expect, it } from 'vitest';
import { withCluster, type TestCluster } from './world/test-cluster.ts';

const HOUR_MS = 3_600_000;
const notes = (cluster: TestCluster, index: number): RecordTable<string> =>
  cluster.at(index).tenant.records.table('note', (value) => typeof value === 'string');
const everywhere = (cluster: TestCluster): unknown[] =>
  [0, 1, 2].map((index) => Object.fromEntries(notes(cluster, index).entries()));
const thrice = (value: object): object[] => [value, value, value];

describe.each([
  ['gossip', {}],
  ['gossip with a foreign member', { alertmanagers: 4, foreign: [3] }],
  ['a message bus', { onBus: true }],
])('records over %s', (_, topology) => {
  it('reach all replicas, survive the death of all of them, and expire', () =>
    withCluster(topology, async (cluster) => {
      const long = 'x'.repeat(50_000);
      void notes(cluster, 0).put('a', long, cluster.now + 60_000);
      await cluster.run(1_000);
      expect(everywhere(cluster)).toEqual(thrice({ a: long }));
      for (const index of [0, 1, 2]) cluster.at(index).crash();
      for (const index of [1, 2]) cluster.at(index).start();
      await cluster.run(30_000);
      expect(notes(cluster, 1).get('a')).toBe(long);
      await cluster.run(30_000);
      expect(notes(cluster, 1).get('a')).toBeUndefined();
    }));

  it('reach a replica that was down, which does not bring a deleted one back', () =>
    withCluster(topology, async (cluster) => {
      void notes(cluster, 2).put('old', 'text', cluster.now + HOUR_MS);
      await cluster.run(1_000);
      cluster.at(2).crash();
      await cluster.run(90_000);
      void notes(cluster, 0).delete('old');
      void notes(cluster, 0).put('new', 'text', cluster.now + HOUR_MS);
      await cluster.run(60_000);
      cluster.at(2).start();
      await cluster.run(30_000);
      expect(everywhere(cluster)).toEqual(thrice({ new: 'text' }));
    }));
});

it('agrees on one value after both sides of a partition wrote in the same millisecond', () =>
  withCluster({}, async (cluster) => {
    cluster.isolate(2);
    await cluster.run(60_000);
    for (const index of [0, 2]) void notes(cluster, index).put('a', `by ${index}`, cluster.now + HOUR_MS);
    await cluster.run(60_000);
    cluster.heal();
    await cluster.run(60_000);
    expect(everywhere(cluster)).toEqual(thrice({ a: notes(cluster, 0).get('a') ?? 'missing' }));
  }));
