import type { AgedLease, Clock } from '@tocsin/kernel';
import { describe, expect, it } from 'vitest';
import { Leases } from './leases.ts';

const replica = {
  cell: 'a',
  processId: '1',
  address: '',
  isTaking: false,
  freeBytes: 0,
  unable: [],
  released: [],
};
const ofOtherCell = (ageMs: number): readonly AgedLease[] => [
  { name: 'cell/b', text: '{"cell":"b"}', ageMs },
];

/** The replica has renewed its lease each second for 20 seconds, while cell b was up. */
async function steady() {
  let now = 0;
  let answer = ofOtherCell(0);
  const store = { renew: () => Promise.resolve(answer), remove: () => Promise.resolve() };
  const leases = new Leases(store, { mono: () => now } as Clock);
  const renewAfter = async (ms: number, all: readonly AgedLease[]): Promise<boolean> => {
    [now, answer] = [now + ms, all];
    await leases.renew(replica, undefined);
    return leases.isSteady;
  };
  for (let seconds = 0; seconds < 20; seconds++) expect(await renewAfter(1_000, ofOtherCell(0))).toBe(false);
  expect(await renewAfter(1_000, ofOtherCell(0))).toBe(true);
  return renewAfter;
}

describe('a replica', () => {
  it('believes a lease that expires while it watches', async () => {
    const renewAfter = await steady();
    for (let seconds = 1; seconds <= 25; seconds++)
      expect(await renewAfter(1_000, ofOtherCell(seconds * 1_000))).toBe(true);
  });

  it.each([
    ['an outage of the database', 20_000, ofOtherCell(20_000)],
    ['the restore of a backup', 1_000, ofOtherCell(3_600_000)],
    ['the change to an empty database', 1_000, []],
  ])('takes no tenant after %s', async (_, ms, all) => {
    expect(await (await steady())(ms, all)).toBe(false);
  });
});
