/**
 * Metrics are declared as plain data in tables with `as const`, so that the compiler knows their labels. The
 * runtime prints them in Prometheus' text format.
 */
export interface MetricSpec<Label extends string = string> {
  readonly name: string;
  readonly help: string;
  readonly type: 'counter' | 'gauge' | 'histogram' | 'summary';
  readonly labels: readonly Label[];
  /** Upper bounds in the unit of the metric, for histograms only. */
  readonly buckets?: readonly number[];
  /** Label values that exist from the start, with the value 0. */
  readonly initial?: readonly Readonly<Record<Label, string>>[];
}

export type LabelsOf<L extends string> = Readonly<Record<L, string>>;

/** Records metrics. The compiler checks that all labels are given and spelled correctly. */
export interface Meter {
  /** Adds `value` (>= 0) to a counter. */
  add<L extends string>(spec: MetricSpec<L>, value: number, labels: LabelsOf<L>): void;
  /** Sets a gauge. */
  set<L extends string>(spec: MetricSpec<L>, value: number, labels: LabelsOf<L>): void;
  /** Adds an observation to a histogram or summary. */
  observe<L extends string>(spec: MetricSpec<L>, value: number, labels: LabelsOf<L>): void;
  /** Adds several observations to a summary, of which only the number and the sum are known. */
  tally<L extends string>(spec: MetricSpec<L>, sum: number, count: number, labels: LabelsOf<L>): void;
  /** Removes a series of a gauge, when the thing that it measures no longer exists. */
  remove<L extends string>(spec: MetricSpec<L>, labels: LabelsOf<L>): void;
  /** Creates metrics with their `initial` series before the first use. */
  declare(specs: Readonly<Record<string, MetricSpec>>): void;
  /** Runs `collect` before each scrape. Use this for gauges that are cheaper to read on demand. */
  onCollect(collect: () => void): void;
}

export const noMeter: Meter = {
  add: () => undefined,
  set: () => undefined,
  observe: () => undefined,
  tally: () => undefined,
  remove: () => undefined,
  declare: () => undefined,
  onCollect: () => undefined,
};
