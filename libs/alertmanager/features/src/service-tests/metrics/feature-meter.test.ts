/**
 * Labels with many possible values exist only if a feature enables them, and disappear with what they name.
 */
import type { MetricFeature } from '@tocsin/alertmanager-core';
import { expect, it } from 'vitest';
import { TestAlertmanager, HOUR, MINUTE } from '../../testing/test-alertmanager.ts';
import { configurationOf } from '../../testing/configuration.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
async function started(...features: readonly MetricFeature[]): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({
    turn,
    configuration: configurationOf(),
    settings: { metricFeatures: new Set(features) },
  });
  await alertmanager.start();
  return alertmanager;
}
const down = (
  alertmanager: TestAlertmanager,
  endsInMs: number,
): { labels: Record<string, string>; endsAt: string } => ({
  labels: { alertname: 'Down' },
  endsAt: alertmanager.time(endsInMs),
});
const valueOf = (alertmanager: TestAlertmanager, name: string, labels: Record<string, string>): number => {
  alertmanager.meter.collect();
  return alertmanager.meter.value({ name: `alertmanager_${name}` }, labels);
};

it('notifications are counted by receiver only with receiver-name-in-metrics', async () => {
  const plain = await started();
  const named = await started('receiver-name-in-metrics');
  for (const alertmanager of [plain, named]) {
    alertmanager.only.answer = () => ({
      status: 'failed',
      reason: 'clientError',
      error: 'no',
      statusCode: 400,
    });
    await alertmanager.post(down(alertmanager, HOUR));
    await alertmanager.run(MINUTE);
  }
  const label = { receiver_name: 'team' };
  for (const [name, labels] of [
    ['notifications_total', { integration: 'webhook' }],
    ['notification_requests_total', { integration: 'webhook' }],
    ['notification_requests_failed_total', { integration: 'webhook' }],
    ['notifications_failed_total', { integration: 'webhook', reason: 'clientError' }],
  ] as const) {
    expect([name, valueOf(plain, name, labels), valueOf(plain, name, { ...labels, ...label })]).toEqual([
      name,
      1,
      0,
    ]);
    expect([name, valueOf(named, name, labels), valueOf(named, name, { ...labels, ...label })]).toEqual([
      name,
      0,
      1,
    ]);
  }
});

it('alerts are counted by group with group-key-in-metrics, until the group is deleted', async () => {
  const alertmanager = await started('group-key-in-metrics');
  const key = { group_key: '{}:{alertname="Down"}' };
  await alertmanager.post(down(alertmanager, 5 * MINUTE));
  expect(valueOf(alertmanager, 'alerts', { ...key, state: 'unprocessed' })).toBe(1);
  await alertmanager.run(MINUTE);
  expect(valueOf(alertmanager, 'alerts', { ...key, state: 'active' })).toBe(1);
  expect(valueOf(alertmanager, 'alerts', { ...key, state: 'unprocessed' })).toBe(0);
  await alertmanager.run(10 * MINUTE);
  alertmanager.meter.collect();
  expect(alertmanager.meter.has({ name: 'alertmanager_alerts' }, { ...key, state: 'active' })).toBe(false);
});
