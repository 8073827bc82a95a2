import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { evaluationStages } from './evaluation-order.ts';

const alert = (expression: string) => ({ expression, records: undefined });
const firing = (expression: string) => ({ ...alert(expression), recordsAlerts: true });
const record = (records: string, expression: string) => ({ expression, records });

describe('evaluationStages', () => {
  it.each([
    ['alerts alone', [alert('a > 1'), alert('b > 1')], [[0, 1]]],
    [
      'a rule that reads a metric after the one that records it',
      [record('job:a', 'a'), alert('job:a > 1'), alert('a')],
      [[0, 2], [1]],
    ],
    [
      'a rule that records a metric after those that need the previous value',
      [alert('job:a > 1'), record('job:a', 'a')],
      [[0], [1]],
    ],
    ['a chain', [record('b', 'a'), record('c', 'b'), alert('c > b')], [[0], [1], [2]]],
    [
      'a selector without a name after all recording rules',
      [record('b', 'a'), alert('{job="x"} > 1')],
      [[0], [1]],
    ],
    [
      'a selector by __name__ like one by name',
      [record('b', 'a'), alert('count(x{__name__="b"})')],
      [[0], [1]],
    ],
    [
      'a longer name that only contains the recorded one independently',
      [record('b', 'a'), alert('job:b + bb')],
      [[0, 1]],
    ],
    [
      'a selector without a name after a comment with an apostrophe, too',
      [record('b', 'a'), alert("# don't page\n{job=~'x.*'} > 1")],
      [[0], [1]],
    ],
    ['a pattern with braces independently', [record('b', 'a'), alert('x{job=~"[a-z]{3}"}')], [[0, 1]]],
    ['two rules that record the same metric in order', [record('b', 'a'), record('b', 'c')], [[0], [1]]],
    [
      'a rule about other alerts after those before it, and before those after it',
      [firing('a > 1'), firing('b > 1'), firing('ALERTS{severity="info"}'), firing('c > 1')],
      [[0, 1], [2], [3]],
    ],
    ['no rules', [], []],
  ])('evaluates %s', (_, rules, stages) => {
    expect(evaluationStages(rules)).toEqual(stages);
  });

  it('keeps the order of two rules if one reads what the other records', () => {
    const name = fc.constantFrom('a', 'b', 'c', 'd');
    const rule = fc.record({ expression: name, records: fc.option(name, { nil: undefined }) });
    fc.assert(
      fc.property(fc.array(rule, { maxLength: 12 }), (rules) => {
        const stages = evaluationStages(rules);
        const stageOf = (index: number): number => stages.findIndex((stage) => stage.includes(index));
        expect(stages.flat().toSorted((a, b) => a - b)).toEqual(rules.map((_, index) => index));
        for (const [j, later] of rules.entries()) {
          for (const [i, earlier] of rules.slice(0, j).entries()) {
            const isTied =
              later.expression === earlier.records ||
              earlier.expression === later.records ||
              (later.records !== undefined && later.records === earlier.records);
            if (isTied) expect(stageOf(i)).toBeLessThan(stageOf(j));
          }
        }
      }),
    );
  });
});
