/**
 * @module alertmanager-core/notification/missed-alerts
 *
 * A notification shows the alerts as they are when it is sent. An alert that was due and ended while the
 * replicas were coordinating would therefore never be notified. This module finds such alerts.
 */
import type { NflogEntry } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import { compareInstants, isResolvedAt, msOf, zeroInstant, type Alert } from '@tocsin/model';
import type { FlushAlert } from '../groups/group-rules.ts';

interface MissedQuestion {
  /** The alerts that are not suppressed. */
  readonly alerts: readonly FlushAlert[];
  /** The newest entry of any replica for this group and integration. */
  readonly entry: Pick<NflogEntry, 'at' | 'firing'> | undefined;
  /** When the flush was due. */
  readonly dueAt: WallMs;
  /** When an earlier flush began to wait for a digest, if it was interrupted. */
  readonly collectedAt?: WallMs | undefined;
  /** Whether the alert was firing and not suppressed at one of these times. */
  readonly wasDue: (alert: Alert) => boolean;
}

/**
 * Returns the alerts, with those that people would miss as firing. Returns undefined if there are none, or if
 * any replica has notified the group since the flush was due.
 */
export function withMissedAlerts(question: MissedQuestion): readonly FlushAlert[] | undefined {
  const { alerts, entry, dueAt, collectedAt = dueAt, wasDue } = question;
  const isNotifiedSince = (at: WallMs): boolean => entry !== undefined && msOf(entry.at) > at;
  if (isNotifiedSince(dueAt)) return undefined;
  const isCollectedSent = isNotifiedSince(collectedAt);
  let known: ReadonlySet<string> | undefined;
  const isNews = ({ endsAt, labels }: Alert): boolean =>
    entry === undefined ||
    (compareInstants(endsAt, entry.at) > 0 && !(known ??= new Set(entry.firing)).has(labels.hash));
  const isMissed = ({ alert, isResolved }: FlushAlert): boolean =>
    isResolved && isNews(alert) && wasDue(alert) && !(isCollectedSent && isResolvedAt(alert, dueAt));
  if (!alerts.some(isMissed)) return undefined;
  return alerts.map((each) =>
    isMissed(each) ? { alert: each.alert, isResolved: false, endsAt: zeroInstant } : each,
  );
}
