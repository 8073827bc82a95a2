import type { WallMs } from '@tocsin/kernel';
import {
  compareInstants,
  formatMatcher,
  instantOf,
  type Instant,
  type LabelSet,
  type Matcher,
} from '@tocsin/model';

/** A matcher as it is stored and gossiped. `Silences` compiles it. */
export type SilenceMatcher = Pick<Matcher, 'name' | 'type' | 'value'>;
/** All matchers of a set must match. */
export type MatcherSet = readonly SilenceMatcher[];

/** Immutable. Every change creates a new version with a later `updatedAt`. */
export interface Silence {
  /** A UUID in lower case. */
  readonly id: string;
  /** An alert is silenced when any of the sets matches it. */
  readonly matcherSets: readonly MatcherSet[];
  readonly startsAt: Instant;
  readonly endsAt: Instant;
  readonly updatedAt: Instant;
  readonly createdBy: string;
  readonly comment: string;
  readonly annotations: LabelSet;
  /** Part of the format since Alertmanager 0.34, which does not use them yet. We only preserve them. */
  readonly receiverMatcherSets: readonly MatcherSet[];
  /** End + retention. Until then peers must know that the silence has ended. */
  readonly expiresAt: Instant;
  /** Encoded fields that this version of Tocsin does not know. */
  readonly unknownFields: Uint8Array;
  /**
   * The encoded record (`MeshSilence`) without its length prefix. A silence from a peer keeps the bytes that were
   * received.
   */
  readonly bytes: Uint8Array;
}

export type SilenceState = 'pending' | 'active' | 'expired';

/**
 * A silence is active from its start until just before its end. Alertmanager, which compares nanoseconds, includes
 * the end itself. Our clock has milliseconds, so when it shows the end, the end has passed.
 */
export function silenceState(silence: Pick<Silence, 'startsAt' | 'endsAt'>, now: WallMs): SilenceState {
  const instant = instantOf(now);
  if (compareInstants(instant, silence.startsAt) < 0) return 'pending';
  return compareInstants(instant, silence.endsAt) < 0 ? 'active' : 'expired';
}

/** Formats each set as `{a="b",c=~"d"}` for logs and errors. */
export const formatMatcherSets = (sets: readonly MatcherSet[]): string =>
  sets
    .map((set) => `{${set.map(({ name, type, value }) => formatMatcher(name, type, value)).join(',')}}`)
    .join(' or ');

/** True for the same matchers in the same order. An update in place requires that. */
export const sameMatcherSets = (left: readonly MatcherSet[], right: readonly MatcherSet[]): boolean =>
  sameItems(left, right, (one, other) => sameItems(one, other, sameMatcher));

const sameItems = <T>(
  left: readonly T[],
  right: readonly T[],
  isSame: (one: T, other: T) => boolean,
): boolean => left.length === right.length && left.every((item, index) => isSame(item, right[index] as T));

/** Compares the text: `a=~"b"` and `a="b"` differ although they match the same values. */
export const sameMatcher = (left: SilenceMatcher, right: SilenceMatcher): boolean =>
  left.name === right.name && left.type === right.type && left.value === right.value;

/** Estimates the memory that a held silence needs. Its texts are also kept encoded, for the store and for peers. */
export const bytesOfSilence = ({ annotations, bytes, matcherSets }: Silence): number =>
  matcherSets.reduce((sum, set) => sum + 400 * set.length, 1_500 + 4 * bytes.length + 100 * annotations.size);

/** Returns a matcher without its compiled parts, so that it can be stored or sent. */
export const plainMatcher = ({ name, type, value }: SilenceMatcher): SilenceMatcher => ({
  name,
  type,
  value,
});
