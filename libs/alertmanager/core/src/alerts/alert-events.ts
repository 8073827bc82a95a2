/** Turns the reports about alerts and silences into events. */
import { explainRoutes } from '@tocsin/alertmanager-config';
import { formatNanos, type Tenant } from '@tocsin/model';
import type { Emit } from '../emit.ts';
import type { Hooks } from '../hooks.ts';

/** An event must not use the alert itself, or it would keep every version of its annotations in memory. */
export const alertEvents = (tenant: Tenant, emit: Emit): Hooks => ({
  on: {
    'alert-received': ({ alert: { endsAt, isTimeout, labels, startsAt, traceparent }, change }) =>
      emit(
        tenant,
        () => ({
          type: 'alert-received',
          fingerprint: labels.fingerprint,
          change,
          startsAt: formatNanos(startsAt),
          endsAt: formatNanos(endsAt),
          isTimeout,
          labels: labels.pairs,
        }),
        traceparent,
        labels,
      ),
    'alert-routed': ({ alert: { labels, traceparent }, root, routes }) =>
      emit(
        tenant,
        () => ({
          type: 'alert-routed',
          fingerprint: labels.fingerprint,
          routes,
          refused: explainRoutes(root, labels).refused,
        }),
        traceparent,
        labels,
      ),
    'silence-changed': ({ silence, change }) =>
      emit(tenant, { type: 'silence-changed', silence: silence.id, change }),
  },
});
