import { AppError } from '@tocsin/kernel';
import { Field, DocumentErrors } from '@tocsin/settings';
import type { DocNode } from '@tocsin/settings';
import { describe, expect, it } from 'vitest';
import { LabelSet } from './label-set.ts';
import { readRelabelRules } from './relabel-document.ts';
import { relabel, relabelDefaults, relabelRule } from './relabel.ts';
import type { RelabelConfig } from './relabel.ts';

type Labels = Readonly<Record<string, string>>;
type Case = readonly [
  what: string,
  rules: readonly Partial<RelabelConfig>[],
  before: Labels,
  after: Labels | undefined,
];

/** The results are those of Prometheus 2.42 for the same rules and labels. */
const cases: readonly Case[] = [
  ['copies', [{ sourceLabels: ['a'], targetLabel: 'b' }], { a: 'x' }, { a: 'x', b: 'x' }],
  ['adds a fixed label', [{ targetLabel: 'b', replacement: 'y' }], { a: 'x' }, { a: 'x', b: 'y' }],
  [
    'joins labels, and replaces them by groups of the pattern',
    [
      {
        sourceLabels: ['a', 'b', 'none'],
        regex: '(.+)-(?P<n>\\d+);(.*);',
        targetLabel: 'c',
        replacement: '${3}/$n$$$1x',
      },
    ],
    { a: 'node-7', b: 'q' },
    { a: 'node-7', b: 'q', c: 'q/7$' },
  ],
  [
    'uses a group as the name of the target label',
    [{ sourceLabels: ['a'], regex: '(.*)=(.*)', targetLabel: 'x_$1', replacement: '$2' }],
    { a: 'k=v' },
    { a: 'k=v', x_k: 'v' },
  ],
  [
    'changes nothing without a match',
    [{ sourceLabels: ['a'], regex: 'y', targetLabel: 'a' }],
    { a: 'xy' },
    { a: 'xy' },
  ],
  [
    'removes a label whose new value is empty',
    [{ sourceLabels: ['none'], targetLabel: 'a' }],
    { a: 'x', b: 'y' },
    { b: 'y' },
  ],
  ['keeps', [{ action: 'keep', sourceLabels: ['a'], regex: 'x|y' }], { a: 'y' }, { a: 'y' }],
  [
    'keeps sets only if the whole value matches',
    [{ action: 'keep', sourceLabels: ['a'], regex: 'x' }],
    { a: 'xx' },
    undefined,
  ],
  ['drops', [{ action: 'drop', sourceLabels: ['a'], regex: 'x.*' }], { a: 'xx' }, undefined],
  [
    'keeps sets with equal labels',
    [{ action: 'keepequal', sourceLabels: ['a'], targetLabel: 'b' }],
    { a: '1', b: '2' },
    undefined,
  ],
  [
    'drops sets with equal labels',
    [{ action: 'dropequal', sourceLabels: ['a'], targetLabel: 'b' }],
    { a: '1', b: '1' },
    undefined,
  ],
  [
    'hashes',
    [{ action: 'hashmod', sourceLabels: ['a', 'b'], targetLabel: 'shard', modulus: 1000 }],
    { a: 'host-17', b: 'ü' },
    { a: 'host-17', b: 'ü', shard: '454' },
  ],
  [
    'maps label names, based on the original set',
    [{ action: 'labelmap', regex: 'm_(.+)' }],
    { m_a: '1', m_m_b: '2', c: '3' },
    { m_a: '1', m_m_b: '2', c: '3', a: '1', m_b: '2' },
  ],
  [
    'drops labels',
    [{ action: 'labeldrop', regex: 'replica|m_.*' }],
    { a: '1', m_a: '2', replica: '3' },
    { a: '1' },
  ],
  ['keeps labels', [{ action: 'labelkeep', regex: 'a|__.*|instance|job' }], { a: '1', b: '2' }, { a: '1' }],
  [
    'changes upper and lower case letter by letter',
    [
      { action: 'lowercase', sourceLabels: ['a'], targetLabel: 'low' },
      { action: 'uppercase', sourceLabels: ['a'], targetLabel: 'up' },
    ],
    { a: 'Straße ΟΔΟΣ' },
    { a: 'Straße ΟΔΟΣ', low: 'straße οδοσ', up: 'STRAßE ΟΔΟΣ' },
  ],
  [
    'applies the rules in order',
    [
      { sourceLabels: ['a'], targetLabel: 'b' },
      { sourceLabels: ['b'], targetLabel: 'c' },
      { action: 'labeldrop', regex: 'a|b' },
    ],
    { a: 'x' },
    { c: 'x' },
  ],
];
const rulesOf = (rules: readonly Partial<RelabelConfig>[]): Parameters<typeof relabel>[1] =>
  rules.map((rule) => relabelRule({ ...relabelDefaults, ...rule }));

describe('relabel', () => {
  it.each(cases)('%s', (_, rules, before, after) => {
    const result = relabel(LabelSet.fromObject(before), rulesOf(rules));
    expect(result && Object.fromEntries(result.pairs)).toEqual(after);
  });

  it('returns the same object when nothing changes', () => {
    const labels = LabelSet.fromObject({ a: 'x' });
    expect(relabel(labels, rulesOf([{ action: 'labeldrop', regex: 'replica' }]))).toBe(labels);
  });
});

const at = { line: 1, column: 1 };
const node = (value: unknown): DocNode => {
  if (Array.isArray(value)) return { kind: 'list', items: value.map(node), ...at };
  if (typeof value === 'object' && value !== null)
    return {
      kind: 'map',
      entries: Object.entries(value).map(([key, each]) => ({ key, value: node(each), ...at })),
      ...at,
    };
  return { kind: 'scalar', text: String(value), isPlain: typeof value !== 'string', ...at };
};

describe('readRelabelRules', () => {
  it('reads the same rules as Prometheus', () => {
    const errors = new DocumentErrors();
    const [rule] = readRelabelRules(
      new Field(
        node([{ source_labels: ['a', 'b'], action: 'HashMod', modulus: 7, target_label: 'm' }]),
        'r',
        errors,
      ),
    );
    expect(errors.list).toEqual([]);
    expect(rule).toMatchObject({ action: 'hashmod', sourceLabels: ['a', 'b'], modulus: 7, targetLabel: 'm' });
  });

  it.each([
    [{ action: 'remove' }, 'r[0].action', 'expected one of replace'],
    [{ action: 'labeldrop', regex: 'a(' }, 'r[0]', 'missing closing )'],
    [{ action: 'labeldrop', regex: 'a)|(b' }, 'r[0]', 'unexpected )'],
    [{ action: 'labeldrop', target_label: 'a' }, 'r[0]', 'target_label has no effect here'],
    [{ action: 'hashmod', target_label: 'a' }, 'r[0]', 'modulus of at least 1, found 0'],
    [{ source_labels: ['a'] }, 'r[0]', 'expected a label name as target_label, found ""'],
    [{ sourcelabels: ['a'] }, 'r[0]', 'unknown field "sourcelabels"'],
  ])('reports the error in %j', (rule, path, message) => {
    const errors = new DocumentErrors();
    readRelabelRules(new Field(node([rule]), 'r', errors));
    expect(errors.list[0]).toMatchObject({ path, message: expect.stringContaining(message) as string });
    expect(() => errors.throwIfAny()).toThrow(AppError);
  });
});
