/** How a failing destination affects its own notifications and those for other destinations. */
import { destinationMetrics as metrics } from '@tocsin/alertmanager-core';
import type { NotifyRequest } from '@tocsin/contracts';
import { describe, expect, it } from 'vitest';
import { TestAlertmanager, HOUR, MINUTE, SECOND } from '../../testing/test-alertmanager.ts';
import { configurationOf } from '../../testing/configuration.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const refusal = { status: 'retry', reason: 'serverError', error: 'out of order', statusCode: 503 } as const;

/** Alerts with severity low go to `slow`, others to `team`; each alert is a group. */
async function started(): Promise<TestAlertmanager> {
  const routes = [{ matchers: ['severity="low"'], receiver: 'slow' }];
  const alertmanager = new TestAlertmanager({
    turn,
    configuration: configurationOf({ routes, receivers: ['slow'] }),
  });
  await alertmanager.start();
  return alertmanager;
}

const post = (alertmanager: TestAlertmanager, count: number, severity: string): Promise<void> =>
  alertmanager.post(
    ...Array.from({ length: count }, (_, index) => ({
      labels: { alertname: `${severity}-${index}`, severity },
      endsAt: alertmanager.time(HOUR),
    })),
  );

const isSlow = ({ receiver }: NotifyRequest): boolean => receiver?.groupName === 'slow';
const sentTo = (alertmanager: TestAlertmanager, receiver: string): readonly number[] =>
  alertmanager.only.requests
    .filter(({ request }) => request.receiver?.groupName === receiver)
    .map(({ at }) => at);

const labelsOf = (receiver: string): Record<string, string> => ({
  tenant: '',
  receiver,
  integration: 'webhook',
  index: '0',
});

describe('an unreachable destination', () => {
  it('gets one attempt at a time, and every notification once within seconds of its return', async () => {
    const alertmanager = await started();
    let isUnreachable = true;
    alertmanager.only.answer = () => (isUnreachable ? refusal : {});
    await post(alertmanager, 150, 'low');
    await alertmanager.run(50 * SECOND);
    const asked = sentTo(alertmanager, 'slow').length;
    expect(asked).toBeLessThan(90);
    alertmanager.meter.collect();
    expect(alertmanager.meter.value(metrics.unreachable, labelsOf('slow'))).toBe(1);
    expect(alertmanager.meter.value(metrics.waiting, labelsOf('slow'))).toBeGreaterThan(140);
    isUnreachable = false;
    await alertmanager.run(6 * SECOND);
    expect(sentTo(alertmanager, 'slow')).toHaveLength(asked + 150);
    expect(new Set(alertmanager.decisions('delivered').map(({ groupKey }) => groupKey)).size).toBe(150);
    alertmanager.meter.collect();
    expect(alertmanager.meter.value(metrics.unreachable, labelsOf('slow'))).toBe(0);
    expect(alertmanager.meter.value(metrics.lastDelivery, labelsOf('slow'))).toBeGreaterThan(0);
    expect(alertmanager.meter.value(metrics.lastDelivery, labelsOf('team'))).toBe(0);
  });

  it('delays other notifications by at most a few seconds if it fails for only one message', async () => {
    const alertmanager = await started();
    alertmanager.only.answer = ({ groupKey }) => (groupKey.includes('low-0') ? refusal : {});
    await post(alertmanager, 1, 'low');
    await alertmanager.run(30 * SECOND);
    await post(alertmanager, 5, 'low');
    await alertmanager.run(16 * SECOND);
    expect(alertmanager.decisions('delivered')).toHaveLength(4);
  });

  it('fails waiting notifications at the end of their flush, and the next flush sends them', async () => {
    const alertmanager = await started();
    let isUnreachable = true;
    alertmanager.only.answer = () => (isUnreachable ? refusal : {});
    await post(alertmanager, 20, 'low');
    await alertmanager.run(75 * SECOND);
    expect(alertmanager.decisions('gave-up')).toHaveLength(20);
    isUnreachable = false;
    await alertmanager.run(10 * SECOND);
    expect(alertmanager.decisions('delivered')).toHaveLength(20);
  });
});

it('alerts that are silenced while their destination is unreachable do not count as resolved', async () => {
  const alertmanager = await started();
  const both = ['a', 'b'].map((instance) => ({
    labels: { alertname: 'Down', severity: 'low', instance },
    endsAt: alertmanager.time(HOUR),
  }));
  await alertmanager.post(...both.slice(0, 1));
  await alertmanager.run(15 * SECOND);
  alertmanager.only.answer = () => refusal;
  await alertmanager.post(...both);
  await alertmanager.run(60 * SECOND);
  await alertmanager.request('POST', '/api/v2/silences', {
    matchers: [{ name: 'alertname', value: 'Down', isRegex: false }],
    startsAt: alertmanager.time(),
    endsAt: alertmanager.time(5 * MINUTE),
    createdBy: 'me',
    comment: '',
  });
  alertmanager.only.answer = () => ({});
  await alertmanager.run(4 * MINUTE);
  expect(alertmanager.decisions('delivered')).toHaveLength(1);
  await alertmanager.run(3 * MINUTE);
  expect(alertmanager.decisions('delivered').map(({ reason }) => reason)).toEqual([
    'first notification',
    'new alerts added',
  ]);
});

describe('a destination that asks for a pause', () => {
  const limited = { status: 'retry', reason: 'rateLimited', error: 'slow down', statusCode: 429 } as const;

  it('gets nothing from any group during the pause, and everything afterwards', async () => {
    const alertmanager = await started();
    let isFirst = true;
    alertmanager.only.answer = () => {
      if (!isFirst) return {};
      isFirst = false;
      return { ...limited, retryAfterMs: 20 * SECOND };
    };
    await post(alertmanager, 1, 'low');
    await alertmanager.run(11 * SECOND);
    await post(alertmanager, 10, 'low');
    await alertmanager.run(18 * SECOND);
    expect(sentTo(alertmanager, 'slow')).toHaveLength(1);
    await alertmanager.run(2 * SECOND);
    expect(sentTo(alertmanager, 'slow').filter((at) => at === 30 * SECOND)).toHaveLength(10);
  });

  it('fails the flush as rateLimited if the pause is longer than the flush', async () => {
    const alertmanager = await started();
    let isFirst = true;
    alertmanager.only.answer = () => {
      if (!isFirst) return {};
      isFirst = false;
      return { ...limited, retryAfterMs: 150 * SECOND };
    };
    await post(alertmanager, 1, 'low');
    await alertmanager.run(15 * SECOND);
    expect(alertmanager.decisions('gave-up')).toMatchObject([{ failure: 'rateLimited', attempts: 1 }]);
    await alertmanager.run(10 * MINUTE);
    expect(sentTo(alertmanager, 'slow')).toEqual([10 * SECOND, 160 * SECOND]);
  });

  it('is tried after repeat_interval if the pause is longer than that', async () => {
    const alertmanager = await started();
    alertmanager.only.answer = () => ({ ...limited, retryAfterMs: 24 * HOUR });
    await post(alertmanager, 1, 'low');
    await alertmanager.run(59 * MINUTE);
    expect(sentTo(alertmanager, 'slow')).toHaveLength(1);
    await post(alertmanager, 1, 'low');
    await alertmanager.run(2 * MINUTE);
    expect(sentTo(alertmanager, 'slow')).toHaveLength(2);
  });
});

it('a receiver with a rate limit gets a burst, then its rate, without delaying others', async () => {
  const sink = (name: string): object => ({ name, webhook_configs: [{ url: `http://sink.test/${name}` }] });
  const receivers = [sink('team'), { ...sink('slow'), rate_limit: '10/1m' }];
  const routes = [{ matchers: ['severity="low"'], receiver: 'slow', group_interval: '5m' }];
  const alertmanager = new TestAlertmanager({
    turn,
    configuration: configurationOf({ routes, more: { receivers } }),
  });
  await alertmanager.start();
  await post(alertmanager, 30, 'low');
  await post(alertmanager, 30, 'high');
  await alertmanager.run(11 * SECOND);
  expect([sentTo(alertmanager, 'slow').length, sentTo(alertmanager, 'team').length]).toEqual([10, 30]);
  await alertmanager.run(MINUTE);
  expect(sentTo(alertmanager, 'slow')).toHaveLength(20);
});

it('a notification that waits longer than group_interval keeps its place while others get through', async () => {
  const sink = (name: string): object => ({ name, webhook_configs: [{ url: `http://sink.test/${name}` }] });
  const receivers = [sink('team'), { ...sink('slow'), rate_limit: '10/1m' }];
  const routes = [{ matchers: ['severity="low"'], receiver: 'slow', group_interval: '1m' }];
  const alertmanager = new TestAlertmanager({
    turn,
    configuration: configurationOf({ routes, more: { receivers } }),
  });
  await alertmanager.start();
  await post(alertmanager, 50, 'low');
  await alertmanager.run(5 * MINUTE);
  expect(sentTo(alertmanager, 'slow')).toHaveLength(50);
  expect(alertmanager.decisions('gave-up')).toEqual([]);
});

it('a destination that hangs does not delay others', async () => {
  const alertmanager = await started();
  alertmanager.only.answer = (request) => (isSlow(request) ? new Promise(() => undefined) : {});
  await post(alertmanager, 500, 'low');
  await post(alertmanager, 200, 'high');
  await alertmanager.run(11 * SECOND);
  expect(sentTo(alertmanager, 'slow').length).toBeLessThan(65);
  expect(sentTo(alertmanager, 'team')).toHaveLength(200);
});
