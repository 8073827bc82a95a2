/**
 * @module alertmanager-core/notification/storm
 *
 * The second trigger of digests: more notifications a minute than `storm_digest` allows. The first ones are sent at
 * once. The others are collected for a short time, and then sent as digests (digest.ts).
 *
 * They do not wait in the queue of the destination, because critical notifications would have to wait behind them.
 * Whatever no digest delivers is released, and goes on like any other notification.
 *
 * Invariants
 *  - Collecting ends before the turn of a peer comes, and leaves half of the time of the flush for sending.
 *  - Collecting ends when one of the groups is due again, because a group has only one flush at a time.
 *  - Collecting ends at a reload or shutdown. A new flush would wait again, and lack the alerts that have ended.
 */
import { backOffMs, delay, setNewest, type Cancel, type MonoMs } from '@tocsin/kernel';
import { extensionMaxMs } from './turn.ts';
import type { Group } from '../groups/group.ts';
import {
  ADDRESSES_MAX,
  DIGEST_MEMBERS_MAX,
  DIGEST_RETRY_MS,
  DIGEST_TRIES,
  type Destination,
  type DestinationDeps,
} from './destination.ts';
import { DIGEST_TIMEOUT_MS } from './digest.ts';
import type { FlushContext } from './flush-context.ts';
import type { DigestMember } from './send-digest.ts';

const MINUTE_MS = 60_000;
/** People wait at most a minute. The other half is for retries, or for a peer that takes over. */
const COLLECT_MAX_MS = 30_000;
/** Notifications that are late already, as after a takeover, only wait for those that fall due with them. */
const COLLECT_MIN_MS = 1_000;
/** A digest asks this often for a slot at a destination that is busy or has reached its rate limit. */
const SLOT_RETRY_MS = 500;

interface CollectQuestion {
  readonly sinceFlushMs: number;
  /** The time until the deadline of the flush. */
  readonly leftMs: number;
  readonly groupIntervalMs: number;
  readonly peerTimeoutMs: number;
  /** Such a peer knows no leases, and sends after one peer timeout. */
  readonly hasForeignPeer: boolean;
}

/** Returns how long a notification may wait for others from now on. */
export function collectMs(question: CollectQuestion): number {
  const { groupIntervalMs, hasForeignPeer, leftMs, peerTimeoutMs, sinceFlushMs } = question;
  const peersWaitMs = hasForeignPeer ? peerTimeoutMs : extensionMaxMs(groupIntervalMs, peerTimeoutMs);
  const limitMs = Math.min(COLLECT_MAX_MS, groupIntervalMs / 2, peersWaitMs / 2);
  return Math.min(leftMs / 2, Math.max(limitMs - sinceFlushMs, Math.min(COLLECT_MIN_MS, limitMs)));
}

interface Applicant {
  readonly flush: Pick<FlushContext, 'deadline' | 'flushedAt' | 'group' | 'prolong' | 'signal'>;
  /** Whether the group has an alert that must not wait. One may have joined it meanwhile. */
  readonly isUrgent: () => boolean;
  readonly joinDigest: () => DigestMember;
}

interface Collected extends Applicant {
  readonly resolve: (isCovered: boolean) => void;
}

export class Storm {
  readonly #deps: DestinationDeps;
  readonly #destination: Destination;
  readonly #perMinute: number;
  /** By address: when the last `perMinute` notifications were due, oldest first. */
  readonly #dueAt = new Map<string, MonoMs[]>();
  #collected: Collected[] = [];
  readonly #groups = new Set<Group>();
  /** When a group last fell due while its flush was running. */
  readonly #tickedAt = new WeakMap<Group, MonoMs>();
  #sendAt: MonoMs = Infinity;
  #cancelTimer: Cancel = () => undefined;

  constructor(destination: Destination, perMinute: number, deps: DestinationDeps) {
    this.#deps = deps;
    this.#destination = destination;
    this.#perMinute = perMinute;
  }

  /** Counts a notification that is due, and returns whether it is one too many for its address in this minute. */
  count(address: string): boolean {
    const now = this.#deps.clock.mono();
    const dueAt = this.#dueAt.get(address) ?? [];
    setNewest(this.#dueAt, address, dueAt, ADDRESSES_MAX);
    const oldest = dueAt.push(now) > this.#perMinute ? dueAt.shift() : undefined;
    return oldest !== undefined && now - oldest < MINUTE_MS;
  }

  /** Resolves with true when a digest has covered the notification, and with false if it must go on alone. */
  async collect(applicant: Applicant, waitMs: number): Promise<boolean> {
    const { flushedAt, group, signal } = applicant.flush;
    const isDueAgain = (this.#tickedAt.get(group) ?? -Infinity) >= flushedAt;
    this.#groups.add(group);
    this.#sendWithin(isDueAgain ? Math.min(waitMs, COLLECT_MIN_MS) : waitMs);
    const unlisten = signal.onRaise(() => this.#sendWithin(0));
    const isCovered = await new Promise<boolean>((resolve) => {
      this.#collected.push({ resolve, ...applicant });
    });
    unlisten();
    return isCovered;
  }

  /** To be called when a group falls due while its flush is running. */
  onDueAgain(group: Group): void {
    this.#tickedAt.set(group, this.#deps.clock.mono());
    if (this.#groups.has(group)) this.#sendWithin(0);
  }

  #sendWithin(waitMs: number): void {
    const at = this.#deps.clock.mono() + waitMs;
    if (this.#sendAt <= at) return;
    this.#cancelTimer();
    this.#sendAt = at;
    this.#cancelTimer = this.#deps.timers.after(Math.max(0, waitMs), () => {
      const collected = this.#collected;
      this.#collected = [];
      this.#groups.clear();
      this.#sendAt = Infinity;
      void this.#send(collected).finally(() => {
        for (const { resolve } of collected) resolve(false);
      });
    });
  }

  /** Returns when no further digest is worth trying. */
  async #send(collected: readonly Collected[]): Promise<void> {
    const { clock, timers } = this.#deps;
    let left = this.#keep(collected, 0);
    for (let failures = 0; left.length > 1; left = this.#keep(left, 0)) {
      const slot = this.#destination.enter();
      let pauseMs = SLOT_RETRY_MS;
      if ('since' in slot) {
        const asked = left.slice(0, DIGEST_MEMBERS_MAX).map((each) => ({ each, member: each.joinDigest() }));
        const { covered, outcome } = await this.#destination.sendDigest(
          slot,
          asked.map(({ member }) => member),
          { perMinute: this.#perMinute },
        );
        const done = new Set(asked.flatMap(({ each, member }) => (covered.has(member) ? [each] : [])));
        for (const { resolve } of done) resolve(true);
        left = left.filter((each) => !done.has(each));
        if (outcome?.status === 'delivered') {
          // As in the queue, a notification does not fail while the destination accepts others.
          for (const { flush } of left)
            if (flush.deadline() - clock.wall() < DIGEST_TIMEOUT_MS) flush.prolong();
          continue;
        }
        if (outcome?.status !== 'retry' || ++failures === DIGEST_TRIES) return;
        pauseMs = backOffMs(failures - 1, DIGEST_RETRY_MS);
      }
      // The queue has its own digest for the time after an outage.
      if (this.#destination.isFailing) return;
      left = this.#keep(left, pauseMs);
      if (left.length > 0) await delay(timers, pauseMs);
    }
  }

  /** Returns the notifications that can wait this much longer, and releases the others. */
  #keep(collected: readonly Collected[], pauseMs: number): readonly Collected[] {
    const now = this.#deps.clock.wall();
    return collected.filter(({ flush, isUrgent, resolve }) => {
      const isStopping = flush.signal.reason !== undefined && pauseMs > 0;
      const isKept = !isStopping && flush.deadline() - now > pauseMs + COLLECT_MIN_MS && !isUrgent();
      if (!isKept) resolve(false);
      return isKept;
    });
  }
}
