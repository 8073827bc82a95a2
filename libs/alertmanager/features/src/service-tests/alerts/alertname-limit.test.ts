/**
 * One alert name with far too many alerts must not use up the capacity, and operators must see what was
 * dropped.
 */
import { expect, it } from 'vitest';
import { TestAlertmanager, HOUR, MINUTE, SECOND } from '../../testing/test-alertmanager.ts';
import { configurationOf } from '../../testing/configuration.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
async function started(limit: number, names = false): Promise<TestAlertmanager> {
  const settings = {
    alertsPerAlertname: limit,
    metricFeatures: new Set(names ? (['alert-names-in-metrics'] as const) : []),
  };
  const alertmanager = new TestAlertmanager({ turn, configuration: configurationOf(), settings });
  await alertmanager.start();
  return alertmanager;
}
const alert = (
  alertmanager: TestAlertmanager,
  alertname: string,
  instance: string,
  endsInMs = HOUR,
): { labels: Record<string, string>; endsAt: string } => ({
  labels: { alertname, instance },
  endsAt: alertmanager.time(endsInMs),
});
async function kept(alertmanager: TestAlertmanager): Promise<readonly string[]> {
  const { body } = await alertmanager.request('GET', '/api/v2/alerts');
  return (body as { labels: { alertname: string; instance: string } }[])
    .map(({ labels }) => `${labels.alertname} ${labels.instance}`)
    .toSorted();
}
const LIMITED = { name: 'alertmanager_alerts_limited_total' };

it('drops, counts and reports alerts above the limit, but accepts other names and known alerts', async () => {
  const alertmanager = await started(2);
  await alertmanager.post(alert(alertmanager, 'A', '1'), alert(alertmanager, 'A', '2'));
  await alertmanager.post(
    alert(alertmanager, 'A', '3'),
    alert(alertmanager, 'A', '1', 2 * HOUR),
    alert(alertmanager, 'B', '1'),
  );
  await alertmanager.post(alert(alertmanager, 'A', '4'));
  expect(await kept(alertmanager)).toEqual(['A 1', 'A 2', 'B 1']);
  expect(alertmanager.meter.value(LIMITED)).toBe(2);
  expect(alertmanager.decisions('dropped-at-limit')).toHaveLength(1);
  const warnings = alertmanager.logger.lines.filter(({ message }) =>
    message.startsWith('Dropping new alerts'),
  );
  expect(warnings.map(({ facts }) => facts['alertname'])).toEqual(['A']);
  expect(alertmanager.meter.value({ name: 'alertmanager_alerts_per_alert_limit' })).toBe(2);
});

it('replaces the alert that ended first, unless it fires again', async () => {
  const alertmanager = await started(3);
  await alertmanager.post(
    alert(alertmanager, 'A', 'late', 2 * MINUTE),
    alert(alertmanager, 'A', 'early', MINUTE),
    alert(alertmanager, 'A', 'lasting'),
  );
  await alertmanager.run(3 * MINUTE);
  await alertmanager.post(alert(alertmanager, 'A', 'early'));
  await alertmanager.post(alert(alertmanager, 'A', 'new'));
  expect(await kept(alertmanager)).toEqual(['A early', 'A lasting', 'A new']);
  await alertmanager.post(alert(alertmanager, 'A', 'newer'));
  expect(await kept(alertmanager)).not.toContain('A newer');
});

it('frees places when alerts are deleted, and keeps them after a restart', async () => {
  const alertmanager = await started(2);
  await alertmanager.post(alert(alertmanager, 'A', '1', SECOND), alert(alertmanager, 'A', '2', 2 * HOUR));
  await alertmanager.run(HOUR);
  await alertmanager.post(alert(alertmanager, 'A', '3', 2 * HOUR));
  await alertmanager.run(SECOND);
  await alertmanager.restart(SECOND);
  await alertmanager.post(alert(alertmanager, 'A', '4'));
  expect(await kept(alertmanager)).toEqual(['A 2', 'A 3']);
});

it('adds the alert name to the metric only if the feature is enabled', async () => {
  const alertmanager = await started(1, true);
  await alertmanager.post(alert(alertmanager, 'A', '1'), alert(alertmanager, 'A', '2'));
  expect(alertmanager.meter.value(LIMITED, { alertname: 'A' })).toBe(1);
  expect(alertmanager.meter.value(LIMITED)).toBe(0);
});
