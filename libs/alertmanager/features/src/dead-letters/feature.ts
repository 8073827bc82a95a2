/** Keeps notifications that could not be delivered, so that people can see them and send them again. */
import { deleteDeadLetter, getDeadLetters, resendDeadLetter } from '@tocsin/api';
import { handle } from '../http/handle.ts';
import { deleteLetter, listLetters, resendLetter } from './dead-letters-api.ts';
import type { Feature } from '../feature.ts';
import { bound } from '../http/peers.ts';
import { dropLetter, searchLetters } from './cluster-letters.ts';
import { deadLetterMetrics } from './dead-letter-metrics.ts';
import { letterAlertsMax } from './dead-letter.ts';
import { DeadLetters, deadLetterStates } from './dead-letters.ts';

export const deadLetters: Feature = {
  name: 'dead-letters',
  beforeJoin: ({ parts }) => parts.meter.declare(deadLetterMetrics),
  start(tenant) {
    const letters = deadLetterStates.set(tenant, new DeadLetters({ ...tenant.parts, log: tenant.log }));
    return {
      restore: async (load) => letters.restore(await load('dead-letter')),
      collectGarbage: async () => {
        if (tenant.isGateOpen) await letters.collectGarbage(tenant.dispatcher.groups);
      },
      on: {
        undelivered: ({ contentOf, notification, outcome }) => {
          // A failed canary shows in its metric.
          if (notification.pending.context.isTest !== true)
            letters.gaveUp(notification, contentOf(letterAlertsMax), outcome);
        },
        flushed: ({ group }) => letters.settle(group),
        regrouped: ({ groups }) => letters.settleAll(groups),
      },
    };
  },
  routes: (deps) => [
    handle(getDeadLetters, (call) => listLetters(deps, call)),
    handle(deleteDeadLetter, (call) => deleteLetter(deps, call)),
    handle(resendDeadLetter, (call) => resendLetter(deps, call)),
  ],
  peerMethods: (deps) => [bound(searchLetters, deps), bound(dropLetter, deps)],
};
