import { AppError } from '@tocsin/kernel';
import { LabelSet } from '@tocsin/model';
import { describe, expect, it } from 'vitest';
import { EXPRESSION_SOURCE } from '../grafana/rule.ts';
import type { GrafanaQuery, QueryModel } from '../grafana/rule.ts';
import { conditionResults } from './condition-result.ts';
import { failureOf, Pipeline } from './pipeline.ts';
import type { Answer } from './pipeline.ts';
import type { Value } from './value.ts';

const NOW = 1_795_341_600_000;

const source = (refId: string): GrafanaQuery => ({
  refId,
  queryType: '',
  range: { fromMs: 600_000, toMs: 0 },
  dataSourceUid: 'prom',
  model: { expr: 'up' },
});
const expression = (refId: string, model: QueryModel): GrafanaQuery => ({
  refId,
  queryType: '',
  range: { fromMs: 0, toMs: 0 },
  dataSourceUid: EXPRESSION_SOURCE,
  model,
});
const math = (refId: string, text: string): GrafanaQuery =>
  expression(refId, { type: 'math', expression: text });
const number = (labels: Readonly<Record<string, string>>, value: number | null): Value => ({
  kind: 'number',
  labels: LabelSet.fromObject(labels),
  value,
});

function run(data: readonly GrafanaQuery[], condition: string, answers: Readonly<Record<string, Answer>>) {
  const pipeline = new Pipeline(data, condition);
  const results = pipeline.run(new Map(Object.entries(answers)), NOW, new Set());
  return conditionResults(pipeline, results).map(({ failure, labels, state, values }) => ({
    labels: labels.json,
    state,
    values: Object.fromEntries([...values].map(([refId, { value }]) => [refId, value])),
    error:
      failure === undefined ? '' : `${failure.refId} of ${failure.dataSourceUid}: ${failure.error.message}`,
  }));
}

describe('the pipeline of a Grafana rule', () => {
  it('runs expressions after their inputs, whatever their order in the rule', () => {
    const data = [math('D', '$C > 1'), math('C', '$A + $B'), source('A'), source('B')];
    const answers = { A: [number({ host: 'a' }, 1)], B: [number({ host: 'a' }, 2)] };
    expect(run(data, 'D', answers)).toEqual([
      { labels: '{"host":"a"}', state: 'Alerting', values: { A: 1, B: 2, C: 3, D: 1 }, error: '' },
    ]);
  });

  it.each([
    ['a cycle', [math('A', '$B'), math('B', '$C'), math('C', '$B')], 'A', /B -> C -> B/],
    ['an expression that depends on itself', [math('A', '$A + 1')], 'A', /A -> A/],
    ['an unknown refId', [math('A', '$B + 1')], 'A', /A: unknown refId "B" \(known: A\)/],
    ['an unknown condition', [source('A')], 'Z', /condition: unknown refId "Z"/],
    ['a repeated refId', [source('A'), source('A')], 'A', /refId A is repeated/],
    [
      'a recovery threshold that is not the condition',
      [
        source('A'),
        expression('B', {
          type: 'threshold',
          expression: 'A',
          conditions: [
            { evaluator: { type: 'gt', params: [8] }, unloadEvaluator: { type: 'lt', params: [5] } },
          ],
        }),
        math('C', '$B'),
      ],
      'C',
      /B: .* must be the condition/,
    ],
    [
      'an unknown function',
      [source('A'), math('B', 'sqrt($A)')],
      'B',
      /B: .*column 1: unknown function "sqrt"/,
    ],
    ['an incomplete expression', [source('A'), math('B', '($A + ')], 'B', /B: .*found the end/],
    ['an expression that is too long', [source('A'), math('B', '('.repeat(100_000))], 'B', /at most 1000/],
    [
      'an unknown reducer',
      [expression('B', { type: 'reduce', expression: 'B', reducer: 'p99' })],
      'B',
      /B: reducer: .*"p99"/,
    ],
  ] as const)('rejects %s with its name', (_what, data, condition, message) => {
    expect(() => new Pipeline(data, condition)).toThrow(message);
  });

  it('reports the query that failed, not the expressions that depend on it', () => {
    const data = [source('A'), math('B', '$A + 1'), math('C', '$B > 1')];
    const failure = failureOf('A', 'prom', new AppError('unavailable', 'connection refused'));
    expect(run(data, 'C', { A: failure })).toEqual([
      { labels: '{}', state: 'Error', values: {}, error: 'A of prom: connection refused' },
    ]);
  });

  it('fails with an SQL expression and says why', () => {
    const [result] = run([expression('B', { type: 'sql', expression: 'SELECT 1' })], 'B', {});
    expect(result).toMatchObject({ state: 'Error', error: expect.stringContaining('sql expressions') });
  });

  it.each([
    [120_000, 3],
    [0, 11],
  ])('resamples %d ms, or else the range of the queries, to %d points', (fromMs, count) => {
    const model = { type: 'resample', expression: 'A', window: '1m', downsampler: 'sum', upsampler: 'pad' };
    const data = [
      source('A'),
      { ...expression('B', model), range: { fromMs, toMs: 0 } },
      expression('C', { type: 'reduce', expression: 'B', reducer: 'count' }),
    ];
    const series = { kind: 'series', labels: LabelSet.empty, points: [{ at: NOW, value: 1 }] } as const;
    expect(run(data, 'C', { A: [series] })).toMatchObject([{ values: { C: count } }]);
  });

  it('reduces the series of a query whose instant part has no data', () => {
    const data = [source('A'), expression('B', { type: 'reduce', expression: 'A', reducer: 'last' })];
    const labels = LabelSet.fromObject({ host: 'a' });
    const series = { kind: 'series', labels, points: [{ at: NOW, value: 1 }] } as const;
    const results = run(data, 'B', { A: [{ kind: 'no-data' }, series] });
    expect(results.map(({ state }) => state)).toEqual(['NoData', 'Alerting']);
  });

  it('names each data source without data once', () => {
    const data = [source('A'), source('B'), math('C', '$A + $B')];
    expect(run(data, 'C', { A: [{ kind: 'no-data' }], B: [] })).toEqual([
      { labels: '{"datasource_uid":"prom","ref_id":"A,B"}', state: 'NoData', values: {}, error: '' },
    ]);
  });

  it('turns duplicate labels of a data source into a single error', () => {
    const [result, ...others] = run([source('A')], 'A', {
      A: [number({ host: 'a' }, 1), number({ host: 'a' }, 0)],
    });
    expect(others).toEqual([]);
    expect(result).toMatchObject({ state: 'Error', error: expect.stringContaining('{host=a}') });
  });

  it('joins thousands of series with thousands of others without comparing all pairs', () => {
    const many = (extra: Readonly<Record<string, string>>): readonly Value[] =>
      Array.from({ length: 5_000 }, (_, index) => number({ host: `h${index}`, ...extra }, index));
    const results = run([source('A'), source('B'), math('C', '$A == $B')], 'C', {
      A: many({}),
      B: many({ disk: 'x' }),
    });
    expect(results).toHaveLength(5_000);
    expect(results.every(({ state }) => state === 'Alerting')).toBe(true);
  });

  it('stops a join in which all values belong together', () => {
    const same = Array.from({ length: 1_000 }, (): Value => number({}, 1));
    const [result] = run([source('A'), source('B'), math('C', '$A + $B')], 'C', { A: same, B: same });
    expect(result).toMatchObject({ state: 'Error', error: expect.stringContaining('at most 250000 pairs') });
  });
});
