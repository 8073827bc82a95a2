/**
 * The series of a rule test: those that the test describes, and those that its rules record.
 *
 * Prometheus evaluates all rules at one time before it goes on to the next. We may evaluate a rule at all times
 * before the next rule begins, so the store can contain samples that the rule must not see yet. `view` hides them.
 */
import type { WallMs } from '@tocsin/kernel';
import type { LabelSet } from '@tocsin/model';
import type { Sample } from '@tocsin/scheduler-evaluation';
import type { WrittenSample } from '../sources/remote-write.ts';
import type { InputPoint, InputSeries } from './input-series.ts';
import type { ReadQuery } from './remote-read.ts';

/** A rule, by its position in the order of evaluation, and the time at which it is evaluated. */
interface EvaluationPoint {
  readonly slot: WallMs;
  readonly rule: number;
}

interface StoredPoint extends InputPoint {
  /** Undefined for the series of the test itself. */
  readonly written: EvaluationPoint | undefined;
}

interface StoredSeries {
  readonly labels: LabelSet;
  readonly points: StoredPoint[];
  isSorted: boolean;
}

/** A sample stays valid for this long, like in Prometheus. */
const LOOKBACK_MS = 300_000;

export class SeriesStore {
  /** By metric name, then by all labels. */
  readonly #metrics = new Map<string, Map<string, StoredSeries>>();
  readonly #names = new Set<string>();
  /** The evaluation that reads and writes at the moment. If undefined, all samples are visible. */
  view: EvaluationPoint | undefined;
  /** Recorded samples belong to this evaluation. */
  writer: EvaluationPoint = { slot: 0, rule: 0 };

  /** If a series is given twice, the last one counts, as in promtool. */
  constructor(series: readonly InputSeries[] = []) {
    for (const { labels, points } of series) {
      const stored = this.#seriesOf(labels);
      stored.points.length = 0;
      for (const { at, value } of points) stored.points.push({ at, value, written: undefined });
    }
  }

  /** The names of all metrics. */
  get names(): ReadonlySet<string> {
    return this.#names;
  }

  write(samples: readonly WrittenSample[], at: WallMs): void {
    for (const { labels, value } of samples) {
      const series = this.#seriesOf(labels);
      const last = series.points.at(-1);
      if (last !== undefined && last.at >= at) series.isSorted = false;
      series.points.push({ at, value, written: this.writer });
    }
  }

  read({ from, matchers, to }: ReadQuery): readonly InputSeries[] {
    const name = matchers.find((matcher) => matcher.name === '__name__' && matcher.type === '=')?.value;
    const metrics = name === undefined ? [...this.#metrics.values()] : [this.#metrics.get(name) ?? new Map()];
    const found: InputSeries[] = [];
    for (const metric of metrics as readonly ReadonlyMap<string, StoredSeries>[]) {
      for (const series of metric.values()) {
        if (!matchers.every((matcher) => matcher.matches(series.labels.get(matcher.name) ?? ''))) continue;
        const points: InputPoint[] = [];
        const all = this.#pointsOf(series);
        for (let index = firstFrom(all, from); index < all.length; index++) {
          const point = all[index];
          if (point === undefined || point.at > to) break;
          if (this.#isVisible(point)) points.push(point);
        }
        if (points.length > 0) found.push({ labels: series.labels, points });
      }
    }
    return found;
  }

  /** The value of every series at this time. */
  samplesAt(at: WallMs): readonly Sample[] {
    return this.read({ from: at - LOOKBACK_MS + 1, to: at, matchers: [] }).flatMap(({ labels, points }) => {
      const value = points.at(-1)?.value;
      return value === undefined || value === 'stale' ? [] : [{ labels, value }];
    });
  }

  #isVisible({ at, written }: StoredPoint): boolean {
    if (this.view === undefined) return true;
    const { rule, slot } = this.view;
    if (written === undefined) return at <= slot;
    return written.slot < slot || (written.slot === slot && written.rule < rule);
  }

  /** If several rules record the same series, the first sample of each time counts, as in Prometheus. */
  #pointsOf(series: StoredSeries): readonly StoredPoint[] {
    const { points } = series;
    if (!series.isSorted) {
      points.sort((a, b) => a.at - b.at || (a.written?.rule ?? -1) - (b.written?.rule ?? -1));
      let kept = 0;
      for (const point of points) if (point.at !== points[kept - 1]?.at) points[kept++] = point;
      points.length = kept;
      series.isSorted = true;
    }
    return points;
  }

  #seriesOf(labels: LabelSet): StoredSeries {
    const name = labels.get('__name__') ?? '';
    let metric = this.#metrics.get(name);
    if (metric === undefined) {
      this.#metrics.set(name, (metric = new Map<string, StoredSeries>()));
      this.#names.add(name);
    }
    let series = metric.get(labels.json);
    if (series === undefined) metric.set(labels.json, (series = { labels, points: [], isSorted: true }));
    return series;
  }
}

/** Index of the first point that is not older than `from`. */
function firstFrom(points: readonly InputPoint[], from: WallMs): number {
  let [low, high] = [0, points.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((points[middle]?.at ?? 0) < from) low = middle + 1;
    else high = middle;
  }
  return low;
}
