import fc from 'fast-check';
import { utf8Length } from '@tocsin/wire';
import { expect, it } from 'vitest';
import { truncateBytes, truncateCodePoints } from './truncate.ts';

it.each([
  ['abcde', 5, 'abcde'],
  ['abcdef', 5, 'abcd…'],
  ['😀😀😀😀😀', 5, '😀😀😀😀😀'],
  ['😀😀😀😀😀😀', 5, '😀😀😀😀…'],
  ['abcd', 3, 'abc'],
  ['abcd', 0, ''],
])('truncates %s to %i code points: %s', (text, max, cut) => {
  expect(truncateCodePoints(text, max)).toBe(cut);
});

it.each([
  ['abcdef', 6, 'abcdef'],
  ['abcdefg', 6, 'abc…'],
  ['aéééé', 8, 'aéé…'],
  ['aéééé', 7, 'aé…'],
  ['😀😀', 7, '😀…'],
  ['😀😀', 6, '…'],
  ['abcd', 3, '…'],
  ['abcd', 2, '..'],
])('truncates %s to %i bytes: %s', (text, max, cut) => {
  expect(truncateBytes(text, max)).toBe(cut);
});

it('never exceeds the limit, and does not change texts that fit', () => {
  fc.assert(
    fc.property(fc.string({ unit: 'binary' }), fc.nat(40), (text, max) => {
      const points = truncateCodePoints(text, max);
      expect(Array.from(points).length).toBeLessThanOrEqual(max);
      if (Array.from(text).length <= max) expect(points).toBe(text);
      const bytes = truncateBytes(text, max);
      expect(utf8Length(bytes)).toBeLessThanOrEqual(max);
      if (utf8Length(text) <= max) expect(bytes).toBe(text);
    }),
  );
});
