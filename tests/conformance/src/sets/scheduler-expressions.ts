/** Grafana's server-side expressions, each run as the expression of a rule, and what becomes of a condition. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf } from '@tocsin/kernel';
import { LabelSet } from '@tocsin/model';
import { conditionResults, EXPRESSION_SOURCE, Pipeline } from '@tocsin/scheduler-evaluation';
import type { GrafanaQuery, PipelineResults, QueryModel, Value } from '@tocsin/scheduler-evaluation';
import type { CaseNote, ConformanceSet } from '../conformance-set.ts';

type Labels = Readonly<Record<string, string>>;
type JsonNumber = number | 'NaN' | '+Inf' | '-Inf' | null;
type JsonValue =
  | {
      readonly type: 'series';
      readonly labels: Labels;
      readonly points: readonly (readonly [number, JsonNumber])[];
    }
  | { readonly type: 'number'; readonly labels: Labels; readonly value: JsonNumber }
  | { readonly type: 'scalar'; readonly value: JsonNumber }
  | { readonly type: 'nodata' };
type Inputs = Readonly<Record<string, readonly JsonValue[]>>;
interface Failure {
  readonly error: true;
}

interface ExpressionCase {
  readonly id: string;
  readonly kind: 'reduce' | 'threshold' | 'hysteresis' | 'math' | 'resample' | 'classic_conditions';
  readonly input: readonly JsonValue[] | Inputs;
  readonly expected: readonly JsonValue[] | Failure;
  readonly reducer?: string;
  readonly mode?: string;
  readonly replace_with?: number;
  readonly evaluator?: QueryModel;
  readonly unload_evaluator?: QueryModel;
  readonly loaded?: readonly Labels[];
  readonly expression?: string;
  readonly window?: string;
  readonly downsampler?: string;
  readonly upsampler?: string;
  readonly from?: number;
  readonly to?: number;
  readonly conditions?: readonly {
    readonly query: string;
    readonly reducer: string;
    readonly evaluator: QueryModel;
    readonly operator: string;
  }[];
}

interface ResultCase {
  readonly id: string;
  readonly kind: 'result_state';
  readonly input: readonly JsonValue[];
  readonly no_data_ref_ids?: Readonly<Record<string, string>>;
  readonly expected: readonly { readonly labels: Labels; readonly state: string }[];
}

const CONDITION = 'result';

/** The expression as it stands in a rule. */
function modelOf(each: ExpressionCase): QueryModel {
  switch (each.kind) {
    case 'reduce': {
      const settings = { mode: each.mode, replaceWithValue: each.replace_with };
      return { type: 'reduce', expression: 'A', reducer: each.reducer, settings };
    }
    case 'threshold':
    case 'hysteresis': {
      const condition = { evaluator: each.evaluator, unloadEvaluator: each.unload_evaluator };
      return { type: 'threshold', expression: 'A', conditions: [condition] };
    }
    case 'resample': {
      const { downsampler, upsampler, window } = each;
      return { type: 'resample', expression: '$A', window, downsampler, upsampler };
    }
    case 'math':
      return { type: 'math', expression: each.expression };
    case 'classic_conditions':
      return {
        type: 'classic_conditions',
        conditions: each.conditions?.map(({ evaluator, operator, query, reducer }) => ({
          evaluator,
          operator: { type: operator },
          query: { params: [query] },
          reducer: { type: reducer, params: [] },
        })),
      };
  }
}

const numberOf = (value: JsonNumber): number | null =>
  typeof value === 'string' ? Number(value.replace('Inf', 'Infinity')) : value;

function valueOf(value: JsonValue): Value {
  switch (value.type) {
    case 'series': {
      const points = value.points.map(([t, point]) => ({ at: t * 1000, value: numberOf(point) }));
      return { kind: 'series', labels: LabelSet.fromObject(value.labels), points };
    }
    case 'number':
      return { kind: 'number', labels: LabelSet.fromObject(value.labels), value: numberOf(value.value) };
    case 'scalar':
      return { kind: 'scalar', value: numberOf(value.value) };
    case 'nodata':
      return { kind: 'no-data' };
  }
}

/** To twelve digits; -0 is 0. */
const digitsOf = (value: number | null): string =>
  value === null
    ? 'null'
    : Number.isFinite(value)
      ? value === 0
        ? '0'
        : value.toPrecision(12)
      : String(value);

function textOf(value: Value): string {
  switch (value.kind) {
    case 'series':
      return `${value.labels.json} ${value.points.map((point) => `${point.at}:${digitsOf(point.value)}`).join(' ')}`;
    case 'number':
      return `${value.labels.json} ${digitsOf(value.value)}`;
    case 'scalar':
      return digitsOf(value.value);
    case 'no-data':
      return 'no data';
  }
}

const listOf = (texts: readonly string[]): string => texts.toSorted().join('; ');

function runExpression(each: ExpressionCase): string {
  const inputs = Object.entries(
    'length' in each.input ? { A: each.input } : each.input,
  ) as readonly (readonly [string, readonly JsonValue[]])[];
  const { from = 0, to = 0 } = each;
  const range = { fromMs: (to - from) * 1000, toMs: 0 };
  const query = (refId: string, dataSourceUid: string, model: QueryModel): GrafanaQuery => ({
    refId,
    dataSourceUid,
    model,
    queryType: '',
    range,
  });
  try {
    const sources = inputs.map(([refId]) => query(refId, 'ds1', {}));
    const pipeline = new Pipeline(
      [...sources, query(CONDITION, EXPRESSION_SOURCE, modelOf(each))],
      CONDITION,
    );
    const answers = new Map(inputs.map(([refId, values]) => [refId, values.map(valueOf)]));
    const loaded = new Set(each.loaded?.map((labels) => LabelSet.fromObject(labels).fingerprint));
    const result = pipeline.run(answers, to * 1000, loaded).get(CONDITION);
    return result === undefined || 'error' in result ? 'an error' : listOf(result.values.map(textOf));
  } catch (thrown) {
    return `an error${'error' in each.expected ? '' : `: ${messageOf(thrown)}`}`;
  }
}

function runResult({ input, no_data_ref_ids: silent = {} }: ResultCase): string {
  const sources = Object.entries(silent).map(([refId, dataSourceUid]) => ({ refId, dataSourceUid }));
  const results: PipelineResults = new Map<
    string,
    { readonly values: readonly Value[]; readonly matches: readonly [] }
  >([
    ...sources.map(({ refId }) => [refId, { values: [], matches: [] }] as const),
    [CONDITION, { values: input.map(valueOf), matches: [] }],
  ]);
  const found = conditionResults({ condition: CONDITION, sources }, results);
  return listOf(found.map(({ labels, state }) => `${labels.json} ${state}`));
}

function judge(each: ExpressionCase | ResultCase): string | undefined {
  const found = each.kind === 'result_state' ? runResult(each) : runExpression(each);
  const expected =
    each.kind === 'result_state'
      ? listOf(each.expected.map(({ labels, state }) => `${LabelSet.fromObject(labels).json} ${state}`))
      : 'error' in each.expected
        ? 'an error'
        : listOf(each.expected.map((value) => textOf(valueOf(value))));
  return found === expected ? undefined : `expected ${expected}, found ${found}`;
}

export const set: ConformanceSet = {
  area: 'scheduler',
  name: 'expressions',
  run(dir) {
    const { cases } = JSON.parse(readFileSync(join(dir, 'scheduler/expressions.json'), 'utf8')) as {
      readonly cases: readonly (ExpressionCase | ResultCase)[];
    };
    const failed: CaseNote[] = [];
    for (const each of cases) {
      const why = judge(each);
      if (why !== undefined) failed.push({ case: each.id, why });
    }
    return { passed: cases.length - failed.length, failed, notCovered: [] };
  },
};
