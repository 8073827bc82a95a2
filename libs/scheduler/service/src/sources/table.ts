/** Converts a table to the values of a Grafana rule (tests/conformance/spec/rules.md 3.2). */
import { AppError } from '@tocsin/kernel';
import type { SqlColumn } from '@tocsin/kernel';
import { LabelSet } from '@tocsin/model';
import type { LabelPair } from '@tocsin/model';
import type { LabelledNumber, Point, Series, Value } from '@tocsin/scheduler-evaluation';

type TextColumn = Extract<SqlColumn, { readonly kind: 'text' }>;
type NumberColumn = Exclude<SqlColumn, TextColumn>;

/**
 * With a time column, each combination of a numeric column and text values becomes a series. Without one,
 * each row becomes a number. If there are several numeric columns, their names become the label `metric`.
 * Throws AppError `invalid` if there is no numeric column.
 */
export function tableValues(columns: readonly SqlColumn[]): readonly Value[] {
  const rows = columns[0]?.values.length ?? 0;
  if (rows === 0) return [{ kind: 'no-data' }];
  const time = columns.find((column): column is NumberColumn => column.kind === 'time');
  const texts = columns.filter((column): column is TextColumn => column.kind === 'text');
  const numbers = columns.filter((column): column is NumberColumn => column.kind === 'number');
  if (numbers.length === 0) {
    const found = columns.map(({ kind, name }) => `${name} (${kind})`).join(', ');
    throw AppError.invalid(`expected a column of numbers, found only ${found}`);
  }
  return time === undefined
    ? numbers.flatMap((column) => numbersOf(column, texts, numbers.length > 1))
    : numbers.flatMap((column) => seriesOf(column, time, texts));
}

/**
 * Removes the labels that only say what was measured, as Grafana does. Otherwise `$A / $B` would not pair the series
 * of two queries. They all stay if nothing else tells the values apart, which is an error in Grafana.
 */
export function withoutNames(values: readonly Value[], names: readonly string[]): readonly Value[] {
  const plain = values.map((value) =>
    'labels' in value ? { ...value, labels: value.labels.filter((name) => !names.includes(name)) } : value,
  );
  const distinct = new Set(plain.map((value) => ('labels' in value ? value.labels.fingerprint : '')));
  return distinct.size === values.length ? plain : values;
}

function numbersOf(
  { name, values }: NumberColumn,
  texts: readonly TextColumn[],
  isNamed: boolean,
): readonly LabelledNumber[] {
  const own = isNamed ? LabelSet.of([['metric', name]]) : LabelSet.empty;
  return values.map((value, row) => ({ kind: 'number', labels: labelsAt(texts, row).merge(own), value }));
}

function seriesOf(column: NumberColumn, time: NumberColumn, texts: readonly TextColumn[]): readonly Series[] {
  const found = new Map<string, { readonly labels: LabelSet; readonly points: Point[] }>();
  for (const [row, value] of column.values.entries()) {
    const at = time.values[row];
    if (at === null || at === undefined) continue;
    const key = JSON.stringify(texts.map(({ values }) => values[row]));
    const series = found.get(key) ?? { labels: labelsAt(texts, row), points: [] };
    found.set(key, series);
    series.points.push({ at, value });
  }
  return [...found.values()].map(({ labels, points }) => ({
    kind: 'series',
    labels,
    points: points.sort((left, right) => left.at - right.at),
  }));
}

const labelsAt = (texts: readonly TextColumn[], row: number): LabelSet =>
  LabelSet.of(
    texts.flatMap(({ name, values }): readonly LabelPair[] => {
      const value = values[row];
      return value === null || value === undefined || value === '' ? [] : [[name, value]];
    }),
  );

/** An empty value stands for a missing label. */
export const labelSetOf = (labels: Readonly<Record<string, string>>): LabelSet =>
  LabelSet.of(Object.entries(labels).filter(([, value]) => value !== ''));
