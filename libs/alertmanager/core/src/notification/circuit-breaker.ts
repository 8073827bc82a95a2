/**
 * @module alertmanager-core/notification/circuit-breaker
 *
 * Decides whether a request may be sent to a destination now. It combines a circuit breaker, the rate limit of
 * the receiver and a limit for open requests. All of them only guess the state of a service that we do not run,
 * so every restriction ends by itself:
 *
 *   several attempts in a row failed      one probe at a time, at least every 5 seconds
 *   it answered with `Retry-After`        nothing until then
 *   attempts stay unanswered              each holds its slot for 10 seconds, then another one may start
 *
 * Each answer adds a slot and each failure halves their number, so that a destination that recovers is not
 * flooded with everything that has been waiting for it.
 *
 * Invariant: without open requests, `Retry-After` or a rate limit, an attempt may start within 5 seconds.
 */
import type { RateLimit } from '@tocsin/alertmanager-config';
import { backOffMs, type MonoMs } from '@tocsin/kernel';

/** Open requests to one destination. */
export const SLOTS_MAX = 64;
/** Open requests to a destination that answers too slowly. */
export const SLOTS_WHEN_SLOW = 8;
/** An attempt that gets no answer for this long gives its slot to another one. */
export const SLOT_TAKEN_MS = 10_000;
/** Failures in a row after which a destination counts as unreachable. */
export const FAILURES_UNTIL_OPEN = 5;
const PROBE_FIRST_MS = 500;
export const PROBE_MAX_MS = 5_000;
/**
 * A destination may use at most a quarter of the remaining capacity of the receivers, so that others get their
 * share.
 */
const SHARE_OF_CAPACITY = 1 / 4;

export type ObstacleReason =
  /** Several attempts in a row failed. Single probes find out when it works again. */
  | 'unreachable'
  /** It answered with `Retry-After`. */
  | 'paused'
  /** The `rate_limit` of the receiver is reached. */
  | 'rate-limit'
  /** All slots are taken. */
  | 'busy';

export interface Obstacle {
  readonly reason: ObstacleReason;
  /** Ask again at this time, or as soon as an attempt has ended. */
  readonly until: MonoMs;
}

/** One open request. */
export interface Slot {
  readonly since: MonoMs;
}

export class CircuitBreaker {
  readonly #rate: RateLimit | undefined;
  /** In the order in which they were taken. */
  readonly #taken = new Set<Slot>();
  #slotsMax = SLOTS_MAX;
  #failures = 0;
  #probe: Slot | undefined;
  #probeAt: MonoMs = -Infinity;
  #failedProbes = 0;
  #pausedUntil: MonoMs = -Infinity;
  #tokens: number;
  #tokensAt: MonoMs = -Infinity;

  constructor(rate?: RateLimit) {
    this.#rate = rate;
    this.#tokens = rate?.count ?? 0;
  }

  get isOpen(): boolean {
    return this.#failures >= FAILURES_UNTIL_OPEN;
  }

  get pausedUntil(): MonoMs {
    return this.#pausedUntil;
  }

  /** Returns why no attempt may start now. `capacity` is how many more requests the receivers accept in total. */
  obstacle(now: MonoMs, capacity: number): Obstacle | undefined {
    if (now < this.#pausedUntil) return { reason: 'paused', until: this.#pausedUntil };
    if (this.isOpen) {
      const until = Math.max(
        this.#probeAt,
        this.#probe === undefined ? -Infinity : this.#probe.since + PROBE_MAX_MS,
      );
      if (now < until) return { reason: 'unreachable', until };
    }
    const tokenAt = this.#tokenAt(now);
    if (now < tokenAt) return { reason: 'rate-limit', until: tokenAt };
    if (this.isOpen) return undefined;
    this.#forgetUnanswered(now);
    const [oldest] = this.#taken;
    const slots = Math.min(this.#slotsMax, Math.floor(capacity * SHARE_OF_CAPACITY));
    return oldest === undefined || this.#taken.size < slots
      ? undefined
      : { reason: 'busy', until: oldest.since + SLOT_TAKEN_MS };
  }

  /** Starts an attempt. Call it only when there is no obstacle. */
  enter(now: MonoMs): Slot {
    const slot: Slot = { since: now };
    this.#taken.add(slot);
    if (this.isOpen) this.#probe = slot;
    if (this.#rate !== undefined) {
      this.#tokens = this.#tokensNow(this.#rate, now) - 1;
      this.#tokensAt = now;
    }
    return slot;
  }

  /** The request is sent now. The time that a replica needs until then says nothing about the destination. */
  sending(slot: Slot, now: MonoMs): Slot {
    if (!this.#taken.delete(slot)) return slot;
    const renewed: Slot = { since: now };
    this.#taken.add(renewed);
    if (this.#probe === slot) this.#probe = renewed;
    return renewed;
  }

  /** Ends an attempt that says nothing about the destination, for example because nothing was sent. */
  leave(slot: Slot): void {
    this.#taken.delete(slot);
    if (this.#probe === slot) this.#probe = undefined;
  }

  /** The destination answered: it accepted the notification or rejected it for good. */
  answered(slot: Slot, now: MonoMs): void {
    this.leave(slot);
    this.#failures = 0;
    this.#failedProbes = 0;
    if (now - slot.since < SLOT_TAKEN_MS) this.#slotsMax = Math.min(SLOTS_MAX, this.#slotsMax + 1);
  }

  /** The attempt failed and may be retried. */
  failed(slot: Slot, now: MonoMs): void {
    const wasProbe = this.#probe === slot;
    this.leave(slot);
    this.#failures++;
    this.#slotsMax = Math.max(1, this.#slotsMax >> 1);
    if (!wasProbe && this.#failures !== FAILURES_UNTIL_OPEN) return;
    this.#probeAt = now + backOffMs(this.#failedProbes++, PROBE_FIRST_MS, PROBE_MAX_MS);
  }

  /** Extends the pause, but never shortens it. */
  pause(until: MonoMs): void {
    this.#pausedUntil = Math.max(this.#pausedUntil, until);
  }

  #forgetUnanswered(now: MonoMs): void {
    for (const slot of this.#taken) {
      if (now < slot.since + SLOT_TAKEN_MS) return;
      this.#taken.delete(slot);
      this.#slotsMax = Math.min(this.#slotsMax, SLOTS_WHEN_SLOW);
    }
  }

  #tokenAt(now: MonoMs): MonoMs {
    if (this.#rate === undefined) return -Infinity;
    const missing = 1 - this.#tokensNow(this.#rate, now);
    return missing <= 0 ? now : now + Math.ceil((missing * this.#rate.perMs) / this.#rate.count);
  }

  #tokensNow({ count, perMs }: RateLimit, now: MonoMs): number {
    if (this.#tokensAt === -Infinity) return count;
    return Math.min(count, this.#tokens + ((now - this.#tokensAt) * count) / perMs);
  }
}
