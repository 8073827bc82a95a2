/**
 * @module alertmanager-features/explain/answer-now
 *
 * Explains in one sentence why an integration was or was not notified of a current alert. The notification
 * log shows whether it was, and the events show how that happened. What suppresses the alert now comes from
 * the same functions that a flush uses. The first rule that applies gives the answer.
 */
import type { Group, TenantAlertmanager } from '@tocsin/alertmanager-core';
import { isUnconfirmedEntry, type NflogEntry } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import { iso, isResolvedAt, msOf, type Alert, type DecisionEvent, type ReceiverRef } from '@tocsin/model';
import type { IntegrationConfig } from '@tocsin/receivers';
import type { Suppression } from '../common/suppression.ts';
import { duration } from '../common/words.ts';
import {
  failedWords,
  firingWords,
  suppressedWords,
  isFailure,
  notNotified,
  partlyWords,
  type Answer,
} from './answer-words.ts';
import { destinationWords, latest } from './history.ts';
import { suppressionWords } from './suppression.ts';
import { deliveredWords, named } from './words.ts';

interface Case {
  readonly tenant: TenantAlertmanager;
  readonly alert: Alert;
  readonly group: Group;
  readonly integration: Pick<IntegrationConfig, 'sendResolved'>;
  readonly receiver: ReceiverRef;
  readonly entry: NflogEntry | undefined;
  /** Events of this integration and its group, oldest first. */
  readonly events: readonly DecisionEvent[];
  readonly suppression: Suppression | undefined;
  /** The receiver of an earlier route that notifies the same destination (`--notifications.once`). */
  readonly notifiedFirst?: string | undefined;
  readonly now: WallMs;
  /** How long this replica waits for those with an earlier position. */
  readonly turnWaitMs: number;
}

/** Answers for the current time. */
export function answerNow(about: Case): Answer {
  const { alert, entry, now } = about;
  const { hash } = alert.labels;
  if (isResolvedAt(alert, now)) return answerResolved(about);
  if (entry?.firing.includes(hash) === true) return answerFiring(about, entry);
  return (
    answerElsewhere(about) ??
    answerSuppressed(about) ??
    answerAttempted(about) ??
    // A message that waits behind failing ones is failing, too, although it has no attempt of its own.
    notNotified(currentWait(about) === 'unreachable' ? 'retrying' : 'waiting', `${waitingWords(about)}.`)
  );
}

const currentWait = ({
  events,
  group: { flushingSince = Infinity },
}: Pick<Case, 'events' | 'group'>): keyof typeof destinationWords | undefined =>
  latest(events, ['waits-for-destination'], ({ at }) => at >= flushingSince)?.decision.reason;

function answerFiring(about: Case, entry: NflogEntry): Answer {
  const { suppression, group, tenant, now, events } = about;
  const later = latest(
    events,
    ['gave-up', 'attempted'],
    (event) => event.at > msOf(entry.at) && isFailure(event),
  );
  const failed = later === undefined ? '' : ` Since then: ${failedWords(events, later)}.`;
  const suppressed =
    suppression === undefined
      ? ''
      : ` It is now ${suppressionWords(tenant, group.route, suppression, now)}, so no reminders are sent.`;
  return { verdict: 'notified', text: `${notifiedWords(about, entry)}.${failed}${suppressed}` };
}

/** `Notified team by webhook at … (first notification), delivered on attempt 1`. */
function notifiedWords({ tenant, receiver, events, alert }: Case, entry: NflogEntry): string {
  const head = `Notified ${named(receiver)} at ${iso(msOf(entry.at))}`;
  const doubt = isUnconfirmedEntry(entry) ? ', but unconfirmed' : '';
  const origin = tenant.log.originOf(entry);
  if (origin?.isRestored === true) return `${head}${doubt}, before this replica started`;
  if (origin !== undefined) {
    const who = origin.by === '' ? 'another replica' : `replica ${origin.by}`;
    return `${head} by ${who}${doubt}; this replica did not have to send anything`;
  }
  const sent = latest(
    events,
    ['delivered'],
    ({ decision }) => decision.firing?.includes(alert.labels.hash) === true,
  );
  return sent === undefined || sent.at < msOf(entry.at) - 1
    ? `${head} by this replica${doubt}`
    : `${head} (${sent.decision.reason}), ${deliveredWords(sent.decision)}`;
}

const answerElsewhere = ({ notifiedFirst }: Case): Answer | undefined =>
  notifiedFirst === undefined
    ? undefined
    : notNotified(
        'suppressed',
        `${notifiedFirst} sends to the same destination, and --notifications.once allows one notification.`,
      );

function answerSuppressed({ tenant, group, suppression, now }: Case): Answer | undefined {
  if (!tenant.isGateOpen) {
    return notNotified(
      'waiting',
      'this replica is starting and waits for the others. Then it sends everything that is due.',
    );
  }
  if (suppression === undefined) return undefined;
  return notNotified('suppressed', `${suppressionWords(tenant, group.route, suppression, now)}.`);
}

/** Reports failed attempts, unless a later one succeeded. */
function answerAttempted({ alert, events, group, now, receiver }: Case): Answer | undefined {
  const last = latest(events, ['delivered', 'gave-up', 'attempted']);
  if (last === undefined || !isFailure(last)) return undefined;
  const isOver = last.decision.type === 'gave-up' || group.flushingSince === undefined;
  const next = isOver ? `; trying again at ${iso(group.nextFlushAt)}` : '; trying again soon';
  const partly = isResolvedAt(alert, now) ? undefined : partlyWords(events, alert.labels.hash);
  const verdict = isOver ? 'failed' : 'retrying';
  const detail = `${named(receiver)} ${failedWords(events, last)}${next}.`;
  return partly === undefined
    ? notNotified(verdict, detail)
    : { verdict, text: `${partly} ${detail}`, isPartial: true };
}

function waitingWords({ group, events, now, turnWaitMs, tenant }: Case): string {
  const { flushingSince, lastFlushAt, nextFlushAt, route } = group;
  const wait = currentWait({ events, group });
  if (flushingSince !== undefined && now < flushingSince + turnWaitMs && wait !== 'storm') {
    return `this replica waits until ${iso(flushingSince + turnWaitMs)}, in case another one sends first`;
  }
  if (flushingSince !== undefined) {
    const why = wait === undefined ? 'is being sent' : `waits because ${destinationWords[wait]}`;
    return `the message of ${iso(flushingSince)} ${why}`;
  }
  const suppressed = latest(
    events,
    ['silenced', 'inhibited', 'muted'],
    (event) => lastFlushAt !== undefined && event.at >= lastFlushAt,
  );
  const next = `the next check is at ${iso(nextFlushAt)}`;
  if (suppressed !== undefined)
    return `at the last check, ${iso(suppressed.at)}, it was ${suppressedWords(tenant, suppressed)}; this is no longer the case, and ${next}`;
  if (lastFlushAt === undefined) {
    const made = latest(events, ['group-created']);
    return made?.decision.flushAt === nextFlushAt && nextFlushAt - made.at === route.groupWaitMs
      ? `its group waits for more alerts (group_wait ${duration(route.groupWaitMs)}); the first check is at ${iso(nextFlushAt)}`
      : `its group has not been checked yet; ${next}`;
  }
  return `its group was last checked at ${iso(lastFlushAt)}, and ${next} (group_interval ${duration(route.groupIntervalMs)})`;
}

function answerResolved(about: Case): Answer {
  const { alert, entry, receiver, integration, group, now, tenant, suppression } = about;
  const { hash } = alert.labels;
  const ended = iso(msOf(alert.endsAt));
  if (entry?.resolved.includes(hash) === true) return answerEnd(about, entry);
  const isKnown = entry?.firing.includes(hash) === true;
  if (!isKnown && currentWait(about) === 'storm')
    return notNotified('waiting', `it resolved at ${ended}, but ${waitingWords(about)}.`);
  if (!isKnown) {
    return (
      answerUnsentEnd(about) ??
      notNotified(
        'resolved-untold',
        `it resolved at ${ended}, before ${named(receiver)} was notified that it was firing.`,
      )
    );
  }
  const notified = notifiedWords(about, entry);
  if (!integration.sendResolved) return notWanted(notified, ended);
  const suppressed =
    suppression === undefined ? '' : ` It is ${suppressionWords(tenant, group.route, suppression, now)}.`;
  const until = tenant.hooks.delayedEnds(group, now)?.get(alert.labels.fingerprint);
  const undelayed =
    currentWait(about) === 'storm' ? waitingWords(about) : `the next check is at ${iso(group.nextFlushAt)}`;
  const next =
    until === undefined
      ? undelayed
      : `that message waits until ${iso(until)}, in case the alert fires again (resolve_delay ${duration(group.route.resolveDelayMs ?? 0)})`;
  const failure = answerAttempted(about);
  const failed = failure === undefined ? '' : ` ${failure.text}`;
  return {
    verdict: failure?.verdict ?? 'waiting',
    text: `${notified}; not notified yet that it resolved at ${ended}: ${next}.${suppressed}${failed}`,
  };
}

/** The log forgets an alert whose end is not sent, so only the events show that people were notified of it. */
function answerUnsentEnd({ alert, events, integration, receiver }: Case): Answer | undefined {
  const { hash } = alert.labels;
  const since = events.filter(({ at }) => at >= msOf(alert.startsAt));
  const last = latest(since, ['delivered', 'notified-elsewhere'], ({ decision }) =>
    [decision.firing, decision.resolved].some((hashes) => hashes?.includes(hash) === true),
  );
  if (last?.decision.firing?.includes(hash) !== true) return undefined;
  const notified = firingWords(since, receiver, hash) ?? `${named(receiver)} was notified that it was firing`;
  const ended = iso(msOf(alert.endsAt));
  if (!integration.sendResolved) return notWanted(notified, ended);
  return {
    verdict: 'notified',
    text: `${notified}; it resolved at ${ended}, which was not sent because it or another alert of its group was suppressed.`,
  };
}

const notWanted = (notified: string, ended: string): Answer => ({
  verdict: 'not-wanted',
  text: `${notified}; it resolved at ${ended}, which is not sent because send_resolved is false.`,
});

function answerEnd({ tenant, alert, events, receiver, integration }: Case, entry: NflogEntry): Answer {
  const ended = iso(msOf(alert.endsAt));
  const fired = firingWords(events, receiver, alert.labels.hash);
  if (!integration.sendResolved)
    return notWanted(fired ?? `${named(receiver)} was notified that it was firing`, ended);
  const origin = tenant.log.originOf(entry);
  const who =
    origin === undefined
      ? ' by this replica'
      : origin.isRestored
        ? ', before this replica started'
        : ` by ${origin.by === '' ? 'another replica' : `replica ${origin.by}`}`;
  const end = `of its end at ${iso(msOf(entry.at))}${who}. It resolved at ${ended}`;
  return {
    verdict: 'notified',
    text: fired === undefined ? `Notified ${named(receiver)} ${end}.` : `${fired}; notified ${end}.`,
  };
}
