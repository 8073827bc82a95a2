/** A notification that is too large lists some of its alerts, and still says the truth about all of them. */
import { MESSAGE_LIMIT } from '@tocsin/alertmanager-core';
import { ReceiversMethods, type NotifyRequest } from '@tocsin/contracts';
import { expect, it } from 'vitest';
import { TestAlertmanager, HOUR, MINUTE, SECOND, type PostedAlert } from '../../testing/test-alertmanager.ts';
import { configurationOf } from '../../testing/configuration.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const slack = { slack_configs: [{ api_url: 'http://slack.test', send_resolved: true }] };
const COUNT = MESSAGE_LIMIT.alerts + 500;

async function started(receiver: object = slack): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({
    turn,
    configuration: configurationOf({ more: { receivers: [{ name: 'team', ...receiver }] } }),
  });
  await alertmanager.start();
  return alertmanager;
}

const many = (count: number, endsAt: string, more: Partial<PostedAlert> = {}): PostedAlert[] =>
  Array.from({ length: count }, (_, at) => ({
    labels: { alertname: 'Down', instance: `a${at}` },
    endsAt,
    ...more,
  }));
const bytesOf = (request: NotifyRequest): number => ReceiversMethods.notify.request.encode(request).length;
const lastRequest = ({ only }: TestAlertmanager): NotifyRequest | undefined => only.requests.at(-1)?.request;

it('counts the alerts that it leaves out, and does not notify them again', async () => {
  const alertmanager = await started();
  await alertmanager.post(...many(COUNT, alertmanager.time(HOUR)));
  await alertmanager.run(3 * MINUTE);
  expect(alertmanager.only.requests).toHaveLength(1);
  expect(lastRequest(alertmanager)).toMatchObject({
    omitted: { firing: 500, resolved: 0, commonLabels: [{ name: 'alertname', value: 'Down' }] },
    notice: 'This message was too large, so it lists only 2000 of 2500 alerts.',
  });
  expect((await alertmanager.request('GET', '/api/v2/tocsin/notifications')).body).toMatchObject({
    notifications: [{ firing: COUNT }],
  });
});

it('lists the alert that is new, even if it is the last in the order', async () => {
  const alertmanager = await started();
  await alertmanager.post(...many(COUNT, alertmanager.time(HOUR)));
  await alertmanager.run(20 * SECOND);
  await alertmanager.post({ labels: { alertname: 'Down', instance: 'z' } });
  await alertmanager.run(MINUTE);
  expect(alertmanager.notified.map(({ firing }) => firing.includes('z'))).toEqual([false, true]);
});

it('keeps the first alert in its place, because templates choose the channel by it', async () => {
  const alertmanager = await started();
  const first = (instance: string): PostedAlert => ({ labels: { alertname: 'Down', instance } });
  await alertmanager.post(first('0'), first('1'));
  await alertmanager.run(20 * SECOND);
  await alertmanager.post(...many(COUNT, alertmanager.time(HOUR)));
  await alertmanager.run(MINUTE);
  expect(alertmanager.notified.map(({ firing }) => firing[0])).toEqual(['0', '0']);
});

it('lists a firing alert among thousands that have ended, so that no receiver calls the group resolved', async () => {
  const alertmanager = await started();
  const lasting = { labels: { alertname: 'Down', instance: 'z' }, endsAt: alertmanager.time(HOUR) };
  await alertmanager.post(
    ...many(COUNT, alertmanager.time(MINUTE), { startsAt: alertmanager.time() }),
    lasting,
  );
  await alertmanager.run(90 * SECOND);
  expect(alertmanager.notified.at(-1)).toMatchObject({ reason: 'some alerts resolved', firing: ['z'] });
  expect(lastRequest(alertmanager)?.omitted).toMatchObject({ firing: 0, resolved: 501 });
});

it('keeps a firing alert beyond max_alerts if all before it have ended', async () => {
  const alertmanager = await started({ webhook_configs: [{ url: 'http://hook.test', max_alerts: 10 }] });
  await alertmanager.post(...many(COUNT, alertmanager.time(MINUTE), { startsAt: alertmanager.time() }), {
    labels: { alertname: 'Down', instance: 'z' },
    endsAt: alertmanager.time(HOUR),
  });
  await alertmanager.run(90 * SECOND);
  expect(alertmanager.notified.at(-1)).toMatchObject({ reason: 'some alerts resolved', firing: ['z'] });
  expect(lastRequest(alertmanager)).toMatchObject({ alerts: { length: 10 }, truncatedAlerts: COUNT - 9 });
});

it('cuts the texts of a single alert that is too large', async () => {
  const alertmanager = await started();
  await alertmanager.post(
    ...many(1, alertmanager.time(HOUR), { annotations: { log: 'é'.repeat(2_000_000) } }),
  );
  await alertmanager.run(20 * SECOND);
  expect(alertmanager.notified).toMatchObject([{ firing: ['a0'] }]);
  expect(lastRequest(alertmanager)?.notice).toBe('This message was too large, so long texts were cut.');
  expect(alertmanager.only.requests.map(({ request }) => bytesOf(request) < 10_000)).toEqual([true]);
});

it('keeps digests within the size of a message, and notifies every alert', async () => {
  const alertmanager = await started();
  alertmanager.only.answer = () => ({
    status: 'retry',
    reason: 'serverError',
    error: 'down',
    statusCode: 503,
  });
  const annotations = { log: 'x'.repeat(200_000) };
  await alertmanager.post(
    ...Array.from({ length: 30 }, (_, at) => ({ labels: { alertname: `D${at}` }, annotations })),
  );
  await alertmanager.run(50 * SECOND);
  alertmanager.only.requests.length = 0;
  alertmanager.only.answer = () => ({});
  await alertmanager.run(MINUTE);
  const sizes = alertmanager.only.requests.map(({ request }) => bytesOf(request));
  expect(sizes.length).toBeLessThan(10);
  expect(Math.max(...sizes)).toBeLessThan(MESSAGE_LIMIT.bytes);
  expect(alertmanager.notified.flatMap(({ firing }) => firing)).toHaveLength(30);
});

it('keeps the counts in a dead letter and when it is resent', async () => {
  const alertmanager = await started();
  alertmanager.only.answer = () => ({ status: 'failed', reason: 'clientError', error: 'no such channel' });
  await alertmanager.post(...many(COUNT, alertmanager.time(HOUR)));
  await alertmanager.run(20 * SECOND);
  const { body } = await alertmanager.request('GET', '/api/v2/tocsin/deadletters');
  expect(body).toMatchObject([{ alerts: COUNT }]);
  alertmanager.only.answer = () => ({});
  const [letter] = body as readonly { readonly id: string }[];
  await alertmanager.request('POST', '/api/v2/tocsin/deadletters/resend', { id: letter?.id });
  expect(lastRequest(alertmanager)).toMatchObject({ omitted: { firing: COUNT - MESSAGE_LIMIT.alerts } });
});
