/**
 * Senders have the timings of Prometheus. The timers of groups have the usual proportions but are shorter, so that a
 * run of a few minutes covers many of them.
 */
export const timings = {
  evaluationMs: 10_000,
  resendMs: 60_000,
  groupWaitMs: 5_000,
  groupIntervalMs: 60_000,
  repeatIntervalMs: 300_000,
  peerTimeoutMs: 5_000,
  pushPullMs: 30_000,
  settleTimeoutMs: 20_000,
} as const;

/** With this peer timeout, a notification waits at most this long for the digest of a storm. */
export const STORM_WAIT_MS: number = 2 * timings.peerTimeoutMs;

export const seconds = (ms: number): string => `${ms / 1000}s`;
