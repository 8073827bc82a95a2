/**
 * The flushes that people ask for, for example when they resend a dead letter. They are ordinary flushes, but do not wait for the
 * turn of this replica, because no other one flushes at that moment. They claim the lease like any replica that is not
 * first in turn.
 */
import type { LeaseKey } from '@tocsin/cluster-core';
import type { NotifyOutcome } from '@tocsin/contracts';
import type { Cancel, Timers } from '@tocsin/kernel';
import type { Dispatcher } from '../groups/dispatcher.ts';
import type { Group } from '../groups/group.ts';
import { notSent } from './receivers-client.ts';

/** People wait for the answer. The flush continues after this time. */
export const REQUEST_TIMEOUT_MS = 15_000;

interface Asked {
  readonly group: Group;
  readonly lease: LeaseKey;
  /** The number of flushes that had begun before. */
  readonly flushes: number;
  readonly resolve: (outcome: NotifyOutcome | undefined) => void;
}

export class RequestedFlushes {
  readonly #timers: Timers;
  readonly #asked = new Set<Asked>();
  readonly #watchers = new Map<Group, Set<() => void>>();

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Resolves with the next outcome for the lease, or with undefined if the flush had nothing to send for it. */
  flush(
    dispatcher: Pick<Dispatcher, 'flushNow'>,
    group: Group,
    lease: LeaseKey,
  ): Promise<NotifyOutcome | undefined> {
    return new Promise((settle) => {
      const resolve: Asked['resolve'] = (outcome) => {
        cancel();
        this.#asked.delete(asked);
        settle(outcome);
      };
      const asked = { group, lease, flushes: group.flushes, resolve };
      const cancel = this.#timers.after(REQUEST_TIMEOUT_MS, () =>
        resolve(
          notSent('', 'other', 'the flush of the group is still running; look at the letter again later'),
        ),
      );
      this.#asked.add(asked);
      for (const wake of [...(this.#watchers.get(group) ?? [])]) wake();
      dispatcher.flushNow(group);
    });
  }

  isAsked(group: Group): boolean {
    for (const asked of this.#asked) if (asked.group === group) return true;
    return false;
  }

  /** Calls `wake` when somebody asks for a flush of the group. */
  watch(group: Group, wake: () => void): Cancel {
    const watchers = this.#watchers.get(group) ?? new Set();
    this.#watchers.set(group, watchers.add(wake));
    return () => {
      if (watchers.delete(wake) && watchers.size === 0) this.#watchers.delete(group);
    };
  }

  /** To be called when an attempt has failed, or a delivery was logged. */
  onOutcome(lease: LeaseKey, outcome: NotifyOutcome): void {
    for (const asked of this.#asked) if (asked.lease === lease) asked.resolve(outcome);
  }

  /** To be called after a flush, also if it has deleted the group. */
  onFlushed(group: Group): void {
    for (const asked of this.#asked)
      if (asked.group === group && (group.isGone || group.flushes > asked.flushes)) asked.resolve(undefined);
  }
}
