import { expect, it } from 'vitest';
import { Field, DocumentErrors, numberIn } from './document.ts';

it.each([
  ['017', 15],
  ['1_000', 1000],
  ['-0x1F', -31],
  ['0b11', 3],
  ['0o17', 15],
  ['+5', 5],
  ['1e3', 1000],
  ['.5', 0.5],
  ['09', 9],
  ['0x', undefined],
  ['1:30', undefined],
  ['', undefined],
])('numberIn converts %s to %s', (text, value) => {
  expect(numberIn(text)).toBe(value);
});

it('integer() rejects quoted numbers, fractions and numbers that are too large', () => {
  const read = (text: string, isPlain = true): number | undefined =>
    Field.root({ kind: 'scalar', text, isPlain, line: 1, column: 1 }, new DocumentErrors()).integer();
  expect(read('1_000')).toBe(1000);
  expect([read('1.5'), read('5', false), read('12345678901234567890')]).toEqual(Array(3).fill(undefined));
});
