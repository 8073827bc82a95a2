/** Dashboards for Alertmanager show what happened. The tests run complete alertmanagers in virtual time. */
import { countSnapshot } from '@tocsin/alertmanager-core';
import { captureMeter } from '@tocsin/kernel/testing';
import { expect, it } from 'vitest';
import { TestAlertmanager, HOUR, MINUTE, SECOND } from '../../testing/test-alertmanager.ts';
import { configurationOf } from '../../testing/configuration.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
async function started(): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({ turn, configuration: configurationOf() });
  await alertmanager.start();
  return alertmanager;
}
const valueOf = (
  alertmanager: TestAlertmanager,
  name: string,
  labels: Record<string, string> = {},
): number => {
  alertmanager.meter.collect();
  return alertmanager.meter.value({ name: `alertmanager_${name}` }, labels);
};

it('a first notification counts as a failed query of the notification log, later ticks as successful ones', async () => {
  const alertmanager = await started();
  await alertmanager.post({ labels: { alertname: 'Down' }, endsAt: alertmanager.time(HOUR) });
  await alertmanager.run(20 * SECOND);
  const misses = valueOf(alertmanager, 'nflog_query_errors_total');
  expect(misses).toBeGreaterThan(0);
  expect(valueOf(alertmanager, 'nflog_queries_total')).toBe(misses);
  await alertmanager.run(5 * MINUTE);
  expect(valueOf(alertmanager, 'nflog_query_errors_total')).toBe(misses);
  const queries = valueOf(alertmanager, 'nflog_queries_total');
  expect(queries).toBeGreaterThan(misses);
  const durations = alertmanager.meter.observations({ name: 'alertmanager_nflog_query_duration_seconds' });
  expect(durations).toHaveLength(queries);
});

it('each received alert is counted once for the inhibitor and once for the dispatcher', async () => {
  const alertmanager = await started();
  for (let times = 0; times < 3; times++)
    await alertmanager.post({ labels: { alertname: 'A' } }, { labels: { alertname: 'B' } });
  for (const subscriber of ['inhibitor', 'dispatcher'])
    expect(valueOf(alertmanager, 'alerts_subscriber_channel_writes_total', { subscriber })).toBe(6);
});

it('silences in memory and queries about them are counted', async () => {
  const alertmanager = await started();
  const silence = {
    matchers: [{ name: 'alertname', value: 'Down', isRegex: false }],
    startsAt: alertmanager.time(),
    endsAt: alertmanager.time(HOUR),
    createdBy: 'me',
    comment: 'c',
  };
  await alertmanager.request('POST', '/api/v2/silences', silence);
  expect(valueOf(alertmanager, 'silences_state_size')).toBe(1);
  expect(valueOf(alertmanager, 'silences_matcher_index_size')).toBe(1);
  const before = valueOf(alertmanager, 'silences_queries_total');
  await alertmanager.request('GET', '/api/v2/silences');
  expect(valueOf(alertmanager, 'silences_queries_total')).toBe(before + 1);
  await alertmanager.post({ labels: { alertname: 'Down' } });
  await alertmanager.request('GET', '/api/v2/alerts');
  expect(valueOf(alertmanager, 'silences_queries_total')).toBeGreaterThan(before + 1);
});

it('maintenance of silences and log is counted, including failures', async () => {
  const alertmanager = await started();
  alertmanager.store.isUnreachable = true;
  await alertmanager.run(16 * MINUTE);
  for (const what of ['silences', 'nflog']) {
    expect(valueOf(alertmanager, `${what}_maintenance_total`)).toBe(1);
    expect(
      alertmanager.meter.observations({ name: `alertmanager_${what}_gc_duration_seconds` }),
    ).toHaveLength(1);
  }
});

it('a snapshot updates the metrics of its file, and a failed one counts as failed maintenance', () => {
  const meter = captureMeter();
  countSnapshot(meter, { file: 'silences', bytes: 700, tookMs: 20 });
  countSnapshot(meter, { file: 'nflog', bytes: 0, tookMs: 5, cause: new Error('disk full') });
  countSnapshot(meter, { file: 'tocsin.state', bytes: 9, tookMs: 1 });
  const of = (name: string): number => meter.value({ name: `alertmanager_${name}` });
  expect([of('silences_snapshot_size_bytes'), of('silences_snapshot_duration_seconds')]).toEqual([700, 0.02]);
  expect([of('nflog_snapshot_size_bytes'), of('nflog_maintenance_errors_total')]).toEqual([0, 1]);
  expect(of('silences_maintenance_errors_total')).toBe(0);
});
