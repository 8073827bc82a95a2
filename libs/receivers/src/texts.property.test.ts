/** Compares our own encoders with those of the platform, which services cannot use. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { LabelSet } from '@tocsin/model';
import { base64Of } from '@tocsin/wire';
import { goJsonLabels, goJsonString } from './go-json.ts';

describe('base64', () => {
  it('encodes text as UTF-8', () => {
    fc.assert(
      fc.property(fc.string({ unit: 'binary' }), (text) => {
        expect(base64Of(text)).toBe(Buffer.from(text, 'utf8').toString('base64'));
      }),
    );
  });
});

describe('JSON strings', () => {
  it('are parsed back to the same text, and contain no HTML special characters', () => {
    fc.assert(
      fc.property(
        fc.string({ unit: fc.oneof(fc.string({ unit: 'binary' }), fc.constantFrom('<', '&', '\u2028')) }),
        (text) => {
          const json = goJsonString(text);
          expect(JSON.parse(json)).toBe(text);
          expect(json).not.toMatch(/[<>&\u2028\u2029]/);
        },
      ),
    );
  });

  it('are escaped like in Go', () => {
    expect(goJsonString('<b>&\u2028"\\\n\t\b\f\u0001\u007fé')).toBe(
      '"\\u003cb\\u003e\\u0026\\u2028\\"\\\\\\n\\t\\b\\f\\u0001\u007fé"',
    );
    expect(goJsonString('a\ud800b')).toBe('"a\ufffdb"');
  });
});

describe('labels in JSON', () => {
  it('are escaped like single strings', () => {
    const text = fc.oneof(
      fc.string({ unit: 'binary' }),
      fc.constantFrom('\ud800', '\\ud800', 'a&b', '\u2028', '"<', '\u{1f525}', ''),
    );
    fc.assert(
      fc.property(text, text, (a, b) => {
        const json = goJsonLabels(LabelSet.fromObject({ a, b }));
        expect(json).toBe(`{"a":${goJsonString(a)},"b":${goJsonString(b)}}`);
      }),
    );
  });
});
