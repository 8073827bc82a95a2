import type { WallMs } from '@tocsin/kernel';
import { isResolvedAt } from '@tocsin/model';
import type { AlertCounts } from '../metrics/feature-meter.ts';
import type { TenantAlertmanager } from '../tenant.ts';

/** Counts alerts that are not resolved, by group key. Several routes may have groups with the same key. */
export function countsByGroup(tenant: TenantAlertmanager, now: WallMs): ReadonlyMap<string, AlertCounts> {
  const byKey = new Map<string, { active: number; suppressed: number; unprocessed: number }>();
  for (const { key, alerts } of tenant.dispatcher.groups) {
    const counts = byKey.get(key) ?? { active: 0, suppressed: 0, unprocessed: 0 };
    byKey.set(key, counts);
    for (const [fingerprint, alert] of alerts) {
      if (isResolvedAt(alert, now)) continue;
      const isSuppressed = tenant.alerts.isSuppressed(fingerprint);
      counts[isSuppressed === undefined ? 'unprocessed' : isSuppressed ? 'suppressed' : 'active']++;
    }
  }
  return byKey;
}
