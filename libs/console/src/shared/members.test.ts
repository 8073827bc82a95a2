import { expect, it } from 'vitest';
import { remembered, replicasOf, type Members } from './members.ts';

const HOUR = 3_600_000;
const none: Members = { lastSeen: {}, most: 0 };
const present = (
  ...names: readonly string[]
): readonly { readonly name: string; readonly isAbsent: boolean }[] =>
  names.map((name) => ({ name, isAbsent: false }));

it('misses a replica after the cluster has forgotten it, for an hour', () => {
  const three = remembered(none, present('a', 'b', 'c'), 1);
  const two = remembered(three, present('a', 'b'), 2);
  expect(replicasOf(two, present('a', 'b'))).toEqual({ present: 2, missing: ['c'] });
  const later = remembered(two, present('a', 'b'), HOUR + 2);
  expect(replicasOf(later, present('a', 'b'))).toEqual({ present: 2, missing: [] });
});

it('misses nobody when a replica returns with another name', () => {
  const before = remembered(none, present('a', 'b'), 1);
  const after = remembered(before, present('a', 'b2'), 2);
  expect(replicasOf(after, present('a', 'b2'))).toEqual({ present: 2, missing: [] });
});

it('misses a replica that was already absent when the page was opened', () => {
  const members = [...present('a'), { name: 'b', isAbsent: true }];
  expect(replicasOf(remembered(none, members, 1), members)).toEqual({ present: 1, missing: ['b'] });
});
