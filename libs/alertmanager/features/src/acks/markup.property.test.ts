import { encode, queryOf } from '@tocsin/http-handlers';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { cookieOf, readForm } from './form.ts';
import { cut, markup, userText, type Markup } from './markup.ts';

/** Decodes character references as a browser does. */
const ENTITIES: ReadonlyMap<string, string> = new Map([
  ['&amp;', '&'],
  ['&lt;', '<'],
  ['&gt;', '>'],
  ['&quot;', '"'],
  ['&#39;', "'"],
  ['&#13;', '\r'],
]);
const read = (html: string): string => html.replace(/&[#\w]+;/g, (entity) => ENTITIES.get(entity) ?? entity);

const nasty = fc.oneof(
  fc.string({ unit: 'binary' }),
  fc
    .array(
      fc.constantFrom(
        '<script>',
        '</script>',
        '<!--',
        '-->',
        '"',
        "'",
        '`',
        '>',
        '<',
        '&',
        '&lt;',
        '&#39;',
        ' onload=x',
        '\u202e',
        'עברית',
        '😀',
        '\n',
        '\r\n',
        '\ud800',
        '</textarea>',
        ']]>',
        '${',
      ),
      { maxLength: 8 },
    )
    .map((parts) => parts.join('')),
);

describe('markup', () => {
  it('escapes any text so that it cannot start a tag, an attribute or a character reference', () => {
    fc.assert(
      fc.property(nasty, (text) => {
        const html = markup`<p title="${text}">${text}</p>`.text;
        const [, title, body] = /^<p title="([^"]*)">([^<>]*)<\/p>$/.exec(html) ?? [];
        const expected = text.replaceAll('\u0000', '\ufffd');
        expect(read(title ?? 'not whole')).toBe(expected);
        expect(read(body ?? 'not whole')).toBe(expected);
      }),
      { numRuns: 2000 },
    );
  });

  it('puts text from users into one element, with the full text as its title if it is shortened', () => {
    fc.assert(
      fc.property(nasty, fc.integer({ min: 1, max: 40 }), (text, max) => {
        const [, title, body] =
          /^<bdi(?: title="([^"]*)")?>([^<>]*)<\/bdi>$/.exec(userText(text, max).text) ?? [];
        const expected = text.replaceAll('\u0000', '\ufffd');
        expect(read(title ?? body ?? 'not whole')).toBe(expected);
        expect(read(body ?? '').length).toBeLessThanOrEqual(max + 1);
      }),
    );
  });

  it('includes only markup unescaped, also in lists, and omits undefined and false', () => {
    const item = (text: string): Markup => markup`<li>${text}</li>`;
    expect(markup`<ul>${['<', 'a'].map(item)}${undefined}${false}</ul>`.text).toBe(
      '<ul><li>&lt;</li><li>a</li></ul>',
    );
  });

  it('does not split characters when it shortens text', () => {
    expect(cut('ab😀cd', 3)).toBe('ab…');
    expect(cut('ab😀cd', 4)).toBe('ab😀…');
    expect(cut('abc', 3)).toBe('abc');
  });
});

it('reads forms and cookies back as they were written', () => {
  const text = fc.string({ unit: 'grapheme' });
  fc.assert(
    fc.property(fc.array(fc.tuple(text, text), { minLength: 1, maxLength: 6 }), (pairs) => {
      expect(readForm(queryOf(pairs).slice(1))).toEqual(pairs);
      const [[, value] = ['', '']] = pairs;
      expect(cookieOf(`other=1; author=${encode(value)}; x`, 'author')).toBe(value);
    }),
  );
  expect(readForm('a=%zz')).toBeUndefined();
  expect(readForm('a+b=c%20d')).toEqual([['a b', 'c d']]);
  expect(cookieOf('author=%zz', 'author')).toBe('');
  expect(encode('\ud800')).toBe('%EF%BF%BD');
});
