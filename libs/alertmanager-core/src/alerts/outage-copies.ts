/**
 * @module alertmanager-core/alerts/outage-copies
 *
 * A scheduler that cannot reach a data source keeps sending its alerts as firing, because it does not know better. If
 * another scheduler can evaluate the rule and has ended such an alert, these copies must not make it fire again. So
 * they are ignored, and the ended alert stays in memory for as long as they arrive.
 */
import { isEndedBySender } from '@tocsin/alerting';
import type { WallMs } from '@tocsin/kernel';
import { compareInstants, isHeldInOutage, msOf, type Alert } from '@tocsin/model';

interface Stored {
  readonly alert: Alert;
}

export class OutageCopies {
  readonly #validUntil = new WeakMap<Stored, WallMs>();

  /** To be called for each alert that arrives and is stored already. Returns true if it must be ignored. */
  isOutdated(incoming: Alert, stored: Stored): boolean {
    if (!isHeldInOutage(incoming)) return false;
    this.#validUntil.set(stored, msOf(incoming.endsAt));
    const { alert } = stored;
    // A copy that has expired on its way looks like an end, but nobody has evaluated that.
    const isEvaluatedEnd = isEndedBySender(alert) && !isHeldInOutage(alert);
    return isEvaluatedEnd && compareInstants(incoming.startsAt, alert.endsAt) < 0;
  }

  /** Whether further copies of the alert may arrive. */
  areExpected(stored: Stored, now: WallMs): boolean {
    return now < (this.#validUntil.get(stored) ?? 0);
  }
}
