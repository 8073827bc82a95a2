import { encodeUtf8 } from '@tocsin/wire';
import { describe, expect, it } from 'vitest';
import { fromSnappy, toSnappy } from './snappy.ts';

const hex = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text, 'hex'));

describe('snappy blocks', () => {
  it('are read as they were written, whatever their size', () => {
    for (const size of [0, 1, 65_536, 200_000]) {
      const bytes = Uint8Array.from({ length: size }, (_, index) => index % 251);
      expect(fromSnappy(toSnappy(bytes), size)).toEqual(bytes);
    }
  });

  it('may repeat earlier bytes', () => {
    // "ab", then 10 bytes from 2 back, then 4 from 12 back.
    expect(fromSnappy(hex('10 04 6162 26 0200 01 0c'.replaceAll(' ', '')), 100)).toEqual(
      encodeUtf8('abababababababab'),
    );
  });

  it.each(['', 'ff', '02 04 61', '04 04 6162', '04 04 6162 05 09', 'ffffffff0f 00 61'])(
    'are rejected if they are damaged: %s',
    (block) => {
      expect(() => fromSnappy(hex(block.replaceAll(' ', '')), 100)).toThrow('damaged snappy block');
    },
  );
});
