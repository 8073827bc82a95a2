/**
 * @module alertmanager-core/notification/suppression-watch
 *
 * With `notify_after_mute`, a group is flushed when a silence or inhibition of a firing alert ends, and people are
 * reminded of it. Such an end has many causes: a silence runs out, is changed or is expired on any replica, and a
 * source is resolved or times out. So the suppressed alerts are checked regularly, with the cached answers that a flush
 * uses. That also puts ends that are close together into one message.
 */
import type { Cancel, Seams, WallMs } from '@tocsin/kernel';
import { isResolvedAt, type Alert, type Fingerprint } from '@tocsin/model';
import { nextSuppressionCheck } from '../muting/mute.ts';
import type { Group } from '../groups/group.ts';

interface Deps extends Pick<Seams, 'clock' | 'timers'> {
  /** Tells whether the alert is silenced or inhibited. */
  readonly isSuppressed: (alert: Alert, now: WallMs) => boolean;
  readonly flush: (group: Group) => void;
}

interface Watched {
  /** These alerts were firing and suppressed at `checkedAt`. */
  suppressed: readonly Fingerprint[];
  checkedAt: WallMs;
  remindSince: WallMs;
}

export class SuppressionWatch {
  readonly #deps: Deps;
  readonly #watched = new WeakMap<Group, Watched>();
  readonly #timers = new Map<Group, Cancel>();
  #isStopped = false;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /**
   * Looks for suppressed alerts. Call this when a flush begins, and for all groups after a restart or a reload.
   * Returns the time before which notifications are to be repeated, or 0. That is the last time at which the alert was
   * seen suppressed, so the reminder of a peer that noticed the end a little earlier counts.
   */
  watch(group: Group): WallMs {
    if (this.#isStopped || group.route.notifyAfterMute !== true || group.flushes === 0) return 0;
    const watched = this.#watched.get(group) ?? { suppressed: [], checkedAt: 0, remindSince: 0 };
    this.#watched.set(group, watched);
    this.#check(group, watched, [...group.alerts.keys()]);
    this.#plan(group, watched);
    return watched.remindSince;
  }

  stop(): void {
    this.#isStopped = true;
    for (const cancel of this.#timers.values()) cancel();
  }

  /** Returns whether an alert that was suppressed fires and no longer is. Then it looks among `next` for those that are. */
  #check(group: Group, watched: Watched, next: readonly Fingerprint[]): boolean {
    const { clock, isSuppressed } = this.#deps;
    const now = clock.wall();
    const isFiring = (fingerprint: Fingerprint, wanted: boolean): boolean => {
      const alert = group.alerts.get(fingerprint);
      return alert !== undefined && !isResolvedAt(alert, now) && isSuppressed(alert, now) === wanted;
    };
    const hasEnded = watched.suppressed.some((each) => isFiring(each, false));
    if (hasEnded) watched.remindSince = watched.checkedAt;
    watched.suppressed = next.filter((each) => isFiring(each, true));
    watched.checkedAt = now;
    return hasEnded;
  }

  #plan(group: Group, watched: Watched): void {
    if (watched.suppressed.length === 0 || this.#timers.has(group)) return;
    const { clock, flush, timers } = this.#deps;
    const now = clock.wall();
    const wake = (): void => {
      this.#timers.delete(group);
      if (this.#check(group, watched, watched.suppressed)) flush(group);
      this.#plan(group, watched);
    };
    this.#timers.set(group, timers.after(Math.ceil(nextSuppressionCheck(group.route, now) - now), wake));
  }
}
