import { AppError } from '@tocsin/kernel';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { ALERTMANAGER_FUNCTIONS } from './alertmanager-functions.ts';
import { kvOf } from './notification-data.ts';
import { TemplateBudget, TemplateReserve } from './template-budget.ts';
import { parseTemplate } from './template.ts';
import { GoMap, listOf, MAP_OF_ANY, type Value } from './values.ts';

function failure(text: string): AppError {
  try {
    parseTemplate('t', text, ALERTMANAGER_FUNCTIONS).execute(undefined, { now: 0 });
  } catch (thrown) {
    if (thrown instanceof AppError) return thrown;
    throw thrown;
  }
  return expect.unreachable(`${text.slice(0, 80)} rendered`);
}

// Either limit may be reached first.
const SIZE = /more than 2000000 steps|exceeds maximum size/;

const grow = (step: string, rounds = 64): string =>
  `{{ $x := "aaaaaaaa" }}{{ range ${rounds} }}{{ $x = ${step} }}{{ end }}`;

describe('a template that needs too many resources is stopped', () => {
  test.each([
    ['an endless range', '{{ range 100000000000 }}{{ end }}', SIZE],
    ['an endless output', '{{ range 100000000000 }}0123456789012345678901234567890123456789{{ end }}', SIZE],
    ['a text that doubles its length', grow('print $x $x'), SIZE],
    ['a text that is joined with itself', grow('join $x (stringSlice $x $x $x)'), SIZE],
    ['a text that is replaced by itself', grow('reReplaceAll "" $x $x'), SIZE],
    ['a list that contains itself twice', `${grow('list $x $x')}{{ $x }}`, SIZE],
    ['JSON of a list that contains itself twice', `${grow('list $x $x')}{{ toJson $x }}`, SIZE],
    ['a deeply nested list', `${grow('list $x', 100_000)}{{ $x }}`, /nested deeper than 100/],
    ['wide fields', '{{ range 100 }}{{ printf "%1000000d" 1 }}{{ end }}', SIZE],
    [
      'a template that calls itself',
      '{{ define "a" }}{{ template "a" . }}{{ end }}{{ template "a" }}',
      'depth (1000)',
    ],
    [
      'a template with many nested blocks that calls itself',
      `{{ define "a" }}${'{{ if true }}'.repeat(400)}{{ template "a" . }}${'{{ end }}'.repeat(400)}{{ end }}{{ template "a" }}`,
      /depth/,
    ],
    ['a pattern for a long text', '{{ $s := printf "%300000s" "a" }}{{ match "(a*)*b" $s }}', SIZE],
  ])('%s', (_, text, expected) => {
    const error = failure(text);
    expect(error.code).toBe('limit');
    expect(error.message).toMatch(expected);
  });

  test.each([
    [
      'patterns that need too much work to compile',
      '{{ range 30 }}{{ $p := printf "(\\\\pL{1,30}%d){1,30}" . }}{{ match $p "a" }}{{ end }}',
      'needs too much work',
    ],
    [
      'a large pattern for a long text',
      '{{ $s := printf "%9000s" "a" }}{{ match "[ab ]*a[ab ]{900}" $s }}',
      'steps',
    ],
    [
      'a search that reads to the end of the text for each match',
      '{{ $s := reReplaceAll " " "a" (printf "%9000s" "") }}{{ reReplaceAll "[^c]*c|a" "" $s }}',
      'steps',
    ],
  ])('%s', (_, text, expected) => {
    const error = failure(text);
    expect(error.code).toBe('limit');
    expect(error.message).toContain(expected);
  });

  // These calls once took a second for a million characters, and the budget allowed sixty of them.
  test.each([
    'title $s',
    'urlquery $s',
    'base64encode $s',
    'date $s now',
    'now.Format $s',
    'printf "%x" $s',
    'printf "%+q" $s',
  ])('%s, repeated many times', (call) => {
    const text = `{{ $s := printf "%300000s" "a" }}{{ range 8 }}{{ if ${call} }}{{ end }}{{ end }}`;
    expect(failure(text).message).toMatch(SIZE);
  });

  test.each([
    ['parentheses', `{{ ${'('.repeat(100_000)}1${')'.repeat(100_000)} }}`],
    ['blocks', '{{ if true }}'.repeat(100_000)],
    ['else if', `{{ if 1 }}${'{{ else if 1 }}'.repeat(100_000)}{{ end }}`],
  ])('%s with endless nesting are rejected by the parser', (_, text) => {
    expect(failure(text).message).toContain('nested deeper than 500 levels');
  });
});

test('the allowed nesting fits on the stack: calls in calls and blocks in blocks', () => {
  const calls = `{{ ${'(print '.repeat(300)}1${')'.repeat(300)} }}`;
  const blocks = `${'{{ if true }}{{ with 1 }}'.repeat(240)}x${'{{ end }}'.repeat(480)}`;
  const recursion = `{{ define "a" }}{{ if gt (len .) 0 }}{{ template "a" (slice . 1) }}{{ else }}end{{ end }}{{ end }}{{ template "a" (printf "%400s" "") }}`;
  const run = (text: string): string =>
    parseTemplate('t', text, ALERTMANAGER_FUNCTIONS).execute(undefined, { now: 0 });
  expect(run(calls)).toBe('1');
  expect(run(blocks)).toBe('x');
  expect(run(recursion)).toBe('end');
});

test('a long error quotes only the beginning of its node', () => {
  expect(failure(`{{ len (index ${'"a" '.repeat(50_000)}) }}`).message.length).toBeLessThan(1500);
  expect(failure(`{{ ${'9'.repeat(100_000)} }}`).message.length).toBeLessThan(1500);
});

test.each([
  ['a method of labels', '{{ $x := $.Labels.SortedPairs }}'],
  ['many arguments', `{{ $x := and ${'1 '.repeat(2000)} }}`],
  ['many fields', `{{ $x := $.None${'.a'.repeat(2000)} }}`],
  ['a part of a long list', '{{ $x := slice $.List 1 }}'],
  ['a long separator', '{{ $x := $.Labels.Names.Join (printf "%100s" "") }}'],
])('the work of %s is counted', (_title, body) => {
  const labels = kvOf(Array.from({ length: 2000 }, (_, index) => [`name${index}`, ''] as const));
  const list = listOf(Array.from({ length: 20_000 }, () => ''));
  const data = new GoMap(
    MAP_OF_ANY,
    new Map<string, Value>([
      ['Labels', labels],
      ['List', list],
    ]),
  );
  const template = parseTemplate('t', `{{ range 100 }}${body}{{ end }}`, ALERTMANAGER_FUNCTIONS, {
    missingKey: 'invalid',
  });
  expect(() => template.execute(data, { now: 0, limits: { maxSteps: 50_000 } })).toThrow(
    'more than 50000 steps',
  );
});

describe('templates that share a budget', () => {
  const allowance = { steps: 10_000, stepsMax: 1_000_000, text: 100 };
  const run = (text: string, budget: TemplateBudget): string =>
    parseTemplate('t', text, ALERTMANAGER_FUNCTIONS).execute(undefined, { now: 0, budget });
  const ENDLESS = '{{ range 100000000000 }}{{ end }}';

  test('are still rendered after an endless one', () => {
    const budget = TemplateBudget.repeatable(allowance);
    expect(() => run(ENDLESS, budget)).toThrow('more than 5000 steps');
    expect(run('{{ 1 }}', budget)).toBe('1');
  });

  test.each(['%0900000d', '%.900000d', '%900000s'])(
    'do not build the field %s without the steps for it',
    (format) => {
      const spies = [vi.spyOn(String.prototype, 'padStart'), vi.spyOn(String.prototype, 'repeat')];
      onTestFinished(() => void vi.restoreAllMocks());
      expect(() => run(`{{ printf "${format}" 1 }}`, TemplateBudget.repeatable(allowance))).toThrow('steps');
      expect(spies.flatMap(({ mock }) => mock.calls).filter(([length]) => length > 100_000)).toEqual([]);
    },
  );

  test('produce a limited text together', () => {
    const budget = TemplateBudget.repeatable(allowance);
    expect(run('{{ printf "%60s" "" }}', budget)).toHaveLength(60);
    expect(() => run('{{ printf "%60s" "" }}', budget)).toThrow('too much text');
  });

  test('get their allowance while the reserve is empty, and the reserve fills up again', () => {
    const reserve = new TemplateReserve(100_000);
    const heavy = '{{ range 10000 }}{{ end }}done';
    const hostile = TemplateBudget.of(allowance, reserve, 0);
    while (!hostile.isSpent) expect(() => run(ENDLESS, hostile)).toThrow('steps');
    expect(run('{{ range 1000 }}{{ end }}done', TemplateBudget.of(allowance, reserve, 0))).toBe('done');
    expect(() => run(heavy, TemplateBudget.of(allowance, reserve, 0))).toThrow('steps');
    expect(run(heavy, TemplateBudget.of(allowance, reserve, 1000))).toBe('done');
  });
});
