import { fateOf, originOf, type TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { SilentSender } from '@tocsin/api';
import { isInScope, type HttpRequest, type WallMs } from '@tocsin/kernel';
import { iso } from '@tocsin/model';

const LISTED_ALERTS_MAX = 20;

/** A limited caller only learns of a sender through a heartbeat or an alert that they may see. */
export function silentSenders(
  { alerts, senders }: TenantAlertmanager,
  scope: HttpRequest['scope'],
  now: WallMs,
): readonly SilentSender[] {
  const rows = new Map(
    senders.silent(now).map((sender) => {
      const listed: SilentSender['alerts'][number][] = [];
      return [sender.origin, { sender, kept: 0, expired: 0, listed }];
    }),
  );
  for (const alert of rows.size === 0 ? [] : alerts.alerts()) {
    const row = rows.get(originOf(alert) ?? '');
    const state = row && fateOf(row.sender, alert, now);
    const { labels } = alert;
    if (row === undefined || state === undefined || !isInScope(scope, labels)) continue;
    row[state]++;
    if (row.listed.length < LISTED_ALERTS_MAX)
      row.listed.push({ fingerprint: labels.fingerprint, labels: labels.toObject(), state });
  }
  return [...rows.values()]
    .filter(
      ({ listed, sender }) =>
        listed.length > 0 || sender.heartbeats.some(({ labels }) => isInScope(scope, labels)),
    )
    .map(({ expired, kept, listed, sender }) => ({
      origin: sender.origin,
      since: iso(sender.receivedAt),
      kept,
      expired,
      alerts: listed,
    }));
}
