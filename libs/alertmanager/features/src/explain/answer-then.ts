import type { TenantAlertmanager } from '@tocsin/alertmanager-core';
import { iso, type DecisionEvent, type ReceiverRef } from '@tocsin/model';
import {
  failedWords,
  firingWords,
  suppressedWords,
  partlyWords,
  sentWords,
  type Answer,
} from './answer-words.ts';
import { isEvent, latest, sendsResolved, type EventOf } from './history.ts';
import { deliveredWords, named } from './words.ts';

interface PastCase {
  readonly tenant: TenantAlertmanager;
  readonly receiver: ReceiverRef;
  readonly hash: string;
  readonly events: readonly DecisionEvent[];
}

/** Answers for a time in the past, or for an alert that is no longer here. Only the events can tell. */
export function answerThen(about: PastCase): Answer {
  const { tenant, receiver, events, hash } = about;
  const last = latest(events, [
    'delivered',
    'gave-up',
    'attempted',
    'deduplicated',
    'resolved-not-sent',
    'notified-elsewhere',
    'silenced',
    'inhibited',
    'muted',
  ]);
  if (last === undefined) {
    const made = latest(events, ['group-created']);
    const until = made === undefined ? '' : ` until ${iso(made.decision.flushAt)} (group_wait)`;
    return {
      verdict: 'waiting',
      text: `Not notified by then: ${named(receiver)} was waiting for the first check of its group${until}.`,
    };
  }
  const { decision } = last;
  const fired = firingWords(events, receiver, hash);
  const head = fired === undefined ? 'Not notified' : `${fired}; not notified since`;
  const partly = fired === undefined ? partlyWords(events, hash) : undefined;
  switch (decision.type) {
    case 'delivered':
    case 'notified-elsewhere':
    case 'resolved-not-sent':
      return thenLogged(about, { ...last, decision });
    case 'deduplicated':
      return thenDeduplicated(about, { ...last, decision });
    case 'gave-up':
      return {
        verdict: 'failed',
        text: `${partly ?? `${head}:`} ${named(receiver)} ${failedWords(events, { ...last, decision })}.`,
      };
    case 'attempted':
      return {
        verdict: 'retrying',
        text: `${partly ?? `${fired === undefined ? 'Not notified by then' : head}:`} ${named(receiver)} ${failedWords(events, { ...last, decision })}.`,
      };
    case 'silenced':
    case 'inhibited':
    case 'muted':
      return {
        verdict: 'suppressed',
        text: `${head}: at the check of ${iso(last.at)} it was ${suppressedWords(tenant, { ...last, decision })}.`,
      };
  }
}

const LOGGED = ['delivered', 'notified-elsewhere', 'resolved-not-sent'] as const;

function thenLogged(
  { tenant, receiver, events, hash }: PastCase,
  { decision, ...event }: EventOf<(typeof LOGGED)[number]>,
): Answer {
  const fired = firingWords(events, receiver, hash);
  const isEnd = decision.resolved?.includes(hash) === true;
  // The entry of a peer also lists an end that it has not sent.
  const isUnsent = isEnd && decision.type === 'notified-elsewhere' && !sendsResolved(tenant, receiver);
  if (decision.type === 'resolved-not-sent' || isUnsent)
    return {
      verdict: 'not-wanted',
      text: `${fired ?? `${named(receiver)} was notified that it was firing`}; its end was not sent because send_resolved is false.`,
    };
  const sent = sentWords({ ...event, decision });
  if (!isEnd || fired === undefined)
    return { verdict: 'notified', text: `Notified ${named(receiver)}${isEnd ? ' of its end' : ''} ${sent}.` };
  const end = decision.type === 'delivered' ? `at ${iso(event.at)} (${decision.reason})` : sent;
  return { verdict: 'notified', text: `${fired}; notified of its end ${end}.` };
}

function thenDeduplicated(about: PastCase, { at, decision }: EventOf<'deduplicated'>): Answer {
  const { receiver, events, hash } = about;
  const { entry } = decision;
  if (entry === undefined)
    return {
      verdict: 'resolved-untold',
      text: `Not notified: at the check of ${iso(at)} it had resolved, and ${named(receiver)} had not been notified that it was firing.`,
    };
  // The entry may be that of the end, or of a message without this alert.
  if (decision.resolved.includes(hash)) {
    const logged = latest(events, LOGGED);
    if (logged?.decision.resolved?.includes(hash) === true) return thenLogged(about, logged);
    const fired = firingWords(events, receiver, hash);
    const quiet = `at the check of ${iso(at)} it had resolved, and this replica sent nothing`;
    return fired === undefined
      ? {
          verdict: 'unknown',
          text: `This replica has no record that ${named(receiver)} was notified of it: ${quiet}.`,
        }
      : { verdict: 'notified', text: `${fired}; ${quiet}.` };
  }
  const sent = events.findLast(
    (event): event is EventOf<'delivered'> =>
      isEvent(event, 'delivered') && event.at <= at && event.at >= entry.at,
  );
  const how =
    sent === undefined
      ? entry.isOwn
        ? ' by this replica'
        : ` by ${entry.by ?? 'another replica or before a restart'}`
      : ` (${sent.decision.reason}), ${deliveredWords(sent.decision)}`;
  return { verdict: 'notified', text: `Notified ${named(receiver)} at ${iso(entry.at)}${how}.` };
}
