/**
 * @module alertmanager-core/muting/inhibit
 *
 * Decides which alerts are muted because another alert is firing (tests/conformance/spec/alertmanager.md 5.1). Alertmanager
 * since 0.30 keeps only the source with the latest end for each combination of equal labels. We keep all of
 * them: when one source resolves early, another one that still fires keeps inhibiting.
 *
 * Silences, routes and time intervals play no part here: a silenced source still inhibits.
 *
 * The cost does not grow with the number of rules. An index finds the rules whose matchers can match an alert,
 * rules with equal selectors share their sources, and each answer is cached. Time alone can only end an
 * inhibition, never start one. So a cached answer is valid until a new source appears (`#version`) or the
 * source that it names stops inhibiting.
 */
import { matchesAll, type InhibitRule } from '@tocsin/alertmanager-config';
import type { WallMs } from '@tocsin/kernel';
import type { Alert, Fingerprint, LabelSet, Matcher } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import {
  areDisjoint,
  EqualLabels,
  isInhibitingAt,
  SourceStore,
  type Source,
  type Target,
} from './inhibit-sources.ts';
import { MatcherIndex } from './matcher-index.ts';

/** Alerts with a cached answer. When the cache is full, it is cleared and fills again. */
const INHIBIT_CACHE_MAX_ALERTS = 1_000_000;

interface Inhibition {
  /** One of the firing sources; there may be more. */
  readonly by: Fingerprint;
  /** Name of the rule, or `inhibit_rules[<index>]` if it has none. */
  readonly rule: string;
}

/**
 * Mutable, and used by a single tenant. Every stored alert must be passed to `observe` before any alert is
 * dispatched.
 */
export class Inhibitor {
  readonly #equals = new Map<string, EqualLabels>();
  readonly #stores = new MatcherIndex<SourceStore>();
  readonly #targets = new MatcherIndex<TargetRules>();
  readonly #cache = new Map<Fingerprint, CachedAnswer>();
  readonly #kept = new Set<Fingerprint>();
  /** Incremented when an alert that was not muted may now be muted. */
  #version = 0;

  constructor(rules: readonly InhibitRule[]) {
    const stores = new Map<string, SourceStore>();
    const targets = new Map<string, TargetRules>();
    for (const [index, rule] of rules.entries()) {
      const { sourceMatchers, targetMatchers } = rule;
      const names = EqualLabels.normalised(rule.equal);
      const equal = getOrCreate(this.#equals, textKey(names), () => new EqualLabels(names));
      const target = areDisjoint(sourceMatchers, targetMatchers) ? undefined : targetMatchers;
      const parts = [textKey(names), selectorKey(sourceMatchers), ...(target ? [selectorKey(target)] : [])];
      const storeKey = textKey(parts);
      const store = getOrCreate(stores, storeKey, () => new SourceStore(sourceMatchers, equal, target));
      const targetKey = textKey([textKey(names), selectorKey(targetMatchers)]);
      const name = rule.name === '' ? `inhibit_rules[${index}]` : rule.name;
      getOrCreate(targets, targetKey, () => new TargetRules(targetMatchers, equal)).add({
        index,
        name,
        store,
      });
    }
    for (const store of stores.values()) this.#stores.add(store, [store.sourceMatchers]);
    for (const target of targets.values()) this.#targets.add(target, [target.matchers]);
  }

  observe(alert: Alert): void {
    const keptBefore = this.#kept.size;
    if (alert.inhibitsUntil !== undefined) this.#kept.add(alert.labels.fingerprint);
    else if (keptBefore > 0) this.#kept.delete(alert.labels.fingerprint);
    if (this.#kept.size !== keptBefore) this.#version++;
    for (const store of this.#stores.candidates(alert.labels)) {
      if (!matchesAll(store.sourceMatchers, alert.labels)) continue;
      // A later end of a known source changes no answer: a source that was found to be resolved has been removed.
      if (store.observe(alert) === 'new') this.#version++;
    }
  }

  /** Returns the first rule with a source that is firing at `now`, or undefined when nothing inhibits the alert. */
  mutes(labels: LabelSet, now: WallMs): Inhibition | undefined {
    if (this.#targets.size === 0) return undefined;
    const known = this.#cache.get(labels.fingerprint);
    const target = { labels, isKept: this.#kept.size > 0 && this.#kept.has(labels.fingerprint) };
    if (known !== undefined && this.#isStillValid(known, target, now)) return known.answer?.inhibition;
    const targets = known?.targets ?? this.#targetsOf(labels);
    const answer = firstRule(targets, target, now);
    if (this.#cache.size >= INHIBIT_CACHE_MAX_ALERTS) this.#cache.clear();
    const cached = targets.length === 0 ? NO_TARGET : { targets, version: this.#version, at: now, answer };
    this.#cache.set(labels.fingerprint, cached);
    return answer?.inhibition;
  }

  /** Whether any rule could inhibit the alert. */
  isTarget(labels: LabelSet): boolean {
    return this.#targetsOf(labels).length > 0;
  }

  /** Removes sources that are resolved at `now`. Once every 15 minutes is enough. */
  gc(now: WallMs): void {
    for (const equal of this.#equals.values()) equal.gc(now);
    // The cache also holds answers for alerts that no longer exist.
    this.#cache.clear();
  }

  /** Changes when an alert that was not inhibited may now be. */
  get version(): number {
    return this.#version;
  }

  /** Number of alerts held as sources. An alert counts once for each source selector that it matches. */
  get size(): number {
    let size = 0;
    for (const equal of this.#equals.values()) size += equal.size;
    return size;
  }

  #isStillValid({ targets, version, at, answer }: CachedAnswer, target: Target, now: WallMs): boolean {
    if (targets.length === 0) return true;
    if (version !== this.#version || now < at) return false;
    return answer === undefined || isInhibitingAt(answer.source, target, now);
  }

  #targetsOf(labels: LabelSet): readonly TargetRules[] {
    return this.#targets
      .candidates(labels)
      .filter(({ matchers }) => matchesAll(matchers, labels))
      .sort((left, right) => left.firstIndex - right.firstIndex);
  }
}

interface CachedAnswer {
  /** Depends only on the labels of the alert, not on the sources. Ordered by first rule. */
  readonly targets: readonly TargetRules[];
  readonly version: number;
  readonly at: WallMs;
  readonly answer: Answer | undefined;
}
const NO_TARGET: CachedAnswer = { targets: [], version: 0, at: 0, answer: undefined };

interface Answer {
  readonly source: Source;
  readonly index: number;
  readonly inhibition: Inhibition;
}

interface Rule {
  readonly index: number;
  readonly name: string;
  readonly store: SourceStore;
}

/** Rules with the same target matchers and the same `equal` labels. */
class TargetRules {
  readonly matchers: readonly Matcher[];
  readonly #equal: EqualLabels;
  /**
   * In the order of the configuration. Each store needs only its first rule, since a rule that repeats another
   * one never decides.
   */
  readonly #rules = new Map<SourceStore, Rule>();
  firstIndex = Infinity;

  constructor(matchers: readonly Matcher[], equal: EqualLabels) {
    this.matchers = matchers;
    this.#equal = equal;
  }

  /** Rules must be added in the order of the configuration. */
  add(rule: Rule): void {
    if (!this.#rules.has(rule.store)) this.#rules.set(rule.store, rule);
    this.firstIndex = Math.min(this.firstIndex, rule.index);
  }

  /** Returns the first rule with an index below `limit` that has a firing source. */
  first(target: Target, now: WallMs, limit: number): Answer | undefined {
    const byStore = this.#equal.find(target.labels);
    if (byStore === undefined) return undefined;
    let best: Answer | undefined;
    const isFewer = byStore.size < this.#rules.size;
    for (const store of (isFewer ? byStore : this.#rules).keys()) {
      const rule = this.#rules.get(store);
      const combination = byStore.get(store);
      if (rule === undefined || combination === undefined || rule.index >= (best?.index ?? limit)) continue;
      const source = store.firing(combination, target, now);
      if (source === undefined) continue;
      best = answerOf(rule, source);
      if (!isFewer) break;
    }
    return best;
  }
}

function answerOf({ index, name }: Rule, source: Source): Answer {
  return { source, index, inhibition: { by: source.alert.labels.fingerprint, rule: name } };
}

function firstRule(targets: readonly TargetRules[], alert: Target, now: WallMs): Answer | undefined {
  let best: Answer | undefined;
  for (const target of targets) {
    const limit = best?.index ?? Infinity;
    if (target.firstIndex >= limit) break;
    best = target.first(alert, now, limit) ?? best;
  }
  return best;
}

function getOrCreate<T>(map: Map<string, T>, key: string, make: () => T): T {
  const value = map.get(key) ?? make();
  map.set(key, value);
  return value;
}

// The lengths keep lists of arbitrary texts apart.
const textKey = (texts: readonly string[]): string => texts.map((text) => `${text.length}:${text}`).join('');
const selectorKey = (matchers: readonly Matcher[]): string =>
  textKey(
    matchers.map(({ name, type, value }) => textKey([type, name, value])).sort((a, b) => compareUtf8(a, b)),
  );
