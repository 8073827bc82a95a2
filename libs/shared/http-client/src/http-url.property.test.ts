import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { formatHttpUrl, parseHttpUrl, resolveLocation } from './http-url.ts';

describe('redirects', () => {
  it('are resolved like in the URL standard', () => {
    const segment = fc.constantFrom('a', 'b.c', '..', '.', '');
    const reference = fc.oneof(
      fc.array(segment, { minLength: 1, maxLength: 5 }).map((parts) => parts.join('/')),
      fc.array(segment, { maxLength: 4 }).map((parts) => `/x${parts.join('/')}?q=1`),
      fc.constantFrom('?q=2', 'http://other/y', '//other/y?z', 'https://o:8080'),
    );
    fc.assert(
      fc.property(
        fc.constantFrom('http://h/a/b/c?d', 'http://h', 'https://h:1/x/'),
        reference,
        (base, location) => {
          fc.pre(!location.startsWith('//') || location === '//other/y?z');
          expect(formatHttpUrl(resolveLocation(parseHttpUrl(base), location))).toBe(
            new URL(location, base).href,
          );
        },
      ),
    );
  });

  it('to other schemes are rejected', () => {
    expect(() => resolveLocation(parseHttpUrl('http://h'), 'file:///etc/passwd')).toThrow(
      'expected http://host',
    );
  });
});
