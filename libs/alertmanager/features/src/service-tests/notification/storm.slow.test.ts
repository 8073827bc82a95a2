/** Hundreds of groups are due at once for a chat that works. */
import { collectMs } from '@tocsin/alertmanager-core';
import type { NotifyRequest } from '@tocsin/contracts';
import { describe, expect, it } from 'vitest';
import { TestAlertmanager, HOUR, MINUTE, SECOND } from '../../testing/test-alertmanager.ts';
import { configurationOf } from '../../testing/configuration.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const refusal = { status: 'retry', reason: 'serverError', error: 'out of order', statusCode: 503 } as const;
const isDigest = ({ standsFor = [] }: NotifyRequest): boolean => standsFor.length > 0;
const slack_configs = [{ api_url: 'http://slack.test', send_resolved: true }];
const pagerduty_configs = [{ routing_key: 'key' }];

/** Each instance is a group. Its first flush is after 10 seconds. */
async function started(
  receiver: object = {},
  route: object = {},
  more: object = {},
): Promise<TestAlertmanager> {
  const configuration = configurationOf({
    route: { group_by: ['instance'], group_interval: '5m', ...route },
    more: {
      receivers: [
        { name: 'team', slack_configs, storm_digest: { messages_per_minute: 10 }, ...receiver },
        { name: 'lead', webhook_configs: [{ url: 'http://lead.test' }] },
      ],
      ...more,
    },
  });
  const alertmanager = new TestAlertmanager({ turn, configuration });
  await alertmanager.start();
  return alertmanager;
}

const hosts = (count: number, from = 0): string[] =>
  Array.from({ length: count }, (_, at) => `host-${from + at}`);

const post = (
  alertmanager: TestAlertmanager,
  instances: readonly string[],
  labels: object = {},
  endsInMs = HOUR,
): Promise<void> =>
  alertmanager.post(
    ...instances.map((instance) => ({
      labels: { alertname: 'DiskFull', instance, ...labels },
      startsAt: alertmanager.time(endsInMs === 0 ? -SECOND : 0),
      endsAt: alertmanager.time(endsInMs),
    })),
  );

/** Ten of 40 groups were notified a second ago, and the others wait. */
async function inStorm(
  receiver: object = {},
  route: object = {},
  more: object = {},
): Promise<TestAlertmanager> {
  const alertmanager = await started(receiver, route, more);
  await post(alertmanager, hosts(40));
  await alertmanager.run(11 * SECOND);
  return alertmanager;
}

const requestsOf = ({ only }: TestAlertmanager): NotifyRequest[] =>
  only.requests.map(({ request }) => request);
const named = ({ notified }: TestAlertmanager, state: 'firing' | 'resolved' = 'firing'): string[] =>
  notified.flatMap((each) => each[state]).toSorted();
const secondsOf = ({ notified }: TestAlertmanager): number[] =>
  notified.map(({ at }) => Math.round(at / SECOND));

async function why(alertmanager: TestAlertmanager, instance: string): Promise<string> {
  const labels = encodeURIComponent(`{alertname="DiskFull",instance="${instance}"}`);
  return JSON.stringify((await alertmanager.request('GET', `/api/v2/tocsin/explain?labels=${labels}`)).body);
}

describe('300 new groups for a chat that works', () => {
  it('send 300 messages by default', async () => {
    const alertmanager = await started({ storm_digest: null });
    await post(alertmanager, hosts(300));
    await alertmanager.run(11 * SECOND);
    expect(alertmanager.notified).toHaveLength(300);
  });

  it('send ten messages at once, and one digest with all others after 30 seconds', async () => {
    const alertmanager = await started();
    await post(alertmanager, hosts(300));
    await alertmanager.run(11 * MINUTE);
    expect(secondsOf(alertmanager)).toEqual([...hosts(10).map(() => 10), 40]);
    expect(named(alertmanager)).toEqual(hosts(300).toSorted());
    expect(requestsOf(alertmanager).at(-1)).toMatchObject({
      notice: [
        'This is for 290 notifications, because more than 10 a minute were due: 290 firing.',
        'DiskFull: 290 firing',
        'http://alertmanager.test/#/alerts?receiver=team',
      ].join('\n'),
      ackUrl: undefined,
    });
    expect(
      alertmanager.meter.value({ name: 'tocsin_digested_notifications_total' }, { integration: 'slack' }),
    ).toBe(290);

    await post(alertmanager, ['after-the-storm']);
    await alertmanager.run(11 * SECOND);
    expect(alertmanager.notified.at(-1)?.firing).toEqual(['after-the-storm']);
  });

  it('are all named in short lists if each has another name', async () => {
    const alertmanager = await started();
    await alertmanager.post(...hosts(300).map((instance) => ({ labels: { alertname: instance, instance } })));
    await alertmanager.run(41 * SECOND);
    const notices = requestsOf(alertmanager).flatMap(({ notice }) => notice ?? []);
    expect(notices.length).toBeLessThan(15);
    expect(Math.max(...notices.map(({ length }) => length))).toBeLessThan(1_024);
    expect(notices.join('\n').match(/^host-\d+: 1 firing$/gm)).toHaveLength(290);
  });
});

describe('during a storm', () => {
  it.each([
    ['a critical alert', {}, { severity: 'critical' }],
    ['an alert that critical_matchers select', { critical_matchers: ['tier=~"1|2"'] }, { tier: '2' }],
    ['a heartbeat', {}, { alertname: 'Watchdog' }],
    ['an alert that a watchdog expects', {}, { alertname: 'Alive' }],
  ])('%s does not wait, even while a digest hangs', async (_, settings, labels) => {
    const watchdogs = [{ matchers: ['alertname="Alive"'] }];
    const alertmanager = await inStorm(
      { storm_digest: { messages_per_minute: 10, ...settings } },
      {},
      { watchdogs },
    );
    alertmanager.only.answer = (request) => (isDigest(request) ? new Promise(() => undefined) : {});
    await post(alertmanager, ['first'], labels);
    await alertmanager.run(20 * SECOND);
    await post(alertmanager, ['second'], labels);
    await alertmanager.run(11 * SECOND);
    expect(secondsOf(alertmanager).slice(10)).toEqual([21, 40, 41]);
  });

  it('a critical alert that joins a waiting group gets a message of its own', async () => {
    const alertmanager = await inStorm();
    await post(alertmanager, ['host-39'], { severity: 'critical' });
    await alertmanager.run(30 * SECOND);
    expect(
      alertmanager.notified
        .slice(10)
        .map(({ firing }) => firing.length)
        .toSorted(),
    ).toEqual([2, 29]);
  });

  it('a group whose end is waiting pages for a critical alert after group_wait', async () => {
    const alertmanager = await inStorm({ pagerduty_configs });
    await alertmanager.run(MINUTE);
    await post(alertmanager, hosts(40), {}, 0);
    await alertmanager.run(4 * MINUTE);
    alertmanager.only.requests.length = 0;
    await post(alertmanager, ['host-39'], { severity: 'critical' });
    await alertmanager.run(11 * SECOND);
    const critical = requestsOf(alertmanager).filter(({ alerts }) => alerts.some(({ endsAt }) => !endsAt));
    expect(critical.map(({ receiver }) => receiver?.integration).toSorted()).toEqual(['pagerduty', 'slack']);
  });

  it('a service that keeps incidents gets every notification at once', async () => {
    const alertmanager = await inStorm({ pagerduty_configs });
    expect(
      requestsOf(alertmanager).filter(({ receiver }) => receiver?.integration === 'pagerduty'),
    ).toHaveLength(40);
  });

  it('an escalation does not wait', async () => {
    const receivers = [
      { name: 'team', pagerduty_configs, fallback: 'lead', escalate_after: '30s' },
      { name: 'lead', slack_configs, storm_digest: { messages_per_minute: 10 } },
    ];
    const alertmanager = await inStorm({}, { group_interval: '1m' }, { receivers });
    await alertmanager.run(MINUTE);
    expect(requestsOf(alertmanager).filter(({ reason }) => reason === 'escalation')).toHaveLength(40);
  });

  it('an alert that fires again while its end waits has the full time until it escalates', async () => {
    const alertmanager = await inStorm({ pagerduty_configs, fallback: 'lead', escalate_after: '5m' });
    await alertmanager.run(MINUTE);
    await post(alertmanager, hosts(40), {}, 0);
    await alertmanager.run(4 * MINUTE);
    await post(alertmanager, ['host-39']);
    await alertmanager.run(4 * MINUTE);
    const escalations = (): unknown[] =>
      requestsOf(alertmanager).filter(({ reason }) => reason === 'escalation');
    expect(escalations()).toHaveLength(0);
    await alertmanager.run(2 * MINUTE);
    expect(escalations()).toHaveLength(1);
  });

  it('alerts that end while they wait are named in a digest, and their end after group_interval', async () => {
    const alertmanager = await inStorm();
    await post(alertmanager, hosts(30, 10), {}, 0);
    expect(await why(alertmanager, 'host-39')).toMatch(
      /Not notified yet: it resolved at [^"]* a digest follows.*only gets the end after a message/,
    );
    await alertmanager.run(11 * MINUTE);
    expect(secondsOf(alertmanager).slice(10)).toEqual([40, ...hosts(10).map(() => 310), 340]);
    expect(named(alertmanager)).toEqual(hosts(40).toSorted());
    expect(named(alertmanager, 'resolved')).toEqual(hosts(30, 10));
    expect(alertmanager.decisions('dead-letter')).toEqual([]);
  });

  it('an explanation says that the pager has an end that the chat is still waiting for', async () => {
    const alertmanager = await inStorm({ pagerduty_configs });
    await post(alertmanager, hosts(40), {}, 0);
    await alertmanager.run(5 * MINUTE);
    expect(await why(alertmanager, 'host-39')).toContain('by pagerduty: it was already notified of the end');
  });

  it('an alert that is silenced while it waits is left out', async () => {
    const alertmanager = await inStorm();
    await alertmanager.request('POST', '/api/v2/silences', {
      matchers: [{ name: 'instance', value: 'host-39', isRegex: false }],
      startsAt: alertmanager.time(),
      endsAt: alertmanager.time(HOUR),
      createdBy: 'nina',
      comment: 'known',
    });
    await alertmanager.run(MINUTE);
    expect(named(alertmanager)).toEqual(hosts(39).toSorted());
  });

  it('a short group_interval shortens the wait, and no flush fails', async () => {
    const alertmanager = await inStorm({}, { group_interval: '6s' });
    await alertmanager.run(MINUTE);
    expect(secondsOf(alertmanager).slice(10)).toEqual([13]);
    expect(alertmanager.decisions('gave-up')).toEqual([]);
  });

  it('the digest waits for the rate limit of the receiver', async () => {
    const alertmanager = await inStorm({ rate_limit: '10/8m' });
    await alertmanager.run(MINUTE);
    expect(secondsOf(alertmanager).slice(10)).toEqual([58]);
  });

  it.each(['reload', 'stop'] as const)('a %s sends the digest at once', async (what) => {
    const alertmanager = await inStorm();
    await alertmanager.settled<unknown>(alertmanager.service[what]());
    await alertmanager.run(MINUTE);
    expect(secondsOf(alertmanager).slice(10)).toEqual([11]);
    expect(named(alertmanager)).toEqual(hosts(40).toSorted());
  });

  it('an explanation says that the message waits, and later that it was in a digest', async () => {
    const alertmanager = await inStorm();
    expect(await why(alertmanager, 'host-39')).toMatch(
      /Not notified yet: the message of \S+ waits because more messages are due than storm_digest allows/,
    );
    await alertmanager.run(MINUTE);
    expect(await why(alertmanager, 'host-39')).toContain('delivered in a digest of 30 notifications');
  });
});

describe('alerts that end while their digest waits', () => {
  const waiting = hosts(30, 10);
  const inhibit_rules = [{ source_matchers: ['alertname="Cause"'], target_matchers: ['instance=~".+"'] }];
  const crash = (alertmanager: TestAlertmanager): Promise<void> => alertmanager.crash(MINUTE);
  const INTERRUPTIONS = Object.entries({
    crash,
    'second crash': async (alertmanager: TestAlertmanager) => {
      await crash(alertmanager);
      await alertmanager.run(2 * SECOND);
      await crash(alertmanager);
    },
    restart: (alertmanager: TestAlertmanager) => alertmanager.restart(MINUTE),
    reload: (alertmanager: TestAlertmanager) => alertmanager.settled<unknown>(alertmanager.service.reload()),
  });

  // The rate limit keeps a reload or shutdown from sending the digest.
  describe.each([{}, { rate_limit: '10/4m' }])('with the settings %j', (settings) => {
    it.each(INTERRUPTIONS)(
      'are named once as firing and once as resolved after a %s',
      async (_, interrupt) => {
        const alertmanager = await inStorm(settings, {}, { inhibit_rules });
        await post(alertmanager, waiting, {}, 0);
        await alertmanager.run(SECOND);
        await interrupt(alertmanager);
        await alertmanager.run(20 * MINUTE);
        await crash(alertmanager);
        await alertmanager.run(6 * MINUTE);
        expect(named(alertmanager)).toEqual(hosts(40).toSorted());
        expect(named(alertmanager, 'resolved')).toEqual(waiting);
      },
    );
  });

  it.each(INTERRUPTIONS)('leave the timer of their group as it is after a %s', async (_, interrupt) => {
    const alertmanager = await inStorm();
    await post(alertmanager, waiting, {}, 0);
    await interrupt(alertmanager);
    await alertmanager.run(MINUTE);
    await post(alertmanager, ['host-39']);
    await alertmanager.run(MINUTE);
    await post(alertmanager, ['host-39'], { severity: 'critical' });
    await alertmanager.run(5 * MINUTE);
    const page = requestsOf(alertmanager).findIndex(({ alerts }) =>
      JSON.stringify(alerts).includes('critical'),
    );
    expect(secondsOf(alertmanager)[page]).toBe(310);
  });

  it('are named after a crash if they expire while the replica is down', async () => {
    const alertmanager = await started();
    await post(alertmanager, hosts(40), {}, 20 * SECOND);
    await alertmanager.run(SECOND);
    await post(alertmanager, hosts(40), {}, MINUTE);
    await alertmanager.run(10 * SECOND);
    await alertmanager.crash(2 * HOUR);
    await alertmanager.run(MINUTE);
    expect(named(alertmanager)).toEqual(hosts(40).toSorted());
  });

  it('do not wait for 30 seconds again after a crash, nor reach the pager again', async () => {
    const alertmanager = await inStorm({ pagerduty_configs }, { resolve_delay: '10m' });
    await post(alertmanager, waiting, {}, 0);
    await alertmanager.run(SECOND);
    await crash(alertmanager);
    const twice = (names: string[]): string[] => [...names, ...names].toSorted();
    await alertmanager.run(5 * SECOND);
    expect(named(alertmanager)).toEqual(twice(hosts(40)));
    await alertmanager.run(20 * MINUTE);
    expect(named(alertmanager)).toEqual(twice(hosts(40)));
    expect(named(alertmanager, 'resolved')).toEqual(twice(waiting));
  });
});

describe('a chat that fails during a storm', () => {
  it('gets the digest again after one failure', async () => {
    const alertmanager = await inStorm();
    alertmanager.only.answer = () => (alertmanager.only.requests.length === 11 ? refusal : {});
    await alertmanager.run(MINUTE);
    expect(secondsOf(alertmanager).slice(10)).toEqual([40, 42]);
    expect(alertmanager.decisions('delivered')).toHaveLength(40);
  });

  it.each([
    ['refuses digests', { ...refusal, status: 'failed' } as const],
    ['cannot accept digests', refusal],
  ])('gets single messages within a minute if it %s', async (_, answer) => {
    const alertmanager = await inStorm();
    alertmanager.only.answer = (request) => (isDigest(request) ? answer : {});
    await alertmanager.run(59 * SECOND);
    expect(alertmanager.decisions('delivered')).toHaveLength(40);
  });

  it('gets the digest of an outage after a pause, with the alerts that have ended', async () => {
    const alertmanager = await inStorm();
    await post(alertmanager, hosts(30, 10), {}, 0);
    alertmanager.only.answer = () =>
      alertmanager.only.requests.length === 11 ? { ...refusal, retryAfterMs: MINUTE } : {};
    await alertmanager.run(2 * MINUTE);
    expect(requestsOf(alertmanager)[11]?.notice).toContain('could not be delivered for 1m: 30 firing');
  });

  it('leaves time for its fallback', async () => {
    const alertmanager = await inStorm({ fallback: 'lead' }, { group_interval: '1m' });
    alertmanager.only.answer = ({ receiver }) => (receiver?.groupName === 'team' ? refusal : {});
    await alertmanager.run(58 * SECOND);
    expect(requestsOf(alertmanager).filter(({ receiver }) => receiver?.groupName === 'lead')).toHaveLength(
      30,
    );
  });
});

it.each([
  ['30 seconds with the default timers', {}, 30_000],
  ['what is left of that after a takeover', { sinceFlushMs: 20_000 }, 10_000],
  ['a second if it is late already', { sinceFlushMs: 45_000 }, 1_000],
  ['half of the time for which peers respect a lease', { peerTimeoutMs: 5_000 }, 10_000],
  ['half of the time that a Prometheus Alertmanager waits', { hasForeignPeer: true }, 7_500],
])('a notification waits for %s', (_, changed, expected) => {
  const usual = {
    sinceFlushMs: 0,
    leftMs: 5 * MINUTE,
    groupIntervalMs: 5 * MINUTE,
    peerTimeoutMs: 15 * SECOND,
    hasForeignPeer: false,
  };
  expect(collectMs({ ...usual, ...changed })).toBe(expected);
});
