/**
 * @module alertmanager-core/silences/silences
 *
 * Holds the silences of a tenant and decides which of them mute an alert (tests/conformance/spec/alertmanager.md 5.4).
 *
 * Matching every silence against every alert would be too slow. So an index finds the few silences that can match,
 * and the matches of each alert are cached. A counter (`#version`) grows with every silence that gets new
 * matchers. An alert that was checked before is only matched against silences with a greater version. A change of
 * the times keeps the version, since the state of a silence is checked each time.
 *
 * Only silences that have not ended are in the index. Ended ones are kept so that peers learn of the end. If one
 * becomes active again, because a peer changed its end or the clock was set back, it gets a new version, since
 * alerts were checked without it in the meantime.
 *
 * One retention period after its end, a silence is no longer listed or counted. It may still be remembered, so
 * that no older version of it returns (see `silence-versions.ts`).
 */
import {
  bytesOfSilence,
  sameMatcherSets,
  silenceState,
  type MatcherSet,
  type Silence,
  type SilenceState,
} from '@tocsin/contracts';
import { AppError, type WallMs } from '@tocsin/kernel';
import { compareInstants, instantOf, matchingWork, type Fingerprint, type LabelSet } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import { EndedSilences } from './ended-silences.ts';
import { MatcherIndex } from '../muting/matcher-index.ts';
import { anySetMatches, SharedMatchers, withoutSets, type CompiledSets } from './shared-matchers.ts';
import type { CompileMatcher } from './silence-change.ts';
import { listSilences, type SilenceQuery } from './silence-listing.ts';
import { newestVersion } from './silence-versions.ts';

/** Alerts with cached matches. When the cache is full, it is cleared and fills again. */
const SILENCE_CACHE_MAX_ALERTS = 1_000_000;
/** Beyond this number, new silences from peers are rejected and counted. */
const SILENCES_MAX = 200_000;
/** Up to this many new silences are tried one by one. For more than that the index is faster. */
const FEW_VERSIONS = 16;
/** Ended silences leave the index after this time, and the index is cleaned no more often than this. */
const SWEEP_MS = 10_000;

/**
 * Matching work that all silences together may cause for one alert, in the units of regex-cost.ts. It takes about
 * a millisecond. Unused work is saved up to `SAVED_WORK`, for bursts of thousands of alerts and silences.
 */
const WORK_PER_ALERT = 20_000;
const SAVED_WORK = 5_000_000;
/** Work that `matching` may need. */
const WORK_PER_QUESTION = 2_000_000;
/** Work that is available again after an expensive silence was found. */
const WORK_AFTER_FINDING = 500_000;
/** Ordinary patterns need 5 to 50 per alert. A silence below this value is never considered too expensive. */
const EXPENSIVE_WORK = 1_000;

/**
 * Total cost of compiling the patterns of all silences, about two seconds after a restart. Beyond it, silences
 * that cost more than `MODEST_COST` do not apply. Ordinary ones cost up to 3,000.
 */
const ALL_COMPILE_COST = 40_000_000;
const MODEST_COST = 10_000;

/**
 * When a matcher set could not be compiled: while a single silence was added, or while the saved state was loaded.
 */
type CompileStage = 'index' | 'load_snapshot';

/** Counters since the start of the process. */
interface SilenceCounts {
  /** Number of lists, and of alerts for which at least one silence was checked. */
  readonly queries: number;
  /** Silences that these queries looked at. */
  readonly scanned: number;
  /** Silences that these queries could skip. */
  readonly skipped: number;
  /** Matcher sets that could not be compiled. Such a set silences nothing. */
  readonly compileErrors: Readonly<Record<CompileStage, number>>;
}

interface Stored {
  silence: Silence;
  /** Value of the version counter when the silence got its matchers. */
  readonly version: number;
  readonly compiled: CompiledSets;
  /** Number of alerts that the silence was matched against. `work` is what that cost. */
  tried: number;
  work: number;
}
interface CachedMatches {
  readonly version: number;
  readonly matching: readonly Stored[];
}

/** Mutable, and used by a single tenant. */
export class Silences {
  readonly #byId = new Map<string, Stored>();
  /** None of these silences is in `#byId`. */
  readonly #ended = new EndedSilences();
  readonly #lastHidAt = new Map<string, WallMs>();
  readonly #retentionMs: number;
  readonly #index = new MatcherIndex<Stored>();
  /** The last `FEW_VERSIONS` silences that were added to the index, oldest first. */
  readonly #recent: Stored[] = [];
  readonly #matchers: SharedMatchers;
  /** Silences whose patterns need too much work. None of them is in the index. */
  readonly #cache = new Map<Fingerprint, CachedMatches>();
  /** Shared by the cache entries of all alerts that no silence matches at the current version. */
  #noMatches: CachedMatches = { version: 0, matching: [] };
  #version = 0;
  #workLeft = SAVED_WORK;
  #compileCost = 0;
  /** Silences that end at this time or earlier are not in the index. */
  #endedBefore: WallMs = -Infinity;
  /** No silence in the index ends before this time. */
  #firstEnd: WallMs = Infinity;
  #memoryBytes = 0;
  #refused = 0;
  readonly #counts = { queries: 0, scanned: 0, skipped: 0 };
  readonly #compileErrors = { index: 0, load_snapshot: 0 };

  /** `retentionMs`: how long a silence is listed after its end. By default until it expires. */
  constructor(compile: CompileMatcher, retentionMs: number = Infinity) {
    this.#matchers = new SharedMatchers(compile);
    this.#retentionMs = retentionMs;
  }

  get size(): number {
    return this.#byId.size;
  }

  /** Silences that have not ended. */
  get matcherIndexSize(): number {
    return this.#index.size;
  }

  /** Every silence has a version. */
  get versionIndexSize(): number {
    return this.#byId.size;
  }

  /** The sum of `bytesOfSilence` for all listed silences. */
  get memoryBytes(): number {
    return this.#memoryBytes;
  }

  get totals(): SilenceCounts {
    return { ...this.#counts, compileErrors: { ...this.#compileErrors } };
  }

  /** Number of silences from peers that were rejected at the limit. */
  get refused(): number {
    return this.#refused;
  }

  get(id: string): Silence | undefined {
    return this.#byId.get(id)?.silence;
  }

  /** Unlike `get`, this includes ended silences that are no longer listed. */
  isKnown(id: string): boolean {
    return this.#byId.has(id) || this.#ended.get(id) !== undefined;
  }

  /** Records that these silences have kept an alert out of a notification. */
  noteHiding(ids: readonly string[], now: WallMs): void {
    for (const id of ids) this.#lastHidAt.set(id, now);
  }

  /** Returns undefined if the silence has hidden nothing since this process started. */
  lastHidAt(id: string): WallMs | undefined {
    return this.#lastHidAt.get(id);
  }

  /** Returns why a stored silence does not apply: its patterns need too much work. Undefined when it applies. */
  unappliedReason(id: string): string | undefined {
    return this.#byId.get(id)?.compiled.unappliedReason;
  }

  /** Returns why a silence with these matchers would not apply. Undefined when it would. */
  unappliedReasonFor(matcherSets: readonly MatcherSet[]): string | undefined {
    const compiled = this.#compileWithinBudget(matcherSets, 0);
    this.#matchers.release(matcherSets, compiled);
    return compiled.unappliedReason;
  }

  *entries(): Generator<Silence> {
    for (const { silence } of this.#byId.values()) yield silence;
  }

  /** Unlike `entries`, this includes ended silences that are no longer listed. */
  *versions(): Generator<Silence> {
    yield* this.entries();
    yield* this.#ended.entries();
  }

  /**
   * Adds versions from peers, from the store or from `setSilence`, and returns those that changed something. A
   * returned version that is not in `silences` was created here, so peers do not have it yet.
   */
  merge(silences: Iterable<Silence>, now: WallMs, stage: CompileStage = 'index'): Silence[] {
    const changed: Silence[] = [];
    const instant = instantOf(now);
    for (const incoming of silences) {
      if (compareInstants(incoming.expiresAt, instant) < 0) continue;
      const stored = this.#byId.get(incoming.id);
      const known = stored?.silence ?? this.#ended.get(incoming.id);
      const silence = known === undefined ? incoming : newestVersion(known, incoming, now);
      if (silence === known) continue;
      const isListed = this.#isListed(silence, now);
      if (known === undefined && (isListed ? this.#byId : this.#ended).size >= SILENCES_MAX) {
        this.#refused++;
        continue;
      }
      if (isListed) {
        this.#ended.delete(silence.id);
        this.#put(silence, stored, stage);
      } else {
        if (stored !== undefined) this.#remove(stored);
        this.#ended.set(silence, instant);
      }
      changed.push(silence);
    }
    return changed;
  }

  /**
   * Removes silences from the lists one retention period after their end, and forgets those that have expired.
   * When there are too many, some are forgotten early. Their new versions are returned and must be broadcast and
   * stored.
   */
  gc(now: WallMs): Silence[] {
    const instant = instantOf(now);
    for (const stored of this.#byId.values()) {
      if (this.#isListed(stored.silence, now)) continue;
      this.#remove(stored);
      this.#ended.set(stored.silence, instant);
    }
    return this.#ended.gc(instant);
  }

  /** IDs of the silences that match and are active at `now`, sorted. */
  mutedBy(labels: LabelSet, fingerprint: Fingerprint, now: WallMs): readonly string[] {
    if (this.#byId.size === 0) return NONE;
    this.#sweep(now);
    const matching = this.#matching(labels, fingerprint);
    if (matching.length === 0) return NONE;
    const active = matching.filter(
      (each) => this.#isCurrent(each) && silenceState(each.silence, now) === 'active',
    );
    return active.map(({ silence }) => silence.id).sort(compareUtf8);
  }

  /**
   * Returns the active and pending silences that match, and perhaps some that have just ended. Unlike `mutedBy`, it
   * changes nothing, so the labels may be invented. Throws AppError `limit` if they need too much work.
   */
  matching(labels: LabelSet): Silence[] {
    const workMax = matchingWork() + WORK_PER_QUESTION;
    return [...new Set(this.#index.candidates(labels))].flatMap(({ compiled, silence }) => {
      if (matchingWork() > workMax)
        throw new AppError(
          'limit',
          'matching these labels against the silences needs too much work; use shorter ones',
        );
      return anySetMatches(compiled.sets, labels) ? silence : [];
    });
  }

  /** Must be called when an alert no longer exists, to free its part of the cache. */
  forget(fingerprint: Fingerprint): void {
    this.#cache.delete(fingerprint);
  }

  /** Sorted as in `listSilences`. */
  query(query: SilenceQuery, now: WallMs): Silence[] {
    this.#count(this.#byId.size);
    return listSilences(this.entries(), query, now);
  }

  counts(now: WallMs): Record<SilenceState, number> {
    const counts = { pending: 0, active: 0, expired: 0 };
    for (const silence of this.entries()) counts[silenceState(silence, now)]++;
    return counts;
  }

  #isListed({ endsAt, expiresAt }: Silence, now: WallMs): boolean {
    return compareInstants(expiresAt, instantOf(now)) > 0 && endsAt.seconds * 1000 + this.#retentionMs > now;
  }

  #isCurrent(stored: Stored): boolean {
    return this.#byId.get(stored.silence.id) === stored;
  }

  #count(scanned: number): void {
    this.#counts.queries++;
    this.#counts.scanned += scanned;
    this.#counts.skipped += Math.max(0, this.#byId.size - scanned);
  }

  #charge(silence: Silence, sign: 1 | -1): void {
    this.#memoryBytes += sign * bytesOfSilence(silence);
  }

  #put(silence: Silence, stored: Stored | undefined, stage: CompileStage): void {
    this.#charge(silence, 1);
    if (stored === undefined) {
      this.#store(silence, this.#compiled(silence, stage, 0));
      return;
    }
    const isSame = sameMatcherSets(stored.silence.matcherSets, silence.matcherSets);
    if (isSame && this.#isIndexed(stored) && !this.#hasEnded(silence)) {
      this.#charge(stored.silence, -1);
      stored.silence = silence;
      this.#firstEnd = Math.min(this.#firstEnd, endOf(silence));
      return;
    }
    // The new matchers are compiled before the old ones are released, so that common ones are kept.
    const compiled = this.#compiled(silence, isSame ? undefined : stage, stored.compiled.cost);
    this.#drop(stored);
    this.#store(silence, compiled);
  }

  #store(silence: Silence, compiled: CompiledSets): void {
    const fresh: Stored = { silence, version: ++this.#version, compiled, tried: 0, work: 0 };
    this.#noMatches = { version: this.#version, matching: [] };
    this.#byId.set(silence.id, fresh);
    this.#compileCost += compiled.cost;
    if (this.#hasEnded(silence) || compiled.unappliedReason !== undefined) return;
    this.#firstEnd = Math.min(this.#firstEnd, endOf(silence));
    this.#index.add(fresh, silence.matcherSets);
    this.#recent.push(fresh);
    if (this.#recent.length > FEW_VERSIONS) this.#recent.shift();
  }

  #remove(stored: Stored): void {
    this.#byId.delete(stored.silence.id);
    this.#lastHidAt.delete(stored.silence.id);
    this.#drop(stored);
  }

  #drop(stored: Stored): void {
    this.#charge(stored.silence, -1);
    this.#index.delete(stored);
    this.#compileCost -= stored.compiled.cost;
    this.#matchers.release(stored.silence.matcherSets, stored.compiled);
  }

  #isIndexed(stored: Stored): boolean {
    return this.#index.has(stored);
  }

  #hasEnded(silence: Silence): boolean {
    return endOf(silence) <= this.#endedBefore;
  }

  // Removes silences that ended a while ago from the index. If the clock was set back, adds those that have not
  // ended yet.
  #sweep(now: WallMs): void {
    const before = now - SWEEP_MS;
    if (now < this.#endedBefore) {
      const ended = this.#endedBefore;
      this.#endedBefore = before;
      for (const stored of [...this.#byId.values()]) {
        const end = endOf(stored.silence);
        if (end <= before || end > ended) continue;
        this.#compileCost -= stored.compiled.cost;
        this.#store(stored.silence, stored.compiled);
      }
    }
    if (before < this.#firstEnd || before < this.#endedBefore + SWEEP_MS) return;
    this.#endedBefore = before;
    this.#firstEnd = Infinity;
    for (const stored of this.#byId.values()) {
      const end = endOf(stored.silence);
      if (end <= before) this.#index.delete(stored);
      else this.#firstEnd = Math.min(this.#firstEnd, end);
    }
  }

  #compiled({ matcherSets }: Silence, stage: CompileStage | undefined, freed: number): CompiledSets {
    const compiled = this.#compileWithinBudget(matcherSets, freed);
    if (stage !== undefined) this.#compileErrors[stage] += compiled.invalid;
    return compiled;
  }

  /** `freed` is the cost of the matchers that are replaced. */
  #compileWithinBudget(matcherSets: readonly MatcherSet[], freed: number): CompiledSets {
    const compiled = this.#matchers.acquire(matcherSets);
    const { cost } = compiled;
    if (cost <= MODEST_COST || this.#compileCost - freed + cost <= ALL_COMPILE_COST) return compiled;
    this.#matchers.release(matcherSets, compiled);
    return withoutSets(
      'the regular expressions of all silences together need too much work; expire some, or use simpler ones',
    );
  }

  // Returns matching silences in any state, since a pending one will become active and a peer can change the end
  // of one.
  #matching(labels: LabelSet, fingerprint: Fingerprint): readonly Stored[] {
    const cached = this.#cache.get(fingerprint);
    if (cached?.version === this.#version) {
      if (cached.matching.length > 0) this.#count(cached.matching.length);
      return cached.matching;
    }
    const since = cached?.version ?? 0;
    const before = cached?.matching ?? [];
    // A silence with new matchers is a new `Stored`. The old one no longer counts.
    const matching = before.filter((each) => this.#isCurrent(each));
    const fresh = this.#newerThan(since, labels);
    this.#workLeft = Math.min(SAVED_WORK, this.#workLeft + WORK_PER_ALERT);
    for (const stored of fresh) {
      const isNew = stored.version > since && !matching.includes(stored);
      if (isNew && this.#isMatch(stored, labels)) matching.push(stored);
    }
    this.#count(before.length + fresh.length);
    if (this.#cache.size >= SILENCE_CACHE_MAX_ALERTS) this.#cache.clear();
    const found = matching.length === 0 ? this.#noMatches : { version: this.#version, matching };
    this.#cache.set(fingerprint, found);
    return found.matching;
  }

  #isMatch(stored: Stored, labels: LabelSet): boolean {
    // An earlier iteration may have removed it as too expensive.
    if (!this.#isCurrent(stored)) return false;
    const before = matchingWork();
    const isMatch = anySetMatches(stored.compiled.sets, labels);
    const work = matchingWork() - before;
    stored.tried++;
    stored.work += work;
    this.#workLeft -= work;
    if (this.#workLeft < 0) this.#stopMostExpensive();
    return isMatch;
  }

  // A pattern such as `[^z]*[0-7][^z]{45}` is small, but for alerts with random names it takes a hundred times
  // longer than others. This only shows when it is used.
  #stopMostExpensive(): void {
    this.#workLeft = WORK_AFTER_FINDING;
    let worst: Stored | undefined;
    for (const stored of this.#byId.values())
      if (averageWork(stored) > (worst === undefined ? EXPENSIVE_WORK : averageWork(worst))) worst = stored;
    if (worst === undefined) return;
    this.#drop(worst);
    this.#store(
      worst.silence,
      withoutSets('its regular expressions need too much work for the alerts in memory; use simpler ones'),
    );
    this.#charge(worst.silence, 1);
  }

  // Returns silences with a version after `since` that may match: the last few, or the candidates of the index.
  #newerThan(since: number, labels: LabelSet): readonly Stored[] {
    if (this.#version - since > FEW_VERSIONS) return this.#index.candidates(labels);
    return this.#recent.filter((each) => each.version > since && this.#isIndexed(each));
  }
}

const averageWork = ({ work, tried }: Stored): number => work / Math.max(1, tried);

/** First whole millisecond at which the silence is expired. */
const endOf = ({ endsAt }: Silence): WallMs => endsAt.seconds * 1000 + Math.ceil(endsAt.nanos / 1e6);

const NONE: readonly string[] = [];
