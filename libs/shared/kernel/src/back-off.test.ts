import { expect, it } from 'vitest';
import { backOffMs } from './back-off.ts';

it('doubles the pause up to its limit, also after very many failures', () => {
  expect([0, 1, 2, 3, 5_000].map((failures) => backOffMs(failures, 100, 500))).toEqual([
    100, 200, 400, 500, 500,
  ]);
  expect(backOffMs(5_000, 0, 500)).toBe(0);
});
