/**
 * @module alertmanager-core/silences/silence-change
 *
 * Applies a request of a user to the silences (tests/conformance/spec/alertmanager.md 5.3). The silence is updated in place if
 * that does not change the past. Otherwise a new silence is created and the old one ends.
 *
 * The functions are pure: they return the new versions, which the caller stores, broadcasts and saves. The error
 * texts are those of Alertmanager.
 */
import {
  plainMatcher,
  sameMatcherSets,
  silenceState,
  encodeSilence,
  type MatcherSet,
  type Silence,
  type SilenceMatcher,
} from '@tocsin/contracts';
import { AppError, messageOf, type WallMs } from '@tocsin/kernel';
import {
  addMs,
  checkRegex,
  compareInstants,
  createMatcher,
  goQuote,
  instantOf,
  isValidLabelName,
  isZeroInstant,
  laterOf,
  sharePatternBudget,
  type Instant,
  type LabelSet,
  type Matcher,
  type MatcherMode,
} from '@tocsin/model';
import { isWellFormed } from '@tocsin/wire';
import { checkSilencePolicy, NO_SILENCE_POLICY, type SilencePolicy } from './silence-policy.ts';

/** Compiles a matcher. Throws an error that says what is wrong with its regular expression. */
export type CompileMatcher = (matcher: SilenceMatcher) => Pick<Matcher, 'matches' | 'regex'>;

/** Used everywhere except in tests. */
export const compileMatcher: CompileMatcher = ({ name, type, value }) => createMatcher(name, type, value);

export interface SilenceRequest {
  /** Empty or undefined for a new silence. */
  readonly id?: string | undefined;
  readonly matcherSets: readonly MatcherSet[];
  /** Undefined means now. */
  readonly startsAt?: Instant | undefined;
  readonly endsAt: Instant;
  readonly createdBy: string;
  readonly comment: string;
  readonly annotations: LabelSet;
}

export interface SilenceSettings {
  /** `--data.retention`. */
  readonly retentionMs: number;
  /** Includes expired silences. 0 means no limit. Silences from peers are always accepted. */
  readonly maxSilences: number;
  /** Size limit of the encoded record. 0 means no limit. */
  readonly maxSilenceSizeBytes: number;
  readonly mode: MatcherMode;
  readonly compile: CompileMatcher;
  readonly policy?: SilencePolicy;
}

/** The part of the store that is needed here. */
interface SilenceLookup {
  readonly size: number;
  get(id: string): Silence | undefined;
}

export interface SilenceChange {
  /** ID of the silence that now has the requested content. */
  readonly id: string;
  /** New versions. An old silence that was ended comes first. */
  readonly changed: readonly Silence[];
}

/** Throws AppError `invalid`, `not-found` (`silence not found`) or `limit`. Nothing has changed then. */
export function setSilence(
  state: SilenceLookup,
  request: SilenceRequest,
  now: WallMs,
  newId: () => string,
  settings: SilenceSettings,
): SilenceChange {
  const startsAt =
    request.startsAt === undefined || isZeroInstant(request.startsAt) ? instantOf(now) : request.startsAt;
  const wanted: TimedRequest = { ...request, startsAt };
  checkTimes(wanted, now);
  // The budget is shared as in `Silences`, so that a silence that is accepted here applies everywhere.
  sharePatternBudget(() => checkMatchers(wanted, settings));
  const known = request.id === undefined || request.id === '' ? undefined : state.get(request.id);
  if (known === undefined && request.id !== undefined && request.id !== '')
    throw new AppError('not-found', 'silence not found');
  const isInPlace = known !== undefined && isUpdateInPlace(known, wanted, now);
  // A silence that is older than the policy can still be shortened, or get another comment.
  if (!isInPlace || isLonger(wanted, known))
    checkSilencePolicy(wanted, settings.policy ?? NO_SILENCE_POLICY, now);
  if (isInPlace) {
    const updated = silenceVersion({ ...known, ...contentOf(wanted) }, stampAfter(known, now), settings);
    // A silence that is too large, because it came from a peer or from the store, can still be shortened.
    if (isLonger(wanted, known) || hasMoreText(updated, known)) checkSize(updated, settings);
    return { id: updated.id, changed: [updated] };
  }
  return replace(state, known, wanted, now, newId, settings);
}

/** Ends a silence early. Returns undefined when it has already ended. */
export function expireSilence(
  silence: Silence,
  now: WallMs,
  settings: Pick<SilenceSettings, 'retentionMs'>,
): Silence | undefined {
  const state = silenceState(silence, now);
  if (state === 'expired') return undefined;
  const endsAt = instantOf(now);
  const startsAt = state === 'pending' ? endsAt : silence.startsAt;
  return silenceVersion({ ...silence, startsAt, endsAt }, stampAfter(silence, now), settings);
}

interface TimedRequest extends SilenceRequest {
  readonly startsAt: Instant;
}

type Content = Pick<Silence, 'matcherSets' | 'startsAt' | 'endsAt' | 'createdBy' | 'comment' | 'annotations'>;

const contentOf = (request: TimedRequest): Content => ({
  matcherSets: request.matcherSets.map((set) => set.map(plainMatcher)),
  startsAt: inUtc(request.startsAt),
  endsAt: inUtc(request.endsAt),
  createdBy: request.createdBy,
  comment: request.comment,
  annotations: request.annotations,
});

// Peers do not store a time zone, so no replica shows one.
const inUtc = (instant: Instant): Instant => ({ ...instant, offsetMinutes: 0 });

function checkTimes({ startsAt, endsAt }: TimedRequest, now: WallMs): void {
  if (compareInstants(startsAt, endsAt) >= 0)
    throw AppError.invalid('Failed to create silence: start time must be before end time');
  if (compareInstants(endsAt, instantOf(now)) < 0)
    throw AppError.invalid("Failed to create silence: end time can't be in the past");
}

function checkMatchers({ matcherSets }: TimedRequest, settings: SilenceSettings): void {
  if (matcherSets.length === 0) throw AppError.invalid('invalid silence: at least one matcher set required');
  for (const [index, set] of matcherSets.entries()) {
    if (set.length === 0)
      throw AppError.invalid(`invalid silence: matcher set ${index}: at least one matcher required`);
    let matchesWithoutLabels = true;
    for (const [position, matcher] of set.entries()) {
      const matchesEmpty = checkMatcher(
        matcher,
        `invalid label matcher ${position} in set ${index}`,
        settings,
      );
      matchesWithoutLabels &&= matchesEmpty;
    }
    // Otherwise the silence would hide every alert that lacks the label.
    if (matchesWithoutLabels)
      throw AppError.invalid(
        `invalid silence: matcher set ${index}: at least one matcher must not match the empty string`,
      );
  }
}

/** True when the matcher accepts a missing label. Alertmanager never counts negative matchers here. */
function checkMatcher(matcher: SilenceMatcher, where: string, { mode, compile }: SilenceSettings): boolean {
  if (!isValidLabelName(matcher.name, mode))
    throw AppError.invalid(`invalid silence: ${where}: invalid label name ${goQuote(matcher.name)}`);
  if (!isWellFormed(matcher.value))
    throw AppError.invalid(`invalid silence: ${where}: invalid label value ${goQuote(matcher.value)}`);
  try {
    if (matcher.type === '=~' || matcher.type === '!~') checkRegex(matcher.value);
    const compiled = compile(matcher);
    return (matcher.type === '=' || matcher.type === '=~') && compiled.matches('');
  } catch (error) {
    if (error instanceof AppError && error.code === 'limit')
      throw AppError.invalid(`invalid silence: ${where}: ${error.message}`);
    throw AppError.invalid(
      `invalid silence: ${where}: invalid regular expression ${goQuote(matcher.value)}: ${messageOf(error)}`,
    );
  }
}

function isUpdateInPlace(known: Silence, wanted: TimedRequest, now: WallMs): boolean {
  if (!sameMatcherSets(known.matcherSets, wanted.matcherSets)) return false;
  const state = silenceState(known, now);
  // `checkTimes` has made sure that the new end is not in the past.
  if (state === 'active') return known.startsAt.seconds === wanted.startsAt.seconds;
  return state === 'pending' && compareInstants(wanted.startsAt, instantOf(now)) >= 0;
}

const isLonger = (wanted: TimedRequest, known: Silence): boolean =>
  wanted.startsAt.seconds < known.startsAt.seconds || wanted.endsAt.seconds > known.endsAt.seconds;

/** Anyone who changes a silence becomes its author, so names of a usual length do not count. */
export const hasMoreText = (after: Silence, before: Silence): boolean =>
  textLength(after) > textLength(before);

const NAMES_LENGTH = 256;

function textLength({ annotations, comment, createdBy }: Silence): number {
  let [length, names] = [comment.length, createdBy.length];
  for (const [name, value] of annotations.pairs) {
    if (name === 'onBehalfOf') names += value.length;
    else length += name.length + value.length;
  }
  return length + Math.max(names, NAMES_LENGTH);
}

function replace(
  state: SilenceLookup,
  known: Silence | undefined,
  wanted: TimedRequest,
  now: WallMs,
  newId: () => string,
  settings: SilenceSettings,
): SilenceChange {
  if (settings.maxSilences > 0 && state.size >= settings.maxSilences)
    throw new AppError(
      'limit',
      `exceeded maximum number of silences: ${state.size} (limit: ${settings.maxSilences})`,
    );
  const instant = instantOf(now);
  const startsAt = compareInstants(wanted.startsAt, instant) < 0 ? instant : wanted.startsAt;
  const id = newId();
  const created = silenceVersion(
    { id, ...contentOf({ ...wanted, startsAt }), receiverMatcherSets: [], unknownFields: new Uint8Array(0) },
    instant,
    settings,
  );
  checkSize(created, settings);
  const ended = known === undefined ? undefined : expireSilence(known, now, settings);
  return { id, changed: ended === undefined ? [created] : [ended, created] };
}

/**
 * Creates a version of a silence. One that was ended or shortened still expires no earlier than before;
 * `newestVersion` explains why.
 */
export function silenceVersion(
  content: Omit<Silence, 'updatedAt' | 'expiresAt' | 'bytes'> & Partial<Pick<Silence, 'expiresAt'>>,
  updatedAt: Instant,
  { retentionMs }: Pick<SilenceSettings, 'retentionMs'>,
): Silence {
  const expiresAt = laterOf(addMs(content.endsAt, retentionMs), content.expiresAt);
  const silence = { ...content, updatedAt, expiresAt };
  return { ...silence, bytes: encodeSilence(silence) };
}

// A change by a user must win everywhere, even over a version with a time from a faster clock.
function stampAfter(known: Silence, now: WallMs): Instant {
  const instant = instantOf(now);
  return compareInstants(known.updatedAt, instant) < 0 ? instant : addMs(known.updatedAt, 1e-6);
}

function checkSize(silence: Silence, { maxSilenceSizeBytes: limit }: SilenceSettings): void {
  const size = silence.bytes.length;
  if (limit > 0 && size > limit)
    throw new AppError('limit', `silence exceeded maximum size: ${size} bytes (limit: ${limit} bytes)`);
}
