import { AppError } from '@tocsin/kernel';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { engineCost, MAX_COMPILE_COST, sharePatternBudget } from './regex-cost.ts';
import { uniqueGroupNames } from './regex-scan.ts';
import {
  compileAnchored,
  compileRegex,
  MAX_CACHED_PATTERNS,
  MAX_LIST_LENGTH,
  MAX_PATTERN_LENGTH,
} from './regex.ts';

// Parts that often decide whether a pattern needs the engine.
const piece = fc.constantFrom(
  'a',
  'b',
  '|',
  '.*',
  '.+',
  '.',
  '\\.',
  '\\',
  '\\d',
  '(',
  ')',
  '(?:',
  '^',
  '$',
  '[',
  ']',
  '{2}',
  '*',
  '?',
  '\n',
  '😀',
  '-',
  '"',
);
const pattern = fc.array(piece, { maxLength: 7 }).map((pieces) => pieces.join(''));
const value = fc
  .array(fc.constantFrom('a', 'b', '.', '\n', '😀', '^', '$', '-', '"', '1', '\\'), { maxLength: 6 })
  .map((characters) => characters.join(''));

describe('compileAnchored', () => {
  it('throws only an AppError for invalid patterns', () => {
    fc.assert(
      fc.property(fc.oneof(pattern, fc.string()), (text) => {
        try {
          compileAnchored(text).matches('a');
        } catch (thrown) {
          expect(thrown).toBeInstanceOf(AppError);
          expect((thrown as AppError).code).toBe('invalid');
        }
      }),
    );
  });

  it('rejects a pattern that is too long, unless it is a list of literal texts', () => {
    for (const text of ['.'.repeat(MAX_PATTERN_LENGTH + 1), 'é'.repeat(MAX_LIST_LENGTH / 2 + 1)])
      expect(() => compileAnchored(text)).toThrow('at most 4096 are allowed, and 65536 for a list');
    const list = Array.from({ length: 2000 }, (_, at) => `host-${at}\\.example`).join('|');
    for (const text of [list, `(${list})`, `^(?:${list})$`])
      expect(compileAnchored(text).matches('host-1999.example')).toBe(true);
  });

  it('rejects a pattern that needs too much work before it is compiled, and includes it in the error', () => {
    for (const text of [
      'x{1000}'.repeat(500),
      '((x{10}){10}){10}'.repeat(20),
      '((\\pL{1,30}7){1,30}|b|.+)',
      // A quoted parenthesis does not open a group.
      `(${'a'.repeat(1000)}\\Q(\\E){1000}`,
      '(?i)[C-\\x{1e940}]'.repeat(3),
    ])
      expect(() => compileAnchored(text)).toThrow(/^regular expression ".+" needs too much work/);
    expect(compileAnchored('(?:ab){1000}').matches('ab'.repeat(1000))).toBe(true);
  });

  it('accepts long lists of names, and hundreds of simple patterns together', () => {
    const names = Array.from({ length: 2500 }, (_, at) => `host-${at}\\.example\\.com`);
    expect(compileAnchored(names.join('|')).matches('host-2499.example.com')).toBe(true);
    const plain = names
      .slice(0, 300)
      .flatMap((name) => [`${name}:.*`, `(${name}|db)`, `web-[0-9]+\\.${name}`]);
    sharePatternBudget(() => {
      for (const text of plain) compileAnchored(text);
    });
  });

  it('charges invalid patterns to a shared budget each time', () => {
    sharePatternBudget(() => {
      const invalid = '(?i)[C-\\x{1e940}](';
      for (let count = 0; count < 2; count++)
        expect(() => compileAnchored(invalid)).toThrow('missing closing )');
      expect(() => compileAnchored(invalid)).toThrow('needs too much work');
    });
  });

  it('charges a known pattern to a shared budget once', () => {
    const text = '\\pL{300}';
    const others = Array.from(
      { length: Math.floor(MAX_COMPILE_COST / engineCost(text)) },
      (_, at) => text + at,
    );
    compileAnchored(text);
    sharePatternBudget(() => {
      for (let count = 0; count < 5; count++) compileAnchored(text);
      expect(() => others.forEach(compileAnchored)).toThrow('needs too much work');
    });
    sharePatternBudget(() => compileAnchored(text));
  });

  it('needs linear time where a backtracking engine would never finish', () => {
    expect(compileAnchored('(a|a)*(a+a+)+b').matches('a'.repeat(20_000))).toBe(false);
  });

  it('still works when more patterns were used than are cached', () => {
    for (let index = 0; index <= MAX_CACHED_PATTERNS; index++) {
      expect(compileAnchored(`n${index}[0-9]`).matches(`n${index}7`)).toBe(true);
    }
    expect(compileAnchored('n0[0-9]').matches('n07')).toBe(true);
  });
});

describe('compileRegex', () => {
  it('replaces like Go, including empty matches', () => {
    const cases: readonly (readonly [string, string, string, string])[] = [
      ['a*', 'baaac', 'X', 'XbXcX'],
      ['', 'é😀', '-', '-é-😀-'],
      ['(\\w+)@(\\w+)', 'me@home you@work', '$2 has ${1}', 'home has me work has you'],
      ['(?P<x>a)', 'aa', '<$x>', '<a><a>'],
      ['(a)', 'a', '$1x|${1}x|$$1|$|${|${1|$9', '|ax|$1|$|${|${1|'],
      ['^a', 'aaa', 'b', 'baa'],
      ['\\bfoo', 'foofoo foo', 'x', 'xfoo x'],
      ['(a)|b', 'ab', '[$1]', '[a][]'],
    ];
    for (const [source, text, template, result] of cases) {
      expect([source, compileRegex(source).replaceAll(text, template)]).toEqual([source, result]);
    }
  });

  it('finds matches that do not overlap, and keeps the text between them', () => {
    fc.assert(
      fc.property(pattern, value, (source, text) => {
        let regex;
        try {
          regex = compileRegex(source);
        } catch {
          return;
        }
        let end = 0;
        for (const match of regex.findAll(text)) {
          expect(match.start).toBeGreaterThanOrEqual(end);
          expect(match.groups[0]).toBe(text.slice(match.start, match.end));
          end = match.end;
        }
        expect(regex.replaceAll(text, '${0}')).toBe(text);
        expect(regex.findAll(text).length > 0).toBe(regex.test(text));
      }),
    );
  });

  it('allows duplicate group names, and uses the group that matched', () => {
    const regex = compileRegex('(?P<n>a)|(?P<n>b)');
    expect(regex.replaceAll('ab', '<$n>')).toBe('<a><b>');
    expect(uniqueGroupNames('[(?P<n>]\\((?P<n>a)\\Q(?P<n>\\E(?<n>b)').pattern).toBe(
      '[(?P<n>]\\((?P<n>a)\\Q(?P<n>\\E(?P<n_2>b)',
    );
  });
});
