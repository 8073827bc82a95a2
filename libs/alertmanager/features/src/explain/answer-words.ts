/** Shared by the answers for now and for the past. */
import type { TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { Verdict } from '@tocsin/api';
import { iso, type DecisionEvent, type ReceiverRef } from '@tocsin/model';
import { list } from '../common/words.ts';
import { latest, type EventOf } from './history.ts';
import { deliveredWords, failureWords, named, silenceWords } from './words.ts';

export interface Answer {
  readonly verdict: Verdict;
  readonly text: string;
  /** The text without a leading "Not notified". */
  readonly detail?: string;
  readonly isPartial?: true;
}

export const notNotified = (verdict: Verdict, detail: string): Answer => ({
  verdict,
  text: `Not notified${verdict === 'waiting' || verdict === 'retrying' ? ' yet' : ''}: ${detail}`,
  detail,
});

type MessageEvent = EventOf<'delivered' | 'gave-up' | 'attempted'>;

export const isFailure = ({ decision }: MessageEvent): boolean =>
  decision.type === 'gave-up' || (decision.type === 'attempted' && decision.status !== 'delivered');

export function failedWords(events: readonly DecisionEvent[], { at, decision }: MessageEvent): string {
  if (decision.type === 'delivered') return `was notified at ${iso(at)}`;
  if (decision.type === 'attempted') {
    const { attempt, failure, statusCode, error } = decision;
    return `failed at ${iso(at)} on attempt ${attempt} (${failureWords(failure, statusCode, error)})`;
  }
  const { attempts, failure, error } = decision;
  const last = latest(
    events,
    ['attempted'],
    (event) => event.at <= at && event.decision.status !== 'delivered',
  );
  // The last attempt has the answer of the receiver itself; this event only adds the number of attempts.
  const said = last === undefined ? error : last.decision.error;
  const why = failureWords(failure, last?.decision.statusCode ?? 0, said);
  return `gave up at ${iso(at)} after ${attempts} ${attempts === 1 ? 'attempt' : 'attempts'} (${why})`;
}

/** Returns how the answer begins if some recipients have got the firing alert since the last complete delivery. */
export function partlyWords(events: readonly DecisionEvent[], hash: string): string | undefined {
  const last = latest(
    events,
    ['attempted', 'delivered'],
    ({ decision }) =>
      decision.type === 'delivered' ||
      (decision.isPartial === true && decision.firing?.includes(hash) === true),
  );
  return last?.decision.type === 'attempted' ? 'Partly notified: only some recipients have it;' : undefined;
}

export function suppressedWords(
  tenant: TenantAlertmanager,
  { decision }: EventOf<'silenced' | 'inhibited' | 'muted'>,
): string {
  switch (decision.type) {
    case 'silenced':
      return `silenced by ${list(decision.by.map((id) => silenceWords(tenant, id)))}`;
    case 'inhibited':
      return `inhibited by ${tenant.alerts.get(decision.by)?.labels.toString() ?? decision.by} (rule ${decision.rule})`;
    case 'muted':
      return decision.isOutsideActive
        ? `outside the active time interval ${list(decision.by)}`
        : `muted by time interval ${list(decision.by)}`;
  }
}

/**
 * `Notified team by webhook at … (first notification), delivered on attempt 1`, for the last notification in
 * which the alert fired.
 */
export function firingWords(
  events: readonly DecisionEvent[],
  receiver: ReceiverRef,
  hash: string,
): string | undefined {
  const fired = latest(
    events,
    ['delivered', 'notified-elsewhere'],
    ({ decision }) => decision.firing?.includes(hash) === true,
  );
  return fired && `Notified ${named(receiver)} ${sentWords(fired)}`;
}

/** Says when and how a message was sent. */
export const sentWords = ({ at, decision }: EventOf<'delivered' | 'notified-elsewhere'>): string =>
  decision.type === 'delivered'
    ? `at ${iso(at)} (${decision.reason}), ${deliveredWords(decision)}`
    : `at ${iso(decision.entryAt)} by ${decision.by ?? 'another replica'}`;
