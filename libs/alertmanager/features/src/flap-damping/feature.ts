/** Holds back the message "resolved" in routes with `resolve_delay`. `libs/alertmanager/core/src/notification/delayed-ends.ts` has the rules. */
import type { TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { DeadLetters } from '../dead-letters/index.ts';
import type { Feature } from '../feature.ts';
import { Damping, isDamped } from './damping.ts';

interface Deps {
  readonly deadLettersOf: (tenant: TenantAlertmanager) => Pick<DeadLetters, 'openOf'>;
}

export const flapDamping = ({ deadLettersOf }: Deps): Feature => ({
  name: 'flap-damping',
  settings: ['resolve_delay'],
  start(tenant) {
    const damping = new Damping(tenant, (groupKey) => deadLettersOf(tenant).openOf(groupKey));
    return {
      delayedEnds: (group, alerts, now) => damping.delayedEnds(group, alerts, now),
      // After a reload or a restart, an ended alert must also find its group if only a fallback was notified of it.
      entriesOf: (group) => (isDamped(group) ? damping.entriesOf(group) : []),
      on: {
        'alert-grouped': ({ alert, group }) => isDamped(group) && damping.onGrouped(alert),
        flushed: ({ group }) => isDamped(group) && damping.onFlushed(group),
        regrouped: ({ groups }) => {
          for (const group of groups) if (isDamped(group)) damping.onRegrouped(group);
        },
      },
    };
  },
});
