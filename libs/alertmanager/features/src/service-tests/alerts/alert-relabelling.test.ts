import { alertmanagerMetrics as metrics } from '@tocsin/alertmanager-core';
import { describe, expect, it } from 'vitest';
import { TestAlertmanager, HOUR, SECOND, type PostedAlert } from '../../testing/test-alertmanager.ts';
import { configurationOf } from '../../testing/configuration.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

async function started(rules: () => unknown): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({
    turn,
    configuration: configurationOf(),
    alertRelabelConfigs: rules,
  });
  await alertmanager.start();
  return alertmanager;
}

const WITHOUT_REPLICA = [{ action: 'labeldrop', regex: 'replica|prometheus_replica' }];
const downIn = (replica: string): PostedAlert => ({
  labels: { alertname: 'Down', instance: 'a', prometheus_replica: replica },
});
const labelsIn = async (alertmanager: TestAlertmanager): Promise<readonly unknown[]> => {
  const { body } = await alertmanager.request('GET', '/api/v2/alerts');
  return (body as readonly PostedAlert[]).map(({ labels }) => labels);
};

describe('alert_relabel_configs', () => {
  it('make one alert of those that the replicas of a Prometheus send, so people are notified once', async () => {
    const alertmanager = await started(() => WITHOUT_REPLICA);
    for (let round = 0; round < 3; round++) {
      await alertmanager.post(downIn('one'));
      await alertmanager.post(downIn('two'));
      await alertmanager.run(20 * SECOND);
    }
    expect(await labelsIn(alertmanager)).toEqual([{ alertname: 'Down', instance: 'a' }]);
    expect(alertmanager.notified.map(({ firing }) => firing)).toEqual([['a']]);
  });

  it('drop alerts without an error for the sender, and count them', async () => {
    const rules = [{ action: 'drop', source_labels: ['alertname'], regex: 'Down' }];
    const alertmanager = await started(() => rules);
    await alertmanager.post(downIn('one'));
    expect(await labelsIn(alertmanager)).toEqual([]);
    expect(alertmanager.meter.value(metrics.droppedByRelabelling)).toBe(1);
    expect(alertmanager.events).toContainEqual(
      expect.objectContaining({
        decision: expect.objectContaining({ error: 'dropped by alert_relabel_configs' }) as unknown,
      }),
    );
  });

  it('can be changed by a reload, also for alerts that are sent again', async () => {
    let rules: unknown = [];
    const alertmanager = await started(() => rules);
    const alert = { ...downIn('one'), endsAt: alertmanager.time(HOUR) };
    await alertmanager.post(alert);
    await alertmanager.post(alert);
    rules = WITHOUT_REPLICA;
    expect((await alertmanager.request('POST', '/-/reload')).status).toBe(200);
    await alertmanager.post(alert);
    expect(await labelsIn(alertmanager)).toEqual(
      expect.arrayContaining([alert.labels, { alertname: 'Down', instance: 'a' }]),
    );
  });

  it('keep the earlier rules if a reload finds invalid ones', async () => {
    let rules: unknown = WITHOUT_REPLICA;
    const alertmanager = await started(() => rules);
    rules = [{ action: 'remove' }];
    const { status, body } = await alertmanager.request('POST', '/-/reload');
    expect(status).toBe(500);
    expect(JSON.stringify(body)).toContain('alert_relabel_configs[0].action');
    await alertmanager.post(downIn('one'));
    expect(await labelsIn(alertmanager)).toEqual([{ alertname: 'Down', instance: 'a' }]);
  });
});
