/** What an explanation says about the escalations of an alert. */
import type { Group } from '@tocsin/alertmanager-core';
import type { EscalationFacts, FeatureFacts } from '@tocsin/api';
import { iso, isoOrNull, isResolvedAt, msOf } from '@tocsin/model';
import type { Acks } from '../acks/index.ts';
import type { FactsContext } from '../common/facts.ts';
import { suppressionAt } from '../common/suppression.ts';
import { duration } from '../common/words.ts';
import type { DeadLetters } from '../dead-letters/index.ts';
import type { Escalations, EscalationState } from './escalations.ts';

interface Deps {
  readonly acks: Acks;
  readonly deadLetters: Pick<DeadLetters, 'openOf'>;
  readonly escalations: Escalations;
}

export function escalationFacts(context: FactsContext, deps: Deps): FeatureFacts {
  const { isPast, now, receiver, target, tenant } = context;
  if (isPast || target.alert === undefined || isResolvedAt(target.alert, now)) return {};
  const isAcknowledged = deps.acks.of(target.alert) !== undefined;
  const escalations = tenant.dispatcher
    .groupsOf(target.labels.fingerprint)
    .flatMap((group) =>
      deps.escalations
        .statesOf(group)
        .map((state) => factsOf({ ...context, ...deps }, group, state, isAcknowledged)),
    )
    .filter(({ from, to }) => receiver === undefined || receiver === from || receiver === to);
  return escalations.length === 0 ? {} : { escalations };
}

function factsOf(
  { deadLetters, now, target, tenant }: FactsContext & Deps,
  group: Group,
  escalation: EscalationState,
  isAcknowledged: boolean,
): EscalationFacts {
  const { afterMs, delivered, dueAt } = escalation;
  const [from, to] = [escalation.from.name, escalation.to.name];
  const facts = (state: EscalationFacts['state'], text: string, at = dueAt): EscalationFacts => ({
    from,
    to,
    state,
    at: isoOrNull(at),
    text,
  });
  if (delivered.length > 0) {
    const at = Math.min(...delivered.map((entry) => msOf(entry.at)));
    return facts(
      'escalated',
      `Escalated to ${to} at ${iso(at)}, because nobody acknowledged within ${duration(afterMs)}.`,
      at,
    );
  }
  if (isAcknowledged) return facts('paused', `Does not escalate to ${to} while it is acknowledged.`);
  if (suppressionAt(tenant, group.route, target.labels, now) !== undefined)
    return facts('paused', `Does not escalate to ${to} while it is suppressed.`);
  if (dueAt === undefined)
    return facts(
      'waiting',
      `Escalates to ${to} ${duration(afterMs)} after ${from} is notified, unless somebody acknowledges it.`,
    );
  if (dueAt > now)
    return facts('planned', `Escalates to ${to} at ${iso(dueAt)}, unless somebody acknowledges it.`);
  const letter = deadLetters.openOf(group.key).find(({ loggedAs }) => loggedAs?.groupName === to);
  return facts(
    'overdue',
    `The escalation to ${to} was due at ${iso(dueAt)} and is not delivered yet${letter === undefined ? '' : `: ${letter.error}`}.`,
  );
}
