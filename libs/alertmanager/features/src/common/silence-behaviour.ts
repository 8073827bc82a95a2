/**
 * @module alertmanager-features/common/silence-behaviour
 *
 * Decides when a silence ends or is extended without anybody asking for it.
 *
 * Other members only know silences with an end, so "until resolved" is a silence that ends within 24 hours and is
 * extended again and again. The newest version of a silence wins. If an extension had the current time, a replica
 * that has missed an expiry would undo it. An extension is therefore only nanoseconds newer than the version it
 * extends, and loses against every change by a person. All replicas compute the same extension.
 *
 * People also edit such silences with amtool, which knows nothing of this. Automatic ends are always 13 seconds
 * before a full hour. Any other end was chosen by a person, and makes the silence an ordinary one.
 */
import { silenceVersion } from '@tocsin/alertmanager-core';
import { silenceState, type Silence } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import { addMs, compareInstants, instantOf, msOf } from '@tocsin/model';

const HOUR_MS = 3_600_000;
const AHEAD_MS = 24 * HOUR_MS;
const BEFORE_HOUR_MS = 13_000;

/** "Until resolved" waits this long by default. It is also the minimum, since senders resend only every few minutes. */
export const QUIET_MS: number = 5 * 60_000;

export interface SilenceBehaviour {
  /** The silence ends when no alert has matched it for this long. */
  readonly quietMs?: number;
  /** The silence is extended until it ends for that reason. */
  readonly isUntilResolved?: boolean;
  /** The policy allows no extension beyond this time. */
  readonly latestEnd?: WallMs;
  /** The silence is an occurrence of this recurring silence. */
  readonly recurringId?: string;
}

/** Returns the end that an "until resolved" silence should have at `now`. */
export const rollingEnd = (now: WallMs, { latestEnd = Infinity }: SilenceBehaviour): WallMs =>
  Math.min(Math.floor(now / HOUR_MS) * HOUR_MS + AHEAD_MS - BEFORE_HOUR_MS, latestEnd);

/** Returns what still applies after people may have changed the end. */
export function effectiveBehaviour(silence: Silence, behaviour: SilenceBehaviour): SilenceBehaviour {
  const end = msOf(silence.endsAt);
  const isAutomatic = (end + BEFORE_HOUR_MS) % HOUR_MS === 0 || end === behaviour.latestEnd;
  return behaviour.isUntilResolved !== true || isAutomatic ? behaviour : {};
}

/** Distinguishes a silence that was expired, by any program, from one that has reached its planned end. */
export const wasExpiredEarly = ({ endsAt, updatedAt }: Silence): boolean =>
  compareInstants(endsAt, updatedAt) <= 0;

/** The quiet time also starts again when a person edits the silence. */
export const isQuiet = (
  silence: Silence,
  { quietMs = Infinity }: SilenceBehaviour,
  matchedAt: WallMs,
  now: WallMs,
): boolean => now - Math.max(matchedAt, msOf(silence.startsAt), msOf(silence.updatedAt)) >= quietMs;

/** Returns undefined unless an extension is due. */
export function extendedSilence(
  silence: Silence,
  behaviour: SilenceBehaviour,
  now: WallMs,
  retentionMs: number,
): Silence | undefined {
  if (behaviour.isUntilResolved !== true || silenceState(silence, now) !== 'active') return undefined;
  // The first extension comes at least an hour after a person's change, which is more than clocks differ.
  const end = rollingEnd(now - HOUR_MS, behaviour);
  const hours = Math.ceil((end - msOf(silence.endsAt)) / HOUR_MS);
  if (hours <= 0) return undefined;
  return silenceVersion({ ...silence, endsAt: instantOf(end) }, addMs(silence.updatedAt, hours * 1e-6), {
    retentionMs,
  });
}
