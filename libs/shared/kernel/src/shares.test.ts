import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { Shares, type Claim } from './shares.ts';

const never = (): boolean => false;

/** Returns a function that takes a claim which always gives way, and the names of the claims that did. */
function displaceable(
  shares: Shares,
): [(caller: string, name: string, amount?: number) => Claim | undefined, string[]] {
  const displaced: string[] = [];
  return [
    (caller, name, amount = 1) => shares.take(caller, amount, () => displaced.push(name) > 0),
    displaced,
  ];
}

it('lets one caller use the whole capacity, and takes its oldest claims back for others', () => {
  const [take, displaced] = displaceable(new Shares(4));
  take('ann', 'of ann');
  for (const name of ['first', 'second', 'third']) take('greedy', name);
  expect(displaced).toEqual([]);
  expect(take('bob', 'of bob')).toBeDefined();
  expect(take('greedy', 'fourth')).toBeDefined();
  expect(displaced).toEqual(['first', 'second']);
});

it('lets others exceed the capacity, up to twice, while a caller cannot give its claims back', () => {
  const shares = new Shares(3);
  const admitted = ['a', 'a', 'a', 'a', 'b', 'b', 'b', 'c', 'd'].filter((caller) =>
    shares.take(caller, 1, never),
  );
  expect(admitted.join('')).toBe('aaabbc');
});

it('refuses an old claim that grows instead of displacing a newer one of the same caller', () => {
  const [take, displaced] = displaceable(new Shares(10));
  const [old, recent] = [take('proxy', 'old', 8), take('proxy', 'recent', 2)];
  expect(old?.grow(1)).toBe(false);
  expect(recent?.grow(1)).toBe(true);
  expect(displaced).toEqual(['old']);
  expect(old?.grow(1)).toBe(false);
});

it('never exceeds twice the capacity, and is empty when all claims are released', () => {
  const step = fc.tuple(
    fc.constantFrom('a', 'b', 'c'),
    fc.integer({ min: 1, max: 12 }),
    fc.boolean(),
    fc.nat(),
  );
  fc.assert(
    fc.property(fc.array(step), (steps) => {
      const shares = new Shares(10);
      const claims: (Claim | undefined)[] = [];
      for (const [caller, amount, givesWay, other] of steps) {
        claims.push(shares.take(caller, amount, () => givesWay));
        claims[other % claims.length]?.grow(amount);
        expect(shares.used).toBeLessThanOrEqual(20);
      }
      for (const claim of [...claims, ...claims]) claim?.release();
      expect(shares.used).toBe(0);
    }),
  );
});
