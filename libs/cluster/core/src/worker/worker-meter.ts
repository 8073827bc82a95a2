/**
 * Collects the worker's metrics and sends them to the main thread once a second, so that a counter that
 * changes a thousand times costs only one message.
 */
import type { LabelsOf, MetricSpec } from '@tocsin/kernel';
import { clusterMetrics } from '../metrics.ts';
import type { MetricSample } from './messages.ts';

/** Limit for one flush. Further observations are dropped, which hardly changes a histogram. */
const MAX_OBSERVATIONS = 1000;
/** Limits sets of label values, because the network can choose some of them. */
const MAX_LABEL_SETS = 2048;

const metricOf = new Map<string, string>(
  Object.entries(clusterMetrics).map(([key, { name }]) => [name, key]),
);

export class WorkerMeter {
  readonly #sums = new Map<string, { sample: MetricSample; value: number }>();
  readonly #known = new Set<string>();
  #observations: MetricSample[] = [];

  add<L extends string>(spec: MetricSpec<L>, value: number, labels: LabelsOf<L>): void {
    const slot = this.#slot('add', spec, labels);
    if (slot !== undefined) slot.value += value;
  }

  set<L extends string>(spec: MetricSpec<L>, value: number, labels: LabelsOf<L>): void {
    const slot = this.#slot('set', spec, labels);
    if (slot !== undefined) slot.value = value;
  }

  observe<L extends string>(spec: MetricSpec<L>, value: number, labels: LabelsOf<L>): void {
    const metric = metricOf.get(spec.name);
    if (metric === undefined || this.#observations.length >= MAX_OBSERVATIONS) return;
    if (this.#isKnown(`${spec.name}\0${Object.values(labels).join('\0')}`))
      this.#observations.push({ kind: 'observe', metric, value, labels });
  }

  /** Counts messages with entries in the same way as Alertmanager. */
  countMessages(
    direction: 'Sent' | 'Received',
    kind: 'update' | 'full_state',
    messages: readonly Uint8Array[],
  ): void {
    const labels = { msg_type: kind };
    const bytes = messages.reduce((sum, { length }) => sum + length, 0);
    this.add(clusterMetrics[`messages${direction}`], messages.length, labels);
    this.add(clusterMetrics[`messages${direction}Size`], bytes, labels);
  }

  /** Returns what has changed since the last flush. */
  flush(): readonly MetricSample[] {
    const samples = [...this.#sums.values()].map(({ sample, value }) => ({ ...sample, value }));
    const all = [...samples, ...this.#observations];
    this.#sums.clear();
    this.#observations = [];
    return all;
  }

  #slot(
    kind: 'add' | 'set',
    spec: MetricSpec,
    labels: Readonly<Record<string, string>>,
  ): { value: number } | undefined {
    const id = `${spec.name}\0${Object.values(labels).join('\0')}`;
    const kept = this.#sums.get(id);
    if (kept !== undefined) return kept;
    const metric = metricOf.get(spec.name);
    if (metric === undefined || !this.#isKnown(id)) return undefined;
    const slot = { sample: { kind, metric, value: 0, labels }, value: 0 };
    this.#sums.set(id, slot);
    return slot;
  }

  #isKnown(id: string): boolean {
    if (this.#known.has(id)) return true;
    if (this.#known.size >= MAX_LABEL_SETS) return false;
    this.#known.add(id);
    return true;
  }
}
