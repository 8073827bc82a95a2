import type { Explanation, NotificationPage } from '@tocsin/api';
import { describe, expect, it } from 'vitest';
import { answerOf, receiverCards, timelineOf } from './story-facts.ts';

type Notification = NotificationPage['notifications'][number];
type Group = Explanation['groups'][number];
const at = (minute: number): string => `2026-12-24T07:${String(minute).padStart(2, '0')}:00.000Z`;

const group = (
  receiver: string,
  verdict: Explanation['verdict'],
  wouldSend: boolean,
): Pick<Group, 'integrations'> => ({
  integrations: [
    {
      receiver: { groupName: receiver, integration: 'slack', index: 0 },
      sendResolved: true,
      verdict,
      answer: '',
      detail: '',
      isPartial: false,
      entry: null,
      next: { flushAt: at(30), wouldSend, reason: 'first notification', text: '' },
    },
  ],
});
const groups = [
  group('pager', 'notified', false),
  group('chat', 'waiting', true),
] as unknown as readonly Group[];

const sent = (receiver: string, outcome: Notification['outcome'], error = ''): Notification => ({
  id: receiver,
  at: at(20),
  receiver,
  integration: 'slack',
  index: 0,
  groupKey: '',
  groupLabels: {},
  reason: 'first notification',
  outcome,
  deliveredBy: outcome === 'delivered' ? ['am-1'] : [],
  isDuplicate: false,
  firing: 3,
  resolved: 0,
  fingerprints: [],
  digestOf: null,
  attempts: [
    {
      at: at(20),
      replica: 'am-1',
      attempt: 1,
      status: outcome === 'delivered' ? 'delivered' : 'failed',
      statusCode: outcome === 'delivered' ? 200 : 404,
      latencyMs: 5,
      failure: '',
      error,
      traceId: '',
      isRepeat: false,
    },
  ],
});

describe('the answer', () => {
  it('begins with those who were not notified, also if only the ledger knows', () => {
    const cards = receiverCards({ groups }, [
      sent('chat', 'failed', 'status 404: channel_not_found'),
      sent('pager', 'delivered'),
    ]);
    expect(cards.map(({ receiver, verdict }) => `${receiver} ${verdict}`)).toEqual([
      'chat failed',
      'pager notified',
    ]);
    expect(answerOf(cards, [])).toBe('chat was not notified: 404 channel_not_found. pager was.');
  });

  it('does not call a receiver notified if its message is unconfirmed', () => {
    const delivered = sent('pager', 'delivered');
    const attempts = delivered.attempts.map((each) => ({ ...each, failure: 'unconfirmed' }));
    const notifications = [{ ...delivered, outcome: 'unconfirmed' as const, attempts }];
    const cards = receiverCards({ groups: groups.slice(0, 1) }, notifications);
    expect(cards).toMatchObject([{ verdict: 'unconfirmed' }]);
    expect(answerOf(cards, [])).toBe('The message to pager is unconfirmed and may not have arrived.');
    const alert = { startsAt: null } as Explanation['alert'];
    expect(timelineOf({ alert, groups: [], story: [] }, notifications)).toMatchObject([
      { tone: 'plain', text: expect.stringContaining('unconfirmed') },
    ]);
  });

  it('is still known after the alert has ended', () => {
    const cards = receiverCards({ groups: [] }, [sent('pager', 'delivered')]);
    expect(answerOf(cards, ['unknown'])).toBe('pager was notified.');
    expect(answerOf([], ['Not notified: silenced.'])).toBe('Not notified: silenced.');
  });
});

it('tells the story in order, once for all replicas, and ends with what happens next', () => {
  const routed = 'routed to pager, chat';
  const item = (replica: string, type: string, text: string): Explanation['story'][number] => ({
    at: at(19),
    replica,
    type,
    text,
    receiver: null,
    change: null,
    times: 1,
    lastAt: at(19),
    traceId: '',
  });
  const story = [
    item('am-1', 'configuration-loaded', 'x'),
    { ...item('am-1', 'alert-received', 'x'), change: 'new' as const },
    { ...item('am-1', 'resolved-not-sent', 'pager by slack: x'), receiver: 'pager' },
    item('am-1', 'alert-routed', routed),
    item('am-2', 'alert-routed', routed),
  ];
  const alert = { startsAt: at(10) } as Explanation['alert'];
  const items = timelineOf({ alert, groups, story }, [
    sent('pager', 'delivered'),
    sent('chat', 'failed', 'gone'),
  ]);
  expect(items.map(({ replicas, text, tone }) => [tone, text, ...replicas])).toEqual([
    ['plain', 'Began to fire at its source'],
    ['plain', 'Alert received', 'am-1'],
    ['plain', 'pager by slack: x', 'am-1'],
    ['plain', 'Routed to pager, chat', 'am-1', 'am-2'],
    ['good', 'pager was notified by slack: first notification, 3 firing', 'am-1'],
    ['bad', 'chat could not be notified by slack: 404 gone', 'am-1'],
    ['next', 'Next check: pager gets nothing new; chat is tried again'],
  ]);
});

it('says that a message was a digest', () => {
  const alert = { startsAt: null } as Explanation['alert'];
  const items = timelineOf({ alert, groups: [], story: [] }, [
    { ...sent('chat', 'delivered'), digestOf: 290 },
  ]);
  expect(items[0]?.text).toContain('3 firing, in a digest of 290 notifications');
});

describe('the story of an alert that has ended', () => {
  const ended = (minute: number): Explanation['alert'] =>
    ({ state: 'resolved', startsAt: at(minute), endsAt: at(29) }) as Explanation['alert'];

  it('counts only notifications of its last episode', () => {
    const verdictOf = (minute: number): unknown =>
      receiverCards({ alert: ended(minute), groups }, [sent('chat', 'delivered')])[1]?.verdict;
    expect([verdictOf(10), verdictOf(25)]).toEqual(['notified', 'waiting']);
  });

  it('shows a repeated failure once, with its number', () => {
    const failures = Array.from({ length: 15 }, () => sent('chat', 'failed', 'gone'));
    expect(timelineOf({ alert: ended(10), groups, story: [] }, failures).map(({ text }) => text)).toContain(
      'chat could not be notified by slack: 404 gone (15 times)',
    );
  });

  it('leaves out the middle of hundreds of attempts', () => {
    const failures = Array.from({ length: 500 }, (_, index) => sent('chat', 'failed', `error ${index}`));
    expect(timelineOf({ alert: ended(10), groups, story: [] }, failures)).toHaveLength(61);
  });
});

it('says that a receiver was partly notified if only some recipients have the message', () => {
  const integrations = group('mail', 'failed', true).integrations.map((each) => ({
    ...each,
    isPartial: true,
  }));
  const cards = receiverCards({ groups: [{ integrations }] as unknown as readonly Group[] }, [
    sent('mail', 'failed', 'delivered only in part: no such user'),
  ]);
  expect(answerOf(cards, [])).toBe('mail was only partly notified: 404 no such user.');
});
