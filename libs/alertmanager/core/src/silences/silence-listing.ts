/** Filters and sorts silences for lists. */
import {
  sameMatcher,
  silenceState,
  type Silence,
  type SilenceMatcher,
  type SilenceState,
} from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import { compareInstants } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';

export interface SilenceQuery {
  /** One matcher set of the silence must contain all of these, with the same names, operators and values. */
  readonly filter?: readonly SilenceMatcher[];
  /** By default, silences in any state are listed. */
  readonly states?: ReadonlySet<SilenceState>;
}

/**
 * Sorts active silences first (soonest end first), then pending ones (soonest start first), then expired ones
 * (latest end first).
 */
export function listSilences(
  silences: Iterable<Silence>,
  { filter = [], states }: SilenceQuery,
  now: WallMs,
): Silence[] {
  const found: (readonly [SilenceState, Silence])[] = [];
  for (const silence of silences) {
    const state = silenceState(silence, now);
    if (states !== undefined && !states.has(state)) continue;
    if (hasMatchers(silence, filter)) found.push([state, silence]);
  }
  return found.sort(compareForListing).map(([, silence]) => silence);
}

const hasMatchers = (silence: Silence, wanted: readonly SilenceMatcher[]): boolean =>
  wanted.length === 0 ||
  silence.matcherSets.some((set) =>
    wanted.every((each) => set.some((matcher) => sameMatcher(matcher, each))),
  );

const RANK: Readonly<Record<SilenceState, number>> = { active: 0, pending: 1, expired: 2 };

function compareForListing(
  [state, left]: readonly [SilenceState, Silence],
  [otherState, right]: readonly [SilenceState, Silence],
): number {
  if (state !== otherState) return RANK[state] - RANK[otherState];
  const byTime =
    state === 'active'
      ? compareInstants(left.endsAt, right.endsAt)
      : state === 'pending'
        ? compareInstants(left.startsAt, right.startsAt)
        : compareInstants(right.endsAt, left.endsAt);
  return byTime || compareUtf8(left.id, right.id);
}
