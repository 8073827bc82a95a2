import { LabelSet } from '@tocsin/model';
import { expect, it } from 'vitest';
import { evaluateSet, parseSetExpression } from './set-expression.ts';

const samples = (
  [
    ['a', 'x', 1],
    ['a', 'y', 2],
    ['b', 'y', 3],
    ['b', 'z', 4],
  ] as const
).map(([name, job, value]) => ({ labels: LabelSet.fromObject({ __name__: name, job }), value }));

it.each([
  ['a or b', [1, 2, 4]],
  ['a OR b', [1, 2, 4]],
  ['a AND b', [2]],
  ['a unless b', [1]],
  ['a == 1 or b and a', [1, 3]],
  ['(a == 1 or b) and a > 1', [3]],
])('evaluates %s', (expr, values) => {
  expect(evaluateSet(parseSetExpression(expr), samples).map(({ value }) => value)).toEqual(values);
});

it.each([
  ['a and on (job) b', 'character 7: on (job) is not supported'],
  ['a or rate(b[5m]) > 1', 'character 6: rate is not known'],
  ['a + b', 'character 3: unexpected "+"'],
  ['a or', 'character 5: unexpected end of input'],
])('says that %s needs a Prometheus', (expr, why) => {
  expect(() => parseSetExpression(expr)).toThrow(`needs a Prometheus: ${why}`);
});

it('evaluates a long chain of operators, and refuses a longer one', () => {
  expect(evaluateSet(parseSetExpression(`${'a or '.repeat(999)}b`), samples)).toHaveLength(3);
  expect(() => parseSetExpression(`${'a or '.repeat(1_000)}b`)).toThrow(
    'at most 2000 words and signs, found 2001',
  );
});
