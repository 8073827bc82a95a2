/** What an explanation says about the acknowledgement of an alert and about its escalations. */
import type { Ack } from '@tocsin/alerting';
import type { EscalationState, Group } from '@tocsin/alertmanager-service';
import { isResolvedAt, msOf } from '@tocsin/model';
import type { ExplainContext } from '../explain/context.ts';
import { suppressionAt } from '../explain/suppression.ts';
import { ackWords, duration, iso, isoOrNull, list } from '../explain/words.ts';
import { foreignMembersOf, summaryOfAck, type AckSummary } from './acks-api.ts';

interface EscalationFacts {
  readonly from: string;
  readonly to: string;
  /** It is `waiting` until `from` was notified, and `held` while the alert is acknowledged or suppressed. */
  readonly state: 'waiting' | 'planned' | 'held' | 'overdue' | 'escalated';
  /** It was delivered at this time, or else is due then. */
  readonly at: string | null;
  readonly text: string;
}

/** The fields are missing if there is nothing to say. */
export interface AckFacts {
  readonly acknowledgement?: AckSummary & { readonly text: string };
  readonly escalations?: readonly EscalationFacts[];
}

export function ackFacts(context: ExplainContext): AckFacts {
  const { isPast, now, receiver, target, tenant } = context;
  if (isPast || target.alert === undefined || isResolvedAt(target.alert, now)) return {};
  const ack = tenant.acks.of(target.alert);
  const escalations = tenant
    .groupsOf(target.labels.fingerprint)
    .flatMap((group) =>
      tenant.escalations.statesOf(group).map((state) => escalationFacts(context, group, state, ack)),
    )
    .filter(({ from, to }) => receiver === undefined || receiver === from || receiver === to);
  return {
    ...(ack && { acknowledgement: { ...summaryOfAck(ack), text: ackSentence(context, ack) } }),
    ...(escalations.length > 0 && { escalations }),
  };
}

function ackSentence({ parts }: ExplainContext, ack: Ack): string {
  const foreign = foreignMembersOf(parts);
  const exception =
    foreign.length === 0 ? '' : ` Members that are not Tocsin still repeat: ${list(foreign)}.`;
  return `Acknowledged ${ackWords(ack)}, so this alert causes no repeats.${exception}`;
}

function escalationFacts(
  { now, target, tenant }: ExplainContext,
  group: Group,
  escalation: EscalationState,
  ack: Ack | undefined,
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
  if (ack !== undefined) return facts('held', `Does not escalate to ${to} while it is acknowledged.`);
  if (suppressionAt(tenant, group.route, target.labels, now) !== undefined)
    return facts('held', `Does not escalate to ${to} while it is suppressed.`);
  if (dueAt === undefined)
    return facts(
      'waiting',
      `Escalates to ${to} ${duration(afterMs)} after ${from} is notified, unless somebody acknowledges it.`,
    );
  if (dueAt > now)
    return facts('planned', `Escalates to ${to} at ${iso(dueAt)}, unless somebody acknowledges it.`);
  const letter = tenant.deadLetters.openOf(group.key).find(({ loggedAs }) => loggedAs?.groupName === to);
  return facts(
    'overdue',
    `The escalation to ${to} was due at ${iso(dueAt)} and is not delivered yet${letter === undefined ? '' : `: ${letter.error}`}.`,
  );
}
