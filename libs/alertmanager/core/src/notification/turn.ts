/**
 * @module alertmanager-core/notification/turn
 *
 * Decides when a replica may send. All replicas hold the same groups, and each one waits until every earlier
 * one has had time to send and to gossip its log entry (tests/conformance/spec/gossip.md 4.7). A lost or late peer costs a
 * delay, but never the notification.
 *
 * Tocsin replicas also report what they are doing, which shortens or extends the wait
 * (docs/design/who-sends.md):
 *
 *   all earlier replicas are unreachable or gave up in this flush    now
 *   another replica is sending                                       when it has finished, within limits
 *   the first replica is short of CPU                                one peer timeout, then 5 seconds apart
 *   otherwise                                                        position × peer timeout
 */
import type { MonoMs } from '@tocsin/kernel';

/** How long to wait for the attempt of another replica: at least 10 seconds, at most four peer timeouts. */
const EXTENSION_MIN_MS = 10_000;
const EXTENSION_PEER_TIMEOUTS = 4;
/**
 * One peer whose requests hang can use up the time for leases of all others at about the same moment. The first of
 * them then takes over, and the rest must give it time to send.
 */
const LAST_LEASE_MS = 5_000;
/** Replicas flush the same group within this time of each other. */
const FLUSH_SPREAD_MS = 1_000;
/**
 * A first replica that is short of CPU can have more work than the second one can take over, while the others stand
 * idle. So their turns follow at this distance, which is enough for a claim to reach everybody.
 */
const HELPERS_APART_MS = 5_000;

/**
 * How long the replica at `position` (from 0, in the list of members sorted by name) waits before it reads the
 * log. The deadline of the flush is extended by the same time.
 */
export const turnDelayMs = (position: number, peerTimeoutMs: number): number => position * peerTimeoutMs;

/**
 * How much longer than its turn a replica waits while another one sends: the group interval, but no more than a
 * minute with the default peer timeout. When one replica cannot reach a receiver, the next one often can.
 */
export const extensionMaxMs = (groupIntervalMs: number, peerTimeoutMs: number): number =>
  Math.max(EXTENSION_MIN_MS, Math.min(groupIntervalMs, EXTENSION_PEER_TIMEOUTS * peerTimeoutMs));

/** A member before this one in the list sorted by name. */
export interface EarlierReplica {
  /** A Tocsin replica without a recent heartbeat. Always false for foreign peers, which send none. */
  readonly isAbsent: boolean;
  /** When it last gave up on this notification. */
  readonly gaveUp?: { readonly at: MonoMs; readonly pauseUntil: MonoMs } | undefined;
}

export interface TurnQuestion {
  readonly now: MonoMs;
  /** When the flush began on this replica. */
  readonly flushedAt: MonoMs;
  readonly earlier: readonly EarlierReplica[];
  /** The first replica is short of CPU, and all members answer claims, which foreign peers do not. */
  readonly isHelpNeeded?: boolean;
  /** Number of earlier replicas at that time. Replicas that joined since do not know the group. */
  readonly positionAtFlush: number;
  /** Since when another replica, at any position, has been sending this notification. */
  readonly leasedSince: MonoMs | undefined;
  /** The flush or the start of a retry. */
  readonly waitingSince: MonoMs;
  /** The time spent waiting for the destination since then. It does not count as waiting for peers. */
  readonly queuedMs: number;
  /** Number of other members, but at least as many as when the flush began. */
  readonly peers: number;
  readonly peerTimeoutMs: number;
  readonly extensionMaxMs: number;
}

type TurnReason =
  /** The replica has waited as long as its position requires. */
  | 'position'
  /** No earlier replica will send. */
  | 'earlier-replicas-gone'
  /** Another replica was sending and has finished or took too long. */
  | 'lease';

export interface Turn {
  /** This replica may decide once `now` has reached this time. Ask again then, or when something changes. */
  readonly at: MonoMs;
  readonly reason: TurnReason;
}

export function turnOf(question: TurnQuestion): Turn {
  const { now, flushedAt, earlier, leasedSince, peerTimeoutMs, extensionMaxMs: extensionMs } = question;
  const willNoneSend = earlier.length > 0 && earlier.every((replica) => willNotSend(replica, flushedAt));
  const position = willNoneSend ? 0 : Math.min(earlier.length, question.positionAtFlush);
  const helperMs =
    question.isHelpNeeded === true ? peerTimeoutMs + (position - 1) * HELPERS_APART_MS : Infinity;
  const ownAt = flushedAt + Math.min(turnDelayMs(position, peerTimeoutMs), Math.max(peerTimeoutMs, helperMs));
  if (leasedSince !== undefined) {
    // Peers that take the lease again and again must not extend the wait without end. There is time for each once.
    const firstLeaseAt = Math.max(ownAt, question.waitingSince) + question.queuedMs;
    const lastLeaseAt = firstLeaseAt + Math.max(0, question.peers - 1) * extensionMs;
    const at = Math.max(
      Math.min(Math.max(ownAt, leasedSince), lastLeaseAt) + extensionMs,
      Math.min(leasedSince, lastLeaseAt + extensionMs) + LAST_LEASE_MS,
    );
    if (now < at) return { at, reason: 'lease' };
  }
  // A pause that the destination asked of one replica applies to all of them.
  const pausedUntil = Math.max(-Infinity, ...earlier.map(({ gaveUp }) => gaveUp?.pauseUntil ?? -Infinity));
  return {
    at: Math.max(ownAt, Math.min(pausedUntil, ownAt + extensionMs)),
    reason: willNoneSend ? 'earlier-replicas-gone' : 'position',
  };
}

const willNotSend = ({ isAbsent, gaveUp }: EarlierReplica, flushedAt: MonoMs): boolean =>
  isAbsent || (gaveUp !== undefined && gaveUp.at >= flushedAt - FLUSH_SPREAD_MS);
