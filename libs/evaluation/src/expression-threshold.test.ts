import { expect, it } from 'vitest';
import { splitThreshold } from './expression-threshold.ts';

it.each([
  ['up == 0', 'up', 0],
  ['rate(a{b="> 1 or )"}[5m]) / c >= 1e-2 # was > 3', 'rate(a{b="> 1 or )"}[5m]) / c', 0.01],
  ['(\n  free * 100 < 5\nand\n  readonly == 0\n)\n', 'free * 100', 5],
  ['(a or b) < -1.5 unless c', '(a or b)', -1.5],
])('finds the threshold of %j', (expr, query, threshold) => {
  expect(splitThreshold(expr)).toEqual({ query, threshold });
});

it.each(['a > b', 'a > 1 or b > 2', 'absent(up == 1)', 'a > 2 * 3', 'a > bool 1', 'a and b > 1', ''])(
  'finds no threshold in %j',
  (expr) => {
    expect(splitThreshold(expr)).toBeUndefined();
  },
);
