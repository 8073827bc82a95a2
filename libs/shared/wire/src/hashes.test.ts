import { createHash, createHmac } from 'node:crypto';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { hmacSha256, md5, sha1Hex, sha256Hex } from './hashes.ts';

it('returns the same hashes as node:crypto', () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300 }), fc.string({ unit: 'grapheme' }), (bytes, text) => {
      expect(Buffer.from(md5(bytes))).toEqual(createHash('md5').update(bytes).digest());
      expect(sha1Hex(bytes)).toBe(createHash('sha1').update(bytes).digest('hex'));
      expect(sha256Hex(bytes, text)).toBe(createHash('sha256').update(bytes).update(text).digest('hex'));
      expect(hmacSha256(bytes, text)).toBe(createHmac('sha256', bytes).update(text).digest('hex'));
    }),
  );
});
