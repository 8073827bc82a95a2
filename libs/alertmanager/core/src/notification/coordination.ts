/**
 * @module alertmanager-core/notification/coordination
 *
 * The waits of one notification for the cluster: catching up after a pause, and claims. Nothing else may wait
 * for these, because only here does the time count against the allowance (`allowance.ts`).
 * When that is used up, the notification is overdue and waits for neither. Even then, a replica that has paused
 * waits until it knows whether the tenant still runs in its cell.
 */
import type { ClusterPort, LeaseKey } from '@tocsin/cluster-core';
import type { Cancel, Clock, Timers } from '@tocsin/kernel';
import {
  afterOutdatedRequest,
  afterWait,
  FULL_ALLOWANCE,
  isLastPart,
  nextWaitMs,
  type Allowance,
} from './allowance.ts';
import type { Stay } from '../tenants/stay.ts';
import type { FlushContext } from './flush-context.ts';

/** The part of the cluster that notifications use. */
export type SendingCluster = Pick<ClusterPort, 'barrier' | 'leases' | 'view'>;

interface Deps {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly cluster: SendingCluster;
  readonly stay?: Pick<Stay, 'whenConfirmed'>;
}

export class Coordination {
  readonly #deps: Deps;
  readonly #flush: Pick<FlushContext, 'deadline' | 'allowUntil'>;
  readonly #key: LeaseKey;
  #left: Allowance = FULL_ALLOWANCE;
  #isRetry = false;

  constructor(deps: Deps, flush: Pick<FlushContext, 'deadline' | 'allowUntil'>, key: LeaseKey) {
    this.#deps = deps;
    this.#flush = flush;
    this.#key = key;
  }

  get isOverdue(): boolean {
    return this.#left === 0;
  }

  /** Whether there is time to ask the others again if a process pauses before the request is sent. */
  get canAskAgain(): boolean {
    return !isLastPart(this.#left);
  }

  onOutdatedRequest(waitedMs: number): void {
    this.#left = afterOutdatedRequest(this.#left, waitedMs);
  }

  /** The destination did not take the notification. The next attempt has an allowance of its own. */
  onRetry(): void {
    this.#left = FULL_ALLOWANCE;
    this.#isRetry = true;
  }

  /**
   * Merges everything that peers have reported. Returns undefined if this replica may decide in the same turn.
   * Otherwise it had paused, and the promise resolves when it has caught up or is overdue, and the stay of the
   * tenant is confirmed or over.
   */
  barrier(): Promise<void> | undefined {
    const caughtUp = this.#deps.cluster.barrier();
    const waiting = caughtUp === undefined || this.isOverdue ? undefined : this.#withinAllowance(caughtUp);
    const confirmed = this.#deps.stay?.whenConfirmed();
    return confirmed === undefined ? waiting : this.#untilConfirmed(confirmed, waiting);
  }

  async #untilConfirmed(confirmed: Promise<void>, waiting: Promise<void> | undefined): Promise<void> {
    const { clock } = this.#deps;
    const flushLeftMs = this.#flush.deadline() - clock.wall();
    await Promise.all([confirmed, waiting]);
    if (!this.#isRetry) this.#flush.allowUntil(clock.wall() + flushLeftMs);
  }

  /** Brings the log up to date for a decision that is checked again before anything is sent. */
  async catchUp(): Promise<void> {
    const caughtUp = this.barrier();
    if (caughtUp === undefined) return;
    await caughtUp;
    void this.#deps.cluster.barrier();
  }

  /**
   * Like `Leases.claim`. When the notification is overdue, it takes the lease without the missing answers, unless
   * another replica is known to be sending.
   */
  async claim(isTakeOver = false): Promise<boolean> {
    const { cluster } = this.#deps;
    const claim = cluster.leases.claim(this.#key, isTakeOver);
    const isWon = claim === true || (await this.#withinAllowance(claim));
    if (isWon !== undefined) return isWon;
    // An answer may wait behind the timer.
    void cluster.barrier();
    const isFree = isTakeOver || cluster.leases.holderOf(this.#key) === undefined;
    if (isFree) cluster.leases.take(this.#key);
    else cluster.leases.release(this.#key);
    return isFree;
  }

  /** Resolves with undefined if the allowance ends first. `awaited` must not reject. */
  #withinAllowance<T>(awaited: Promise<T>): Promise<T | undefined> {
    const { clock, timers } = this.#deps;
    const flushLeftMs = this.#flush.deadline() - clock.wall();
    return new Promise((resolve) => {
      let since = clock.mono();
      let cancel: Cancel | undefined;
      const count = (waitedMs: number): void => {
        this.#left = afterWait(this.#left, waitedMs);
        since = clock.mono();
        // Otherwise the flush could end before its first attempt, and the next one would wait again.
        if (!this.#isRetry) this.#flush.allowUntil(clock.wall() + flushLeftMs);
      };
      const wait = (): void => {
        const waitMs = nextWaitMs(this.#left);
        cancel = timers.after(waitMs, () => {
          cancel = undefined;
          count(waitMs);
          if (this.isOverdue) resolve(undefined);
          else wait();
        });
      };
      wait();
      void awaited.then((value) => {
        if (cancel === undefined) return;
        cancel();
        count(clock.mono() - since);
        resolve(value);
      });
    });
  }
}
