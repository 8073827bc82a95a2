/**
 * @module alertmanager-core/notification/destination
 *
 * The service behind an integration, shared by all groups that use it. Before each attempt, a notification
 * asks for a slot here. It has to wait while the circuit breaker is open, a rate limit is reached, or the
 * receiver has asked for a pause (`circuit-breaker.ts`). What is sent is decided after the
 * wait, based on the state at that time.
 *
 * When the destination is reachable again after an outage, one message may cover many notifications
 * (digest.ts). All replicas have about the same queue, and only one gets the leases. The others must keep waiting
 * while it sends, or they would send the rest one by one between two of its digests.
 *
 * If templates choose the address (addresses.ts), the addresses take turns in the queue. Otherwise the notifications for
 * one mailbox or webhook that keeps failing would use up all attempts, and the others would never get one.
 *
 * Invariant: a waiting notification gets a slot or is refused by the deadline of its flush, or when a digest
 * that is being sent at that time has ended. While the destination accepts other notifications, the deadline
 * is extended, since a new flush would only join the end of the queue.
 */
import type { RateLimit } from '@tocsin/alertmanager-config';
import type { NotifyOutcome } from '@tocsin/contracts';
import {
  AppError,
  backOffMs,
  messageOf,
  type Cancel,
  type Clock,
  type Logger,
  type MonoMs,
  type Random,
  type Timers,
  type WallMs,
} from '@tocsin/kernel';
import { CircuitBreaker, type Obstacle, type Slot } from './circuit-breaker.ts';
import type { FlushContext } from './flush-context.ts';
import { DIGEST_ABOVE, DIGEST_TIMEOUT_MS, type DigestCause } from './digest.ts';
import { sendDigest, type DigestMember, type DigestResult } from './send-digest.ts';

/** Limit for the notifications in one digest. */
export const DIGEST_MEMBERS_MAX = 1_000;
/** Limit for the addresses that a destination remembers. */
export const ADDRESSES_MAX = 1_000;
/** After this many failed digests, the remaining notifications are sent one by one. */
export const DIGEST_TRIES = 3;
export const DIGEST_RETRY_MS = 2_000;
/** This long before the deadline of a flush, it is decided whether to extend it. */
const DEADLINE_MARGIN_MS = 1_000;
/** Limit for the pause that the answer to a digest can ask for. */
const DIGEST_PAUSE_MAX_MS = 600_000;

/** The claims that were open during a skip end within about this time, and say nothing about the new place. */
const SKIP_GAP_MS = 3_000;

export interface DestinationDeps {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly random: Random;
  /** How many more requests the receivers would accept for any destination. */
  readonly capacity: () => number;
}

/** A notification that waits for a slot. */
interface Applicant {
  /** Undefined if it is unknown, or the same for all. */
  readonly address: string | undefined;
  readonly hasTried: boolean;
  readonly flush: Pick<FlushContext, 'deadline' | 'prolong' | 'signal'>;
  /** Called when the destination becomes unreachable or asks for a pause. */
  readonly onOutage: () => void;
  /** Called when a digest starts. Most notifications are never part of one. */
  readonly joinDigest: () => DigestMember;
}

interface Waiting {
  readonly applicant: Applicant;
  /** Adds the notification to the queue until it leaves or its flush ends. */
  readonly join: () => void;
  readonly leave: () => void;
  readonly admit: (slot: Slot | 'covered') => void;
  readonly refuse: (reason: AppError) => void;
}

interface DestinationFailure {
  readonly since: WallMs;
  /** The time of the last failure. */
  readonly at: WallMs;
  /** The last error. */
  readonly error: string;
  /** HTTP status, or 0. */
  readonly statusCode: number;
  /** The destination has answered that it does not accept the notification. */
  readonly isRefusal: boolean;
}

export class Destination {
  readonly #deps: DestinationDeps;
  /** Name for log lines. */
  readonly #name: string;
  readonly #takesDigests: boolean;
  readonly #breaker: CircuitBreaker;
  /** The queue, oldest first. */
  readonly #waiting = new Set<Waiting>();
  /** The addresses that have had their turn in this round. */
  readonly #served = new Set<string>();
  /** When the circuit breaker is checked again if nothing happens before. */
  #checkAt: MonoMs = Infinity;
  #cancelCheck: Cancel = () => undefined;
  /** Start of the current outage or pause. It lasts until all waiting notifications were sent. */
  #outageSince: MonoMs | undefined;
  #isSendingDigest = false;
  /** Number of failed digests in a row. */
  #lostDigests = 0;
  #digestNotBefore: MonoMs = -Infinity;
  /** The fewest notifications that were left to the digests of peers in this outage, and since when. */
  #leftToPeers: { readonly count: number; readonly since: MonoMs } | undefined;
  /** When the destination last accepted a notification, or refused one for good. */
  #answeredAt: MonoMs = -Infinity;
  #skippedAt: MonoMs = -Infinity;
  /** When an attempt last failed for a reason that may pass. */
  failedAt: MonoMs = -Infinity;
  lastDeliveryAt: WallMs = 0;
  /** Set from the first failure after a delivery until the next delivery. */
  failure: DestinationFailure | undefined;
  /** Why the last message that counts as delivered may not have arrived. */
  unconfirmed: string | undefined;

  constructor(name: string, takesDigests: boolean, rate: RateLimit | undefined, deps: DestinationDeps) {
    this.#deps = deps;
    this.#name = name;
    this.#takesDigests = takesDigests;
    this.#breaker = new CircuitBreaker(rate);
  }

  get isUnreachable(): boolean {
    return this.#breaker.isOpen;
  }

  /** Whether the destination is unreachable or has asked for a pause. */
  get isFailing(): boolean {
    return this.#breaker.isOpen || this.pausedForMs > 0;
  }

  get waiting(): number {
    return this.#waiting.size;
  }

  /** Remaining time of a `Retry-After` in milliseconds. */
  get pausedForMs(): number {
    return Math.max(0, this.#breaker.pausedUntil - this.#deps.clock.mono());
  }

  /** Returns a slot, or the reason why there is none. */
  enter(): Slot | Obstacle {
    const now = this.#deps.clock.mono();
    const obstacle = this.#breaker.obstacle(now, this.#deps.capacity());
    if (obstacle !== undefined) return obstacle;
    if (this.#waiting.size > 0) return { reason: 'busy', until: now };
    if (!this.#breaker.isOpen && !this.#isSendingDigest) this.#endOutage();
    return this.#breaker.enter(now);
  }

  /**
   * Resolves with a slot, or when a digest has covered the notification. Rejects when the flush is cancelled,
   * with `deadline` when its time is up, and with `limit` as soon as a `Retry-After` lasts longer than that.
   */
  wait(applicant: Applicant): Promise<Slot | 'covered'> {
    return new Promise((resolve, reject) => {
      let unlisten: Cancel = () => undefined;
      let cancelTimer: Cancel = () => undefined;
      const { clock, timers } = this.#deps;
      let since = clock.mono();
      const leftMs = (): number => applicant.flush.deadline() - clock.wall();
      // A part of a flush may have an earlier deadline than the whole flush.
      const untilDeadline = (): void => {
        if (leftMs() < 1)
          return waiting.refuse(
            new AppError('deadline', 'the flush ended before the destination could take it'),
          );
        if (leftMs() <= DEADLINE_MARGIN_MS && this.#answeredAt > since) {
          since = clock.mono();
          applicant.flush.prolong();
        }
        const left = leftMs();
        cancelTimer = timers.after(
          left > DEADLINE_MARGIN_MS ? left - DEADLINE_MARGIN_MS : left,
          untilDeadline,
        );
      };
      const waiting: Waiting = {
        applicant,
        join: () => {
          this.#waiting.add(waiting);
          untilDeadline();
          unlisten = applicant.flush.signal.onRaise(waiting.refuse);
        },
        leave: () => {
          this.#waiting.delete(waiting);
          unlisten();
          cancelTimer();
        },
        admit: (slot) => {
          waiting.leave();
          resolve(slot);
        },
        refuse: (reason) => {
          waiting.leave();
          reject(reason);
        },
      };
      waiting.join();
      this.#refuseLate();
      this.#admit();
    });
  }

  /** Returns the slot to use from now on, when the request is sent. */
  sending(slot: Slot): Slot {
    return this.#breaker.sending(slot, this.#deps.clock.mono());
  }

  /** Ends an attempt. `outcome` is undefined if nothing was sent. `pauseMaxMs` limits a `Retry-After`. */
  leave(slot: Slot, outcome: NotifyOutcome | undefined, pauseMaxMs: number): void {
    const now = this.#deps.clock.mono();
    const wasOpen = this.#breaker.isOpen;
    if (outcome === undefined) this.#breaker.leave(slot);
    else if (outcome.status === 'retry') {
      // One recipient that is refused must not hold up the notifications of all others.
      if ((outcome.reached?.length ?? 0) > 0) this.#breaker.answered(slot, now);
      else this.#breaker.failed(slot, now);
      this.failedAt = now;
      if (outcome.retryAfterMs > 0) this.pause(now + Math.min(outcome.retryAfterMs, pauseMaxMs));
    } else {
      this.#breaker.answered(slot, now);
      this.#answeredAt = now;
    }
    if (outcome?.status === 'delivered') {
      this.lastDeliveryAt = this.#deps.clock.wall();
      this.failure = undefined;
      this.unconfirmed = outcome.reason === 'unconfirmed' ? outcome.error : undefined;
    } else if (outcome !== undefined) {
      const { error, status, statusCode } = outcome;
      const at = this.#deps.clock.wall();
      this.failure = {
        since: this.failure?.since ?? at,
        at,
        error,
        statusCode,
        isRefusal: status === 'failed',
      };
    }
    if (wasOpen !== this.#breaker.isOpen) this.#logChange(now, outcome?.error ?? '');
    this.#admit();
  }

  /** Sends one digest past the queue, and ends the attempt. */
  async sendDigest(slot: Slot, members: readonly DigestMember[], cause: DigestCause): Promise<DigestResult> {
    const result = await this.#tryDigest(members, cause);
    for (const member of members) if (!result.covered.has(member)) member.leftOut();
    this.leave(slot, result.outcome, DIGEST_PAUSE_MAX_MS);
    return result;
  }

  /**
   * Continues at a random place in the queue, because another replica is working on its front. All replicas have
   * about the same queue, and would otherwise compete for every notification.
   */
  skipAhead(): void {
    const now = this.#deps.clock.mono();
    if (this.#waiting.size < 2 || now < this.#skippedAt + SKIP_GAP_MS) return;
    this.#skippedAt = now;
    for (const waiting of [...this.#waiting].slice(0, this.#deps.random.below(this.#waiting.size))) {
      this.#waiting.delete(waiting);
      this.#waiting.add(waiting);
    }
  }

  /** Applies a `Retry-After`, including one that another replica received. */
  pause(until: MonoMs): void {
    this.#breaker.pause(until);
    this.#refuseLate();
  }

  #logChange(now: MonoMs, error: string): void {
    const facts = { destination: this.#name, waiting: this.#waiting.size };
    if (this.#breaker.isOpen) {
      this.#beginOutage();
      this.#deps.logger.warn(
        'Destination is unreachable; trying one notification at a time until it is reachable again',
        { ...facts, err: error },
      );
    } else {
      const after = `${Math.round((now - (this.#outageSince ?? now)) / 1000)}s`;
      this.#deps.logger.info('Destination is reachable again', { ...facts, after });
    }
  }

  #refuseLate(): void {
    const forMs = this.pausedForMs;
    if (forMs === 0) return;
    this.#beginOutage();
    const until = this.#deps.clock.wall() + forMs;
    for (const { applicant, refuse } of this.#waiting) {
      if (until < applicant.flush.deadline()) continue;
      const asked = `the destination asked for a pause of another ${Math.ceil(forMs / 1000)} s`;
      refuse(new AppError('limit', asked));
    }
  }

  #admit(): void {
    if (this.#isSendingDigest) return;
    const now = this.#deps.clock.mono();
    while (this.#waiting.size > 0) {
      const obstacle = this.#breaker.obstacle(now, this.#deps.capacity());
      if (obstacle !== undefined) return this.#checkLater(obstacle.until, now);
      if (this.#outageSince !== undefined && !this.#breaker.isOpen) {
        if (this.#isFlood) {
          if (this.#digestNotBefore > now) this.#checkLater(this.#digestNotBefore, now);
          else void this.#sendAfterOutage(this.#breaker.enter(now), now - this.#outageSince);
          return;
        }
        this.#endOutage();
      }
      this.#next()?.admit(this.#breaker.enter(now));
    }
  }

  #checkLater(at: MonoMs, now: MonoMs): void {
    // This is called after every answer, so a timer that fires too early is enough for all of them.
    if (this.#checkAt <= at) return;
    this.#cancelCheck();
    this.#checkAt = at;
    this.#cancelCheck = this.#deps.timers.after(at - now, () => {
      this.#checkAt = Infinity;
      this.#admit();
    });
  }

  get #isFlood(): boolean {
    return this.#takesDigests && this.#waiting.size > DIGEST_ABOVE && this.#lostDigests < DIGEST_TRIES;
  }

  /** The flushes of its members must not end meanwhile, because the next ones would send the same again. */
  async #sendAfterOutage(slot: Slot, waitedMs: number): Promise<void> {
    this.#isSendingDigest = true;
    const asked = [...this.#waiting]
      .slice(0, DIGEST_MEMBERS_MAX)
      .map((waiting) => ({ waiting, member: waiting.applicant.joinDigest() }));
    for (const { waiting } of asked) waiting.leave();
    const { outcome, covered, leftToPeers } = await this.#tryDigest(
      asked.map(({ member }) => member),
      { waitedMs },
    );
    for (const { waiting, member } of asked) {
      if (covered.has(member)) waiting.admit('covered');
      else {
        member.leftOut();
        waiting.join();
      }
    }
    if (leftToPeers !== undefined) this.#waitForPeers(leftToPeers);
    else if (outcome === undefined) this.#endOutage();
    else if (outcome.status === 'delivered') this.#lostDigests = 0;
    else {
      // If a digest was refused for good, the next one would be refused, too.
      this.#lostDigests += outcome.status === 'retry' ? 1 : DIGEST_TRIES;
      this.#digestNotBefore = this.#deps.clock.mono() + backOffMs(this.#lostDigests - 1, DIGEST_RETRY_MS);
    }
    this.#isSendingDigest = false;
    this.leave(slot, outcome, DIGEST_PAUSE_MAX_MS);
  }

  /** Tries again later, unless the peers have delivered nothing for as long as a digest may take. */
  #waitForPeers(count: number): void {
    const now = this.#deps.clock.mono();
    if (this.#leftToPeers === undefined || count < this.#leftToPeers.count) {
      this.#leftToPeers = { count, since: now };
      this.#answeredAt = now;
    }
    if (now - this.#leftToPeers.since > DIGEST_TIMEOUT_MS) this.#endOutage();
    else this.#digestNotBefore = now + DIGEST_RETRY_MS;
  }

  async #tryDigest(members: readonly DigestMember[], cause: DigestCause): Promise<DigestResult> {
    const { logger } = this.#deps;
    const destination = this.#name;
    try {
      const result = await sendDigest(members, cause);
      const { outcome } = result;
      if (outcome !== undefined && outcome.status !== 'delivered')
        logger.warn('Digest was not delivered; its notifications wait or are sent one by one', {
          destination,
          err: outcome.error,
        });
      return result;
    } catch (error) {
      // Whatever went wrong, the members must still be notified.
      logger.error('Digest failed; sending its notifications one by one', {
        destination,
        err: messageOf(error),
      });
      return { outcome: undefined, covered: new Set() };
    }
  }

  #beginOutage(): void {
    if (this.#outageSince !== undefined) return;
    this.#outageSince = this.#deps.clock.mono();
    for (const { applicant } of this.#waiting) applicant.onOutage();
  }

  #endOutage(): void {
    this.#outageSince = undefined;
    this.#lostDigests = 0;
    this.#leftToPeers = undefined;
  }

  #next(): Waiting | undefined {
    let next = this.#served.size < ADDRESSES_MAX ? this.#firstNotServed() : undefined;
    if (next === undefined) {
      this.#served.clear();
      next = this.#firstNotServed();
    }
    if (next?.applicant.address !== undefined) this.#served.add(next.applicant.address);
    return next;
  }

  /**
   * While the destination is unreachable, notifications that it has not refused yet come first. It may refuse
   * only one of them.
   */
  #firstNotServed(): Waiting | undefined {
    let first: Waiting | undefined;
    for (const waiting of this.#waiting) {
      const { address, hasTried } = waiting.applicant;
      if (address !== undefined && this.#served.has(address)) continue;
      if (!hasTried || !this.#breaker.isOpen) return waiting;
      first ??= waiting;
    }
    return first;
  }
}
