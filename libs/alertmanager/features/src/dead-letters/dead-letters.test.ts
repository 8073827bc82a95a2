import { annWith, grantOf } from '@tocsin/kernel/testing';
import { describe, expect, it } from 'vitest';
import {
  TestAlertmanager,
  HOUR,
  MINUTE,
  SECOND,
  type TestAlertmanagerOptions,
} from '../testing/test-alertmanager.ts';
import { callersOf } from '../testing/callers.ts';
import { configurationOf } from '../testing/configuration.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

async function started(options: Partial<TestAlertmanagerOptions> = {}): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({ turn, configuration: configurationOf(), ...options });
  await alertmanager.start();
  return alertmanager;
}
const down = (instance: string, more: object = {}): { labels: Record<string, string> } => ({
  labels: { alertname: 'Down', instance },
  ...more,
});
const away = { status: 'retry', reason: 'other', error: 'connection refused' } as const;
const bad = { status: 'failed', reason: 'clientError', error: 'no such channel' } as const;

async function letters(alertmanager: TestAlertmanager): Promise<unknown> {
  return (await alertmanager.request('GET', '/api/v2/tocsin/deadletters')).body;
}

describe('a notification that was given up', () => {
  it('becomes one dead letter at once if the receiver refused it for good', async () => {
    const alertmanager = await started();
    alertmanager.only.answer = () => bad;
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(3 * MINUTE);
    expect(await letters(alertmanager)).toMatchObject([
      {
        state: 'refused',
        receiver: 'team',
        integration: 'webhook',
        error: 'no such channel',
        failures: 3,
        alerts: 1,
      },
    ]);
    expect(alertmanager.decisions('dead-letter')).toHaveLength(1);
    expect(alertmanager.meter.value({ name: 'tocsin_dead_letters_total' }, { why: 'refused' })).toBe(1);
  });

  it('is no longer a dead letter after it was delivered', async () => {
    const alertmanager = await started();
    alertmanager.only.answer = () => bad;
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(MINUTE);
    alertmanager.only.answer = () => ({});
    await alertmanager.run(MINUTE);
    expect(await letters(alertmanager)).toEqual([]);
  });

  it('has the same ID on all replicas, and therefore one row in their database', async () => {
    const both = await Promise.all([started(), started({ settings: { replica: 'other' } })]);
    const ids = both.map(async (alertmanager) => {
      alertmanager.only.answer = () => bad;
      await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
      await alertmanager.run(MINUTE);
      return alertmanager.store.rows('dead-letter').map(({ key }) => key);
    });
    const [first, second] = await Promise.all(ids);
    expect(first).toHaveLength(1);
    expect(first).toEqual(second);
  });

  it('waits while its alerts fire, even during a restart, and becomes a dead letter when they end', async () => {
    const alertmanager = await started();
    alertmanager.only.answer = () => away;
    await alertmanager.post(down('a', { endsAt: alertmanager.time(5 * MINUTE) }));
    await alertmanager.run(2 * MINUTE);
    expect(await letters(alertmanager)).toMatchObject([{ state: 'waiting' }]);
    await alertmanager.crash(SECOND);
    await alertmanager.run(MINUTE);
    expect(await letters(alertmanager)).toMatchObject([{ state: 'waiting' }]);
    await alertmanager.run(10 * MINUTE);
    expect(await letters(alertmanager)).toMatchObject([{ state: 'ended', error: 'connection refused' }]);
  });

  it('is taken over by another replica if its own is gone', async () => {
    const lost = await started();
    lost.only.answer = () => away;
    await lost.post(down('a', { endsAt: lost.time(3 * MINUTE) }));
    await lost.run(2 * MINUTE);
    const other = await started({ settings: { replica: 'other' } });
    await other.store.merge('dead-letter', lost.store.rows('dead-letter'));
    expect(await letters(other)).toMatchObject([{ state: 'waiting' }]);
    await other.run(20 * MINUTE);
    expect(await letters(other)).toMatchObject([{ state: 'ended' }]);
  });

  it('does not return with the files of a replica that was down when it was deleted', async () => {
    const alertmanager = await started();
    alertmanager.only.answer = () => bad;
    await alertmanager.post(down('a', { endsAt: alertmanager.time(MINUTE) }));
    await alertmanager.run(2 * MINUTE);
    const files = alertmanager.store.rows('dead-letter');
    expect(files).toHaveLength(1);
    await alertmanager.request('DELETE', `/api/v2/tocsin/deadletters?id=${files[0]?.key}`);
    await alertmanager.run(HOUR);
    await alertmanager.store.merge('dead-letter', files);
    expect(await letters(alertmanager)).toEqual([]);
  });

  it('is deleted when the group is notified later', async () => {
    const alertmanager = await started();
    alertmanager.only.answer = () => away;
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.run(2 * MINUTE);
    alertmanager.only.answer = () => ({});
    await alertmanager.run(2 * MINUTE);
    expect(await letters(alertmanager)).toEqual([]);
    expect(alertmanager.decisions('dead-letter')).toEqual([]);
  });
});

describe('a dead letter', () => {
  async function dead(): Promise<{ alertmanager: TestAlertmanager; id: string }> {
    const alertmanager = await started();
    alertmanager.only.answer = () => bad;
    await alertmanager.post(
      down('a', { endsAt: alertmanager.time(MINUTE), annotations: { summary: 'a is down' } }),
    );
    await alertmanager.run(MINUTE);
    const [{ id } = { id: '' }] = (await letters(alertmanager)) as { id: string }[];
    return { alertmanager, id };
  }

  it('is shown with its alerts when given the start of its ID', async () => {
    const { alertmanager, id } = await dead();
    const { body } = await alertmanager.request('GET', `/api/v2/tocsin/deadletters?id=${id.slice(0, 12)}`);
    expect(body).toMatchObject([
      { id, payload: [{ labels: { instance: 'a' }, annotations: { summary: 'a is down' }, endsAt: null }] },
    ]);
  });

  const resend = async (alertmanager: TestAlertmanager, id: string): Promise<unknown> =>
    (await alertmanager.request('POST', '/api/v2/tocsin/deadletters/resend', { id })).body;
  const ledgerOf = async (alertmanager: TestAlertmanager): Promise<unknown> =>
    (await alertmanager.request('GET', '/api/v2/tocsin/notifications?outcome=delivered')).body;

  it('is sent as a marked message with its own group key if its alerts have ended, and is in the ledger', async () => {
    const { alertmanager, id } = await dead();
    await alertmanager.run(MINUTE);
    alertmanager.only.answer = () => ({});
    expect(await resend(alertmanager, id)).toEqual({ status: 'delivered', statusCode: 200, error: '' });
    expect(alertmanager.notified.at(-1)).toMatchObject({ reason: 'resend', firing: [], resolved: ['a'] });
    expect(alertmanager.only.requests.at(-1)?.request).toMatchObject({
      groupKey: `resend:${id}`,
      notice: expect.stringContaining('This message is resent') as string,
    });
    expect(await ledgerOf(alertmanager)).toMatchObject({
      notifications: [{ reason: 'resend', resolved: 1 }],
    });
    expect(await letters(alertmanager)).toEqual([]);
  });

  it('is resent again if a later episode becomes a letter with the same ID', async () => {
    const { alertmanager, id } = await dead();
    for (let episode = 0; episode < 2; episode++) {
      await alertmanager.run(3 * MINUTE);
      alertmanager.only.answer = () => ({});
      expect(await resend(alertmanager, id)).toMatchObject({ status: 'delivered' });
      alertmanager.only.answer = () => bad;
      await alertmanager.post(
        down('a', { startsAt: alertmanager.time(), endsAt: alertmanager.time(MINUTE) }),
      );
    }
  });

  it('is sent as the usual notification if its alerts fire, and the next flush sends nothing', async () => {
    const { alertmanager, id } = await dead();
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    alertmanager.only.answer = () => ({});
    const before = alertmanager.notified.length;
    expect(await resend(alertmanager, id)).toMatchObject({ status: 'delivered' });
    expect(await ledgerOf(alertmanager)).toMatchObject({ notifications: [{ reason: 'first notification' }] });
    await alertmanager.run(5 * MINUTE);
    expect(alertmanager.notified.slice(before)).toMatchObject([{ firing: ['a'] }]);
  });

  it('is deleted without a message if its alerts fire but are silenced', async () => {
    const { alertmanager, id } = await dead();
    await alertmanager.post(down('a', { endsAt: alertmanager.time(HOUR) }));
    await alertmanager.request('POST', '/api/v2/silences', {
      matchers: [{ name: 'instance', value: 'a', isRegex: false }],
      startsAt: alertmanager.time(),
      endsAt: alertmanager.time(HOUR),
      createdBy: 'nina',
      comment: 'known',
    });
    const before = alertmanager.notified.length;
    expect(await resend(alertmanager, id)).toMatchObject({ status: 'skipped' });
    expect([alertmanager.notified.length, await letters(alertmanager)]).toEqual([before, []]);
  });

  it('is kept if the resend fails, and can be deleted', async () => {
    const { alertmanager, id } = await dead();
    const resent = await alertmanager.request('POST', '/api/v2/tocsin/deadletters/resend', { id });
    expect(resent.body).toMatchObject({ status: 'failed', error: 'no such channel' });
    expect(await letters(alertmanager)).toHaveLength(1);
    expect((await alertmanager.request('DELETE', `/api/v2/tocsin/deadletters?id=${id}`)).status).toBe(200);
    expect(await letters(alertmanager)).toEqual([]);
    expect((await alertmanager.request('DELETE', `/api/v2/tocsin/deadletters?id=${id}`)).status).toBe(404);
  });

  it('has a failed resend in the audit trail as failed', async () => {
    const { alertmanager, id } = await dead();
    const [ask, admin] = [callersOf(alertmanager), annWith(grantOf('admin'))];
    await ask(admin, 'POST /api/v2/tocsin/deadletters/resend', { id });
    await alertmanager.run(MINUTE);
    alertmanager.only.answer = () => ({});
    await ask(admin, 'POST /api/v2/tocsin/deadletters/resend', { id });
    expect(JSON.parse((await ask(admin, 'GET /api/v2/tocsin/audit')).text)).toMatchObject({
      records: [
        { object: id, result: 'done' },
        { object: id, result: 'failed', reason: 'not delivered' },
      ],
    });
  });

  it('is mentioned in the explanation of its alert', async () => {
    const { alertmanager, id } = await dead();
    const { body } = await alertmanager.request('GET', '/api/v2/tocsin/explain?filter=instance%3Da');
    expect((body as { summary: string[] }).summary).toContain(
      `The notification to team by webhook became a dead letter (refused for good); see tocsin deadletter show ${id.slice(0, 12)}.`,
    );
  });

  it.each([
    ['have ended', 0, /a dead letter, and was resent at \S+ with its alerts as resolved/],
    ['fire', HOUR, /a dead letter, and was delivered later, at /],
  ])('is explained as resent if its alerts %s', async (_, firesForMs, words) => {
    const { alertmanager, id } = await dead();
    if (firesForMs > 0) await alertmanager.post(down('a', { endsAt: alertmanager.time(firesForMs) }));
    else await alertmanager.run(MINUTE);
    alertmanager.only.answer = () => ({});
    await resend(alertmanager, id);
    const { body } = await alertmanager.request('GET', '/api/v2/tocsin/explain?filter=instance%3Da');
    const text = (body as { summary: string[] }).summary.join(' ');
    expect(text).toMatch(words);
    expect(text).not.toContain('deadletter show');
  });
});
