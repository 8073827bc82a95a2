/** Writes the short answer. The first sentence answers the question, the last says what happens next. */
import { isEndedBySender, resendKey, fateOf, isSilent } from '@tocsin/alertmanager-core';
import type {
  AlertFacts,
  Explanation,
  FeatureFacts,
  GroupFacts,
  IntegrationFacts,
  ReceiverFacts,
  Verdict,
} from '@tocsin/api';
import type { Silence } from '@tocsin/contracts';
import { isHeldInOutage, iso, isResolvedAt, isSameReceiver, msOf, type ReceiverRef } from '@tocsin/model';
import { suppressionAt } from '../common/suppression.ts';
import { duration, list } from '../common/words.ts';
import type { ExplainContext } from './context.ts';
import { deadLetterWords, isEvent, latest } from './history.ts';
import { suppressionWords } from './suppression.ts';
import { groupWords, named, silenceWords } from './words.ts';

export type IntegrationAnswer = Pick<IntegrationFacts, 'receiver' | 'verdict' | 'answer'>;

interface Facts extends FeatureFacts {
  readonly groups: readonly GroupFacts[];
  readonly answers: readonly IntegrationAnswer[];
  readonly receiver: ReceiverFacts | undefined;
  readonly isIncomplete: boolean;
  readonly silences: readonly Silence[];
}

export function summaryOf(context: ExplainContext, facts: Facts): Pick<Explanation, 'summary' | 'verdict'> {
  const answer = directAnswer(context, facts);
  const notes = [
    ...outageWords(context),
    ...senderWords(context),
    ...dampingWords(context),
    facts.acknowledgement?.text ?? '',
    ...(facts.escalations ?? []).map(({ text }) => text),
    ...earlierWords(context, facts),
    ...undeliveredWords(context),
    ...pendingWords(context, facts),
    ...incompleteWords(context, facts),
  ];
  const next = facts.groups.flatMap(({ integrations }) => integrations.map((each) => each.next?.text ?? ''));
  return {
    verdict: answer.verdict,
    summary: [...new Set([...answer.sentences, ...notes, ...next])].filter((sentence) => sentence !== ''),
  };
}

interface DirectAnswer {
  readonly verdict: Verdict;
  readonly sentences: readonly string[];
}

function directAnswer(context: ExplainContext, facts: Facts): DirectAnswer {
  const { receiver, answers } = facts;
  if (receiver !== undefined && !receiver.isReached && answers.length === 0) {
    const escalation = facts.escalations?.find(({ to }) => to === receiver.name);
    if (escalation !== undefined)
      return {
        verdict: escalation.state === 'escalated' ? 'notified' : 'waiting',
        sentences: [escalation.text],
      };
    const [first = '', ...others] = receiver.reasons.map((reason) => `${reason}.`);
    return {
      verdict: 'not-reached',
      sentences: [
        `Not notified: the alert does not reach receiver ${receiver.name}: ${first}`,
        ...others.map((each) => `Also: ${each}`),
      ],
    };
  }
  if (answers.length > 0) return answerOfAll(answers);
  return answerWithoutIntegrations(context, facts);
}

function answerOfAll(answers: readonly IntegrationAnswer[]): DirectAnswer {
  const sentences = answers.map(({ answer }) => answer);
  const [first, ...others] = answers;
  const verdict = first?.verdict ?? 'unknown';
  if (others.every((each) => each.verdict === verdict)) return { verdict, sentences };
  const notified = answers.filter((each) => each.verdict === 'notified').length;
  const head = `Partly notified: ${notified} of ${answers.length} integrations were notified.`;
  if (notified > 0) return { verdict: 'partly-notified', sentences: [head, ...sentences] };
  return { verdict, sentences };
}

/**
 * Answers when no integration is involved: the alert is in no group, or its receivers have no integrations.
 */
function answerWithoutIntegrations(context: ExplainContext, facts: Facts): DirectAnswer {
  const { target, history, tenant, isPast, routing } = context;
  const { events } = history;
  const rejected = latest(events, ['alert-rejected']);
  const received = latest(events, ['alert-received']);
  if (
    rejected !== undefined &&
    (received === undefined || rejected.at > received.at) &&
    facts.groups.length === 0
  ) {
    return {
      verdict: 'rejected',
      sentences: [`Not notified: the alert was refused at ${iso(rejected.at)}: ${rejected.decision.error}.`],
    };
  }
  const empty = (facts.groups.length > 0 ? facts.groups : routing.matched).find(({ receiver }) =>
    tenant.configuration.receivers.some(
      ({ name, integrations }) => name === receiver && integrations.length === 0,
    ),
  );
  const isHere = target.alert !== undefined || received !== undefined;
  if (isHere && empty !== undefined) {
    return {
      verdict: 'not-wanted',
      sentences: [`Not notified: receiver ${empty.receiver} has no integrations, so nobody can be notified.`],
    };
  }
  const dropped = latest(events, ['dropped-at-limit']);
  if (target.alert !== undefined && !isPast && dropped !== undefined) {
    const { value, what } = dropped.decision;
    return {
      verdict: 'no-group',
      sentences: [
        `Not notified: the alert is in no group, because at ${iso(dropped.at)} the limit of ${value} groups was reached and ${groupWords(what)} could not be created. Use fewer labels in group_by.`,
      ],
    };
  }
  if (isHere) return answerOfEnded(context, received !== undefined);
  if (target.episode !== undefined && !isPast) {
    const { endsAt, startsAt } = target.episode;
    const text = `The alert fired from ${iso(startsAt)} to ${iso(endsAt)}. The decisions about it are no longer stored.`;
    return { verdict: 'unknown', sentences: [text] };
  }
  return {
    verdict: isPast && facts.isIncomplete ? 'unknown' : 'not-received',
    sentences: [
      isPast
        ? `Not notified by then, as far as this replica knows: it has no record of this alert before ${iso(context.at)}.`
        : `Not notified: this replica has no alert with these labels, and has not received one since ${history.since === undefined ? 'this replica started' : iso(history.since)}.`,
      ...(isPast ? [] : routesIfItFiredNow(context)),
    ],
  };
}

function answerOfEnded({ target, isPast, at }: ExplainContext, isKnown: boolean): DirectAnswer {
  const { alert } = target;
  if (alert !== undefined && !isPast) {
    const ended = msOf(alert.endsAt);
    return ended <= at
      ? {
          verdict: 'resolved-untold',
          sentences: [
            `Not notified: it resolved at ${iso(ended)}, and nobody had been notified that it was firing.`,
          ],
        }
      : { verdict: 'unknown', sentences: ['Not notified: the alert is in no group of this replica.'] };
  }
  return {
    verdict: 'unknown',
    sentences: [
      isKnown
        ? 'The alert was received, but this replica has no record of its notification.'
        : `This replica has no record of this alert before ${iso(at)}.`,
    ],
  };
}

/** Names the routes of an alert that was never received. Only `preview` says who would be notified, and when. */
function routesIfItFiredNow({ tenant, routing, target, now }: ExplainContext): readonly string[] {
  return routing.matched.map((route) => {
    const by = suppressionAt(tenant, route, target.labels, now);
    const suppressed = by === undefined ? '' : `, but it is ${suppressionWords(tenant, route, by, now)}`;
    return `If it fired now, it would be routed to ${route.receiver}${suppressed}.`;
  });
}

/** Mentions a notification from a group that the alert has left because a reload changed the routes. */
function earlierWords(
  { history, target, tenant, receiver }: ExplainContext,
  { groups }: Facts,
): readonly string[] {
  if (groups.length === 0) return [];
  const { fingerprint, hash } = target.labels;
  const current = tenant.dispatcher.groupsOf(fingerprint);
  const earlier = latest(
    history.events,
    ['delivered'],
    ({ decision }) =>
      decision.firing?.includes(hash) === true &&
      (receiver === undefined || decision.receiver.groupName === receiver) &&
      !current.some(({ key, route }) => key === decision.groupKey && route.id === decision.routeId),
  );
  if (earlier === undefined) return [];
  return [
    `Before the routes changed, ${named(earlier.decision.receiver)} was notified at ${iso(earlier.at)} (${earlier.decision.reason}).`,
  ];
}

export const isHeldNow = ({ target: { alert }, isPast, now }: ExplainContext): boolean =>
  !isPast && alert !== undefined && !isResolvedAt(alert, now) && isHeldInOutage(alert);

function outageWords(context: ExplainContext): readonly string[] {
  if (!isHeldNow(context)) return [];
  return ['The alert is held because its data source has an outage, so the problem itself may be over.'];
}

export function silentSenderOf({
  isPast,
  now,
  target: { alert },
  tenant,
}: ExplainContext): AlertFacts['silentSender'] {
  if (isPast || alert === undefined) return undefined;
  const sender = tenant.senders.of(alert, now);
  if (sender === undefined || !isSilent(sender, now) || fateOf(sender, alert, now) === undefined)
    return undefined;
  return { origin: sender.origin, since: iso(sender.receivedAt) };
}

function senderWords(context: ExplainContext): readonly string[] {
  const { isPast, now, target, tenant } = context;
  const { alert } = target;
  if (isPast || alert === undefined) return [];
  const sender = silentSenderOf(context);
  const cause = sender && `its sender ${sender.origin} has been silent since ${sender.since}`;
  if (isResolvedAt(alert, now)) {
    // A sender may have resolved a restored alert while this replica was down, unless it had ended before.
    const { restored } = tenant.alerts.restored.of(alert) ?? {};
    const isUnknown =
      cause === undefined && restored !== undefined && !(restored.isOver && restored.alert === alert);
    if (isUnknown || alert.generatorUrl === '' || isEndedBySender(alert)) return [];
    return [
      `The alert has expired without being resolved, because ${cause ?? 'its sender has stopped repeating it'}.`,
    ];
  }
  if (cause === undefined && alert.inhibitsUntil === undefined) return [];
  return [
    `The alert is kept firing because ${cause ?? 'the heartbeat of its sender is late or has only just returned'}, so the problem itself may be over.`,
  ];
}

/** Says what has become of the last end that `resolve_delay` has held back. */
function dampingWords({ history: { events }, isPast, target }: ExplainContext): readonly string[] {
  const delayed = latest(events, ['resolve-delayed']);
  if (delayed === undefined) return [];
  const { groupKey, delayMs } = delayed.decision;
  const later = events.slice(events.indexOf(delayed) + 1);
  const refired = later.findIndex(
    (event) => isEvent(event, 'alert-received') && event.decision.change === 'refired',
  );
  const sent = latest(
    refired < 0 ? later : later.slice(0, refired),
    ['delivered', 'notified-elsewhere', 'resolved-not-sent'],
    ({ decision }) =>
      decision.groupKey === groupKey && decision.resolved?.includes(target.labels.hash) === true,
  );
  const head = `At the check of ${iso(delayed.at)} it had ended, but resolve_delay ${duration(delayMs)} delayed the message "resolved"`;
  const again = sent === undefined ? later[refired] : undefined;
  if (again !== undefined) return [`${head}, and it fired again at ${iso(again.at)}.`];
  // The answer itself explains an end that still waits.
  return isPast || sent !== undefined ? [`${head}.`] : [];
}

/** Says for each integration what has become of its last dead letter. */
function undeliveredWords({ at, history: { events }, receiver, tenant }: ExplainContext): readonly string[] {
  const letters = events
    .filter((event) => isEvent(event, 'dead-letter'))
    .filter(({ decision }) => receiver === undefined || decision.receiver.groupName === receiver);
  const lastOfEach = new Map(letters.map((letter) => [named(letter.decision.receiver), letter]));
  return [...lastOfEach].map(([name, { at: diedAt, decision }]) => {
    const head = `The notification to ${name} became`;
    const isSame = (other: ReceiverRef): boolean => isSameReceiver(other, decision.receiver);
    // Any replica may have sent a resend, and all of them have its log entry.
    const resentAt = letters
      .flatMap(
        (each) => tenant.log.nflog.get(resendKey(each.decision.notificationId), decision.receiver) ?? [],
      )
      .map((entry) => msOf(entry.at))
      .find((time) => time >= Math.floor(diedAt) && time <= Math.ceil(at));
    if (resentAt !== undefined)
      return `${head} a dead letter, and was resent at ${iso(resentAt)} with its alerts as resolved.`;
    const later = events.find(
      (event) =>
        (isEvent(event, 'delivered') || isEvent(event, 'notified-elsewhere')) &&
        event.at >= diedAt &&
        isSame(event.decision.receiver),
    );
    return later === undefined
      ? `${head} ${deadLetterWords(decision)}.`
      : `${head} a dead letter, and was delivered later, at ${iso(later.at)}.`;
  });
}

function pendingWords({ tenant, isPast, at }: ExplainContext, { silences }: Facts): readonly string[] {
  const pending = silences.filter(({ startsAt }) => msOf(startsAt) > at);
  if (isPast || pending.length === 0) return [];
  return [
    `It will be silenced by ${list(pending.map((silence) => `${silenceWords(tenant, silence.id)}, starting at ${iso(msOf(silence.startsAt))}`))}.`,
  ];
}

function incompleteWords(
  { history, isPast, target }: ExplainContext,
  { isIncomplete }: Facts,
): readonly string[] {
  if (!isIncomplete || (!isPast && target.alert === undefined && history.events.length === 0)) return [];
  const since = history.since === undefined ? 'is empty' : `starts at ${iso(history.since)}`;
  return [`Earlier decisions are unknown, because the history of this replica ${since}.`];
}
