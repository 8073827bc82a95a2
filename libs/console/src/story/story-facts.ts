/**
 * Turns the explanation of an alert and the ledger of notifications into what the page says. The ledger knows who
 * received what, also from before a restart. The explanation knows why, and what happens next.
 */
import type { Explanation, NotificationPage, NotifiedReceiver, StoryItem } from '@tocsin/api';
import { isUnnotified, missedWords, missingPart } from '../shared/notified.ts';
import { shortError } from '../shared/problem.ts';
import { listed, unconfirmedWords } from '../shared/words.ts';

type Notification = NotificationPage['notifications'][number];
type Integration = Explanation['groups'][number]['integrations'][number];

export interface ReceiverCard {
  readonly key: string;
  readonly receiver: string;
  readonly integration: string;
  readonly verdict: NotifiedReceiver['verdict'];
  /** This is `1 of 2` if it has only some alerts of the problem. */
  readonly missing?: string;
  /** This says what is true of the problem as a whole, while `facts` and `sent` are about one alert. */
  readonly note?: string;
  /** From the last attempt. Empty if it was delivered. */
  readonly error: string;
  /** Notifications about this alert, newest first. */
  readonly sent: readonly Notification[];
  /** The explanation for this integration. Absent if the alert is no longer in a group. */
  readonly facts: Integration | undefined;
}

const keyOf = (receiver: string, integration: string, index: number): string =>
  `${receiver}/${integration}/${index}`;

/**
 * One card for each integration that the alert reaches or was sent to. Those that were not notified come first.
 * `ofRow` are the verdicts that Now shows. They cover all alerts of a problem, so they win.
 */
export function receiverCards(
  { alert, groups }: Pick<Explanation, 'groups'> & Partial<Pick<Explanation, 'alert'>>,
  notifications: readonly Notification[],
  ofRow: readonly NotifiedReceiver[] = [],
): readonly ReceiverCard[] {
  const facts = new Map(
    groups
      .flatMap(({ integrations }) => integrations)
      .map((each) => [keyOf(each.receiver.groupName, each.receiver.integration, each.receiver.index), each]),
  );
  const hasEnded = alert?.state === 'resolved';
  // Notifications of earlier episodes say nothing about the last one.
  const began = hasEnded && alert.startsAt !== alert.endsAt ? Date.parse(alert.startsAt ?? '') : 0;
  const sent = groupedBy(
    notifications.filter(({ at }) => Date.parse(at) >= began),
    (each) => keyOf(each.receiver, each.integration, each.index),
  );
  const cards = [...new Set([...facts.keys(), ...sent.keys()])].map((key): ReceiverCard => {
    const [known, own] = [facts.get(key), sent.get(key) ?? []];
    const verdict = verdictOf(known, own[0], hasEnded);
    const error = own[0]?.attempts.findLast(({ status }) => status !== 'delivered');
    return {
      key,
      receiver: known?.receiver.groupName ?? own[0]?.receiver ?? '',
      integration: known?.receiver.integration ?? own[0]?.integration ?? '',
      verdict,
      error:
        isUnnotified({ verdict }) && error !== undefined ? shortError(error.error, error.statusCode) : '',
      sent: own,
      facts: known,
    };
  });
  const byKey = new Map(cards.map((card) => [card.key, card]));
  for (const row of ofRow) {
    const key = keyOf(row.receiver, row.integration, row.index);
    byKey.set(key, withVerdict(key, row, byKey.get(key)));
  }
  return [...byKey.values()].sort((left, right) => Number(isUnnotified(right)) - Number(isUnnotified(left)));
}

function withVerdict(key: string, row: NotifiedReceiver, own: ReceiverCard | undefined): ReceiverCard {
  const { integration, receiver, verdict } = row;
  const [missing, error] = [missingPart(row), shortError(row.error, row.statusCode)];
  const note =
    verdict === 'notified' || verdict === 'unconfirmed'
      ? `${receiver} was sent all alerts that are routed to it.`
      : missedWords(row);
  if (own !== undefined && isUnnotified(own) && isUnnotified(row))
    return { ...own, verdict, missing, error: own.error || error };
  if (own?.verdict === verdict) return { ...own, missing, note };
  return { key, receiver, integration, verdict, missing, note, error, sent: [], facts: undefined };
}

export const isFailure = (outcome: Notification['outcome'] | undefined): outcome is 'failed' | 'retrying' =>
  outcome === 'failed' || outcome === 'retrying';

function verdictOf(
  facts: Integration | undefined,
  last: Notification | undefined,
  hasEnded: boolean,
): ReceiverCard['verdict'] {
  // Without a database, the ledger lacks what a missing replica has sent, but the log has it.
  const success =
    last?.outcome === 'unconfirmed' || facts?.entry?.isUnconfirmed === true ? 'unconfirmed' : 'notified';
  if (facts?.verdict === 'notified') return success;
  if (facts?.verdict === 'suppressed') return 'muted';
  if (last !== undefined && isFailure(last.outcome)) return last.outcome;
  if (facts?.verdict === 'failed' || facts?.verdict === 'retrying') return facts.verdict;
  // If only the message about the end is still due, people were notified of the alert.
  return last !== undefined && (facts === undefined || hasEnded) ? success : 'waiting';
}

/** Answers who was notified in one sentence, beginning with those who were not. */
export function answerOf(cards: readonly ReceiverCard[], summary: readonly string[]): string {
  const namesOf = (is: (card: ReceiverCard) => boolean): readonly string[] => [
    ...new Set(cards.filter(is).map(({ receiver }) => receiver)),
  ];
  const failed = namesOf(isUnnotified);
  const lacking = namesOf(({ verdict }) => verdict !== 'notified');
  const notified = namesOf(({ verdict }) => verdict === 'notified').filter((name) => !lacking.includes(name));
  const were = (names: readonly string[]): string =>
    `${listed(names)} ${names.length === 1 ? 'was' : 'were'}`;
  if (failed.length > 0) {
    const errors = new Set(cards.filter(isUnnotified).map(({ error }) => error));
    const [error = ''] = errors.size === 1 ? errors : [];
    const how = cards.filter(isUnnotified).every(({ facts }) => facts?.isPartial) ? 'only partly' : 'not';
    const [missing = ''] = failed.length === 1 ? cards.filter(isUnnotified).map((card) => card.missing) : [];
    return `${were(failed)} ${how} notified${missing && ` of ${missing} alerts`}${error === '' ? '' : `: ${error}`}.${notified.length > 0 ? ` ${were(notified)}.` : ''}`;
  }
  const unconfirmed = namesOf(({ verdict }) => verdict === 'unconfirmed');
  if (unconfirmed.length > 0)
    return `${unconfirmedWords(unconfirmed)}${notified.length > 0 ? ` ${were(notified)} notified.` : ''}`;
  if (notified.length > 0 && cards.every(({ verdict }) => verdict === 'notified'))
    return `${were(notified)} notified.`;
  // The summary is about one alert, and does not name who lacks it if others have it.
  const open = cards.find(
    ({ facts, missing, note, verdict }) =>
      verdict !== 'notified' &&
      note !== undefined &&
      (missing !== '' || facts === undefined || notified.length > 0),
  );
  if (open === undefined) return summary[0] ?? '';
  return `${open.note ?? ''}${notified.length > 0 ? ` ${were(notified)} notified.` : ''}`;
}

export interface TimelineItem {
  readonly at: string;
  readonly tone: 'good' | 'bad' | 'plain' | 'next';
  readonly text: string;
  /** The last time, if the same was decided again and again. */
  readonly until?: string;
  /** Where it happened. Empty for the source of the alert. */
  readonly replicas: readonly string[];
}

/** Attempts come from the ledger, which has those of all replicas. The others are about a process, not about the alert. */
const LEFT_OUT: ReadonlySet<string> = new Set([
  'attempted',
  'configuration-loaded',
  'dead-letter',
  'deduplicated',
  'delivered',
  'flush-due',
  'gate-opened',
  'gave-up',
  'group-created',
  'group-gone',
  'notified-elsewhere',
  'waited-for-turn',
]);
/** Replicas do the same within this time. */
const TOGETHER_MS = 60_000;

export function timelineOf(
  { alert, groups, story }: Pick<Explanation, 'alert' | 'groups' | 'story'>,
  notifications: readonly Notification[],
): readonly TimelineItem[] {
  const items: TimelineItem[] = [];
  if (alert.startsAt !== null)
    items.push({ at: alert.startsAt, tone: 'plain', text: 'Began to fire at its source', replicas: [] });
  const firstSentAt = notifications
    .flatMap(({ attempts }) => attempts)
    .reduce((first, { at }) => (at < first ? at : first), '9');
  for (const item of story) {
    const { at, lastAt, replica, times, type } = item;
    // Alerts are routed again after a restart.
    const isRepeated = type === 'alert-routed' && at > firstSentAt;
    if (!isRepeated && !LEFT_OUT.has(type))
      items.push({
        at,
        tone: 'plain',
        text: sentence(item),
        ...(times > 1 ? { until: lastAt } : {}),
        replicas: [replica],
      });
  }
  for (const { attempts, digestOf, firing, integration, reason, receiver, resolved } of notifications) {
    const how = digestOf === null ? '' : `, in a digest of ${digestOf} notifications`;
    for (const { at, error, failure, isRepeat, replica, status, statusCode } of attempts) {
      const isDelivered = status === 'delivered';
      const what = firing > 0 ? `${firing} firing` : `${resolved} resolved`;
      if (failure === 'unconfirmed') {
        const text = `${receiver} was sent an unconfirmed message by ${integration}: ${reason}, ${what}`;
        items.push({ at, tone: 'plain', text, replicas: [replica] });
        continue;
      }
      const text = isDelivered
        ? `${receiver} was notified by ${integration}: ${reason}, ${what}${how}${isRepeat ? ' (a duplicate)' : ''}`
        : `${receiver} could not be notified by ${integration}: ${shortError(error, statusCode)}`;
      items.push({ at, tone: isDelivered ? 'good' : 'bad', text, replicas: [replica] });
    }
  }
  for (const {
    attempts: [first],
    attemptsLeftOut,
    receiver,
  } of notifications)
    if (first !== undefined && attemptsLeftOut !== undefined) {
      const text = `${attemptsLeftOut} further failed attempts to notify ${receiver} are not shown`;
      items.push({ at: first.at, tone: 'bad', text, replicas: [] });
    }
  const next = groupedBy(
    groups.flatMap(({ integrations }) => integrations),
    // Groups that were created together are checked together.
    (each) => each.next?.flushAt.replace(/\.\d+Z$/, 'Z') ?? '',
  );
  for (const [at, integrations] of next) {
    const text = `Next check: ${integrations.map((each) => nextWords(each, notifications)).join('; ')}`;
    if (at !== '') items.push({ at, tone: 'next', text, replicas: [] });
  }
  return shortened(
    withFailuresFolded(merged(items.sort((left, right) => Date.parse(left.at) - Date.parse(right.at)))),
  );
}

/** A receiver that fails for hours causes hundreds of steps. People need the beginning and the end. */
const STEPS = { first: 15, last: 45 };

function shortened(items: readonly TimelineItem[]): readonly TimelineItem[] {
  const middle = items.slice(STEPS.first, -STEPS.last);
  if (middle[0] === undefined || middle.length < 2) return items;
  const gap: TimelineItem = {
    at: middle[0].at,
    tone: 'plain',
    text: `${middle.length} further steps are not shown`,
    replicas: [],
  };
  return [...items.slice(0, STEPS.first), gap, ...items.slice(-STEPS.last)];
}

const CHANGES: Readonly<Record<NonNullable<StoryItem['change']>, string>> = {
  new: 'Alert received',
  resolved: 'Alert resolved',
  refired: 'Alert fires again',
  changed: 'Annotations of the alert changed',
};

/** The texts are written for the command line, so they start in lower case. */
function sentence({ change, receiver, text }: StoryItem): string {
  if (change !== null) return CHANGES[change];
  return receiver === null ? text.charAt(0).toUpperCase() + text.slice(1) : text;
}

function nextWords({ next, receiver, verdict }: Integration, notifications: readonly Notification[]): string {
  const name = receiver.groupName;
  const last = notifications.find((each) => each.receiver === name);
  const hasFailed = verdict === 'failed' || verdict === 'retrying' || isFailure(last?.outcome);
  if (next?.wouldSend === true)
    return hasFailed ? `${name} is tried again` : `${name} is notified (${next.reason})`;
  return verdict === 'suppressed' ? `${name} stays muted` : `${name} gets nothing new`;
}

/** Replicas that report the same become one item. */
function merged(items: readonly TimelineItem[]): readonly TimelineItem[] {
  const found: TimelineItem[] = [];
  for (const item of items) {
    const at = found.findLastIndex(
      (each) =>
        each.text === item.text &&
        each.tone === 'plain' &&
        Date.parse(item.at) - Date.parse(each.at) < TOGETHER_MS,
    );
    const known = found[at];
    if (known === undefined) found.push(item);
    else found[at] = { ...known, replicas: [...new Set([...known.replicas, ...item.replicas])] };
  }
  return found;
}

/** The same failure, again and again with nothing in between, becomes one item. */
function withFailuresFolded(items: readonly TimelineItem[]): readonly TimelineItem[] {
  const runs: [TimelineItem, ...TimelineItem[]][] = [];
  for (const item of items) {
    const run = runs.at(-1);
    if (item.tone === 'bad' && run?.[0].text === item.text) run.push(item);
    else runs.push([item]);
  }
  return runs.map((run) => {
    const [first, last] = [run[0], run.at(-1) ?? run[0]];
    const replicas = [...new Set(run.flatMap((each) => each.replicas))];
    return first === last
      ? first
      : { ...first, text: `${first.text} (${run.length} times)`, until: last.at, replicas };
  });
}

/** Node.js 20, which runs the tests, has no `Map.groupBy`. */
function groupedBy<T>(
  items: readonly T[],
  keyOfItem: (item: T) => string,
): ReadonlyMap<string, readonly T[]> {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    const key = keyOfItem(item);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [item]);
    else group.push(item);
  }
  return groups;
}
