/**
 * @module receivers/outcomes
 *
 * Remembers the outcome of each notification for ten minutes, for two reasons. An alertmanager that takes
 * over from a dead one asks for it before it sends. And a request that is repeated because its answer was
 * lost does not notify people twice.
 *
 * Outcomes are only kept in memory. After a restart they are gone, and the alertmanager sends again: if in
 * doubt two notifications, never zero.
 */
import { outcomeKeptMs, type NotifyOutcome } from '@tocsin/contracts';
import { dropOldest, type Clock, type MonoMs } from '@tocsin/kernel';

/**
 * Identifies the notification of an outcome. The service name comes from the certificate of the caller. If the port
 * also accepts callers without one (`--grpc.insecure`), their outcomes are never returned to an alertmanager.
 */
export const outcomeKey = (serviceName: string | undefined, tenant: string, notificationId: string): string =>
  `${serviceName ?? ''}\0${tenant}\0${notificationId}`;

export const OUTCOMES_MAX = 100_000;

interface Kept {
  readonly outcome: NotifyOutcome;
  readonly at: MonoMs;
}

export class Outcomes {
  readonly #clock: Clock;
  /** Outcomes by `outcomeKey`, oldest first. Setting one again moves it to the end. */
  readonly #kept = new Map<string, Kept>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get(key: string): NotifyOutcome | undefined {
    const kept = this.#kept.get(key);
    return kept === undefined || kept.at <= this.#expiredBefore ? undefined : kept.outcome;
  }

  /** A later failure does not replace a successful delivery. */
  keep(key: string, outcome: NotifyOutcome): void {
    if (this.#kept.get(key)?.outcome.status === 'delivered' && outcome.status !== 'delivered') return;
    this.#kept.delete(key);
    this.#kept.set(key, { outcome, at: this.#clock.mono() });
    this.#deleteExpired();
    dropOldest(this.#kept, OUTCOMES_MAX);
  }

  /** Outcomes from this moment or earlier have expired. */
  get #expiredBefore(): MonoMs {
    return this.#clock.mono() - outcomeKeptMs;
  }

  #deleteExpired(): void {
    const limit = this.#expiredBefore;
    for (const [key, { at }] of this.#kept) {
      if (at > limit) return;
      this.#kept.delete(key);
    }
  }
}
