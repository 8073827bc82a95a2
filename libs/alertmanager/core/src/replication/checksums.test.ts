import { expect, it } from 'vitest';
import { Checksums, differingRanges, factorOf, markOf } from './checksums.ts';

const sumsOf = (
  ...alerts: readonly (readonly [tenant: string, fingerprint: string])[]
): readonly number[] => {
  const checksums = new Checksums();
  for (const [tenant, fingerprint] of alerts) checksums.add(markOf(fingerprint), factorOf(tenant));
  return checksums.sums;
};

it('checksums reveal the ranges in which alerts differ, in any order of the alerts', () => {
  const [one, other] = ['00000000000000aa', 'fe34567812345678'];
  expect(differingRanges(sumsOf(['', one], ['', other]), sumsOf(['', other], ['', one]))).toEqual([]);
  expect(differingRanges(sumsOf(['', one], ['', other]), sumsOf(['', other]))).toEqual([0x00]);
  expect(differingRanges(sumsOf(['', other]), sumsOf(['team', other]))).toEqual([0xfe]);
});
