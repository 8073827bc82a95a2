import { AppError } from '@tocsin/kernel';
import { LabelSet } from '@tocsin/model';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseMath } from './math-parser.ts';
import { evaluateMath } from './math.ts';
import type { Value } from './value.ts';

const pieces = ['$A', '${B}', '1', '0x1F', '.5e3', '+', '-', '!', '**', '/', '%', '(', ')', '||', '&&', '>='];
const words = ['abs(', 'is_null(', 'nan()', 'null()', 'toString', '$', '\u0000', '"', 'é'];
const numbers = fc.oneof(fc.double(), fc.constant(null));
const labels = fc.subarray(['host', 'disk']).map((names) => LabelSet.of(names.map((name) => [name, 'x'])));
const values: fc.Arbitrary<Value> = fc.oneof(
  fc.record({ kind: fc.constant('number' as const), labels, value: numbers }),
  fc.record({ kind: fc.constant('scalar' as const), value: numbers }),
  fc.record({ kind: fc.constant('no-data' as const) }),
  fc.record({
    kind: fc.constant('series' as const),
    labels,
    points: fc.array(fc.record({ at: fc.nat(3), value: numbers }), { maxLength: 3 }),
  }),
);

describe('a math expression', () => {
  it('is evaluated or rejected with a column, whatever the text and the values are', () => {
    const texts = fc.array(fc.constantFrom(...pieces, ...words), { maxLength: 12 });
    fc.assert(
      fc.property(texts, fc.array(values, { maxLength: 4 }), (text, found) => {
        try {
          const node = parseMath(text.join(' '));
          for (const { kind } of evaluateMath(node, () => found)) expect(kind).toBeTypeOf('string');
        } catch (thrown) {
          expect(thrown).toBeInstanceOf(AppError);
          expect((thrown as AppError).message).toMatch(/column \d+/);
        }
      }),
      { numRuns: 2_000 },
    );
  });
});
