/**
 * A scheduler says when it sent a batch. So its ends can be told from repeats that have expired on their way, and can be
 * converted to our clock. The HTTP API has no such field, and its times are taken as they are written.
 */
import { CLOCKS_AGREE_MS } from '@tocsin/cluster-core';
import { compareInstants, instantOf, msOf, type Alert, type Instant } from '@tocsin/model';
import { CLOCK_TOLERANCE_MS } from '../alerts/alert-set.ts';
import { isEndedBySender } from '../alerts/replicated-alert.ts';

/** A firing alert lasts at least this long after its arrival. A closer end would mean that its sender has resolved it. */
const FIRING_MIN_MS = CLOCK_TOLERANCE_MS + 1_000;

/** Returns the alert with an end by our clock. A firing alert stays firing, however late it arrives. */
export function sinceReceipt(alert: Alert, sentAt: Instant, kept: Alert | undefined): Alert {
  if (compareInstants(alert.endsAt, sentAt) <= 0) {
    if (isEndedBySender(alert)) return alert;
    // Senders repeat an end for minutes, which must not move it.
    return { ...alert, endsAt: kept !== undefined && isEndedBySender(kept) ? kept.endsAt : alert.updatedAt };
  }
  const [end, now] = [msOf(alert.endsAt), msOf(alert.updatedAt)];
  const lagMs = now - msOf(sentAt);
  const ownEnd = Math.max(Math.abs(lagMs) > CLOCKS_AGREE_MS ? end + lagMs : end, now + FIRING_MIN_MS);
  return ownEnd === end ? alert : { ...alert, endsAt: instantOf(ownEnd) };
}
