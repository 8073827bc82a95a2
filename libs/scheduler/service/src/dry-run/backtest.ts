/** Finds out when a rule would have fired in a period in the past. */
import { AppError } from '@tocsin/kernel';
import type { WallMs } from '@tocsin/kernel';
import type { Fingerprint, LabelSet } from '@tocsin/model';
import type { LoadedGroup, LoadedSource } from '../rules/rule-set.ts';
import { prefetchedSource } from './prefetched-source.ts';
import { DryRun } from './dry-run.ts';
import type { DryRunDeps } from './dry-run.ts';

/** With more evaluations, rules whose data source has no range queries would take hours. */
const EVALUATIONS_MAX = 500_000;

export interface Firing {
  readonly labels: LabelSet;
  /** The state in the terms of the rule's model: `firing`, `Alerting`, `NoData`, `Error`. */
  readonly state: string;
  readonly from: WallMs;
  /** Undefined if it was still firing at the end. */
  readonly to: WallMs | undefined;
}

export interface BacktestedRule {
  readonly name: string;
  readonly group: string;
  /** Sorted by start. */
  readonly firings: readonly Firing[];
}

/**
 * Evaluates the group at each interval between `from` and `to`. Rejects with AppError if a query or a rule
 * fails, or if the period is too long.
 */
export async function backtest(
  group: LoadedGroup,
  span: { readonly from: WallMs; readonly to: WallMs },
  deps: DryRunDeps,
): Promise<readonly BacktestedRule[]> {
  const { intervalMs } = group.group;
  // Queries use multiples of the interval, because range queries return points at these times.
  const offsetMs = group.kind === 'prometheus' ? group.group.queryOffsetMs : 0;
  const first = Math.ceil((span.from - offsetMs) / intervalMs) * intervalMs + offsetMs;
  const evaluations = Math.floor((span.to - first) / intervalMs) + 1;
  if (evaluations < 1)
    throw AppError.invalid(
      `the time is shorter than the interval of group ${group.group.name}, ${intervalMs / 1000} s`,
    );
  if (evaluations > EVALUATIONS_MAX)
    throw new AppError(
      'limit',
      `group ${group.group.name}: ${evaluations} evaluations, at most ${EVALUATIONS_MAX}; choose a shorter time`,
    );
  const dryRun = new DryRun([withPast(group, span.to)], deps);
  const firings = dryRun.rules.map(() => new Firings());
  for (let nth = 0; nth < evaluations; nth++) {
    const at = first + nth * intervalMs;
    await dryRun.evaluate(at);
    for (const [index, { alerts }] of dryRun.rules.entries()) firings[index]?.note(alerts(), at);
  }
  return dryRun.rules.map(({ loaded, name }, index) => ({
    name,
    group: loaded.group.name,
    firings: firings[index]?.all ?? [],
  }));
}

/** Rejects data sources without historical data, and uses range queries for those that support them. */
function withPast(group: LoadedGroup, end: WallMs): LoadedGroup {
  const sources = group.kind === 'prometheus' ? [group.source] : [...group.sources.values()];
  const page = sources.find(({ config }) => config.type === 'exposition');
  if (page !== undefined)
    throw AppError.invalid(
      `data source ${page.config.name} is a metrics page, which has no historical data for a backtest`,
    );
  if (group.kind !== 'prometheus') return group;
  const source: LoadedSource = {
    ...group.source,
    query: prefetchedSource(group.source.query, group.group.intervalMs, end - group.group.queryOffsetMs),
  };
  return { ...group, source };
}

class Firings {
  readonly all: Firing[] = [];
  /** Positions in `all`. */
  readonly #open = new Map<Fingerprint, number>();

  note(alerts: DryRunAlerts, at: WallMs): void {
    const seen = new Set<Fingerprint>();
    for (const { labels, state } of alerts) {
      if (!isFiring(state)) continue;
      const { fingerprint } = labels;
      seen.add(fingerprint);
      if (!this.#open.has(fingerprint))
        this.#open.set(fingerprint, this.all.push({ labels, state, from: at, to: undefined }) - 1);
    }
    for (const [fingerprint, index] of this.#open) {
      const firing = this.all[index];
      if (seen.has(fingerprint) || firing === undefined) continue;
      this.all[index] = { ...firing, to: at };
      this.#open.delete(fingerprint);
    }
  }
}
type DryRunAlerts = ReturnType<DryRun['rules'][number]['alerts']>;

/** Understands the states of both models. Grafana's may have a reason appended. */
export const isFiring = (state: string): boolean =>
  /^(firing|alerting|recovering|nodata|error)\b/i.test(state);
