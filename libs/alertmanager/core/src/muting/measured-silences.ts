/**
 * The silences of a tenant, with metrics about queries and their duration. Metrics of the index are updated
 * when they are read.
 */
import type { Silence } from '@tocsin/contracts';
import type { Clock, Meter, MetricSpec, WallMs } from '@tocsin/kernel';
import type { Fingerprint, LabelSet } from '@tocsin/model';
import { Silences } from '../silences/silences.ts';
import type { CompileMatcher } from '../silences/silence-change.ts';
import type { SilenceQuery } from '../silences/silence-listing.ts';
import { stateMetrics as metrics } from '../metrics/state-metrics.ts';

/**
 * One in this many queries about a single alert is timed, since reading the clock takes longer. Must be a
 * power of two.
 */
const MEASURED_EACH = 64;

export class MeasuredSilences extends Silences {
  readonly #clock: Clock;
  readonly #meter: Meter;
  #queries = 0;

  constructor(
    compile: CompileMatcher,
    deps: { readonly clock: Clock; readonly meter: Meter; readonly retentionMs: number },
  ) {
    super(compile, deps.retentionMs);
    this.#clock = deps.clock;
    this.#meter = deps.meter;
    const counters = [
      counter(deps.meter, metrics.silencesQueries, {}, () => this.#queries),
      counter(deps.meter, metrics.silencesScanned, {}, () => this.totals.scanned),
      counter(deps.meter, metrics.silencesSkipped, {}, () => this.totals.skipped),
      ...(['index', 'load_snapshot'] as const).map((stage) =>
        counter(deps.meter, metrics.silencesCompileErrors, { stage }, () => this.totals.compileErrors[stage]),
      ),
    ];
    deps.meter.onCollect(() => {
      for (const collect of counters) collect();
      deps.meter.set(metrics.silencesStateSize, this.size, {});
      deps.meter.set(metrics.silencesMatcherIndexSize, this.matcherIndexSize, {});
      deps.meter.set(metrics.silencesVersionIndexSize, this.versionIndexSize, {});
    });
  }

  override mutedBy(labels: LabelSet, fingerprint: Fingerprint, now: WallMs): readonly string[] {
    if ((++this.#queries & (MEASURED_EACH - 1)) !== 0) return super.mutedBy(labels, fingerprint, now);
    return this.#measured(() => super.mutedBy(labels, fingerprint, now));
  }

  override query(query: SilenceQuery, now: WallMs): Silence[] {
    this.#queries++;
    return this.#measured(() => super.query(query, now));
  }

  #measured<T>(ask: () => T): T {
    const startedAt = this.#clock.mono();
    try {
      return ask();
    } catch (error) {
      this.#meter.add(metrics.silencesQueryErrors, 1, {});
      throw error;
    } finally {
      this.#meter.observe(metrics.silencesQueryDuration, (this.#clock.mono() - startedAt) / 1000, {});
    }
  }
}

/** Exports a total that is kept elsewhere as a counter. Each call adds the increase since the last one. */
function counter<L extends string>(
  meter: Meter,
  spec: MetricSpec<L>,
  labels: Readonly<Record<L, string>>,
  total: () => number,
): () => void {
  let reported = 0;
  return () => {
    const now = total();
    if (now > reported) meter.add(spec, now - reported, labels);
    reported = Math.max(reported, now);
  };
}
