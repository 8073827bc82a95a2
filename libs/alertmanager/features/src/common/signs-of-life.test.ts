import { disabledCluster, type ClusterView } from '@tocsin/cluster-core';
import type { DatabaseReplica } from '@tocsin/doctor';
import { memoryStateStore } from '@tocsin/storage';
import { expect, it } from 'vitest';
import { SignsOfLife } from './signs-of-life.ts';

const START = 1_795_300_000_000;
const seeing = (...names: readonly string[]): ClusterView => ({
  status: 'ready',
  position: 0,
  members: names.map((name, index) => ({
    name,
    address: `10.0.0.${index + 1}:9094`,
    isSelf: index === 0,
    isTocsin: true,
    isAbsent: false,
  })),
});
const unseen = (others: readonly DatabaseReplica[]): readonly string[] =>
  others.filter(({ isUnseen }) => isUnseen).map(({ name }) => name);

it('notices a running replica that uses the same database but is not a member, whatever its clock', async () => {
  const store = memoryStateStore();
  const a = new SignsOfLife(store, 'id-a', { ...disabledCluster(), view: () => seeing('a') });
  const b = new SignsOfLife(store, 'id-b', disabledCluster());
  const sent: (readonly string[])[] = [];
  for (let round = 0; round < 4; round++) {
    const now = START + round * 15_000;
    await b.exchange('b', now - 240_000);
    sent.push(unseen(await a.exchange('a', now)));
  }
  expect(sent).toEqual([[], [], ['b'], ['b']]);
});

it('does not report members, or replicas that were killed', async () => {
  const store = memoryStateStore();
  let isAlive = true;
  const view = (): ClusterView => (isAlive ? seeing('a', 'b') : seeing('a'));
  const a = new SignsOfLife(store, 'id-a', { ...disabledCluster(), view });
  const b = new SignsOfLife(store, 'id-b', disabledCluster());
  for (let round = 0; round < 8; round++) {
    const now = START + round * 15_000;
    isAlive = round < 4;
    if (isAlive) await b.exchange('b', now);
    expect(unseen(await a.exchange('a', now + 1))).toEqual([]);
  }
});
