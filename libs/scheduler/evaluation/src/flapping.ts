/**
 * @module scheduler-evaluation/flapping
 *
 * Detects alerts of a rule that start and stop firing again and again. The score of an alert is the number of
 * these changes within the last hour. With a hold-down, a flapping alert keeps firing until its condition has been
 * gone for that long, so people get one notification instead of twenty.
 *
 * The score depends only on the condition. If it depended on the alert itself, a held alert would look calm just
 * because it is held.
 *
 * Alerts that never ended need no memory here.
 */
import { dropOldest, type WallMs } from '@tocsin/kernel';
import type { Fingerprint } from '@tocsin/model';

/** Older changes do not count. The hold-down is added to this time. */
const FLAP_WINDOW_MS: number = 3_600_000;
/** The alert fired, ended and fired again. */
const FLAPPING_SCORE = 3;
/** Maximum number of alerts per rule. Beyond it, the alert that ended first is forgotten. */
const ALERTS_MAX = 10_000;
/** The highest possible score. */
const CHANGES_MAX = 100;

export class Flapping {
  readonly #holdDownMs: number;
  /** When each alert started or stopped firing, oldest first. */
  readonly #changes = new Map<Fingerprint, readonly WallMs[]>();

  /** With 0, alerts are counted but never held. */
  constructor(holdDownMs: number) {
    this.#holdDownMs = holdDownMs;
  }

  /**
   * Must be called after each evaluation. `firedAt` is when the alert started to fire, or undefined if it was not
   * firing. `isFiring` says whether its condition is met now.
   */
  record(fingerprint: Fingerprint, firedAt: WallMs | undefined, isFiring: boolean, now: WallMs): void {
    if ((firedAt !== undefined) === isFiring) return;
    const known = this.#changes.get(fingerprint);
    const began = firedAt === undefined ? undefined : [firedAt];
    const changes = known ?? began;
    if (changes === undefined) return;
    this.#changes.set(fingerprint, [...changes, now].slice(-CHANGES_MAX));
    dropOldest(this.#changes, ALERTS_MAX);
  }

  /** Takes over the data of the same rule from before a reload. */
  copyFrom(before: Flapping): void {
    for (const [fingerprint, changes] of before.#changes) this.#changes.set(fingerprint, changes);
  }

  /**
   * Restores an alert that was firing without its condition when the scheduler stopped. It may have been held, so
   * it stays held.
   */
  restore(fingerprint: Fingerprint, since: WallMs): void {
    if (this.#holdDownMs === 0) return;
    this.#changes.set(
      fingerprint,
      Array.from({ length: FLAPPING_SCORE }, () => since),
    );
  }

  score(fingerprint: Fingerprint, now: WallMs): number {
    const from = now - FLAP_WINDOW_MS - this.#holdDownMs;
    return this.#changes.get(fingerprint)?.filter((at) => at > from).length ?? 0;
  }

  /** How long a flapping alert keeps firing after its condition is gone. 0 if it does not flap. */
  dampedMs(fingerprint: Fingerprint, now: WallMs): number {
    return this.#holdDownMs > 0 && this.score(fingerprint, now) >= FLAPPING_SCORE ? this.#holdDownMs : 0;
  }

  /** Returns the highest score in the rule, and forgets alerts with a score of 0. */
  highestScore(now: WallMs): number {
    let highest = 0;
    for (const fingerprint of this.#changes.keys()) {
      const score = this.score(fingerprint, now);
      if (score === 0) this.#changes.delete(fingerprint);
      highest = Math.max(highest, score);
    }
    return highest;
  }
}
