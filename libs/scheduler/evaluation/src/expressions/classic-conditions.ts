/**
 * Evaluates `classic_conditions`, the conditions of old dashboard alerts in Grafana (tests/conformance/spec/rules.md 3.7). They
 * give one result for all series.
 */
import { LabelSet } from '@tocsin/model';
import { reduceNumbers } from './reduce.ts';
import { meets } from './threshold.ts';
import type { Evaluator } from './threshold.ts';
import type { LabelledNumber, Value } from './value.ts';

export const CLASSIC_REDUCERS = [
  'avg',
  'sum',
  'min',
  'max',
  'count',
  'last',
  'median',
  'diff',
  'diff_abs',
  'percent_diff',
  'percent_diff_abs',
  'count_non_null',
] as const;
type ClassicReducer = (typeof CLASSIC_REDUCERS)[number];

export interface ClassicCondition {
  readonly refId: string;
  readonly reducer: ClassicReducer;
  /** The limits of a range may be in either order. */
  readonly evaluator: Evaluator | { readonly type: 'no_value' };
  /**
   * How this condition is combined with the result of those before it. There is no operator precedence. If those
   * fire, `logic-or` ends the evaluation.
   */
  readonly operator: 'and' | 'or' | 'logic-or';
}

interface ClassicVerdict {
  /** 1, 0, or null for no data. Has no labels. */
  readonly result: LabelledNumber;
  /** Each series that met its condition, with its reduced value. */
  readonly matches: readonly LabelledNumber[];
}

export function evaluateConditions(
  conditions: readonly ClassicCondition[],
  valuesOf: (refId: string) => readonly Value[],
): ClassicVerdict {
  const matches: LabelledNumber[] = [];
  let isFiring = false;
  let isNoData = false;
  for (const [index, { evaluator, operator, reducer, refId }] of conditions.entries()) {
    if (isFiring && operator === 'logic-or') break;
    const values = valuesOf(refId);
    const numbers =
      values.length === 0 ? [NOTHING] : values.map((value) => reduceForCondition(value, reducer));
    const met = numbers.filter(({ value }) => meetsCondition(value, evaluator));
    matches.push(...met);
    const firesNow = met.length > 0;
    const hasNoData = !firesNow && numbers.every(({ value }) => value === null);
    const isAny = index === 0 || operator !== 'and';
    isFiring = isAny ? isFiring || firesNow : isFiring && firesNow;
    isNoData = isAny ? isNoData || hasNoData : isNoData && hasNoData;
  }
  const value = isNoData ? null : Number(isFiring);
  return { result: { kind: 'number', labels: LabelSet.empty, value }, matches };
}

const NOTHING: LabelledNumber = { kind: 'number', labels: LabelSet.empty, value: null };

function reduceForCondition(value: Value, reducer: ClassicReducer): LabelledNumber {
  switch (value.kind) {
    case 'no-data':
      return NOTHING;
    case 'number':
      return value;
    case 'scalar':
      return { ...NOTHING, value: value.value };
    case 'series':
      return {
        kind: 'number',
        labels: value.labels,
        value: reducePoints(
          value.points.map((point) => point.value),
          reducer,
        ),
      };
  }
}

function meetsCondition(value: number | null, evaluator: ClassicCondition['evaluator']): boolean {
  if (evaluator.type === 'no_value') return value === null;
  if (value === null) return false;
  const { first, second, type } = evaluator;
  const isReversed = type.includes('_range') && first > second;
  return meets(value, isReversed ? { type, first: second, second: first } : evaluator);
}

/** Skips null and NaN, which only `count` includes. Returns null when no points are left. */
function reducePoints(points: readonly (number | null)[], reducer: ClassicReducer): number | null {
  const valid = points.filter((point) => point !== null && !Number.isNaN(point)) as readonly number[];
  const [oldest] = valid;
  const newest = valid.at(-1);
  if (oldest === undefined || newest === undefined) return null;
  const difference = newest - oldest;
  switch (reducer) {
    case 'avg':
      return reduceNumbers(valid, 'mean');
    case 'count':
      return points.length;
    case 'diff':
      return difference;
    case 'diff_abs':
      return Math.abs(difference);
    case 'percent_diff':
      return difference === 0 ? 0 : (difference / Math.abs(oldest)) * 100;
    case 'percent_diff_abs':
      return difference === 0 ? 0 : Math.abs(difference / oldest) * 100;
    case 'count_non_null':
      return valid.length;
    default:
      return reduceNumbers(valid, reducer);
  }
}
