/**
 * @module cluster-core/peer/readiness-gate
 *
 * The readiness gate: when a new replica may send notifications. Either it has merged the log of a replica
 * that was there before, or it knows that there was none. In addition, the number of members must be stable,
 * because a replica's position depends on it. Pure.
 *
 * Alertmanager always waits for at least 10 seconds. This gate opens after one second if the peers answer,
 * and after the same settle timeout as in Alertmanager if they hang.
 */
import type { MonoMs } from '@tocsin/kernel';

/** `answered`: a push/pull with a peer was merged. `nobody`: no configured peer can be reached. */
export type FirstJoin = 'pending' | 'answered' | 'nobody';

interface ReadinessGate {
  readonly startedAt: MonoMs;
  readonly firstJoin: FirstJoin;
  /** When the number of members last changed. */
  readonly countChangedAt: MonoMs;
}

const STABLE_MS = 1000;

/** When the readiness gate opens if nothing changes. */
export function readinessGateOpensAt(state: ReadinessGate, settleTimeoutMs: number): MonoMs {
  const latest = state.startedAt + settleTimeoutMs;
  return state.firstJoin === 'pending' ? latest : Math.min(latest, state.countChangedAt + STABLE_MS);
}

/** How the last attempt to join one configured peer ended. */
export type JoinOutcome =
  | 'answered'
  /** The address belongs to this member. */
  | 'self'
  /** No connection was possible, or the name has no address. */
  | 'unreachable'
  /**
   * It accepted the connection and closed it without an answer: its label differs, or it is shutting down.
   */
  | 'rejected'
  /** It accepted the connection but did not answer. It may have paused, and have a newer log than we have. */
  | 'silent';

/** A peer that closed so many connections without an answer does not belong to this cluster. */
const MAX_REJECTIONS = 3;

export interface PeerAttempts {
  readonly last: JoinOutcome;
  /** Number of rejections in a row. */
  readonly rejections: number;
}

export function afterAttempt(before: PeerAttempts | undefined, outcome: JoinOutcome): PeerAttempts {
  return { last: outcome, rejections: outcome === 'rejected' ? (before?.rejections ?? 0) + 1 : 0 };
}

/** `attempts` has one element for each configured address, undefined until its first attempt has ended. */
export function judgeFirstJoin(attempts: readonly (PeerAttempts | undefined)[]): FirstJoin {
  if (attempts.some((attempt) => attempt?.last === 'answered')) return 'answered';
  const isRuledOut = (attempt: PeerAttempts | undefined): boolean =>
    attempt?.last === 'unreachable' ||
    attempt?.last === 'self' ||
    (attempt?.last === 'rejected' && attempt.rejections >= MAX_REJECTIONS);
  return attempts.every(isRuledOut) ? 'nobody' : 'pending';
}
