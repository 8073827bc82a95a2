/** Notifies the fallback of a receiver with `escalate_after` if nobody acknowledges in time. */
import type { Configuration } from '@tocsin/alertmanager-config';
import { TenantStates, type TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { Feature } from '../feature.ts';
import type { TenantAcks } from '../acks/index.ts';
import type { DeadLetters } from '../dead-letters/index.ts';
import { withEscalations } from './escalate.ts';
import { escalationFacts } from './escalation-facts.ts';
import { escalationMetrics } from './escalation-metrics.ts';
import { Escalations } from './escalations.ts';
import { escalationsOfProblem } from './problem-escalations.ts';

interface Deps {
  readonly acksOf: (tenant: TenantAlertmanager) => TenantAcks;
  readonly deadLettersOf: (tenant: TenantAlertmanager) => Pick<DeadLetters, 'openOf'>;
}

export function escalation({ acksOf, deadLettersOf }: Deps): Feature {
  // A flush that is in progress during a reload ends with the steps of its own configuration.
  // A tenant that returns to this cell may get the configuration that it had before.
  const states = new TenantStates<WeakMap<Configuration, Escalations>>();
  const escalationsOf = (
    tenant: TenantAlertmanager,
    configuration: Configuration = tenant.configuration,
  ): Escalations => {
    const known = states.of(tenant);
    let escalations = known.get(configuration);
    if (escalations === undefined)
      known.set(
        configuration,
        (escalations = new Escalations(configuration, tenant.records, tenant.log.nflog)),
      );
    return escalations;
  };
  return {
    name: 'escalation',
    settings: ['escalate_after'],
    facts: (context) =>
      escalationFacts(context, {
        acks: acksOf(context.tenant).acks,
        deadLetters: deadLettersOf(context.tenant),
        escalations: escalationsOf(context.tenant),
      }),
    problemFacts: (tenant, context) => escalationsOfProblem(tenant, escalationsOf(tenant), context),
    start(tenant) {
      states.set(tenant, new WeakMap());
      const { acks, episodes, extraFlushes } = acksOf(tenant);
      const { clock, meter } = tenant.parts;
      extraFlushes.dueTimes.push((group) =>
        escalationsOf(tenant)
          .statesOf(group)
          .flatMap(({ delivered, dueAt }) => (dueAt === undefined || delivered.length > 0 ? [] : [dueAt])),
      );
      return {
        mayAct: (group) => escalationsOf(tenant).stepsOf(group).length > 0,
        entriesOf: (group) => escalationsOf(tenant).entriesOf(group),
        onFlush({ context, notifier }, notify) {
          const escalations = escalationsOf(tenant, notifier.configuration);
          if (escalations.stepsOf(context.group).length === 0) return undefined;
          return withEscalations(
            { acks, clock, episodes, escalations, log: tenant.log, notifier },
            context,
            notify,
          );
        },
        on: {
          attempted: ({ outcome, reason }) => {
            if (reason === 'escalation' && outcome.status === 'delivered' && outcome.isRepeat !== true)
              meter.add(escalationMetrics.escalations, 1, {});
          },
        },
      };
    },
  };
}
