import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { exceededJsonLimit } from './value-limits.ts';

const MIB = 1024 * 1024;
/** White space makes the body large enough to be counted. */
const limitOf = (text: string, values: number, bytesMax = 64 * MIB): string | undefined =>
  exceededJsonLimit(Buffer.from(text.padStart(Math.min(values, MIB) + 1)), values, bytesMax);
const list = (item: string, length: number): string => `[${`${item},`.repeat(length - 1)}${item}]`;
const object = (fields: number): string => `{${'"a":0,'.repeat(fields - 1)}"a":0}`;

it.each([
  ['1000 values', 1_000, 1_000, (count: number) => list('0', count)],
  ['250 objects and lists', 1_000, 250, (count: number) => list('{}', count - 1)],
  ['1000 levels', 10_000, 1_000, (count: number) => '['.repeat(count)],
  ['100000 fields in one object', MIB, 100_000, (count: number) => list(object(count), 2)],
  [
    '100 names that are longer than 16000 bytes',
    MIB,
    100,
    (count: number) => list(`{"${'x'.repeat(16_384)}":0}`, count),
  ],
])('accepts JSON with %s, and no more', (limit, values, count, bodyOf) => {
  expect(limitOf(bodyOf(count), values)).toBeUndefined();
  expect(limitOf(bodyOf(count + 1), values)).toBe(`at most ${limit}`);
});

it('limits the values by the size limit of the route, however much memory there is', () => {
  const body = list('0', MIB + 1);
  expect(limitOf(body, Infinity, 4 * MIB)).toBe('at most 1048576 values');
  expect(limitOf(body, Infinity, 64 * MIB)).toBeUndefined();
});

it('counts nothing inside strings, and everything behind them', () => {
  const texts = fc.string({ unit: fc.constantFrom(...'"\\[]{},:é'), maxLength: 30 });
  fc.assert(
    fc.property(texts, (text) => {
      expect(limitOf(list(JSON.stringify(text), 20), 20)).toBeUndefined();
      expect(limitOf(list(JSON.stringify(text), 21), 20)).toBe('at most 20 values');
    }),
  );
});

it('does not count a body that is no list or object', () => {
  expect(limitOf(`query=${list('0', 100)}`, 20)).toBeUndefined();
});
