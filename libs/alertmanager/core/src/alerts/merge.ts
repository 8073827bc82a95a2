/** What a message of a sender makes of the alert that is held already. */
import type { WallMs } from '@tocsin/kernel';
import { addMs, compareInstants, isHeldInOutage, type Alert } from '@tocsin/model';
import { isEndedBySender } from './replicated-alert.ts';
import { mergeAlert } from './alert-set.ts';

/** Returns `held` itself if the message must be ignored. */
export function mergeMessage(kept: Alert, incoming: Alert, now: WallMs): Alert {
  return isOutdatedCopy(kept, incoming) ? kept : mergeAlert(kept, stampedAfter(kept, incoming), now);
}

/**
 * A scheduler that cannot reach a data source keeps sending its alerts as firing. If another scheduler can evaluate the
 * rule and has ended such an alert, these copies must not make it fire again.
 */
function isOutdatedCopy(kept: Alert, incoming: Alert): boolean {
  if (!isHeldInOutage(incoming)) return false;
  // A copy that has expired on its way looks like an end, but nobody has evaluated that.
  const isEvaluatedEnd = isEndedBySender(kept) && !isHeldInOutage(kept);
  return isEvaluatedEnd && compareInstants(incoming.startsAt, kept.endsAt) < 0;
}

/**
 * A later message needs a later timestamp. If the clock was set back, a resolved alert would otherwise be ignored, and
 * the store would refuse its row.
 */
function stampedAfter(kept: Alert, incoming: Alert): Alert {
  if (compareInstants(incoming.updatedAt, kept.updatedAt) >= 0) return incoming;
  return { ...incoming, updatedAt: addMs(kept.updatedAt, 1e-6) };
}
