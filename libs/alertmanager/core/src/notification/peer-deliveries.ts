import type { ClusterPort } from '@tocsin/cluster-core';
import { delay, type Seams } from '@tocsin/kernel';

/** Destinations usually answer sooner. One that hangs must not delay every stop for long. */
export const PEER_DELIVERIES_MS = 3_000;
const CHECK_MS = 50;

/**
 * Resolves when other replicas have finished what they are sending now, or after `PEER_DELIVERIES_MS`. If all
 * replicas stop together, one that leaves earlier never gets these log entries. Should it then start before the
 * sender, it would notify people again.
 */
export async function untilPeersHaveSent(
  { leases }: Pick<ClusterPort, 'leases'>,
  { clock, timers }: Pick<Seams, 'clock' | 'timers'>,
): Promise<void> {
  const deadline = clock.mono() + PEER_DELIVERIES_MS;
  let leased = leases.keysOfPeers();
  for (;;) {
    leased = leased.filter((key) => leases.holderOf(key) !== undefined);
    if (leased.length === 0 || clock.mono() >= deadline) return;
    await delay(timers, CHECK_MS);
  }
}
