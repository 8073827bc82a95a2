/** Reduces series to single numbers, like the `reduce` expression of Grafana (tests/conformance/spec/rules.md 3.3). */
import { AppError } from '@tocsin/kernel';
import type { Value } from './value.ts';

export const REDUCERS = ['sum', 'mean', 'min', 'max', 'count', 'last', 'median'] as const;
type Reducer = (typeof REDUCERS)[number];

/** How null, NaN and infinite values are treated before the reduction. */
export type NonNumbers =
  { readonly kind: 'keep' } | { readonly kind: 'drop' } | { readonly kind: 'replace'; readonly by: number };

export interface Reduction {
  readonly reducer: Reducer;
  readonly nonNumbers: NonNumbers;
}

/** Throws AppError `invalid` for a scalar, which cannot be reduced. */
export function reduceValues(values: readonly Value[], reduction: Reduction): readonly Value[] {
  const reduced: Value[] = [];
  for (const value of values) {
    switch (value.kind) {
      case 'no-data':
        reduced.push(value);
        break;
      case 'scalar':
        throw AppError.invalid('expected series to reduce, found a scalar');
      case 'number': {
        const [kept] = numbersOf([value.value], reduction.nonNumbers);
        if (kept !== undefined) reduced.push({ ...value, value: kept });
        break;
      }
      case 'series': {
        const points = value.points.map((point) => point.value);
        reduced.push({ kind: 'number', labels: value.labels, value: reducePoints(points, reduction) });
        break;
      }
    }
  }
  return reduced;
}

function reducePoints(points: readonly (number | null)[], { nonNumbers, reducer }: Reduction): number | null {
  const result = reduceNumbers(numbersOf(points, nonNumbers), reducer);
  if (!Number.isNaN(result)) return result;
  if (nonNumbers.kind === 'keep') return result;
  return nonNumbers.kind === 'drop' ? null : nonNumbers.by;
}

function numbersOf(points: readonly (number | null)[], nonNumbers: NonNumbers): readonly (number | null)[] {
  switch (nonNumbers.kind) {
    case 'keep':
      return points;
    case 'drop':
      return points.filter((point) => Number.isFinite(point));
    case 'replace':
      return points.map((point) => (Number.isFinite(point) ? point : nonNumbers.by));
  }
}

/** Strict: null or NaN among the numbers gives NaN, except for `count` and `last`. */
export function reduceNumbers(numbers: readonly (number | null)[], reducer: Reducer): number | null {
  if (reducer === 'count') return numbers.length;
  if (reducer === 'last') return numbers.length === 0 ? Number.NaN : (numbers.at(-1) ?? null);
  const plain = numbers.map((number) => number ?? Number.NaN);
  if (plain.some(Number.isNaN)) return Number.NaN;
  if (reducer === 'sum') return sum(plain);
  if (plain.length === 0) return Number.NaN;
  switch (reducer) {
    case 'mean':
      return sum(plain) / plain.length;
    case 'min':
      return plain.reduce((least, number) => Math.min(least, number));
    case 'max':
      return plain.reduce((most, number) => Math.max(most, number));
    case 'median':
      return median(plain);
  }
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0);

/** Requires at least one number. */
function median(numbers: readonly number[]): number {
  const sorted = [...numbers].sort((a, b) => a - b);
  const upper = sorted[Math.floor(sorted.length / 2)] ?? Number.NaN;
  const lower = sorted[Math.ceil(sorted.length / 2) - 1] ?? Number.NaN;
  return sorted.length % 2 === 1 ? upper : (lower + upper) / 2;
}
