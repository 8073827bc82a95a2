/**
 * Goal: a group always has the requested number of owners, even if replicas know different parts of the
 * cluster, and it only moves if necessary.
 *
 * Method: random groups and replicas, of which each replica knows a random part.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { factorOf, ownersOf, parseFactor } from './owners.ts';

const name = fc.string({ minLength: 1, maxLength: 12 });
const names = fc.uniqueArray(name, { minLength: 1, maxLength: 12 });
const factor = fc.integer({ min: 1, max: 5 });

describe('the owners of a group', () => {
  it('are as many as requested or available, in any order of replicas', () => {
    fc.assert(
      fc.property(name, names, factor, (group, replicas, k) => {
        const owners = ownersOf(group, replicas, k);
        expect(new Set(owners).size).toBe(Math.min(k, replicas.length));
        expect(ownersOf(group, replicas.toReversed(), k)).toEqual(owners);
        expect(ownersOf(group, replicas, 'all')).toHaveLength(replicas.length);
      }),
    );
  });

  it('are never too few if each replica knows only a part of the others', () => {
    fc.assert(
      fc.property(name, names, factor, fc.infiniteStream(fc.boolean()), (group, replicas, k, coins) => {
        const evaluating = replicas.filter((self) => {
          const view = replicas.filter((other) => other === self || coins.next().value === true);
          return ownersOf(group, view, k).includes(self);
        });
        expect(evaluating.length).toBeGreaterThanOrEqual(Math.min(k, replicas.length));
      }),
    );
  });

  it('only change by the replica that appears or disappears', () => {
    fc.assert(
      fc.property(name, names, name, factor, (group, replicas, other, k) => {
        fc.pre(!replicas.includes(other));
        const before = ownersOf(group, replicas, k);
        const after = ownersOf(group, [...replicas, other], k);
        if (!after.includes(other)) expect(after).toEqual(before);
        else expect(before).toEqual(expect.arrayContaining(after.filter((each) => each !== other)));
      }),
    );
  });

  it('have equal shares of the groups', () => {
    const replicas = ['scheduler-0:9096', 'scheduler-1:9096', 'scheduler-2:9096', 'scheduler-3:9096'];
    const counts = new Map(replicas.map((each) => [each, 0]));
    for (let group = 0; group < 10_000; group++) {
      const [owner = ''] = ownersOf(`rules/team-${group % 100}.yml;group-${group}`, replicas, 1);
      counts.set(owner, (counts.get(owner) ?? 0) + 1);
    }
    for (const count of counts.values()) expect(Math.abs(count - 2_500)).toBeLessThan(250);
  });
});

describe('the replication factor', () => {
  it('is either all or a number', () => {
    expect(['all', '1', '3', '0', '-1', '1.5', '', 'two', '10000'].map(parseFactor)).toEqual([
      'all',
      1,
      3,
      ...Array.from({ length: 6 }, () => undefined),
    ]);
  });

  it('of a group is the largest one in its rules, and invalid values never lower it', () => {
    expect(factorOf([undefined, undefined], 2)).toBe(2);
    expect(factorOf([undefined, '1'], 'all')).toBe(1);
    expect(factorOf(['1', '3', '2'], 2)).toBe(3);
    expect(factorOf(['1', 'tow'], 2)).toBe('all');
  });
});
