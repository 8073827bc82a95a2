import { describe, expect, it } from 'vitest';
import { configurationOf } from '../../testing/configuration.ts';
import { HOUR, MINUTE, SECOND, TestAlertmanager } from '../../testing/test-alertmanager.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe('the end of an alert that was suppressed after a notification', () => {
  async function started(receiver: object): Promise<TestAlertmanager> {
    const written = configurationOf({
      more: {
        inhibit_rules: [{ source_matchers: ['alertname="RackDown"'], target_matchers: ['alertname="Down"'] }],
      },
    }) as { receivers: object[] };
    const configuration = {
      ...written,
      receivers: written.receivers.map((each) => ({ ...each, ...receiver })),
    };
    const alertmanager = new TestAlertmanager({ turn, configuration });
    await alertmanager.start();
    return alertmanager;
  }
  const post = (alertmanager: TestAlertmanager, instance: string, endsInMs: number): Promise<unknown> =>
    alertmanager.post({
      labels: { alertname: 'Down', instance },
      endsAt: alertmanager.time(endsInMs),
    });
  const silence = (alertmanager: TestAlertmanager, forMs: number): Promise<unknown> =>
    alertmanager.request('POST', '/api/v2/silences', {
      matchers: [{ name: 'alertname', value: 'Down', isRegex: false, isEqual: true }],
      startsAt: alertmanager.time(0),
      endsAt: alertmanager.time(forMs),
      createdBy: 'me',
      comment: 'maintenance',
    });
  const notified = ({ notified: all }: TestAlertmanager): readonly unknown[] =>
    all.map(({ reason, firing, resolved }) => [reason, firing, resolved]);
  const asked = { send_resolved_when_suppressed: true };

  it('is sent when all alerts of the notification have ended', async () => {
    const alertmanager = await started(asked);
    await post(alertmanager, 'a', HOUR);
    await post(alertmanager, 'b', HOUR);
    await alertmanager.run(MINUTE);
    await silence(alertmanager, 3 * HOUR);
    await post(alertmanager, 'a', 0);
    await alertmanager.run(5 * MINUTE);
    expect(notified(alertmanager)).toEqual([['first notification', ['a', 'b'], []]]);
    await post(alertmanager, 'b', 0);
    await alertmanager.run(5 * MINUTE);
    expect(notified(alertmanager).slice(1)).toEqual([['all alerts resolved', [], ['b']]]);
  });

  it('is sent after a silence that is longer than the life of a log entry', async () => {
    const alertmanager = await started(asked);
    await post(alertmanager, 'a', 9 * HOUR);
    await alertmanager.run(MINUTE);
    await silence(alertmanager, 10 * HOUR);
    await alertmanager.run(9.5 * HOUR);
    expect(notified(alertmanager)).toEqual([
      ['first notification', ['a'], []],
      ['all alerts resolved', [], ['a']],
    ]);
  });

  it('is not sent by default to receivers that keep no incident', async () => {
    const alertmanager = await started({});
    await post(alertmanager, 'a', 5 * MINUTE);
    await alertmanager.run(MINUTE);
    await silence(alertmanager, HOUR);
    await alertmanager.run(HOUR / 2);
    expect(notified(alertmanager)).toEqual([['first notification', ['a'], []]]);
  });

  it('is not sent if nobody was notified that the alert fired', async () => {
    const alertmanager = await started(asked);
    await silence(alertmanager, HOUR);
    await post(alertmanager, 'a', 5 * MINUTE);
    await alertmanager.run(HOUR / 2);
    expect(notified(alertmanager)).toEqual([]);
  });

  it('is sent if the alert is inhibited', async () => {
    const alertmanager = await started(asked);
    await post(alertmanager, 'a', 5 * MINUTE);
    await alertmanager.run(10 * SECOND);
    await alertmanager.post({ labels: { alertname: 'RackDown' }, endsAt: alertmanager.time(HOUR) });
    await alertmanager.run(HOUR / 2);
    expect(notified(alertmanager)).toContainEqual(['all alerts resolved', [], ['a']]);
  });
});
