import { expect, it } from 'vitest';
import { hasNoLabels, needsSeries } from './promql-results.ts';

it.each([
  ['rate(a[5m]) > scalar(b)', true],
  ['scalar(b) < a{c="vector(1)"}', true],
  ['scalar(a + scalar(b) + c)', false],
  ['a or vector(1)', false],
  ['absent(a)', false],
  ['{job="a"}', false],
  ['a default 0', false],
])('needsSeries of %s is %s', (expr, expected) => {
  expect(needsSeries(expr)).toBe(expected);
});

it.each([
  ['0.5', true],
  ['(sum(rate(a{b=~"(c)"}[5m])))', true],
  ['sum(a) by (b)', false],
  ['topk(1, a)', false],
  ['sum(a) or b', false],
])('hasNoLabels of %s is %s', (expr, expected) => {
  expect(hasNoLabels(expr)).toBe(expected);
});
