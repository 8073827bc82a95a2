/**
 * Keeps the alerts of a large group in the order of notifications. A flush reads them several times, and sorting
 * 50,000 alerts takes a tenth of a second. Here each alert is sorted in once, after it has joined.
 */
import type { WallMs } from '@tocsin/kernel';
import type { Alert, Fingerprint, LabelSet } from '@tocsin/model';
import { compareForFlush, flushAlertOf, type FlushAlert } from './group-rules.ts';

/** Smaller groups are sorted whenever they are read, which saves memory. */
export const ORDERED_FROM_SIZE = 4 as const;

interface OrderedGroup {
  readonly alerts: ReadonlyMap<Fingerprint, Alert>;
  readonly order?: FlushOrder | undefined;
}

/** Returns the current alerts of a group, sorted by `compareForFlush`. */
export const alertsInOrder = ({ alerts, order }: OrderedGroup): readonly Alert[] =>
  order?.alerts() ?? [...alerts.values()].sort((left, right) => compareForFlush(left.labels, right.labels));

/** Like `flushSnapshot`, for all alerts of a group. */
export const groupSnapshot = (group: OrderedGroup, now: WallMs): readonly FlushAlert[] =>
  alertsInOrder(group).map((alert) => flushAlertOf(alert, now));

export class FlushOrder {
  readonly #alerts: ReadonlyMap<Fingerprint, Alert>;
  /** Both lists may contain alerts that have left the group. */
  #sorted: readonly LabelSet[] = [];
  readonly #unsorted: LabelSet[];

  /** `alerts` may change later, but `add` must be called for each one that joins. */
  constructor(alerts: ReadonlyMap<Fingerprint, Alert>) {
    this.#alerts = alerts;
    this.#unsorted = Array.from(alerts.values(), ({ labels }) => labels);
  }

  /** The number of alerts that have yet to be sorted in. */
  get unsorted(): number {
    return this.#unsorted.length;
  }

  add(labels: LabelSet): void {
    this.#unsorted.push(labels);
  }

  /** Sorts in at most `count` alerts, so that `alerts` has less to do. */
  sortIn(count: number): void {
    const sorted = this.#sorted;
    const merged: LabelSet[] = [];
    let from = 0;
    for (const labels of this.#unsorted.splice(0, count).sort(compareForFlush)) {
      for (const end = firstAfter(sorted, labels, from); from < end; from++)
        merged.push(sorted[from] as LabelSet);
      // An alert that has left and joined again may still be listed.
      if (merged.at(-1)?.fingerprint !== labels.fingerprint) merged.push(labels);
    }
    this.#sorted = merged.concat(sorted.slice(from));
  }

  alerts(): readonly Alert[] {
    if (this.#unsorted.length > 0) this.sortIn(Infinity);
    const alerts: Alert[] = [];
    for (const { fingerprint } of this.#sorted) {
      const alert = this.#alerts.get(fingerprint);
      if (alert !== undefined) alerts.push(alert);
    }
    if (alerts.length < this.#sorted.length) this.#sorted = alerts.map(({ labels }) => labels);
    return alerts;
  }
}

/** Returns the first index from `from` on whose element comes after `labels`. */
function firstAfter(sorted: readonly LabelSet[], labels: LabelSet, from: number): number {
  let [low, high] = [from, sorted.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (compareForFlush(sorted[middle] as LabelSet, labels) > 0) high = middle;
    else low = middle + 1;
  }
  return low;
}
