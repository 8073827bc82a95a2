/**
 * @module runtime/prometheus-meter
 *
 * Provides metrics in Prometheus' text format. prom-client prints them and adds those of the process. The
 * values themselves are stored here, because some of them change for each alert, and because this needs
 * features that prom-client lacks: metrics are declared as data, summaries have only a sum and a count (as in
 * Alertmanager), series can be removed, and the number of series is limited, because label values may come
 * from outside.
 */
import { assert, unreachable } from '@tocsin/kernel';
import type { LabelsOf, Meter, MetricSpec } from '@tocsin/kernel';
import { collectDefaultMetrics, Registry, type Gauge } from 'prom-client';

export interface PrometheusMeter extends Meter {
  /** Runs all collectors and returns all metrics as text. */
  render(): Promise<string>;
  /** The content type of the text that `render` returns. */
  readonly contentType: string;
}

/** The maximum number of label sets of one metric. Samples with further ones are dropped and counted. */
const seriesPerMetricMax = 50_000;

export const meterMetrics = {
  dropped: {
    name: 'tocsin_metric_samples_dropped_total',
    help: 'Which metric is incomplete? Samples that were not recorded because their metric already has the maximum number of label sets.',
    type: 'counter',
    labels: ['metric'],
  },
} as const;

interface MeterOptions {
  /** Includes metrics named `process_*` and `nodejs_*`. Default: true. */
  readonly hasProcessMetrics?: boolean;
  readonly seriesMax?: number;
}

export function prometheusMeter({
  hasProcessMetrics = true,
  seriesMax = seriesPerMetricMax,
}: MeterOptions = {}): PrometheusMeter {
  const registry = new Registry();
  if (hasProcessMetrics) collectProcessMetrics(registry);
  return new BoundMeter(registry, seriesMax);
}

/**
 * Leaves out the quantiles of the event loop lag. They need a timer that runs a hundred times per second,
 * which causes half of the CPU usage of an idle replica.
 */
function collectProcessMetrics(registry: Registry): void {
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: NEVER_MS });
  for (const quantity of ['min', 'max', 'mean', 'stddev', 'p50', 'p90', 'p99'])
    registry.removeSingleMetric(`nodejs_eventloop_lag_${quantity}_seconds`);
}

/** The maximum delay of a timer. */
const NEVER_MS = 2 ** 31 - 1;

type Labels = Readonly<Record<string, string>>;

interface Sample {
  readonly metricName?: string;
  readonly labels: Labels;
  readonly value: number;
}

/** The values of one label set of a metric. */
interface Series {
  /** Adds, sets or observes a value, depending on the type of the metric. */
  readonly record: (value: number, count: number) => void;
  readonly samples: () => readonly Sample[];
}

interface Bound {
  readonly spec: MetricSpec;
  /** The series by their label values. */
  readonly series: Map<string, Series>;
}

class BoundMeter implements PrometheusMeter {
  readonly #registry: Registry;
  readonly #seriesMax: number;
  readonly #bySpec = new Map<MetricSpec, Bound>();
  readonly #byName = new Map<string, Bound>();
  readonly #collectors: (() => void)[] = [];

  constructor(registry: Registry, seriesMax: number) {
    this.#registry = registry;
    this.#seriesMax = seriesMax;
    this.declare({ dropped: meterMetrics.dropped });
  }

  get contentType(): string {
    return this.#registry.contentType;
  }

  add<L extends string>(spec: MetricSpec<L>, value: number, labels: LabelsOf<L>): void {
    // The message is only created on failure, because building it for each sample would be slow.
    if (spec.type !== 'counter' || !(value >= 0))
      assert(false, `${spec.name}: add(${value}) to a ${spec.type}`);
    this.#record(spec, value, labels);
  }

  set<L extends string>(spec: MetricSpec<L>, value: number, labels: LabelsOf<L>): void {
    if (spec.type !== 'gauge') assert(false, `${spec.name}: set on a ${spec.type}`);
    this.#record(spec, value, labels);
  }

  observe<L extends string>(spec: MetricSpec<L>, value: number, labels: LabelsOf<L>): void {
    if (spec.type !== 'summary' && (spec.type !== 'histogram' || !Number.isFinite(value)))
      assert(false, `${spec.name}: observe(${value}) on a ${spec.type}`);
    this.#record(spec, value, labels);
  }

  tally<L extends string>(spec: MetricSpec<L>, sum: number, count: number, labels: LabelsOf<L>): void {
    assert(spec.type === 'summary' && count >= 0, `${spec.name}: tally(${count}) of a ${spec.type}`);
    this.#record(spec, sum, labels, count);
  }

  remove<L extends string>(spec: MetricSpec<L>, labels: LabelsOf<L>): void {
    assert(spec.type === 'gauge', `${spec.name}: remove from a ${spec.type}`);
    const { series } = this.#bySpec.get(spec) ?? this.#bind(spec);
    series.delete(keyOf(spec, labels));
  }

  declare(specs: Readonly<Record<string, MetricSpec>>): void {
    for (const spec of Object.values(specs)) this.#bind(spec);
  }

  onCollect(collect: () => void): void {
    this.#collectors.push(collect);
  }

  async render(): Promise<string> {
    for (const collect of this.#collectors) collect();
    return this.#registry.metrics();
  }

  #record(spec: MetricSpec, value: number, labels: Labels, count = 1): void {
    const series = this.#seriesOf(this.#bySpec.get(spec) ?? this.#bind(spec), labels);
    if (series === undefined) this.add(meterMetrics.dropped, 1, { metric: spec.name });
    else series.record(value, count);
  }

  /** Returns undefined when the metric has reached its maximum number of series. */
  #seriesOf({ spec, series }: Bound, labels: Labels): Series | undefined {
    const key = keyOf(spec, labels);
    const known = series.get(key);
    if (known !== undefined || series.size >= this.#seriesMax) return known;
    const made = newSeries(spec, labels);
    series.set(key, made);
    return made;
  }

  #bind(spec: MetricSpec): Bound {
    const known = this.#byName.get(spec.name);
    if (known !== undefined) {
      const isSame = known.spec.type === spec.type && known.spec.labels.join() === spec.labels.join();
      assert(isSame, `metric ${spec.name} is declared twice with different types or labels`);
      this.#bySpec.set(spec, known);
      return known;
    }
    const bound: Bound = { spec, series: new Map() };
    this.#byName.set(spec.name, bound);
    this.#bySpec.set(spec, bound);
    for (const labels of spec.labels.length === 0 ? [{}] : (spec.initial ?? []))
      this.#seriesOf(bound, labels);
    const { name, help, type } = spec;
    const get = (): Promise<object> =>
      Promise.resolve({
        name,
        help,
        type,
        values: [...bound.series.values()].flatMap((series) => series.samples()),
      });
    // The registry only uses the name and the method `get` of a metric.
    this.#registry.registerMetric({ name, get } as unknown as Gauge);
    return bound;
  }
}

function keyOf(spec: MetricSpec, labels: Labels): string {
  // A new text would have to be hashed for each sample.
  if (spec.labels.length === 1) return labels[spec.labels[0] ?? ''] ?? '';
  let key = '';
  for (const name of spec.labels) key += `${labels[name] ?? ''}\u0000`;
  return key;
}

function newSeries(spec: MetricSpec, labels: Labels): Series {
  const { name, type } = spec;
  let sum = 0;
  switch (type) {
    case 'counter':
      return { record: (value) => void (sum += value), samples: () => [{ labels, value: sum }] };
    case 'gauge':
      return { record: (value) => void (sum = value), samples: () => [{ labels, value: sum }] };
    case 'histogram':
      return histogram(name, labels, spec.buckets ?? BUCKETS_DEFAULT);
    case 'summary': {
      let seen = 0;
      return {
        record: (value, count) => {
          sum += value;
          seen += count;
        },
        samples: () => [
          { metricName: `${name}_sum`, labels, value: sum },
          { metricName: `${name}_count`, labels, value: seen },
        ],
      };
    }
    default:
      return unreachable(type);
  }
}

/** The default buckets of all Prometheus clients. */
const BUCKETS_DEFAULT = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

function histogram(name: string, labels: Labels, bounds: readonly number[]): Series {
  const counts = bounds.map(() => 0);
  let sum = 0;
  let count = 0;
  return {
    record: (value) => {
      sum += value;
      count++;
      const bucket = bounds.findIndex((bound) => value <= bound);
      if (bucket >= 0) counts[bucket] = (counts[bucket] ?? 0) + 1;
    },
    samples: () => {
      let below = 0;
      const buckets = bounds.map((bound, index) => {
        below += counts[index] ?? 0;
        return { metricName: `${name}_bucket`, labels: { le: String(bound), ...labels }, value: below };
      });
      return [
        ...buckets,
        { metricName: `${name}_bucket`, labels: { le: '+Inf', ...labels }, value: count },
        { metricName: `${name}_sum`, labels, value: sum },
        { metricName: `${name}_count`, labels, value: count },
      ];
    },
  };
}
