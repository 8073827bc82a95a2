import { setImmediate as turn } from 'node:timers/promises';
import type { NotificationPage, SentNotification } from '@tocsin/api';
import { describe, expect, it } from 'vitest';
import { configurationOf, HOUR, MINUTE, TestAlertmanager, reasonOf } from '../testing/index.ts';
import { OnCall, onCallConfiguration } from '../testing/on-call.ts';

const PATH = '/api/v2/tocsin/notifications';

async function started(): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({
    turn: () => new Promise((resolve) => setImmediate(resolve)),
    configuration: configurationOf({
      receivers: ['other'],
      routes: [{ matchers: ['alertname="Full"'], receiver: 'other' }],
    }),
  });
  await alertmanager.start();
  return alertmanager;
}
const post = (alertmanager: TestAlertmanager, alertname: string, endsInMs = HOUR): Promise<unknown> =>
  alertmanager.post({ labels: { alertname, instance: 'a' }, endsAt: alertmanager.time(endsInMs) });
async function pageOf(alertmanager: TestAlertmanager, query = ''): Promise<NotificationPage> {
  const { body, status } = await alertmanager.request('GET', `${PATH}${query}`);
  expect(status).toBe(200);
  return body as NotificationPage;
}

describe('the list of sent notifications', () => {
  it('says what was sent, to whom, why and how often it was tried', async () => {
    const alertmanager = await started();
    let failures = 1;
    alertmanager.only.answer = () =>
      failures-- > 0
        ? { status: 'retry', reason: 'serverError', error: 'boom', statusCode: 503 }
        : { message: '{"text":"Down"}' };
    await post(alertmanager, 'Down');
    await alertmanager.run(MINUTE);
    const { notifications, next } = await pageOf(alertmanager);
    expect(next).toBeNull();
    expect(notifications).toMatchObject([
      {
        receiver: 'team',
        integration: 'webhook',
        groupLabels: { alertname: 'Down' },
        reason: 'first notification',
        outcome: 'delivered',
        isDuplicate: false,
        firing: 1,
        attempts: [
          { status: 'retry', statusCode: 503, error: 'boom' },
          { status: 'delivered', statusCode: 200 },
        ],
      },
    ]);
    const { body } = await alertmanager.request('GET', `${PATH}?id=${notifications[0]?.id ?? ''}`);
    const [whole] = (body as NotificationPage).notifications as readonly SentNotification[];
    expect(whole?.messages?.map(({ text }) => text)).toEqual(['{"text":"Down"}']);
  });

  it('lists a notification that is retried once, beside the others, and counts all its attempts', async () => {
    const alertmanager = await started();
    for (const name of ['A', 'B', 'C']) await post(alertmanager, name);
    await alertmanager.run(MINUTE);
    alertmanager.only.answer = () => ({
      status: 'retry',
      reason: 'serverError',
      error: 'busy',
      statusCode: 503,
    });
    await post(alertmanager, 'Full');
    await alertmanager.run(20 * MINUTE);
    const tried = alertmanager.only.requests.length - 3;
    expect(tried).toBeGreaterThan(110);
    const { next, notifications } = await pageOf(alertmanager, '?limit=4');
    expect([next, ...notifications.map(({ outcome }) => outcome)]).toEqual([
      null,
      'retrying',
      'delivered',
      'delivered',
      'delivered',
    ]);
    const [listed] = notifications;
    const [whole] = (await pageOf(alertmanager, `?id=${listed?.id}`)).notifications;
    expect(listed).toMatchObject({ attempts: { length: 11 }, attemptsLeftOut: tried - 11 });
    expect(whole).toMatchObject({ attempts: { length: 101 }, attemptsLeftOut: tried - 101 });
    expect(whole?.attempts[0]).toEqual(listed?.attempts[0]);
    expect(listed).not.toHaveProperty('mayHaveEarlierAttempts');

    // A page that is full before it has found the first attempt says that its count is a minimum.
    alertmanager.only.answer = ({ receiver }) =>
      receiver?.groupName === 'team' ? {} : { status: 'retry', reason: 'serverError', statusCode: 503 };
    await post(alertmanager, 'D');
    await alertmanager.run(20_000);
    expect((await pageOf(alertmanager, '?limit=1')).notifications).toMatchObject([
      { id: listed?.id, mayHaveEarlierAttempts: true },
    ]);
  });

  it('is filtered by labels of alerts that ended long ago', async () => {
    const alertmanager = await started();
    await post(alertmanager, 'Down', 5 * MINUTE);
    await alertmanager.run(3 * HOUR);
    expect(alertmanager.service.tenantOf('').alerts.size).toBe(0);
    expect((await pageOf(alertmanager, '?filter=instance%3Da')).notifications).toHaveLength(2);
    expect((await pageOf(alertmanager, '?filter=instance%3Db')).notifications).toEqual([]);
  });

  it('finds a duplicate of which each replica has sent one copy', async () => {
    const [own, peer] = [await started(), await started()];
    for (const each of [own, peer]) {
      await post(each, 'Down');
      await each.run(MINUTE);
    }
    own.service.peerRequests.ask = async (tenant, request) => {
      const answer = await peer.service.peerRequests.answer(tenant, request);
      return {
        answers: new Map([['peer', JSON.parse(answer.replace(/"replica":"[^"]*"/g, '"replica":"peer"'))]]),
        missing: [],
      };
    };
    expect((await pageOf(own, '?outcome=duplicate&replica=peer')).notifications).toMatchObject([
      { deliveredBy: { length: 2 } },
    ]);
    expect((await pageOf(own, '?replica=other')).notifications).toEqual([]);
  });

  it('lists what only the notification log knows, but nothing twice', async () => {
    const alertmanager = await started();
    for (const name of ['Down', 'Full']) {
      await post(alertmanager, name);
      await alertmanager.run(MINUTE);
    }
    expect((await pageOf(alertmanager, '?limit=1')).logged).toBeUndefined();
    const between = Date.parse(alertmanager.time(-MINUTE));
    await alertmanager.ledger.trim('attempts', between);
    expect(await pageOf(alertmanager)).toMatchObject({
      notifications: [{ receiver: 'other' }],
      logged: [{ receiver: 'team', firing: 1 }],
    });
  });

  it('names the alerts of a group that has no name', async () => {
    const configuration = onCallConfiguration({}, { group_by: ['severity'] });
    const onCall = await OnCall.started({ turn, configuration });
    await onCall.fire('a');
    await onCall.post({ labels: { alertname: 'Slow', severity: 'critical' } });
    await onCall.runToMinute(1);
    expect((await pageOf(onCall)).notifications).toMatchObject([{ alertNames: ['Down', 'Slow'] }]);
  });

  it('does not call a notification retried after its alerts have ended', async () => {
    const onCall = await OnCall.started({ turn, configuration: onCallConfiguration() });
    onCall.only.answer = () => ({ status: 'retry', reason: 'serverError', error: 'boom', statusCode: 503 });
    await onCall.fire('a');
    await onCall.runToMinute(2);
    await onCall.resolve('a');
    await onCall.runToMinute(12);
    expect((await pageOf(onCall)).notifications).toMatchObject([{ outcome: 'failed' }]);
  });

  it('lists an escalation once', async () => {
    const configuration = onCallConfiguration({ team: { fallback: 'lead', escalate_after: '10m' } });
    const onCall = await OnCall.started({ turn, configuration });
    await onCall.fire('a');
    await onCall.runToMinute(11);
    const { logged, notifications } = await pageOf(onCall);
    expect(notifications.map(({ receiver }) => receiver)).toEqual(['lead', 'team']);
    expect(logged).toBeUndefined();
  });

  it('does not call a notification retried after a newer one has replaced it', async () => {
    const onCall = await OnCall.started({ turn, configuration: onCallConfiguration() });
    onCall.only.answer = () => ({ status: 'retry', reason: 'serverError', error: 'boom', statusCode: 503 });
    await onCall.fire('a');
    await onCall.runToMinute(2);
    expect((await pageOf(onCall)).notifications).toMatchObject([{ outcome: 'retrying' }]);
    await onCall.fire('b');
    await onCall.runToMinute(7);
    onCall.only.answer = () => ({});
    await onCall.runToMinute(12);
    expect((await pageOf(onCall)).notifications).toMatchObject([
      { firing: 2, outcome: 'delivered' },
      { firing: 1, outcome: 'failed' },
    ]);
  });

  it('says that notifications continue while the database is unreachable', async () => {
    const alertmanager = await started();
    alertmanager.ledger.isUnreachable = true;
    const { body } = await alertmanager.request('GET', PATH);
    expect(JSON.stringify(body)).toContain('notifications are still sent (the store is unreachable)');
  });

  it('can be filtered and read page by page, also after a restart', async () => {
    const alertmanager = await started();
    await post(alertmanager, 'Down', 5 * MINUTE);
    await post(alertmanager, 'Full', 10 * MINUTE);
    await alertmanager.run(HOUR / 2);
    await alertmanager.restart(MINUTE);
    const reasonsOf = ({ notifications }: NotificationPage): readonly string[] =>
      notifications.map(({ receiver, reason }) => `${receiver}: ${reason}`);
    const all = [
      'other: all alerts resolved',
      'team: all alerts resolved',
      'other: first notification',
      'team: first notification',
    ];
    expect(reasonsOf(await pageOf(alertmanager)).toSorted()).toEqual(all.toSorted());
    expect(reasonsOf(await pageOf(alertmanager, '?receiver=other'))).toEqual([all[0], all[2]]);
    expect(reasonsOf(await pageOf(alertmanager, '?outcome=failed'))).toEqual([]);
    const first = await pageOf(alertmanager, '?limit=1');
    expect(reasonsOf(first)).toEqual([all[0]]);
    const second = await pageOf(alertmanager, `?limit=1&to=${encodeURIComponent(first.next ?? '')}`);
    expect(reasonsOf(second)).toEqual([all[1]]);
  });

  it('refuses invalid parameters with a text that names them', async () => {
    const alertmanager = await started();
    const refusal = async (query: string): Promise<unknown> =>
      reasonOf((await alertmanager.request('GET', `${PATH}?${query}`)).body);
    expect(await refusal('outcome=lost')).toBe(
      'outcome: expected one of delivered, unconfirmed, retrying, failed, duplicate, found "lost"',
    );
    expect(await refusal('from=yesterday')).toContain('from: expected RFC 3339');
    expect(await refusal('limit=0')).toContain('limit: expected a whole number');
    expect((await alertmanager.request('GET', `${PATH}?id=unknown`)).status).toBe(404);
  });
});

it('calls a message unconfirmed in the ledger, in why and in doctor, until one is confirmed', async () => {
  const alertmanager = await started();
  alertmanager.only.answer = () => ({ reason: 'unconfirmed', error: 'the server redirected the POST' });
  await post(alertmanager, 'Down');
  await alertmanager.run(20 * MINUTE);
  expect(alertmanager.only.requests).toHaveLength(1);
  expect((await pageOf(alertmanager, '?outcome=unconfirmed')).notifications).toMatchObject([
    { outcome: 'unconfirmed' },
  ]);
  const get = async (path: string): Promise<unknown> =>
    (await alertmanager.request('GET', `/api/v2/tocsin/${path}`)).body;
  const why = JSON.stringify(await get('explain?filter=alertname%3DDown'));
  expect(why).toContain('but unconfirmed: the server redirected the POST');
  expect(why).not.toMatch(/delivered (?:on|\()/);
  expect(await get('cluster?fresh=true')).toMatchObject({
    findings: [{ check: 'notifications-unconfirmed', seen: [expect.stringContaining('team/webhook[0]')] }],
  });
  alertmanager.only.answer = () => ({});
  await post(alertmanager, 'Slow');
  await alertmanager.run(10 * MINUTE);
  expect(await get('cluster?fresh=true')).toMatchObject({ findings: [] });
});

it('shows an unconfirmed message as such on a replica that only has its log entry', async () => {
  const alertmanager = await started();
  const get = async (path: string): Promise<unknown> =>
    (await alertmanager.request('GET', `/api/v2/tocsin/${path}`)).body;
  const expectShown = async (verdict: string, state: string): Promise<void> => {
    expect(await get('problems')).toMatchObject({ problems: [{ receivers: [{ verdict }] }] });
    expect(await get('receivers/health')).toMatchObject({ receivers: [{ state }, { state: 'unused' }] });
    expect(await get('explain?filter=instance%3Da')).toMatchObject({
      summary: expect.arrayContaining([
        expect.stringMatching(verdict === 'unconfirmed' ? /but unconfirmed/ : /delivered on/),
      ]),
      groups: [{ integrations: [{ entry: { isUnconfirmed: verdict === 'unconfirmed' } }] }],
    });
  };
  alertmanager.only.answer = () => ({ reason: 'unconfirmed', error: 'the server redirected the POST' });
  await post(alertmanager, 'Down');
  await alertmanager.run(MINUTE);
  await expectShown('unconfirmed', 'unconfirmed');
  await alertmanager.restart(MINUTE);
  const tested = await alertmanager.request('POST', '/api/v2/tocsin/receivers/test', { receiver: 'team' });
  expect(tested.body).toMatchObject({ receivers: [{ integrations: [{ isUnconfirmed: true }] }] });
  await expectShown('unconfirmed', 'unconfirmed');
  // Slack returns the data that it was given, which must not carry the mark into the next entry.
  alertmanager.only.answer = ({ receiverData }) => ({ receiverData });
  await alertmanager.post({ labels: { alertname: 'Down', instance: 'b' }, endsAt: alertmanager.time(HOUR) });
  await alertmanager.run(10 * MINUTE);
  await expectShown('notified', 'working');
});
