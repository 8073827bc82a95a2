/**
 * @module alertmanager-core/alerts/pauses
 *
 * While this process does not run, requests wait in its sockets, and the HTTP API does not say when they were sent. A
 * tick that comes late shows such a pause, and so the age that a request may have.
 */
import { runInOrder, type Cancel, type Clock, type MonoMs, type Timers } from '@tocsin/kernel';
import { every } from '../every.ts';

export const TICK_MS = 1_000;
/** A tick that is later than this shows that the process did not get to its input. */
const LATE_TICK_MS = 250;
/** A tick that is later than this shows a pause, during which requests wait in sockets. */
const PAUSE_MS = 1_000;
/** Such requests are read within the length of the pause, and within this time. */
const BACKLOG_MAX_MS = 10_000;
/** A process that keeps pausing may not get to a request for this long after a pause, and for at least this many pauses. */
const STARVED_MS = 90_000;
const STARVED_PAUSES = 3;

/** The tick waits in line with the alerts that were received, so it is late whenever they are. */
export const tickWithIntake = (timers: Timers, tick: () => void): Cancel =>
  every(timers, TICK_MS, () => runInOrder(timers, 'intake', 0, tick));

export class Pauses {
  readonly #clock: Clock;
  readonly #onLate: (lateMs: number) => void;
  /** Undefined before the first tick, since the start of the process is no delay. */
  #tickedAt: MonoMs | undefined;
  /** The pauses whose requests may still be unread, oldest first. */
  readonly #unread: { readonly startedAt: MonoMs; readonly readAt: MonoMs }[] = [];
  #resumedAt: MonoMs = -Infinity;

  /** @param onLate Is called once for each late tick, also if the delay is too short for a pause. */
  constructor(clock: Clock, onLate: (lateMs: number) => void = () => undefined) {
    this.#clock = clock;
    this.#onLate = onLate;
  }

  /** The longest time for which a request that is read now may have waited. It is 0 without a recent pause. */
  get waitedMs(): number {
    const first = this.#unread[0];
    return first === undefined ? 0 : this.#clock.mono() - first.startedAt;
  }

  /** Whether a pause has just ended. A timer that has fired since then may have come before an answer that is waiting. */
  hasJustResumed(): boolean {
    this.check();
    return this.#clock.mono() - this.#resumedAt < LATE_TICK_MS;
  }

  /** To be called by `tickWithIntake`. */
  tick(): void {
    this.check();
    this.#tickedAt = this.#clock.mono();
  }

  /** To be called before the getters, because a request may be read before the late tick. Returns the time since the last tick. */
  check(): number {
    const now = this.#clock.mono();
    const sinceTickMs = now - (this.#tickedAt ?? now);
    const lateMs = sinceTickMs - TICK_MS;
    if (lateMs > LATE_TICK_MS) {
      this.#tickedAt = now;
      if (lateMs > PAUSE_MS) {
        this.#unread.push({ startedAt: now - sinceTickMs, readAt: now + Math.min(lateMs, BACKLOG_MAX_MS) });
        this.#resumedAt = now;
      }
      this.#onLate(lateMs);
    }
    if (this.#unread.length > 0) this.#forget(now);
    return sinceTickMs;
  }

  #forget(now: MonoMs): void {
    const pauses = this.#unread;
    if (pauses.every(({ readAt }) => now > readAt)) {
      pauses.length = 0;
    }
    while (pauses.length > STARVED_PAUSES && now > (pauses[0]?.readAt ?? now) + STARVED_MS) pauses.shift();
  }
}
