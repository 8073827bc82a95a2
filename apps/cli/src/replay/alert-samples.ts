/**
 * @module cli/replay/alert-samples
 *
 * Finds episodes in the series `ALERTS{alertstate="firing"}`, which has a sample for each evaluation.
 *
 * The samples alone are not enough. A gap may be a flap, or an evaluation that failed, or a restart of Prometheus. An
 * alert that fires at every second evaluation looks like a rule with twice the interval. Prometheus does write a stale
 * marker when it resolves an alert, but its queries return none. They only make a series disappear from the result
 * of an expression, so the caller also reports when that happened.
 *
 * An episode therefore ends where the Alertmanager saw it end:
 *
 *  - at a stale marker;
 *  - without one, when the last alert that Prometheus sent has timed out. A shorter gap continues the episode;
 *  - at the first missing sample, if markers cannot be seen: the server stores none, or the interval is so long that
 *    the series disappears between any two evaluations. A series that has ended and never had a marker may have been
 *    backfilled, so its gaps are ends, too.
 *
 * Evenly spaced samples are kept as one run, so memory grows with the episodes and not with the samples.
 */
import type { RecordedEpisode } from '@tocsin/alertmanager-features';
import { append, type WallMs } from '@tocsin/kernel';
import type { Fingerprint, LabelSet } from '@tocsin/model';

/** A series without a marker disappears this long after its last sample. */
const LOOKBACK_MS = 5 * 60_000;
/** An alert is valid for this many intervals or resend delays, whichever is longer. */
const VALIDITY_FACTOR = 4;
const RESEND_DELAY_MS = 60_000;
const DEFAULT_INTERVAL_MS = 60_000;
/** Samples that are further apart say nothing about the interval. */
const INTERVAL_MAX_MS = 3_600_000;
/** The share by which the distances in a run may differ. */
const JITTER = 0.1;

export interface SampledSeries {
  /** Without `__name__` and `alertstate`. */
  readonly labels: LabelSet;
  /** In ascending order. */
  readonly times: readonly WallMs[];
}

/** The part of the series that one pair of queries returned. */
export interface AlertSlice {
  readonly samples: readonly SampledSeries[];
  /** The times at which a series was absent, although it had been present within the last `stepMs`. */
  readonly disappearances: readonly SampledSeries[];
  readonly stepMs: number;
}

interface Run {
  readonly first: WallMs;
  last: WallMs;
  count: number;
  /** The stale marker that follows the run lies between these times. */
  marker?: { readonly after: WallMs; readonly by: WallMs };
}

interface Series {
  readonly labels: LabelSet;
  readonly runs: Run[];
}

export class AlertSamples {
  readonly #series = new Map<Fingerprint, Series>();
  #hasMarkers = false;

  /** Whether any stale marker was seen. */
  get hasMarkers(): boolean {
    return this.#hasMarkers;
  }

  /** Slices must be added oldest first. They may overlap. */
  add({ disappearances, samples, stepMs }: AlertSlice): void {
    const events = new Map<Series, { readonly at: WallMs; readonly isSample: boolean }[]>();
    for (const list of [samples, disappearances])
      for (const { labels, times } of list) {
        const series = this.#series.get(labels.fingerprint) ?? { labels, runs: [] };
        this.#series.set(labels.fingerprint, series);
        for (const at of times) append(events, series, { at, isSample: list === samples });
      }
    for (const [{ runs }, list] of events)
      for (const { at, isSample } of list.toSorted((a, b) => a.at - b.at)) {
        const run = runs.at(-1);
        if (run !== undefined && at <= run.last) continue;
        if (isSample) addSample(runs, at);
        else if (run !== undefined && at - run.last < LOOKBACK_MS) {
          run.marker ??= { after: at - stepMs, by: at };
          this.#hasMarkers = true;
        }
      }
  }

  /** Episodes that have not ended by `to` have no end. They are in no particular order. */
  episodes(to: WallMs): {
    readonly episodes: readonly RecordedEpisode[];
    /** The names of the alerts that have short gaps and no marker, although other series have markers. */
    readonly doubtful: ReadonlySet<string>;
  } {
    const doubtful = new Set<string>();
    const runsByRule = new Map<string | undefined, Run[]>();
    for (const { labels, runs } of this.#series.values())
      for (const run of runs) append(runsByRule, labels.get('alertname'), run);
    const intervals = new Map([...runsByRule].map(([name, runs]) => [name, usualDistance(runs, 1)]));
    const episodes = [...this.#series.values()].flatMap((series) => {
      // Rules with the same name may be in groups with different intervals.
      const intervalMs =
        usualDistance(series.runs, 2) ?? intervals.get(series.labels.get('alertname')) ?? DEFAULT_INTERVAL_MS;
      const areMarkersSeen = this.#hasMarkers && intervalMs < LOOKBACK_MS * (1 - JITTER);
      const found = episodesOf(series, intervalMs, areMarkersSeen, to);
      if (!areMarkersSeen || series.runs.some(({ marker }) => marker !== undefined)) return found;
      const split = episodesOf(series, intervalMs, false, to);
      if (split.length === found.length) return found;
      doubtful.add(series.labels.get('alertname') ?? '');
      // An alert that always fires, such as a heartbeat, has no marker on any server.
      return found.at(-1)?.endsAt === undefined ? found : split;
    });
    return { episodes, doubtful };
  }
}

const distanceOf = ({ count, first, last }: Run): number => (count < 2 ? 0 : (last - first) / (count - 1));

function addSample(runs: Run[], at: WallMs): void {
  const run = runs.at(-1);
  const isEven =
    run !== undefined &&
    (run.count === 1 || Math.abs(at - run.last - distanceOf(run)) <= JITTER * distanceOf(run));
  if (isEven && run.marker === undefined) {
    run.last = at;
    run.count++;
  } else if (run?.count === 2 && run.marker === undefined && at - run.last < distanceOf(run)) {
    // The first sample stood alone, and the second one began the next run.
    runs.push({ first: run.last, last: at, count: 2 });
    run.last = run.first;
    run.count = 1;
  } else runs.push({ first: at, last: at, count: 1 });
}

/** Returns the most frequent distance between samples, if it occurs at least `countMin` times. */
function usualDistance(runs: readonly Run[], countMin: number): number | undefined {
  const counts = new Map<number, number>();
  for (const run of runs) {
    const distance = Math.round(distanceOf(run) / 100) * 100;
    if (distance > 0 && distance <= INTERVAL_MAX_MS)
      counts.set(distance, (counts.get(distance) ?? 0) + run.count - 1);
  }
  const [usual] = [...counts].toSorted((a, b) => b[1] - a[1] || a[0] - b[0]);
  return usual !== undefined && usual[1] >= countMin ? usual[0] : undefined;
}

function episodesOf(
  { labels, runs }: Series,
  intervalMs: number,
  areMarkersSeen: boolean,
  to: WallMs,
): readonly RecordedEpisode[] {
  const validMs = VALIDITY_FACTOR * Math.max(intervalMs, RESEND_DELAY_MS);
  const gapMaxMs = areMarkersSeen ? validMs : 1.5 * intervalMs;
  const parts = runs.flatMap((run) => (distanceOf(run) > gapMaxMs ? singleSamples(run) : [run]));
  const episodes: RecordedEpisode[] = [];
  let startsAt: WallMs | undefined;
  for (const [index, { first, last, marker }] of parts.entries()) {
    startsAt ??= first;
    const next = parts[index + 1]?.first ?? to;
    if (marker === undefined && next - last <= gapMaxMs) continue;
    const withoutMarker = last + (areMarkersSeen ? validMs : intervalMs);
    const endsAt = marker === undefined ? withoutMarker : timeOf(marker, last + intervalMs);
    episodes.push({ labels, startsAt, endsAt: Math.min(endsAt, next) });
    startsAt = undefined;
  }
  return startsAt === undefined ? episodes : [...episodes, { labels, startsAt }];
}

/** The marker was written by the next evaluation, unless that was skipped or has failed. */
const timeOf = ({ after, by }: NonNullable<Run['marker']>, nextEvaluation: WallMs): WallMs =>
  nextEvaluation > after && nextEvaluation <= by ? nextEvaluation : by;

const singleSamples = (run: Run): readonly Run[] =>
  Array.from({ length: run.count }, (_, index) => {
    const at = Math.round(run.first + index * distanceOf(run));
    const sample = { first: at, last: at, count: 1 };
    return index === run.count - 1 ? { ...run, ...sample } : sample;
  });

/** Each divides the ones before it, so that slices with different steps leave no time uncovered. */
const STEPS_MS = [10_000, 5_000, 1_000, 500, 100];

/**
 * Returns the step at which to look for disappearances. It is at most half the usual distance of samples, which is
 * twice the interval if an alert fires at every second evaluation.
 */
export function disappearanceStepMs(samples: readonly SampledSeries[]): number {
  let shortest = Infinity;
  for (const { times } of samples) {
    const distances = times.slice(1).map((at, index) => at - (times[index] ?? at));
    shortest = Math.min(shortest, distances.toSorted((a, b) => a - b)[distances.length >> 1] ?? Infinity);
  }
  return STEPS_MS.find((stepMs) => stepMs <= (shortest / 2) * (1 + JITTER / 10)) ?? 100;
}
