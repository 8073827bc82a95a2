/** Hundreds of notifications wait for an unreachable chat. People must not get hundreds of messages. */
import type { NotifyRequest } from '@tocsin/contracts';
import { describe, expect, it } from 'vitest';
import { TestAlertmanager, HOUR, MINUTE, SECOND } from '../../testing/test-alertmanager.ts';
import { configurationOf } from '../../testing/configuration.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const refusal = { status: 'retry', reason: 'serverError', error: 'out of order', statusCode: 503 } as const;
const isDigest = ({ standsFor = [] }: NotifyRequest): boolean => standsFor.length > 0;

const configurationWith = (more: object = {}): object =>
  configurationOf({
    more: {
      receivers: [
        { name: 'team', slack_configs: [{ api_url: 'http://slack.test', send_resolved: true }], ...more },
      ],
    },
  });

/** An unreachable chat, for which 100 groups with one alert each have been waiting for 40 s. */
async function waiting(configuration: object = configurationWith()): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({ turn, configuration });
  await alertmanager.start();
  alertmanager.only.answer = () => refusal;
  await post(alertmanager, HOUR);
  await alertmanager.run(50 * SECOND);
  alertmanager.only.requests.length = 0;
  return alertmanager;
}

const post = (alertmanager: TestAlertmanager, endsInMs: number, count = 100): Promise<void> =>
  alertmanager.post(
    ...Array.from({ length: count }, (_, at) => ({
      labels: { alertname: `Disk${at}` },
      startsAt: new Date(alertmanager.world.clock.wall() - MINUTE).toISOString(),
      endsAt: alertmanager.time(endsInMs),
    })),
  );

/** How often people were notified of each alert, by digests and single messages. */
function timesNotified(alertmanager: TestAlertmanager): readonly number[] {
  const times = new Map<string, number>();
  for (const { firing } of alertmanager.notified)
    for (const name of firing) times.set(name, (times.get(name) ?? 0) + 1);
  return [...times.values()];
}

describe('a chat that is reachable again', () => {
  it('gets a few digests instead of a hundred messages, and every alert once', async () => {
    const alertmanager = await waiting();
    alertmanager.only.answer = () => ({});
    await alertmanager.run(10 * SECOND);
    expect(alertmanager.only.requests.length).toBeLessThan(20);
    expect(timesNotified(alertmanager)).toEqual(Array.from({ length: 100 }, () => 1));
    expect(
      alertmanager.meter.value({ name: 'tocsin_digested_notifications_total' }, { integration: 'slack' }),
    ).toBe(alertmanager.decisions('delivered').filter(({ digestOf }) => digestOf !== undefined).length);
    await alertmanager.run(10 * MINUTE);
    expect(timesNotified(alertmanager)).toEqual(Array.from({ length: 100 }, () => 1));
  });

  it('is notified of the end of alerts from a digest, and gets reminders after repeat_interval', async () => {
    const alertmanager = await waiting();
    alertmanager.only.answer = () => ({});
    await alertmanager.run(10 * SECOND);
    await post(alertmanager, 0, 1);
    await alertmanager.run(MINUTE);
    expect(alertmanager.notified.at(-1)).toMatchObject({
      reason: 'all alerts resolved',
      resolved: ['Disk0'],
    });
    await post(alertmanager, 2 * HOUR);
    await alertmanager.run(65 * MINUTE);
    // Disk0 has fired again meanwhile.
    expect(timesNotified(alertmanager).toSorted()).toEqual([...Array.from({ length: 99 }, () => 2), 3]);
  });

  it('shows in an explanation that there was a digest', async () => {
    const alertmanager = await waiting();
    alertmanager.only.answer = () => ({});
    await alertmanager.run(10 * SECOND);
    const digest = alertmanager.only.requests.find(({ request }) => isDigest(request))?.request;
    const name = digest?.alerts[0]?.labels[0]?.value ?? '';
    const query = encodeURIComponent(`{alertname="${name}"}`);
    const { body } = await alertmanager.request('GET', `/api/v2/tocsin/explain?labels=${query}`);
    expect(JSON.stringify(body)).toContain(
      `delivered in a digest of ${digest?.standsFor?.length} notifications`,
    );
  });

  it('gets every message if it refuses digests', async () => {
    const alertmanager = await waiting();
    alertmanager.only.answer = (request) =>
      isDigest(request)
        ? { status: 'failed', reason: 'clientError', error: 'too long', statusCode: 400 }
        : {};
    await alertmanager.run(10 * SECOND);
    expect(alertmanager.only.requests.filter(({ request }) => isDigest(request))).toHaveLength(1);
    expect(alertmanager.decisions('delivered')).toHaveLength(100);
  });

  it('gets every message before the flush ends if it cannot accept digests at the moment', async () => {
    const alertmanager = await waiting();
    alertmanager.only.answer = (request) => (isDigest(request) ? refusal : {});
    await alertmanager.run(15 * SECOND);
    expect(alertmanager.only.requests.filter(({ request }) => isDigest(request))).toHaveLength(3);
    expect(alertmanager.decisions('delivered')).toHaveLength(100);
  });

  it('gets no duplicates if the process ends while a digest is being sent', async () => {
    const alertmanager = await waiting();
    let answer = (): void => undefined;
    alertmanager.only.answer = (request) =>
      isDigest(request) ? new Promise((resolve) => (answer = () => resolve({}))) : {};
    await alertmanager.run(5 * SECOND);
    const stopped = alertmanager.restart(SECOND);
    await turn();
    answer();
    alertmanager.only.answer = () => ({});
    await stopped;
    await alertmanager.run(5 * MINUTE);
    expect(timesNotified(alertmanager)).toEqual(Array.from({ length: 100 }, () => 1));
  });
});

it('sends each message separately with `digest: false`', async () => {
  const alertmanager = await waiting(configurationWith({ digest: false }));
  alertmanager.only.answer = () => ({});
  await alertmanager.run(10 * SECOND);
  expect(alertmanager.only.requests).toHaveLength(100);
  expect(alertmanager.only.requests.filter(({ request }) => isDigest(request))).toEqual([]);
});

it('sends digests after a pause that the chat asked for', async () => {
  const alertmanager = new TestAlertmanager({ turn, configuration: configurationWith() });
  await alertmanager.start();
  let isLimited = true;
  alertmanager.only.answer = () => (isLimited ? { ...refusal, retryAfterMs: 20 * SECOND } : {});
  await post(alertmanager, HOUR);
  await alertmanager.run(SECOND);
  isLimited = false;
  alertmanager.only.requests.length = 0;
  await alertmanager.run(30 * SECOND);
  expect(alertmanager.only.requests.length).toBeLessThan(20);
  expect(timesNotified(alertmanager)).toEqual(Array.from({ length: 100 }, () => 1));
});
