/** The values that queries and expressions of a Grafana rule produce (tests/conformance/spec/rules.md 3.2). */
import type { WallMs } from '@tocsin/kernel';
import type { LabelSet } from '@tocsin/model';

export interface Point {
  readonly at: WallMs;
  /** Null if the point has no value. NaN and infinity are values. */
  readonly value: number | null;
}

export interface Series {
  readonly kind: 'series';
  readonly labels: LabelSet;
  /** Sorted by time, oldest first. */
  readonly points: readonly Point[];
}

/** One value for one label set, from a reduction or an instant query. */
export interface LabelledNumber {
  readonly kind: 'number';
  readonly labels: LabelSet;
  readonly value: number | null;
}

interface Scalar {
  readonly kind: 'scalar';
  readonly value: number | null;
}

/** The source returned no data, which is not the same as an empty list. */
interface NoData {
  readonly kind: 'no-data';
}

export type Value = Series | LabelledNumber | Scalar | NoData;
