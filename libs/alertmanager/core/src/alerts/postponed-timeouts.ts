/**
 * @module alertmanager-core/alerts/postponed-timeouts
 *
 * An alert times out when its sender stops repeating it. But a missing repeat proves nothing if it may be waiting in a
 * socket of this process, or if the scheduler says that it is behind. People would be notified that a problem is over
 * just because a machine is overloaded.
 *
 * So while repeats may be late, an alert that is about to time out is replaced by a copy that ends 15 minutes later.
 * Groups, inhibitions and the API all see that copy. Any message about the alert replaces it. When repeats are on time
 * again and none has come, the alert gets its stated end back.
 *
 * With cells, repeats also count as late while senders may reach only another cell (`Hosting.mayMissRepeats`).
 *
 * The alerts of a single sender are kept in the same way while that sender has an outage (`Senders`), but for up to an
 * hour. Nobody knows whether they are still true, so they stop inhibiting others after the first 15 minutes.
 *
 * Invariants
 *  - Ends that a sender has stated, and the timeouts of heartbeats, are never postponed.
 *  - An alert that has timed out stays that way, whatever is learned about its sender later.
 *  - A postponed end is neither stored nor passed to other replicas; they get `statedOf(alert)`. A replica that lacks
 *    the alert also learns for how long repeats may still be late, and postpones the timeout itself.
 *  - `check` is called before each decision, because a timer that is due runs before input is read.
 *
 * Why: docs/design/time.md
 */
import type { MonoMs, Seams, WallMs } from '@tocsin/kernel';
import { addMs, msOf, type Alert, type LabelSet } from '@tocsin/model';
import { CLOCK_TOLERANCE_MS } from './alert-set.ts';
import { isEndedBySender } from './replicated-alert.ts';
import { alertmanagerMetrics as metrics } from '../metrics/metrics.ts';
import { RECOVERY_MAX_MS } from './recovery.ts';
import { OUTAGE_MAX_MS, outageSince, type Senders } from './senders.ts';

export const POSTPONED_MAX_MS: number = 15 * 60_000;
/** `check` is called at least this often. */
export const CHECK_MS = 1_000;
/** A scheduler repeats its report every few seconds, but it may be too busy for that. */
const SCHEDULER_REPORT_MS = 2 * 60_000;
/** Prometheus repeats an alert within 2 minutes. */
const NEXT_REPEAT_MS = 150_000;
/** Alerts are postponed this long before their end, so that they need not be searched before every decision. */
const LOOK_AHEAD_MS = 2 * CHECK_MS;

const postponements = new WeakMap<Alert, { readonly stated: Alert; readonly at: WallMs }>();

/** Returns the alert with the end that its sender gave it. That is the same object unless its timeout is postponed. */
export const statedOf = (alert: Alert): Alert => postponements.get(alert)?.stated ?? alert;
export const isPostponed = (alert: Alert): boolean => postponements.has(alert);
export const postponedAt = (alert: Alert): WallMs | undefined => postponements.get(alert)?.at;

interface Deps<Kept> extends Seams {
  readonly senders: Senders;
  readonly all: () => Iterable<Kept>;
  /** Whether the end of the alert must stay as it is, for example because it is a heartbeat. */
  readonly isExempt: (labels: LabelSet) => boolean;
  /** Whether senders may be repeating their alerts to another cluster. */
  readonly mayMissRepeats?: () => boolean;
  /** Whether the cluster warns about pauses of this process, so that their effects need no second warning. */
  readonly isClustered?: boolean;
  /** See `Recovery`. */
  readonly recoveryMs: () => number;
  readonly replace: (kept: Kept, alert: Alert) => void;
}

export class PostponedTimeouts<Kept extends { readonly alert: Alert }> {
  readonly #deps: Deps<Kept>;
  #checkedAt: MonoMs | undefined;
  #schedulerBehindUntil: MonoMs = -Infinity;
  #peerBehindUntil: MonoMs = -Infinity;
  #elsewhereUntil: MonoMs = -Infinity;
  /** Since when repeats may be late; undefined while they are on time. Earlier ends are real. */
  #since: WallMs | undefined;
  #searchedAt: MonoMs = -Infinity;
  /** The same time by the wall clock. An alert that had ended by then is over. */
  #decidedUntil: WallMs;
  #hasPostponed = false;
  #isLogged = false;
  readonly #confirmedEnds = new WeakSet<Alert>();

  constructor(deps: Deps<Kept>) {
    this.#deps = deps;
    this.#decidedUntil = deps.clock.wall();
    deps.meter.add(metrics.timeoutsPostponed, 0, {});
    // The first check follows the restore, which may take long.
    this.#noteMissedRepeats();
  }

  #noteMissedRepeats(): void {
    const { clock, mayMissRepeats } = this.#deps;
    if (mayMissRepeats?.() === true) this.#elsewhereUntil = clock.mono() + NEXT_REPEAT_MS;
  }

  /** Grows with the recent delays of this process, and is 0 if it has had enough CPU time for a while. */
  get recoveryMs(): number {
    return this.#deps.recoveryMs();
  }

  /** For how much longer repeats may be late, in whole milliseconds; 0 if they are on time. */
  get lateForMs(): number {
    const until = Math.max(this.#schedulerBehindUntil, this.#peerBehindUntil, this.#elsewhereUntil);
    return Math.ceil(Math.max(this.recoveryMs, until - this.#deps.clock.mono()));
  }

  onSchedulerBehind(): void {
    this.#schedulerBehindUntil = this.#deps.clock.mono() + SCHEDULER_REPORT_MS;
    this.check();
  }

  /** Postpones the timeouts that are near if repeats may be late, and ends the postponement otherwise. */
  check(): void {
    const { clock } = this.#deps;
    const now = clock.mono();
    const sinceCheckMs = now - (this.#checkedAt ?? now);
    this.#checkedAt = now;
    this.#noteMissedRepeats();
    this.#deps.senders.noteWaiting();
    const wasLate = this.#since !== undefined;
    this.#since = this.lateForMs > 0 ? (this.#since ?? clock.wall() - sinceCheckMs) : undefined;
    if (this.#since === undefined) this.#isLogged = false;
    if (now - this.#searchedAt >= CHECK_MS || wasLate !== (this.#since !== undefined)) this.#search();
  }

  /** Returns the version to hold of an alert that is not postponed. */
  apply(alert: Alert, now: WallMs): Alert {
    return this.#versionOf(alert, now, false);
  }

  /** Like `apply`, for an alert from a peer that has postponed it and expects late repeats for `lateForMs`. */
  adopt(alert: Alert, now: WallMs, lateForMs: number): Alert {
    const until = this.#deps.clock.mono() + Math.min(lateForMs, RECOVERY_MAX_MS);
    this.#peerBehindUntil = Math.max(this.#peerBehindUntil, until);
    this.#since ??= now;
    return this.#versionOf(alert, now, true);
  }

  /**
   * Returns `alert` itself unless its postponement begins, ends or gets another cause.
   *
   * @param isFiring It has not timed out yet, even if its stated end has passed.
   */
  #versionOf(alert: Alert, now: WallMs, isFiring: boolean): Alert {
    const stated = statedOf(alert);
    const end = msOf(stated.endsAt);
    if (end > now + LOOK_AHEAD_MS) return stated;
    const sender = isFiring || end > this.#decidedUntil ? this.#deps.senders.of(stated, now) : undefined;
    const outage = sender === undefined ? Infinity : outageSince(sender, now);
    const isKept = end > outage - CLOCK_TOLERANCE_MS && now < end + OUTAGE_MAX_MS;
    const isLate =
      this.#since !== undefined && (isFiring || end > this.#since) && now < end + POSTPONED_MAX_MS;
    if ((!isKept && !isLate) || isEndedBySender(stated) || this.#confirmedEnds.has(stated)) return stated;
    if (alert !== stated && isKept === (alert.inhibitsUntil !== undefined)) return alert;
    if (this.#deps.isExempt(stated.labels)) return stated;
    const postponed = {
      ...stated,
      endsAt: addMs(stated.endsAt, isKept ? OUTAGE_MAX_MS : POSTPONED_MAX_MS),
      // It is marked as a timeout, so that anything that its sender says next takes precedence.
      isTimeout: true,
      ...(isKept && { inhibitsUntil: outage + POSTPONED_MAX_MS }),
    };
    postponements.set(postponed, { stated, at: postponedAt(alert) ?? now });
    if (alert === stated) this.#deps.meter.add(metrics.timeoutsPostponed, 1, {});
    this.#hasPostponed = true;
    return postponed;
  }

  /** Keeps this version of an alert from being postponed, because people were notified of its end. */
  confirmEnd(alert: Alert): void {
    this.#confirmedEnds.add(alert);
  }

  #search(): void {
    const { all, clock, replace, senders } = this.#deps;
    const now = clock.wall();
    this.#searchedAt = clock.mono();
    const soon = now + LOOK_AHEAD_MS + CLOCK_TOLERANCE_MS;
    const isNeeded =
      this.#hasPostponed ||
      this.#since !== undefined ||
      senders.all(now).some((each) => outageSince(each, now) < soon);
    this.#hasPostponed = false;
    let overdue = 0;
    for (const kept of isNeeded ? all() : []) {
      const next = this.#versionOf(kept.alert, now, isPostponed(kept.alert));
      if (next !== kept.alert) replace(kept, next);
      if (!isPostponed(next)) continue;
      this.#hasPostponed = true;
      if (next.inhibitsUntil === undefined && msOf(statedOf(next).endsAt) <= now) overdue++;
    }
    this.#decidedUntil = now;
    if (overdue > 0 && !this.#isLogged && this.lateForMs > 0) this.#log(overdue);
  }

  #log(alerts: number): void {
    const { clock, isClustered, logger } = this.#deps;
    this.#isLogged = true;
    if (clock.mono() < this.#elsewhereUntil)
      return logger.warn(
        'Alerts were not repeated in time, perhaps because their senders reach only another cell; they keep firing for at most 15 minutes. Check that each sender has the addresses of several cells',
        { alerts },
      );
    logger[isClustered === true && this.recoveryMs > 0 ? 'info' : 'warn'](
      'Alerts were not repeated in time; they keep firing for at most 15 minutes. Check the CPU of the service that is behind, and the duration of queries',
      {
        alerts,
        behind: this.recoveryMs > 0 || clock.mono() < this.#peerBehindUntil ? 'alertmanager' : 'scheduler',
      },
    );
  }
}
