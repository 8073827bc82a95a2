/**
 * @module cluster-core/lease/leases
 *
 * What the Tocsin replicas of a cluster know about notifications that others are sending
 * (docs/design/who-sends.md). Foreign peers have no leases. Replicas after them wait for their
 * position times the peer timeout.
 */
import type { Cancel, MonoMs } from '@tocsin/kernel';
import type { EntryStamp } from '../port.ts';

/** 16 hexadecimal digits that identify tenant, group and integration. */
export type LeaseKey = string;

export interface Holder {
  readonly peer: string;
  readonly since: MonoMs;
}

export interface Failure {
  readonly at: MonoMs;
  /** Until then the receiver has asked not to be contacted. Equal to `at` if it has not asked for that. */
  readonly pauseUntil: MonoMs;
}

export interface Leases {
  /**
   * Returns the present replica that is sending for this key. If one has taken over from another that hangs,
   * this is the one that started last, as it may still succeed.
   */
  holderOf(key: LeaseKey): Holder | undefined;
  /** The keys that other replicas have announced. `holderOf` tells whether one is still being sent. */
  keysOfPeers(): readonly LeaseKey[];
  /** When `peer` gave up on the key, if that was within the last minute. */
  failureOf(peer: string, key: LeaseKey): Failure | undefined;
  /** Whether this replica gave up on the key within the last minute, so that others may send. */
  hasGivenUp(key: LeaseKey): boolean;
  /**
   * Whether this replica paused a moment ago. Others may have considered it absent and sent in its place, so
   * it has to make a claim even when it is first in turn.
   */
  readonly mustClaim: boolean;
  /** Announces that this replica is sending for the key, without asking the others. */
  take(key: LeaseKey): void;
  /**
   * Asks all present replicas and takes the lease if they consent. Half a second of silence counts as
   * consent, except from the replica that is first in turn: it sends without a claim and may have paused
   * while sending. The result is false if another replica is sending, or wants to and takes precedence. It is
   * true at once if there is nobody to ask.
   *
   * The claim has no time limit, and starts again after a pause of this replica. `take` or `release` ends it.
   *
   * With `isTakeOver`, replicas that are known to be sending are not asked, because they have taken too long.
   * If several replicas want to take over, one of them wins.
   */
  claim(key: LeaseKey, isTakeOver?: boolean): true | Promise<boolean>;
  /**
   * Ends an attempt that had no success, or that was not necessary. Does nothing after `delivered` or
   * `giveUp`.
   */
  release(key: LeaseKey): void;
  /** Lets other replicas send after `pauseMs`. This one must make a claim before it sends again. */
  giveUp(key: LeaseKey, pauseMs: number): void;
  /**
   * The key stays held until all present replicas have merged the entry, for at most 5 seconds. Others
   * recognise duplicates by `notificationId`; it is '' if this replica sent nothing itself.
   */
  delivered(key: LeaseKey, notificationId: string, entry: EntryStamp): void;
  /** Calls `onChange` whenever the turn for the key may have come closer. A new holder is no such change. */
  watch(key: LeaseKey, onChange: () => void): Cancel;
}

/** For a replica without a cluster. */
export const noLeases: Leases = {
  holderOf: () => undefined,
  keysOfPeers: () => [],
  failureOf: () => undefined,
  hasGivenUp: () => false,
  mustClaim: false,
  take: () => undefined,
  claim: () => true,
  release: () => undefined,
  giveUp: () => undefined,
  delivered: () => undefined,
  watch: () => () => undefined,
};
