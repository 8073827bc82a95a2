import type { LastingState } from '../running-configuration.ts';
import { tenantMetrics } from './tenant-metrics.ts';

const COUNTED_LIMITS = ['alerts', 'groups', 'silences', 'memory'] as const;
export type CountedLimit = (typeof COUNTED_LIMITS)[number];

/** Publishes what the limits of a tenant have refused. The result counts one refusal; those of the log count themselves. */
export function limitCounter({
  alerts,
  log,
  parts: { meter },
  tenant,
}: LastingState): (limit: CountedLimit) => void {
  for (const limit of COUNTED_LIMITS) meter.add(tenantMetrics.limitReached, 0, { tenant, limit });
  const counted = { silences: 0, notification_log: 0 };
  const countRefused = (limit: keyof typeof counted, refused: number): void => {
    if (refused > counted[limit])
      meter.add(tenantMetrics.limitReached, refused - counted[limit], { tenant, limit });
    counted[limit] = refused;
  };
  meter.onCollect(() => {
    countRefused('silences', log.silences.refused);
    countRefused('notification_log', log.nflog.refused);
    meter.set(tenantMetrics.memoryFull, Number(alerts.isPartial), { tenant });
  });
  return (limit) => meter.add(tenantMetrics.limitReached, 1, { tenant, limit });
}
