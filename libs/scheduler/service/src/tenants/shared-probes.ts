import type { SourceSize } from '@tocsin/scheduler-evaluation';
import type { ShareProbe } from '../sources/source-guard.ts';

/**
 * Tenants often query the same server with the same settings, and all probe it at the same moments. They then get the
 * answer to one probe. A failure is not shared, because it may come from the slow queries of the tenant that asked.
 */
export function sharedProbes(): ShareProbe {
  const running = new Map<string, Promise<SourceSize>>();
  return ({ own, type }, probe) => {
    const key = JSON.stringify([type, own]);
    const shared = running.get(key);
    if (shared !== undefined) return shared.catch(probe);
    const started = probe().finally(() => running.delete(key));
    running.set(key, started);
    return started;
  };
}
