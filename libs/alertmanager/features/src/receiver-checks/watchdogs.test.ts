import { describe, expect, it } from 'vitest';
import { TestAlertmanager, MINUTE, SECOND } from '../testing/test-alertmanager.ts';
import { configurationOf } from '../testing/configuration.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe('an alert that must always fire', () => {
  const watchdogs = [{ matchers: ['alertname="Watchdog"'], for: '5m', labels: { severity: 'page' } }];
  const beat = (alertmanager: TestAlertmanager): Promise<void> =>
    alertmanager.post({ labels: { alertname: 'Watchdog' }, endsAt: alertmanager.time(4 * MINUTE) });

  it('causes one alert when it is missing, even during a restart, which resolves when it returns', async () => {
    const alertmanager = new TestAlertmanager({
      turn,
      configuration: configurationOf({ more: { watchdogs } }),
    });
    await alertmanager.start();
    for (let minute = 0; minute < 10; minute++) {
      await beat(alertmanager);
      await alertmanager.run(MINUTE);
    }
    const missed = (): readonly unknown[] =>
      alertmanager.notified
        .filter(({ firing, resolved }) => [...firing, ...resolved].includes('WatchdogMissing'))
        .map(({ at, firing }) => [Math.floor(at / MINUTE), firing.length]);
    expect(missed()).toEqual([]);
    await alertmanager.run(10 * MINUTE);
    expect(missed()).toEqual([[18, 1]]);
    await alertmanager.restart(30 * SECOND);
    await alertmanager.run(10 * MINUTE);
    expect(missed()).toEqual([[18, 1]]);
    await beat(alertmanager);
    await alertmanager.run(2 * MINUTE);
    expect(missed()).toHaveLength(2);
    expect(missed()[1]).toMatchObject([expect.any(Number), 0]);
  });

  it('is reported as missing although the configuration is reloaded every 2 minutes', async () => {
    const alertmanager = new TestAlertmanager({
      turn,
      configuration: configurationOf({ more: { watchdogs } }),
    });
    await alertmanager.start();
    for (let reloads = 0; reloads < 4; reloads++) {
      await alertmanager.request('POST', '/-/reload');
      await alertmanager.run(2 * MINUTE);
    }
    expect(alertmanager.notified.flatMap(({ firing }) => firing)).toContain('WatchdogMissing');
  });

  it('counts as missing while a scheduler holds it during an outage of its data source', async () => {
    const alertmanager = new TestAlertmanager({
      turn,
      configuration: configurationOf({ more: { watchdogs } }),
    });
    await alertmanager.start();
    await alertmanager.post({
      labels: { alertname: 'Watchdog' },
      annotations: { source_outage_inhibits_until: alertmanager.time(15 * MINUTE) },
      endsAt: alertmanager.time(20 * MINUTE),
    });
    await alertmanager.run(7 * MINUTE);
    expect(alertmanager.notified.flatMap(({ firing }) => firing)).toContain('WatchdogMissing');
  });
});
