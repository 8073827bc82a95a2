/** The rules that operators set against silences that hide too much, or for too long. */
import { AppError, type WallMs } from '@tocsin/kernel';
import { createMatcher, msOf } from '@tocsin/model';
import { formatDuration } from '@tocsin/settings';
import { formatMatcherSets, type MatcherSet, type Silence } from './silence.ts';

/** A value of 0 turns a rule off. */
export interface SilencePolicy {
  /** It counts from the start of a silence, or from now if the silence is active. */
  readonly maxDurationMs: number;
  readonly minMatchers: number;
}

export const NO_SILENCE_POLICY: SilencePolicy = { maxDurationMs: 0, minMatchers: 0 };

/** Clients compute the end with their own clock, which may be ahead. */
const CLOCK_TOLERANCE_MS = 5_000;
/** A matcher that accepts this value accepts nearly any. */
const UNLIKELY_VALUE = '\u{e000}';

/** Throws AppError `invalid`. The matchers must be valid. */
export function checkSilencePolicy(
  { matcherSets, startsAt, endsAt }: Pick<Silence, 'matcherSets' | 'startsAt' | 'endsAt'>,
  { maxDurationMs, minMatchers }: SilencePolicy,
  now: WallMs,
): void {
  const durationMs = msOf(endsAt) - Math.max(msOf(startsAt), now);
  if (maxDurationMs > 0 && durationMs > maxDurationMs + CLOCK_TOLERANCE_MS)
    throw AppError.invalid(
      `the silence would last ${formatDuration(Math.ceil(durationMs / 60_000) * 60_000)}, but --silences.max-duration allows ${formatDuration(maxDurationMs)}; choose an earlier end time`,
    );
  const broad = minMatchers === 0 ? undefined : matcherSets.find((set) => narrowedLabels(set) < minMatchers);
  if (broad !== undefined)
    throw AppError.invalid(
      `--silences.min-matchers requires matchers that name values of ${minMatchers} labels, but ${formatMatcherSets([broad])} has ${narrowedLabels(broad)}; add a matcher`,
    );
}

/** Matchers such as `job=~".+"` and `job!="a"` do not count, and neither does a second one for the same label. */
function narrowedLabels(set: MatcherSet): number {
  const narrow = set.filter(
    ({ name, type, value }) => value !== '' && !createMatcher(name, type, value).matches(UNLIKELY_VALUE),
  );
  return new Set(narrow.map(({ name }) => name)).size;
}
