import type { TenantAlertmanager } from '@tocsin/alertmanager-core';
import { isListed } from '@tocsin/contracts';
import { isResolvedAt, type Alert } from '@tocsin/model';

/**
 * Whether people can acknowledge the alert: it fires, or a route with `resolve_delay` has not sent its end yet. They do
 * not know of that end, and will get no new message if the alert fires again.
 */
export function isOpen({ dispatcher, parts, running }: TenantAlertmanager, alert: Alert): boolean {
  if (!isResolvedAt(alert, parts.clock.wall()) || running.isEndDelayed(alert)) return true;
  // After the delay, the end still waits for the next flush, and for the other ends of its group.
  return (
    dispatcher.groupsOf(alert.labels.fingerprint).some(({ route }) => route.resolveDelayMs !== undefined) &&
    running.entriesOfAlert(alert).some(({ firing }) => isListed(firing, alert.labels.hash))
  );
}
