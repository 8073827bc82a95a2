/**
 * @module alertmanager-core/muting/inhibit-sources
 *
 * Holds the alerts that can inhibit others (sources), grouped by the values of the `equal` labels. Rules with
 * the same source matchers and the same `equal` labels share their sources, so a thousand rules about critical
 * alerts hold each critical alert once.
 */
import { matchesAll } from '@tocsin/alertmanager-config';
import type { WallMs } from '@tocsin/kernel';
import {
  INHIBITS_UNTIL_ANNOTATION,
  isResolvedAt,
  type Alert,
  type Fingerprint,
  type LabelSet,
  type Matcher,
} from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';

/**
 * The alert is replaced in place when it is sent again, so everything that refers to this source sees the
 * latest end.
 */
export interface Source {
  alert: Alert;
  /** Infinity, unless a scheduler holds the alert during an outage of its data source. */
  inhibitsUntil: WallMs;
}

/** Once this is false, only a new version of the alert can make it true again. */
const isCurrentAt = ({ alert, inhibitsUntil }: Source, now: WallMs): boolean =>
  now < inhibitsUntil && !isResolvedAt(alert, now);

/** An alert that may be inhibited. */
export interface Target {
  readonly labels: LabelSet;
  /** It is kept firing for a silent sender, and must not page anybody just because its source is as old as it is. */
  readonly isKept: boolean;
}

export const isInhibitingAt = (source: Source, { isKept }: Target, now: WallMs): boolean =>
  isCurrentAt(source, now) && (isKept || now < (source.alert.inhibitsUntil ?? Infinity));

function inhibitsUntilOf({ annotations }: Alert): WallMs {
  const text = annotations.get(INHIBITS_UNTIL_ANNOTATION);
  const until = text === undefined ? Number.NaN : Date.parse(text);
  return Number.isNaN(until) ? Infinity : until;
}

/** Sources with the same values of the `equal` labels. Each alert is in only one of the two maps. */
interface Combination {
  /** Sources that match only the source matchers. */
  readonly oneSided: Map<Fingerprint, Source>;
  /** Sources that match the target matchers, too. They never inhibit an alert that itself matches both. */
  readonly twoSided: Map<Fingerprint, Source>;
}

type ByStore = Map<SourceStore, Combination>;

/** For one list of `equal` labels: the stores that have sources, for each combination of label values. */
export class EqualLabels {
  readonly #names: readonly string[];
  readonly #byKey = new Map<string, ByStore>();

  constructor(names: readonly string[]) {
    this.#names = names;
  }

  /** The order of the names and duplicates have no meaning, so both are removed. */
  static normalised(names: readonly string[]): readonly string[] {
    return [...new Set(names)].sort(compareUtf8);
  }

  /** Undefined when no store has a source with these values. */
  find(labels: LabelSet): ByStore | undefined {
    return this.#byKey.size === 0 ? undefined : this.#byKey.get(this.#keyOf(labels));
  }

  findOrCreate(labels: LabelSet): ByStore {
    const key = this.#keyOf(labels);
    const found = this.#byKey.get(key) ?? new Map<SourceStore, Combination>();
    this.#byKey.set(key, found);
    return found;
  }

  gc(now: WallMs): void {
    for (const [key, byStore] of this.#byKey) {
      for (const [store, { oneSided, twoSided }] of byStore) {
        dropResolved(oneSided, now);
        dropResolved(twoSided, now);
        if (oneSided.size + twoSided.size === 0) byStore.delete(store);
      }
      if (byStore.size === 0) this.#byKey.delete(key);
    }
  }

  get size(): number {
    let size = 0;
    for (const byStore of this.#byKey.values())
      for (const { oneSided, twoSided } of byStore.values()) size += oneSided.size + twoSided.size;
    return size;
  }

  // The lengths keep ("a", "bc") and ("ab", "c") apart. A missing label counts as the empty string.
  #keyOf(labels: LabelSet): string {
    let key = '';
    for (const name of this.#names) {
      const value = labels.get(name) ?? '';
      key += `${value.length}:${value}`;
    }
    return key;
  }
}

/** The sources shared by all rules with the same source matchers and `equal` labels. */
export class SourceStore {
  readonly sourceMatchers: readonly Matcher[];
  readonly equal: EqualLabels;
  /** Undefined when no alert can match both selectors. */
  readonly #targetMatchers: readonly Matcher[] | undefined;

  constructor(
    sourceMatchers: readonly Matcher[],
    equal: EqualLabels,
    targetMatchers: readonly Matcher[] | undefined,
  ) {
    this.sourceMatchers = sourceMatchers;
    this.equal = equal;
    this.#targetMatchers = targetMatchers;
  }

  /** The caller has checked that the alert matches the source matchers. */
  observe(alert: Alert): 'new' | 'known' {
    const byStore = this.equal.findOrCreate(alert.labels);
    let combination = byStore.get(this);
    if (combination === undefined)
      byStore.set(this, (combination = { oneSided: new Map(), twoSided: new Map() }));
    const isTarget = this.#targetMatchers !== undefined && matchesAll(this.#targetMatchers, alert.labels);
    const sources = isTarget ? combination.twoSided : combination.oneSided;
    const known = sources.get(alert.labels.fingerprint);
    const inhibitsUntil = inhibitsUntilOf(alert);
    if (known === undefined) {
      sources.set(alert.labels.fingerprint, { alert, inhibitsUntil });
      return 'new';
    }
    known.alert = alert;
    known.inhibitsUntil = inhibitsUntil;
    return 'known';
  }

  /** Returns a source that is firing at `now` and may inhibit this target. */
  firing({ oneSided, twoSided }: Combination, target: Target, now: WallMs): Source | undefined {
    const found = firstFiring(oneSided, target, now);
    if (found !== undefined || twoSided.size === 0) return found;
    // Without this rule, two alerts that are both source and target would inhibit each other, and one would
    // inhibit itself.
    return matchesAll(this.sourceMatchers, target.labels) ? undefined : firstFiring(twoSided, target, now);
  }
}

/** True when no alert can match both selectors, because one requires a label value that the other rejects. */
export const areDisjoint = (left: readonly Matcher[], right: readonly Matcher[]): boolean =>
  contradicts(left, right) || contradicts(right, left);

const contradicts = (requiring: readonly Matcher[], other: readonly Matcher[]): boolean =>
  requiring.some(
    ({ type, name, value }) =>
      type === '=' && other.some((matcher) => matcher.name === name && !matcher.matches(value)),
  );

// Resolved sources are removed when they are found, so that a storm of resolved alerts is searched only once.
// An alert that fires again is observed again.
function firstFiring(sources: Map<Fingerprint, Source>, target: Target, now: WallMs): Source | undefined {
  for (const [fingerprint, source] of sources) {
    if (isInhibitingAt(source, target, now)) return source;
    if (!isCurrentAt(source, now)) sources.delete(fingerprint);
  }
  return undefined;
}

function dropResolved(sources: Map<Fingerprint, Source>, now: WallMs): void {
  for (const [fingerprint, source] of sources) if (!isCurrentAt(source, now)) sources.delete(fingerprint);
}
