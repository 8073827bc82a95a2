/** Sends a digest for waiting notifications, and logs it for each notification that it covers. */
import type { NotifyOutcome, NotifyRequest } from '@tocsin/contracts';
import type { AddressOf } from './addresses.ts';
import { digestOf, type DigestCause } from './digest.ts';

/** A waiting notification that may become part of a digest. */
export interface DigestMember {
  /** Claims the lease. Resolves with false if another replica is sending the notification. */
  readonly claim: () => Promise<boolean>;
  /** Returns what would be sent now, or undefined for nothing. */
  readonly request: () => NotifyRequest | undefined;
  /** All members have the same settings, so each of them can tell the address of any request. */
  readonly addressOf: AddressOf;
  /** A digest for this many notifications has delivered the last request. */
  readonly covered: (outcome: NotifyOutcome, notifications: number) => void;
  /** A digest with the last request has failed, but some targets may have it. */
  readonly failed: (outcome: NotifyOutcome) => void;
  readonly release: () => void;
  /** The digest did not contain this notification, or was not delivered. The notification waits again. */
  readonly leftOut: () => void;
  /** See `Coordination.barrier`. */
  readonly barrier: () => Promise<void> | undefined;
  /** The first member calls this for all of them. `links` are the trace contexts of the others. */
  readonly send: (request: NotifyRequest, links: readonly string[]) => Promise<NotifyOutcome>;
}

export interface DigestResult {
  /** Undefined if no digest was necessary. */
  readonly outcome: NotifyOutcome | undefined;
  readonly covered: ReadonlySet<DigestMember>;
  /** Set if there would be a digest, but peers hold its leases. It is the number of notifications still due. */
  readonly leftToPeers?: number;
}

export async function sendDigest(
  members: readonly DigestMember[],
  cause: DigestCause,
): Promise<DigestResult> {
  const claimed = await claimAll(members);
  // As for a single notification, nothing is awaited between reading the log and sending.
  const due = claimed.flatMap((member) => {
    const request = member.request();
    return request === undefined ? [] : [{ member, request }];
  });
  const addressOf: AddressOf = (request) => (claimed[0] ?? members[0])?.addressOf(request);
  const digest = digestOf(
    due.map(({ request }) => request),
    cause,
    addressOf,
  );
  if (digest === undefined && 'waitedMs' in cause && claimed.length < members.length) {
    const all = members.flatMap((member) => member.request() ?? []);
    if (digestOf(all, cause, addressOf) !== undefined)
      return { outcome: undefined, covered: new Set(), leftToPeers: all.length };
  }
  const inDigest = digest?.members.flatMap((at) => due[at]?.member ?? []) ?? [];
  const links = digest?.members.slice(1).flatMap((at) => due[at]?.request.traceparent ?? []) ?? [];
  const outcome = digest === undefined ? undefined : await inDigest[0]?.send(digest.request, links);
  const covered = new Set(outcome?.status === 'delivered' ? inDigest : []);
  if (outcome !== undefined) for (const each of covered) each.covered(outcome, covered.size);
  if (outcome !== undefined && covered.size === 0) for (const each of inDigest) each.failed(outcome);
  return { outcome, covered };
}

/**
 * Returns the members that no other replica is sending. If this replica pauses, others may take over, so it
 * claims again.
 */
async function claimAll(members: readonly DigestMember[]): Promise<readonly DigestMember[]> {
  for (;;) {
    const answers = await Promise.all(members.map((each) => each.claim()));
    const claimed = members.filter((_, index) => answers[index] === true);
    const waits = claimed.flatMap((each) => each.barrier() ?? []);
    // If one of them is overdue, the digest cannot wait.
    if (waits.length < claimed.length || claimed.length === 0) return claimed;
    await Promise.all(waits);
    for (const each of claimed) each.release();
  }
}
