/**
 * Runs the real service under virtual time and compares its explanations with the files in `golden/`:
 * the answer, the route, the next action and the history.
 */
import { nflogEntryFor } from '@tocsin/alertmanager-core';
import type { Explanation } from '@tocsin/api';
import { replicatedNflogEntry, type ReceiverData } from '@tocsin/contracts';
import { LabelSet } from '@tocsin/model';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { roughDuration } from '../common/words.ts';
import {
  TestAlertmanager,
  HOUR,
  MINUTE,
  SECOND,
  reasonOf,
  type TestAlertmanagerOptions,
} from '../testing/test-alertmanager.ts';
import { configurationOf, type TestConfigurationOptions } from '../testing/configuration.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
/** A Sunday. */
const START = Date.UTC(2026, 10, 22, 12);

async function started(
  options: Partial<TestAlertmanagerOptions> & { readonly wanted?: TestConfigurationOptions } = {},
): Promise<TestAlertmanager> {
  const configuration = configurationOf(options.wanted);
  const alertmanager = new TestAlertmanager({ turn, configuration, wallStart: START, ...options });
  await alertmanager.start();
  return alertmanager;
}

const labels = { alertname: 'Down', instance: 'a' };
const posted = (alertmanager: TestAlertmanager, more: object = {}, over: object = {}): Promise<void> =>
  alertmanager.post({
    labels: { ...labels, ...over },
    startsAt: new Date(START).toISOString(),
    endsAt: alertmanager.time(9 * HOUR),
    ...more,
  });

const exact = 'labels={alertname="Down",instance="a"}';

async function explained(alertmanager: TestAlertmanager, query: string = exact): Promise<Explanation> {
  const encoded = query
    .split('&')
    .map((pair) => {
      const at = pair.indexOf('=');
      return `${pair.slice(0, at)}=${encodeURIComponent(pair.slice(at + 1))}`;
    })
    .join('&');
  const { status, body } = await alertmanager.request('GET', `/api/v2/tocsin/explain?${encoded}`);
  if (status !== 200) throw new Error(`${status}: ${JSON.stringify(body)}`);
  return body as Explanation;
}

async function silenced(alertmanager: TestAlertmanager, fromMs: number, toMs: number): Promise<void> {
  const { status } = await alertmanager.request('POST', '/api/v2/silences', {
    matchers: [{ name: 'alertname', value: 'Down', isRegex: false, isEqual: true }],
    startsAt: alertmanager.time(fromMs),
    endsAt: alertmanager.time(toMs),
    createdBy: 'alice',
    comment: 'maintenance',
  });
  expect(status).toBe(200);
}

/** The explanation as text, as the golden files have it. */
function textOf(about: Explanation): string {
  const integrations = about.groups.flatMap((group) =>
    group.integrations.map(
      ({ receiver, verdict, entry, next }) =>
        `  ${receiver.groupName}/${receiver.integration}[${receiver.index}] ${verdict}` +
        `, entry ${entry === null ? 'none' : `${entry.alert} ${entry.writtenBy} ${entry.peer ?? ''}`.trim()}` +
        `, ${next?.wouldSend === true ? 'would send' : 'would not send'}`,
    ),
  );
  const routes = about.routing.map(
    ({ depth, routeId, receiver, outcome, refusedBy, takenBy }) =>
      `  ${'  '.repeat(depth)}${routeId} -> ${receiver}: ${outcome}${refusedBy === undefined ? '' : ` on ${refusedBy}`}${takenBy === undefined ? '' : ` (${takenBy})`}`,
  );
  const story = about.story.map(
    ({ at, type, text, times, lastAt }) =>
      `  ${at} ${type}: ${text}${times === 1 ? '' : ` (${times}x until ${lastAt})`}`,
  );
  return [
    ...about.summary,
    '',
    `verdict ${about.verdict}, alert ${about.alert.state}${about.isPast ? ', past' : ''}${about.isIncomplete ? ', incomplete' : ''}`,
    'routes',
    ...routes,
    'integrations',
    ...integrations,
    ...about.silences.map(({ state, createdBy }) => `silence ${state} by ${createdBy}`),
    ...(about.inhibition === null ? [] : [`inhibited by rule ${about.inhibition.rule}`]),
    'story',
    ...story,
    '',
  ].join('\n');
}

const golden = (name: string, about: Explanation): Promise<void> =>
  expect(textOf(about)).toMatchFileSnapshot(`golden/${name}.txt`);

/** A peer's notification, as it comes over the cluster. */
function peerEntry(
  alertmanager: TestAlertmanager,
  over: { readonly at?: number; readonly groupKey?: string } = {},
) {
  const entry = nflogEntryFor({
    groupKey: over.groupKey ?? '{}:{alertname="Down"}',
    receiver: { groupName: 'team', integration: 'webhook', index: 0 },
    now: over.at ?? alertmanager.world.clock.wall(),
    firing: [LabelSet.fromObject(labels).hash],
    resolved: [],
    receiverData: new Map() as ReceiverData,
    retentionMs: 120 * HOUR,
    repeatIntervalMs: HOUR,
    replaces: undefined,
  });
  return { channel: 'nfl', entry: replicatedNflogEntry(entry) };
}

describe('explanation of an alert whose receivers were notified', () => {
  it('names receiver, time, reason and attempt of the first notification', async () => {
    const alertmanager = await started();
    await posted(alertmanager);
    await alertmanager.run(30 * SECOND);
    const about = await explained(alertmanager);
    expect(about.verdict).toBe('notified');
    await golden('first-notification', about);
  });

  it('says what went wrong although the notification was delivered', async () => {
    const alertmanager = await started();
    const error = '550 gone@example.com: no such user';
    alertmanager.only.answer = () => ({ error });
    await posted(alertmanager);
    await alertmanager.run(30 * SECOND);
    const about = await explained(alertmanager);
    expect(about.summary[0]).toMatch(`delivered on attempt 1, but with a warning: ${error}.`);
    await golden('delivered-with-warning', about);
  });

  it('says that nothing new is sent, and names the log entry', async () => {
    const alertmanager = await started();
    await posted(alertmanager);
    await alertmanager.run(3 * MINUTE);
    await golden('by-own-entry', await explained(alertmanager));
  });

  it('names the reminder if it was the last notification', async () => {
    const alertmanager = await started();
    await posted(alertmanager);
    await alertmanager.run(HOUR + 2 * MINUTE);
    await golden('repeated', await explained(alertmanager));
  });

  it('says that the resolved notification was delivered', async () => {
    const alertmanager = await started();
    await posted(alertmanager);
    await alertmanager.run(30 * SECOND);
    await posted(alertmanager, { endsAt: alertmanager.time() });
    await alertmanager.run(2 * MINUTE);
    await golden('resolve-delivered', await explained(alertmanager));
  });

  it('names the peer that sent the notification', async () => {
    const cluster = new FakeCluster({ position: 1 });
    const alertmanager = await started({ cluster: () => cluster });
    await posted(alertmanager);
    await alertmanager.run(11 * SECOND);
    cluster.arrived.push({ ...peerEntry(alertmanager), from: 'm0' });
    await alertmanager.run(30 * SECOND);
    const about = await explained(alertmanager);
    expect(about.groups[0]?.integrations[0]?.entry).toMatchObject({ writtenBy: 'peer', peer: 'm0' });
    await golden('by-a-peer', about);
  });

  it('says "another replica" if the log entry came by gossip', async () => {
    const cluster = new FakeCluster({ position: 1 });
    const alertmanager = await started({ cluster: () => cluster });
    await posted(alertmanager);
    await alertmanager.run(11 * SECOND);
    cluster.arrived.push(peerEntry(alertmanager));
    await alertmanager.run(30 * SECOND);
    await golden('by-another-replica', await explained(alertmanager));
  });

  it('finds a notification sent before a restart', async () => {
    const alertmanager = await started();
    await posted(alertmanager);
    await alertmanager.run(30 * SECOND);
    alertmanager.events.length = 0;
    await alertmanager.restart(20 * SECOND);
    await alertmanager.run(2 * MINUTE);
    await golden('after-restart', await explained(alertmanager));
  });

  it('lists each receiver, and says if only some were notified', async () => {
    const routes = [
      { receiver: 'team', matchers: ['alertname="Down"'], continue: true },
      { receiver: 'oncall', matchers: ['instance="a"'] },
    ];
    const alertmanager = await started({ wanted: { routes, receivers: ['oncall'] } });
    alertmanager.only.answer = ({ groupKey }) =>
      groupKey.includes('instance')
        ? { status: 'failed', reason: 'clientError', error: 'bad token', statusCode: 401 }
        : {};
    await posted(alertmanager);
    await alertmanager.run(30 * SECOND);
    const about = await explained(alertmanager);
    expect(about.verdict).toBe('partly-notified');
    await golden('partly-notified', about);
  });
});

describe('explanation of an alert that only some recipients have got', () => {
  const error = '550 no such user';

  it.each(['retry', 'failed'] as const)('says so first, also for the past (%s)', async (status) => {
    const alertmanager = await started();
    alertmanager.only.answer = () => ({ status, reason: 'clientError', error, reached: ['ada'] });
    await posted(alertmanager);
    await alertmanager.run(30 * SECOND);
    await posted(alertmanager, {}, { instance: 'b' });
    await alertmanager.run(100);
    for (const query of [exact, `${exact}&at=${alertmanager.time(-SECOND)}`]) {
      const { summary } = await explained(alertmanager, query);
      expect(summary[0]).toMatch(/^Partly notified: only some recipients have it; team by webhook /);
    }
    const later = await explained(alertmanager, 'labels={alertname="Down",instance="b"}');
    expect(later.summary[0]).toMatch(/^Not notified/);
    const now = await explained(alertmanager, exact);
    expect([now, later].map(({ groups }) => groups[0]?.integrations[0]?.isPartial)).toEqual([true, false]);
  });
});

it('has fields for what pages would otherwise cut out of sentences', async () => {
  const alertmanager = await started();
  await posted(alertmanager);
  const [waiting] = (await explained(alertmanager)).groups[0]?.integrations ?? [];
  expect(waiting?.detail).toMatch(/^its group waits for more alerts/);
  expect(waiting?.answer).toBe(`Not notified yet: ${waiting?.detail}`);
  await alertmanager.run(30 * SECOND);
  const { story } = await explained(alertmanager);
  expect(story.filter(({ change }) => change !== null)).toMatchObject([
    { type: 'alert-received', change: 'new' },
  ]);
  expect(story.map(({ receiver }) => receiver)).toContain('team');
  for (const { receiver, text } of story)
    expect(receiver, text).toBe(text.startsWith('team by ') ? 'team' : null);
});

it('says that an alert is held while its data source has an outage', async () => {
  const alertmanager = await started();
  const annotations = { source_outage_inhibits_until: alertmanager.time(15 * MINUTE) };
  await posted(alertmanager, { annotations });
  await alertmanager.run(30 * SECOND);
  expect((await explained(alertmanager)).summary[1]).toMatch(/^The alert is held because its data source/);
  expect((await explained(alertmanager)).alert.isHeldInOutage).toBe(true);
  await posted(alertmanager, { annotations, endsAt: alertmanager.time(0) });
  expect((await explained(alertmanager)).alert.isHeldInOutage).toBe(false);
  expect((await explained(alertmanager)).summary.join()).not.toContain('is held');
});

describe('explanation of an alert whose receivers are not notified yet', () => {
  it('says that the group waits for group_wait', async () => {
    const alertmanager = await started();
    await posted(alertmanager);
    await alertmanager.run(4 * SECOND);
    await golden('group-wait', await explained(alertmanager));
  });

  it('says that an alert added to an existing group waits for group_interval', async () => {
    const alertmanager = await started();
    await posted(alertmanager, {}, { instance: 'b' });
    await alertmanager.run(20 * SECOND);
    await posted(alertmanager);
    await alertmanager.run(5 * SECOND);
    await golden('group-interval', await explained(alertmanager));
  });

  it('says that this replica waits for an earlier one', async () => {
    const cluster = new FakeCluster({ position: 1 });
    const alertmanager = await started({ cluster: () => cluster });
    await posted(alertmanager);
    await alertmanager.run(12 * SECOND);
    await golden('turn', await explained(alertmanager));
    await alertmanager.run(30 * SECOND);
    await golden('turn-over', await explained(alertmanager));
  });

  it('says that notifications wait until the cluster has settled', async () => {
    const cluster = new FakeCluster({ status: 'settling' });
    const alertmanager = await started({ cluster: () => cluster });
    await posted(alertmanager);
    await alertmanager.run(30 * SECOND);
    await golden('not-settled', await explained(alertmanager));
  });

  it('says that the notification is retried after an HTTP 500', async () => {
    const alertmanager = await started();
    alertmanager.only.answer = () => ({
      status: 'retry',
      reason: 'serverError',
      error: 'boom',
      statusCode: 500,
    });
    await posted(alertmanager);
    await alertmanager.run(10 * SECOND + 100);
    await golden('retrying', await explained(alertmanager));
  });
});

describe('explanation of an alert whose receivers are not notified', () => {
  it('names the silence, its author and its end', async () => {
    const alertmanager = await started();
    await silenced(alertmanager, 0, HOUR);
    await posted(alertmanager);
    await alertmanager.run(3 * MINUTE);
    await golden('silenced', await explained(alertmanager));
  });

  it('names a pending silence that will match the alert', async () => {
    const alertmanager = await started();
    await silenced(alertmanager, 2 * HOUR, 3 * HOUR);
    await posted(alertmanager);
    await alertmanager.run(30 * SECOND);
    const about = await explained(alertmanager);
    expect(about.silences).toMatchObject([{ state: 'pending', createdBy: 'alice' }]);
    await golden('silence-pending', about);
  });

  it('says that a silence has ended and that the next flush notifies', async () => {
    const alertmanager = await started();
    await silenced(alertmanager, 0, 90 * SECOND);
    await posted(alertmanager);
    await alertmanager.run(100 * SECOND);
    const about = await explained(alertmanager);
    expect(about.groups[0]?.integrations[0]?.next?.wouldSend).toBe(true);
    await golden('silence-ended', about);
  });

  const inhibit = {
    more: {
      inhibit_rules: [
        {
          name: 'node-down',
          source_matchers: ['alertname="NodeDown"'],
          target_matchers: ['alertname="Down"'],
          equal: ['instance'],
        },
      ],
    },
  };

  it('names the inhibition rule and the source alert', async () => {
    const alertmanager = await started({ wanted: inhibit });
    await posted(alertmanager, {}, { alertname: 'NodeDown' });
    await posted(alertmanager);
    await alertmanager.run(30 * SECOND);
    await golden('inhibited', await explained(alertmanager));
  });

  it('treats an inhibition source as firing until it ends, even if it ends before the next flush', async () => {
    const alertmanager = await started({ wanted: inhibit });
    await posted(alertmanager, { endsAt: alertmanager.time(40 * SECOND) }, { alertname: 'NodeDown' });
    await posted(alertmanager);
    await alertmanager.run(30 * SECOND);
    const about = await explained(alertmanager);
    expect(about.groups[0]?.integrations[0]?.next?.text).toContain(
      '(rule node-down), which has been firing since',
    );
  });

  it('says that the alert was inhibited until the source resolved', async () => {
    const alertmanager = await started({ wanted: inhibit });
    await posted(alertmanager, {}, { alertname: 'NodeDown' });
    await posted(alertmanager);
    await alertmanager.run(30 * SECOND);
    await posted(alertmanager, { endsAt: alertmanager.time() }, { alertname: 'NodeDown' });
    await golden('inhibitor-resolved', await explained(alertmanager));
  });

  const timed = (kind: object): TestConfigurationOptions => ({
    routes: [{ matchers: ['alertname="Down"'], ...kind }],
    more: {
      time_intervals: [
        { name: 'noon', time_intervals: [{ times: [{ start_time: '11:00', end_time: '12:30' }] }] },
        { name: 'afternoon', time_intervals: [{ times: [{ start_time: '13:00', end_time: '18:00' }] }] },
      ],
    },
  });

  it('names the mute time interval and its end', async () => {
    const alertmanager = await started({ wanted: timed({ mute_time_intervals: ['noon'] }) });
    await posted(alertmanager);
    await alertmanager.run(2 * MINUTE);
    const about = await explained(alertmanager);
    expect(about.groups[0]?.muted).toMatchObject({ by: ['noon'], until: '2026-11-22T12:30:00.000Z' });
    await golden('muted', about);
  });

  it('names the active time interval and its next start', async () => {
    const alertmanager = await started({ wanted: timed({ active_time_intervals: ['afternoon'] }) });
    await posted(alertmanager);
    await alertmanager.run(2 * MINUTE);
    await golden('outside-active', await explained(alertmanager));
  });

  it('says that the receiver has no integrations', async () => {
    const alertmanager = await started({
      configuration: { ...configurationOf(), receivers: [{ name: 'team' }] },
    });
    await posted(alertmanager);
    await alertmanager.run(30 * SECOND);
    await golden('no-integrations', await explained(alertmanager));
  });

  it('says that the alert resolved before the first flush', async () => {
    const alertmanager = await started();
    await posted(alertmanager);
    await alertmanager.run(5 * SECOND);
    await posted(alertmanager, { endsAt: alertmanager.time() });
    await golden('resolved-in-group-wait', await explained(alertmanager));
    await alertmanager.run(MINUTE);
    await golden('resolved-before-first-flush', await explained(alertmanager));
  });

  it('says that the resolve is not sent because send_resolved is false', async () => {
    const alertmanager = await started({ wanted: { sendResolved: false } });
    await posted(alertmanager);
    await alertmanager.run(30 * SECOND);
    await posted(alertmanager, { endsAt: alertmanager.time() });
    await alertmanager.run(5 * SECOND);
    await golden('send-resolved-false-next', await explained(alertmanager));
    await alertmanager.run(2 * MINUTE);
    await golden('send-resolved-false', await explained(alertmanager));
  });

  it('says that the receiver refused the notification for good', async () => {
    const alertmanager = await started();
    alertmanager.only.answer = () => ({
      status: 'failed',
      reason: 'clientError',
      error: 'no such channel',
      statusCode: 400,
    });
    await posted(alertmanager);
    await alertmanager.run(30 * SECOND);
    await golden('gave-up', await explained(alertmanager));
  });

  it('says that no replica of the receivers service is reachable', async () => {
    const alertmanager = await started({ replicas: 0 });
    await posted(alertmanager);
    await alertmanager.run(30 * SECOND);
    await golden('receivers-unreachable-retrying', await explained(alertmanager));
    await alertmanager.run(2 * MINUTE);
    await golden('receivers-unreachable', await explained(alertmanager));
  });

  it('says that the alert was never received', async () => {
    const alertmanager = await started();
    await golden('never-received', await explained(alertmanager));
  });

  it('says that the alert was rejected', async () => {
    const alertmanager = await started();
    const bad = { labels, startsAt: alertmanager.time(HOUR), endsAt: alertmanager.time() };
    expect((await alertmanager.request('POST', '/api/v2/alerts', [bad])).status).toBe(400);
    await golden('rejected', await explained(alertmanager));
  });

  it('says that the limit of groups is reached', async () => {
    const alertmanager = await started({ settings: { groupsMax: 1 } });
    await posted(alertmanager, {}, { alertname: 'Other' });
    await posted(alertmanager);
    await alertmanager.run(30 * SECOND);
    await golden('group-limit', await explained(alertmanager));
  });
});

describe('explanation for one receiver', () => {
  const routes = [
    { receiver: 'database', matchers: ['team="db"'] },
    { receiver: 'critical', matchers: ['instance="a"'] },
    { receiver: 'everything', matchers: ['alertname=~".+"'] },
  ];
  const wanted = { routes, receivers: ['database', 'critical', 'everything', 'lonely'] };

  it('names the matcher that does not match', async () => {
    const alertmanager = await started({ wanted });
    await posted(alertmanager);
    await alertmanager.run(30 * SECOND);
    const about = await explained(alertmanager, `${exact}&receiver=database`);
    expect(about.receiver).toMatchObject({ isReached: false });
    await golden('receiver-refused', about);
  });

  it('names the earlier route without continue that took the alert', async () => {
    const alertmanager = await started({ wanted });
    await posted(alertmanager);
    await alertmanager.run(30 * SECOND);
    await golden('receiver-not-tried', await explained(alertmanager, `${exact}&receiver=everything`));
  });

  it('says that the default route is used only if no child route matches', async () => {
    const alertmanager = await started({ wanted });
    await posted(alertmanager);
    await alertmanager.run(30 * SECOND);
    await golden('receiver-default', await explained(alertmanager, `${exact}&receiver=team`));
  });

  it('says that the default route took the alert because no child route matched', async () => {
    const alertmanager = await started({ wanted: { ...wanted, routes: routes.slice(0, 1) } });
    await posted(alertmanager);
    await alertmanager.run(30 * SECOND);
    await golden('default-route', await explained(alertmanager));
  });

  it('says that no route uses the receiver', async () => {
    const alertmanager = await started({ wanted });
    await posted(alertmanager);
    await golden('receiver-on-no-route', await explained(alertmanager, `${exact}&receiver=lonely`));
  });

  it('explains only the given receiver if the alert reaches two', async () => {
    const alertmanager = await started({
      wanted: { ...wanted, routes: routes.map((route) => ({ ...route, continue: true })) },
    });
    await posted(alertmanager);
    await alertmanager.run(30 * SECOND);
    await golden('continue', await explained(alertmanager, `${exact}&receiver=everything`));
  });
});

describe('explanation after changes', () => {
  it('shows the groups of the new configuration after a reload', async () => {
    const alertmanager = await started();
    await posted(alertmanager);
    await alertmanager.run(30 * SECOND);
    alertmanager.configuration = configurationOf({
      receivers: ['oncall'],
      routes: [{ receiver: 'oncall', matchers: ['alertname="Down"'] }],
    });
    expect((await alertmanager.request('POST', '/-/reload')).status).toBe(200);
    await alertmanager.run(5 * SECOND);
    await golden('after-reload', await explained(alertmanager));
  });

  it('keeps the flush times of a group if a reload does not change its route', async () => {
    const alertmanager = await started();
    await posted(alertmanager);
    await alertmanager.run(30 * SECOND);
    alertmanager.configuration = configurationOf({ receivers: ['oncall'] });
    expect((await alertmanager.request('POST', '/-/reload')).status).toBe(200);
    await alertmanager.run(5 * SECOND);
    const about = await explained(alertmanager);
    expect(about.groups[0]?.nextFlushAt).toBe('2026-11-22T12:01:10.000Z');
    await golden('after-reload-same-route', about);
  });

  it('shows the state at a time in the past', async () => {
    const alertmanager = await started();
    await silenced(alertmanager, 0, 5 * MINUTE);
    await posted(alertmanager);
    await alertmanager.run(2 * MINUTE);
    const at = alertmanager.time();
    await alertmanager.run(10 * MINUTE);
    await golden('in-the-past-silenced', await explained(alertmanager, `${exact}&at=${at}`));
    await golden(
      'in-the-past-notified',
      await explained(alertmanager, `${exact}&at=${alertmanager.time(-MINUTE)}`),
    );
    await golden(
      'in-the-past-before-all',
      await explained(alertmanager, `${exact}&at=${alertmanager.time(-HOUR)}`),
    );
  });

  it('says that older events are unknown while the store is unreachable', async () => {
    const alertmanager = await started();
    await posted(alertmanager);
    await alertmanager.run(30 * SECOND);
    alertmanager.events.splice(0, alertmanager.events.length);
    alertmanager.ledger.isUnreachable = true;
    await alertmanager.run(2 * MINUTE);
    const about = await explained(alertmanager);
    expect(about.isIncomplete).toBe(true);
    await golden('forgotten', about);
  });

  it('explains an alert that is no longer in memory', async () => {
    const alertmanager = await started();
    await posted(alertmanager);
    await alertmanager.run(30 * SECOND);
    await posted(alertmanager, { endsAt: alertmanager.time() });
    await alertmanager.run(HOUR);
    await golden('gone', await explained(alertmanager));
  });
});

describe('explain and preview requests', () => {
  it.each([
    ['', 'labels, fingerprint or filter is needed'],
    ['labels={alertname=~"Down"}', 'expected name="value"'],
    ['labels={}', 'at least one label'],
    ['labels={a="1"}&labels=a=2', 'given twice'],
    ['fingerprint=xyz', '16 lower-case hex digits'],
    ['filter=alertname', 'alertname'],
    [`${exact}&at=yesterday`, 'expected RFC 3339'],
    [`${exact}&at=2030-01-01T00:00:00Z`, 'is in the future'],
    [`${exact}&receiver=nobody`, 'expected one of "team"'],
  ])('%s is refused with 400 and the reason', async (query, why) => {
    const alertmanager = await started();
    const { status, body } = await alertmanager.request(
      'GET',
      `/api/v2/tocsin/explain?${query
        .split('&')
        .map((pair) => pair.replace(/=(.*)$/, (_all, value: string) => `=${encodeURIComponent(value)}`))
        .join('&')}`,
    );
    expect(status).toBe(400);
    expect(reasonOf(body)).toContain(why);
  });

  it('finds the alert by fingerprint, by labels and by a filter that matches one alert', async () => {
    const alertmanager = await started();
    await posted(alertmanager);
    await posted(alertmanager, {}, { instance: 'b' });
    const { fingerprint } = LabelSet.fromObject(labels);
    for (const query of [
      `fingerprint=${fingerprint}`,
      'labels=alertname=Down&labels=instance=a',
      'filter=instance=a',
      'filter=alertname=~"D.*"&filter=instance!=b',
    ]) {
      expect((await explained(alertmanager, query)).alert.fingerprint).toBe(fingerprint);
    }
    await expect(explained(alertmanager, 'filter=alertname=Down')).rejects.toThrow(
      /400.*expected one alert, found 2/s,
    );
    await expect(explained(alertmanager, 'filter=alertname=~"Nothing.*"')).rejects.toThrow(/404/);
    await expect(explained(alertmanager, 'fingerprint=0123456789abcdef')).rejects.toThrow(/404/);
  });

  it('use no words of the machine', async () => {
    const alertmanager = await started({
      wanted: {
        receivers: ['payments', 'search'],
        routes: [
          { matchers: ['team="payments"'], routes: [{ matchers: ['tier="1"'], receiver: 'payments' }] },
          { matchers: ['team=~"search|a}:{b"'], receiver: 'search' },
        ],
      },
    });
    await posted(alertmanager, {}, { team: 'search' });
    await alertmanager.run(3 * MINUTE);
    const { story, summary } = await explained(alertmanager, 'filter=team=search&receiver=payments');
    expect(summary[0]).toContain('its route needs team="payments", but the alert has team="search"');
    const texts = [...summary, ...story.map(({ text }) => text)].join('\n');
    expect(texts).toContain('the group {alertname="Down"} was created');
    expect(texts).not.toMatch(/\{\}|gate|flush|log entry|position/);
    expect([15_071, 71.4].map(roughDuration)).toEqual(['15s', '71ms']);
  });

  it('call a message failing that waits behind failing ones', async () => {
    const alertmanager = await started();
    alertmanager.only.answer = () => ({ status: 'retry', reason: 'serverError', statusCode: 503 });
    await posted(alertmanager, {}, { alertname: 'First' });
    await alertmanager.run(25_000);
    await posted(alertmanager);
    await alertmanager.run(100);
    expect(await explained(alertmanager)).toMatchObject({
      verdict: 'retrying',
      summary: expect.arrayContaining([expect.stringContaining('waits because the receiver is unreachable')]),
    });
  });

  it('do not change which notifications are sent', async () => {
    const run = async (isAsking: boolean): Promise<unknown> => {
      const alertmanager = await started({
        wanted: {
          more: {
            inhibit_rules: [{ source_matchers: ['alertname="Src"'], target_matchers: ['alertname="Down"'] }],
          },
        },
      });
      await alertmanager.post({ labels: { alertname: 'Src' }, endsAt: alertmanager.time(3 * MINUTE) });
      await posted(alertmanager);
      await silenced(alertmanager, 5 * MINUTE, 8 * MINUTE);
      for (let step = 0; step < 100; step++) {
        if (isAsking) await explained(alertmanager);
        if (isAsking)
          await alertmanager.request('GET', `/api/v2/tocsin/preview?labels=alertname%3DDown&for=10m`);
        await alertmanager.run(7 * SECOND);
      }
      return alertmanager.notified;
    };
    expect(await run(true)).toEqual(await run(false));
  });

  it('never answer 5xx, whatever the query', async () => {
    const alertmanager = await started();
    await posted(alertmanager);
    const text = fc.oneof(
      fc.string({ unit: 'binary', maxLength: 20 }),
      fc.constantFrom(
        '{a="b"}',
        '{a="b"',
        'a=b',
        'a=~"("',
        '__proto__=x',
        '{__proto__="x"}',
        '2026-11-22',
        '0s',
        '1y',
        'team',
      ),
    );
    const name = fc.constantFrom('labels', 'fingerprint', 'filter', 'receiver', 'at', 'for', 'resolvesAfter');
    const path = fc.constantFrom('explain', 'preview');
    const query = fc.array(fc.tuple(name, text), { maxLength: 4 });
    await fc.assert(
      fc.asyncProperty(path, query, async (of, pairs) => {
        const { status } = await alertmanager.settled(
          Promise.resolve(
            alertmanager.service.http({
              method: 'GET',
              path: `/api/v2/tocsin/${of}`,
              query: pairs,
              headers: {},
              body: new Uint8Array(),
            }),
          ),
        );
        expect([200, 400, 404]).toContain(status);
      }),
      { numRuns: 500 },
    );
  });

  it('records one event for an alert that is sent many times', async () => {
    const alertmanager = await started();
    await posted(alertmanager);
    const before = alertmanager.events.length;
    for (let again = 0; again < 50; again++) await posted(alertmanager);
    expect(alertmanager.events.length).toBe(before);
  });

  it('answers unknown for a time before the first event', async () => {
    const alertmanager = await started();
    const about = await explained(alertmanager, `${exact}&at=1971-01-01T00:00:00Z`);
    expect(about.verdict).toBe('unknown');
    expect(about.decisionsSince).toBe(new Date(START).toISOString());
  });
});
