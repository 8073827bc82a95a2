import type { TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { WallMs } from '@tocsin/kernel';
import type { DecisionEvent, ReceiverRef } from '@tocsin/model';
import { failedWords, firingWords, heldWords, partlyWords, type Answer } from './answer-words.ts';
import { isEvent, latest, type EventOf } from './history.ts';
import { deliveredWords, iso, named } from './words.ts';

interface PastCase {
  readonly tenant: TenantAlertmanager;
  readonly receiver: ReceiverRef;
  readonly hash: string;
  readonly events: readonly DecisionEvent[];
}

/** Answers for a time in the past, or for an alert that is no longer here. Only the events can tell. */
export function answerThen({ tenant, receiver, events, hash }: PastCase): Answer {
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
      return { verdict: 'notified', text: thenDelivered(receiver, fired, last.at, decision, hash) };
    case 'notified-elsewhere':
      return {
        verdict: 'notified',
        text: `Notified ${named(receiver)} at ${iso(decision.entryAt)} by ${decision.by ?? 'another replica'}.`,
      };
    case 'deduplicated':
      return thenDeduplicated(receiver, events, decision.entry, last.at);
    case 'resolved-not-sent':
      return {
        verdict: 'not-wanted',
        text: `${fired ?? `${named(receiver)} was notified that it was firing`}; its end was not sent because send_resolved is false.`,
      };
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
        text: `${head}: at the check of ${iso(last.at)} it was ${heldWords(tenant, { ...last, decision })}.`,
      };
  }
}

function thenDelivered(
  receiver: ReceiverRef,
  fired: string | undefined,
  at: WallMs,
  { resolved, reason, ...how }: EventOf<'delivered'>['decision'],
  hash: string,
): string {
  const isEnd = resolved?.includes(hash) === true;
  if (isEnd && fired !== undefined) return `${fired}; notified of its end at ${iso(at)} (${reason}).`;
  return `Notified ${named(receiver)}${isEnd ? ' of its end' : ''} at ${iso(at)} (${reason}), ${deliveredWords(how)}.`;
}

function thenDeduplicated(
  receiver: ReceiverRef,
  events: readonly DecisionEvent[],
  entry: EventOf<'deduplicated'>['decision']['entry'],
  at: WallMs,
): Answer {
  if (entry === undefined)
    return {
      verdict: 'resolved-untold',
      text: `Not notified: at the check of ${iso(at)} it had resolved, and ${named(receiver)} had not been notified that it was firing.`,
    };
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
