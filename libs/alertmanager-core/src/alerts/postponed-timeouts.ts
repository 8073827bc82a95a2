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
 * Invariants
 *  - Ends that a sender has stated, and the timeouts of heartbeats, are never postponed.
 *  - A postponed end is neither stored nor passed to other replicas; they get `statedOf(alert)`. A replica that lacks
 *    the alert also learns for how long repeats may still be late, and postpones the timeout itself.
 *  - `check` is called before each decision, because a timer that is due runs before input is read.
 *
 * Why: docs/design/time.md
 */
import { isEndedBySender } from '@tocsin/alerting';
import type { MonoMs, Seams, WallMs } from '@tocsin/kernel';
import { addMs, msOf, type Alert, type LabelSet } from '@tocsin/model';
import { alertmanagerMetrics as metrics } from '../metrics/metrics.ts';
import { RECOVERY_MAX_MS } from './recovery.ts';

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

interface Deps<Held> extends Seams {
  readonly all: () => Iterable<Held>;
  /** Whether the end of the alert must stay as it is, for example because it is a heartbeat. */
  readonly isExempt: (labels: LabelSet) => boolean;
  /** Whether senders may be repeating their alerts to another cluster. */
  readonly mayMissRepeats?: () => boolean;
  /** Whether the cluster warns about pauses of this process, so that their effects need no second warning. */
  readonly isClustered?: boolean;
  /** See `Recovery`. */
  readonly recoveryMs: () => number;
  readonly replace: (held: Held, alert: Alert) => void;
}

export class PostponedTimeouts<Held extends { readonly alert: Alert }> {
  readonly #deps: Deps<Held>;
  #checkedAt: MonoMs | undefined;
  #schedulerBehindUntil: MonoMs = -Infinity;
  #peerBehindUntil: MonoMs = -Infinity;
  #elsewhereUntil: MonoMs = -Infinity;
  /** Since when repeats may be late; undefined while they are on time. Earlier ends are real. */
  #since: WallMs | undefined;
  #searchedAt: MonoMs = -Infinity;
  #isLogged = false;
  readonly #confirmedEnds = new WeakSet<Alert>();

  constructor(deps: Deps<Held>) {
    this.#deps = deps;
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
    if (this.lateForMs > 0) {
      this.#since ??= clock.wall() - sinceCheckMs;
      if (now - this.#searchedAt >= CHECK_MS) this.#search();
    } else if (this.#since !== undefined) {
      this.#since = undefined;
      this.#search();
      this.#searchedAt = -Infinity;
      this.#isLogged = false;
    }
  }

  /** Returns the version to hold of an alert that is not postponed. */
  apply(alert: Alert, now: WallMs): Alert {
    return this.#since === undefined ? alert : this.#postpone(alert, now, this.#since);
  }

  /** Like `apply`, for an alert from a peer that has postponed it and expects late repeats for `lateForMs`. */
  adopt(alert: Alert, now: WallMs, lateForMs: number): Alert {
    const until = this.#deps.clock.mono() + Math.min(lateForMs, RECOVERY_MAX_MS);
    this.#peerBehindUntil = Math.max(this.#peerBehindUntil, until);
    this.#since ??= now;
    return this.#postpone(alert, now, -Infinity);
  }

  #postpone(alert: Alert, now: WallMs, since: WallMs): Alert {
    const end = msOf(alert.endsAt);
    if (end > now + LOOK_AHEAD_MS || end <= since) return alert;
    if (end <= now - POSTPONED_MAX_MS) return alert;
    if (isEndedBySender(alert) || this.#confirmedEnds.has(alert) || this.#deps.isExempt(alert.labels))
      return alert;
    // It is marked as a timeout, so that anything that its sender says next takes precedence.
    const postponed = { ...alert, endsAt: addMs(alert.endsAt, POSTPONED_MAX_MS), isTimeout: true };
    postponements.set(postponed, { stated: alert, at: now });
    this.#deps.meter.add(metrics.timeoutsPostponed, 1, {});
    return postponed;
  }

  /** Keeps this version of an alert from being postponed, because people were notified of its end. */
  confirmEnd(alert: Alert): void {
    this.#confirmedEnds.add(alert);
  }

  #search(): void {
    const { all, clock, replace } = this.#deps;
    const now = clock.wall();
    this.#searchedAt = clock.mono();
    let overdue = 0;
    for (const held of all()) {
      const stated = statedOf(held.alert);
      let next = held.alert;
      if (stated === next) next = this.apply(stated, now);
      else if (this.#since === undefined || this.#confirmedEnds.has(stated)) next = stated;
      else if (msOf(next.endsAt) <= now) next = stated;
      if (next !== stated && msOf(stated.endsAt) <= now) overdue++;
      if (next !== held.alert) replace(held, next);
    }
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
