/**
 * @module alertmanager-core/silences/silence-versions
 *
 * Decides which of two versions of a silence is valid, and how long it must be remembered.
 *
 * Every member of the cluster keeps the version that was updated last and forgets it when it expires. In
 * Alertmanager a silence expires one retention period after its end. So a silence that was ended early is also
 * forgotten early, while a disconnected replica may still hold the older version that goes on for weeks. When that
 * replica reconnects, it restores the old version everywhere, and the silence mutes again.
 *
 * To prevent this, a newer version never expires before the older one that it replaces. We write ended and
 * shortened silences that way. If another program wrote the newer version, the first replica that knows both
 * versions writes it again with the later expiry. The result is newer by one nanosecond, and every member accepts
 * it like any other change.
 */
import { encodeSilence, silenceState, type Silence } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import { addMs, compareInstants, type Instant } from '@tocsin/model';

/**
 * Enough time for disconnected members, and members with a different clock, to learn that they may forget a
 * silence.
 */
export const RELEASE_MS = 3_600_000;

/** Returns `held` itself when `incoming` changes nothing, for example because both are equally new. */
export function newestVersion(kept: Silence, incoming: Silence, now: WallMs): Silence {
  const isNewer = compareInstants(incoming.updatedAt, kept.updatedAt) > 0;
  const [older, newer] = isNewer ? [kept, incoming] : [incoming, kept];
  if (compareInstants(older.expiresAt, newer.expiresAt) <= 0) return newer;
  return isRelease(older, newer, now) ? newer : rewritten(newer, older.expiresAt);
}

/** Creates the version that makes every member forget a silence that ended long ago. */
export const releasedSilence = (silence: Silence, now: Instant): Silence =>
  rewritten(silence, addMs(now, RELEASE_MS));

// After its end a silence is only changed to release it.
const isRelease = (older: Silence, newer: Silence, now: WallMs): boolean =>
  compareInstants(older.endsAt, newer.endsAt) === 0 && silenceState(older, now) === 'expired';

function rewritten(silence: Silence, expiresAt: Instant): Silence {
  const next = { ...silence, expiresAt, updatedAt: addMs(silence.updatedAt, 1e-6) };
  return { ...next, bytes: encodeSilence(next) };
}
