import { spawnSync } from 'node:child_process';
import { AppError } from '@tocsin/kernel';
import type { DocNode, DocumentError } from '@tocsin/settings';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { MAX_YAML_BYTES, MAX_YAML_DEPTH, readYaml } from './yaml.ts';

/** Returns plain scalars as text, and quoted ones as `"text"`. */
function plain(node: DocNode): unknown {
  if (node.kind === 'scalar') return node.isPlain ? node.text : `"${node.text}"`;
  if (node.kind === 'list') return node.items.map(plain);
  return Object.fromEntries(node.entries.map(({ key, value }) => [key, plain(value)]));
}

function errorOf(text: string): string {
  try {
    readYaml(text);
  } catch (thrown) {
    expect(thrown).toBeInstanceOf(AppError);
    return (thrown as AppError).message;
  }
  return 'no error';
}

describe('readYaml', () => {
  it('keeps the text of plain scalars, even if YAML 1.1 would convert it', () => {
    for (const text of [
      '007',
      'yes',
      '1.50',
      '0x10',
      '2024-01-01',
      '12:30',
      '~',
      'null',
      '5m',
      '=',
      '1_000',
    ]) {
      expect(readYaml(`a: ${text}`)).toMatchObject({
        entries: [{ value: { kind: 'scalar', text, isPlain: true } }],
      });
    }
  });

  it('distinguishes quoted, block and tagged scalars from plain ones', () => {
    expect(plain(readYaml('[a, "b", \'c\', !!str d]'))).toEqual(['a', '"b"', '"c"', '"d"']);
    expect(plain(readYaml('a: |\n  x\n  y\nb: >-\n  x\n  y\n'))).toEqual({ a: '"x\ny\n"', b: '"x y"' });
    expect(plain(readYaml('a:\nb: ""\n'))).toEqual({ a: '', b: '""' });
  });

  it('returns the position of every node and key', () => {
    expect(readYaml('a: b\nc:\n  - d\n')).toEqual({
      kind: 'map',
      line: 1,
      column: 1,
      entries: [
        {
          key: 'a',
          line: 1,
          column: 1,
          value: { kind: 'scalar', text: 'b', isPlain: true, line: 1, column: 4 },
        },
        {
          key: 'c',
          line: 2,
          column: 1,
          value: {
            kind: 'list',
            line: 3,
            column: 3,
            items: [{ kind: 'scalar', text: 'd', isPlain: true, line: 3, column: 5 }],
          },
        },
      ],
    });
  });

  it('reads only the first document, and accepts JSON and a byte order mark', () => {
    expect(plain(readYaml('# c\n---\na: b\n---\n[[['))).toEqual({ a: 'b' });
    expect(plain(readYaml('{"a": [1, true, {"b": null}]}'))).toEqual({ a: ['1', 'true', { b: 'null' }] });
    expect(plain(readYaml('\ufeffa: b'))).toEqual({ a: 'b' });
    expect(plain(readYaml('%YAML 1.1\n---\na: b'))).toEqual({ a: 'b' });
    for (const empty of ['', '# nothing\n', '---\n---\na: b']) expect(plain(readYaml(empty))).toBe('');
  });

  it('resolves aliases to the last anchor, and merges maps without overriding explicit keys', () => {
    expect(plain(readYaml('a: &x 1\nb: *x\nc: &x 2\nd: *x'))).toEqual({ a: '1', b: '1', c: '2', d: '2' });
    expect(
      plain(readYaml('a: &a {k: 1, l: 1}\nb: &b {l: 2, m: 2}\nc: {k: 3, <<: [*a, *b]}\nd: {<<: *a, k: 4}')),
    ).toMatchObject({
      c: { k: '3', l: '1', m: '2' },
      d: { k: '4', l: '1' },
    });
    expect(plain(readYaml('"<<": a'))).toEqual({ '<<': 'a' });
  });

  it('lets merge keys replace the keys before them, if the caller reads files of Alertmanager', () => {
    const text = 'a: {k: 1, <<: {k: 2, l: 2}, l: 3}';
    expect(plain(readYaml(text))).toEqual({ a: { k: '1', l: '3' } });
    expect(plain(readYaml(text, { areMergesInOrder: true }))).toEqual({ a: { k: '2', l: '3' } });
  });

  it('reports errors with line and column', () => {
    const cases: readonly (readonly [string, string])[] = [
      ['a: 1\na: 2', 'line 2, column 1: key "a" is already set in this map'],
      ['a:\n\t- b', 'line 2, column 1: tabs cannot be used for indentation; use spaces'],
      ['%YAML 1.2\n---\na: b', 'line 1, column 1: YAML version 1.2 is not supported, expected 1.1'],
      ['a: !mine!x 5', 'line 1, column 4: unknown tag !mine!x'],
      ['a: *x', 'line 1, column 4: unknown anchor "x"'],
      ['a: &x [*x]', 'line 1, column 8: anchor "x" contains itself'],
      ['a: [b,', 'line 1, column 4: expected a ] for this bracket'],
      ['a: "b\nc: d', 'line 1, column 4: expected another " at the end of this text'],
      ['a: b: c', 'line 1, column 5: a colon cannot follow here; put a text that contains ": " in quotes'],
      ['a: @b', 'line 1, column 4: a text cannot begin with @; put it in quotes'],
      ['a:\n  b: c\n d: e', 'line 3, column 2: expected a key at the same column as the keys before it'],
      ['a: b\nc\nd: e', 'line 2, column 1: expected a key with a colon after it'],
      [
        'a: "\\d"',
        'line 1, column 4: \\d is not a valid escape sequence; write \\\\ for a backslash, or use single quotes',
      ],
      ['a: "\x07"', 'line 1, column 5: the control character U+0007 is not allowed'],
      ['[a]: b', 'line 1, column 1: expected a plain key, found a list'],
      ['a: {<<: b}', 'line 1, column 9: a merge key needs a map or a list of maps, found a scalar'],
      ['a: "\\ud800"', 'line 1, column 4: \\ud800 is not a valid character'],
      [
        'x'.repeat(MAX_YAML_BYTES + 1),
        `line 1, column 1: document of ${MAX_YAML_BYTES + 1} bytes: at most ${MAX_YAML_BYTES} are allowed`,
      ],
    ];
    for (const [text, message] of cases)
      expect([text.slice(0, 30), errorOf(text)]).toEqual([text.slice(0, 30), message]);
  });

  it('lists the errors in the facts of the AppError', () => {
    try {
      readYaml('a: 1\na: 2');
      expect.unreachable();
    } catch (thrown) {
      expect((thrown as AppError).facts['errors']).toMatchObject([
        { line: 2, column: 1 },
      ] satisfies Partial<DocumentError>[]);
    }
  });

  it('allows 100 nested levels and rejects 101', () => {
    const nest: Readonly<Record<string, (depth: number) => string>> = {
      flow: (depth) => `${'['.repeat(depth)}${']'.repeat(depth)}`,
      maps: (depth) => `${'{a: '.repeat(depth)}${'}'.repeat(depth)}`,
      block: (depth) => Array.from({ length: depth }, (_, level) => `${' '.repeat(level)}a:`).join('\n'),
      dashes: (depth) => `${'- '.repeat(depth)}x`,
    };
    for (const [name, write] of Object.entries(nest)) {
      expect([name, errorOf(write(MAX_YAML_DEPTH))]).toEqual([name, 'no error']);
      expect([name, errorOf(write(MAX_YAML_DEPTH + 1))]).toEqual([
        name,
        expect.stringContaining('nested deeper than 100'),
      ]);
      expect([name, errorOf(write(2000))]).toEqual([name, expect.stringContaining('nested deeper than 100')]);
    }
  });

  it('reads long lists, texts and comments', () => {
    const many = 150_000;
    const texts = {
      'a flow list': `[${'a, '.repeat(many)}b]`,
      'a block list': '- a\n'.repeat(many),
      'a quoted text': `a: "${'x\n'.repeat(many)}"`,
      'a block text': `a: |\n${' x\n'.repeat(many)}`,
      comments: `${'#\n'.repeat(many)}a: b`,
    };
    for (const [name, text] of Object.entries(texts))
      expect([name, errorOf(text)]).toEqual([name, 'no error']);
  });

  it('limits the number of nodes and levels that aliases add', () => {
    const nine = (name: string): string => Array.from({ length: 9 }, () => name).join(', ');
    const bomb = Array.from(
      { length: 9 },
      (_, index) => `k${index}: &a${index} [${index === 0 ? nine('x') : nine(`*a${index - 1}`)}]`,
    );
    expect(errorOf(bomb.join('\n'))).toContain('aliases unfold to more than 100000 nodes');
    const deep = (anchor: string, inner: string): string =>
      `&${anchor} ${'['.repeat(60)}${inner}${']'.repeat(60)}`;
    expect(errorOf(`- ${deep('a', 'x')}\n- ${deep('b', '*a')}`)).toContain('nested deeper than 100 levels');
  });

  it.each([
    ['values', `a: &a ${'x'.repeat(50_000)}\nb: [${'*a, '.repeat(5000)}]`],
    ['merged values', `a: &a {k: ${'x'.repeat(50_000)}}\nb: [${'{<<: *a}, '.repeat(2000)}]`],
    ['keys', `a: &a {? ${'x'.repeat(50_000)} : v}\nb: [${'*a, '.repeat(5000)}]`],
  ])('limits the text that aliases add as %s', (_, text) => {
    expect(errorOf(text)).toContain('aliases unfold to more than 8388608 characters');
  });

  it('refuses a long tag prefix, which every tag would repeat', () => {
    expect(errorOf(`%TAG ! ${'x'.repeat(2000)}\n---\n[!a b]`)).toContain('at most 1024');
  });

  it('only throws AppError, whatever the text is', () => {
    const soup = fc
      .array(
        fc.constantFrom(
          'a',
          ':',
          ': ',
          '- ',
          '? ',
          '\n',
          '  ',
          '[',
          ']',
          '{',
          '}',
          ',',
          '&a ',
          '*a',
          '"',
          "'",
          '|',
          '>',
          '#',
          '!',
          '!!str ',
          '%',
          '---',
          '...',
          '\t',
          '<<',
          '\\u',
          '\ufeff',
          '@',
          '😀',
        ),
        { maxLength: 25 },
      )
      .map((parts) => parts.join(''));
    fc.assert(
      fc.property(fc.oneof(soup, fc.string()), (text) => {
        errorOf(text);
      }),
      { numRuns: 2000 },
    );
  });

  it('survives deep nesting that would crash the parser', () => {
    const code = `
      import { readYaml } from ${JSON.stringify(new URL('yaml.ts', import.meta.url).href)};
      for (const text of ['[', '{a: ', '- ', '? ', '[{', '- [', 'a:\\n - ', '{? ', '[[a]: ', '- &a ', '&a - ', '!!map ? ', ': ', 'a: ', '? : ', '- a: ', '{[', '{{']) {
        try { readYaml(text.repeat(20_000)); } catch (error) { if (error.code !== 'invalid') throw error; }
      }
      console.log('alive');`;
    const child = spawnSync(
      process.execPath,
      ['--conditions=@tocsin/source', '--import=tsx', '--input-type=module', '--eval', code],
      { encoding: 'utf8' },
    );
    expect([child.status, child.stdout.trim()]).toEqual([0, 'alive']);
  });
});
