import { AlertmanagerMethods } from '@tocsin/contracts';
import { loopback } from '@tocsin/kernel';
import { describe, expect, it } from 'vitest';
import { TestAlertmanager } from '../../testing/test-alertmanager.ts';
import { configurationOf } from '../../testing/configuration.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const MINUTE = 60_000;

async function started(): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({ turn, configuration: configurationOf() });
  await alertmanager.start();
  return alertmanager;
}
const post = (alertmanager: TestAlertmanager, body: unknown): Promise<{ readonly status: number }> =>
  alertmanager.request('POST', '/api/v2/alerts', body);
const warnings = (alertmanager: TestAlertmanager): readonly unknown[] =>
  alertmanager.logger.lines
    .filter(({ message }) => message.startsWith('Refused'))
    .map(({ facts, message }) => ({ message, ...facts }));

const BAD_VALUE = { alertname: 'Disk\nlevel=error', path: 'secret \ud800' };

describe('a refused alert', () => {
  it('is logged once a minute for each reason, with its name and the invalid label', async () => {
    const alertmanager = await started();
    for (let count = 0; count < 5; count++)
      expect((await post(alertmanager, [{ labels: BAD_VALUE }, { labels: {} }])).status).toBe(400);
    expect(warnings(alertmanager)).toEqual([
      {
        message: 'Refused an alert: invalid label set: invalid value',
        alert: BAD_VALUE.alertname,
        label: 'path',
      },
      { message: 'Refused an alert: at least one label pair required' },
    ]);
    await alertmanager.run(MINUTE);
    await post(alertmanager, [{ labels: BAD_VALUE }]);
    expect(warnings(alertmanager).at(-1)).toMatchObject({ label: 'path', suppressed: 4 });
    expect(JSON.stringify(alertmanager.logger.lines)).not.toContain('secret');
  });

  it('is also logged if it arrives over gRPC', async () => {
    const alertmanager = await started();
    const labels = Object.entries(BAD_VALUE).map(([name, value]) => ({ name, value }));
    const alert = { labels, annotations: [], generatorUrl: '', traceparent: '' };
    const batch = { tenant: '', sender: 'scheduler', number: 1, traceparent: '', alerts: [alert] };
    const options = { deadlineMs: 1_000 };
    await alertmanager.settled(
      loopback(alertmanager.service.rpc).call(AlertmanagerMethods.postAlerts, batch, options),
    );
    expect(warnings(alertmanager)).toMatchObject([{ alert: BAD_VALUE.alertname, label: 'path' }]);
  });
});

it('logs a request that cannot be read without its content', async () => {
  const alertmanager = await started();
  await post(alertmanager, [{ labels: { alertname: 'A' }, generatorURL: 'no link, but a secret' }]);
  await post(alertmanager, [{ labels: { alertname: 7 } }]);
  expect(warnings(alertmanager)).toEqual([
    {
      message: 'Refused a request with alerts; check its sender',
      reason: '0.generatorURL in body must be of type uri:',
    },
  ]);
});
