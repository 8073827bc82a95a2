import { describe, expect, it } from 'vitest';
import { configurationOf } from '../../testing/configuration.ts';
import { HOUR, TestAlertmanager } from '../../testing/test-alertmanager.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe('--notifications.once', () => {
  /** The receivers `team` and `copy` have the same settings, `other` has its own. */
  async function started(
    isNotifyingOnce: boolean,
    firstRoute: object = {},
    interval: object = { months: ['1:12'] },
  ): Promise<TestAlertmanager> {
    const { receivers, ...written } = configurationOf({
      receivers: ['copy', 'other'],
      routes: [
        { receiver: 'team', continue: true, ...firstRoute },
        { receiver: 'copy', continue: true },
        { receiver: 'other' },
      ],
      more: { time_intervals: [{ name: 'muted', time_intervals: [interval] }] },
    }) as { receivers: readonly { name: string }[] };
    const [team] = receivers;
    const configuration = {
      ...written,
      receivers: receivers.map((each) => (each.name === 'copy' ? { ...team, name: 'copy' } : each)),
    };
    const alertmanager = new TestAlertmanager({ turn, configuration, settings: { isNotifyingOnce } });
    await alertmanager.start();
    return alertmanager;
  }
  async function notifiedReceivers(...settings: Parameters<typeof started>): Promise<readonly unknown[]> {
    const alertmanager = await started(...settings);
    const alert = { labels: { alertname: 'Down', instance: 'a' } };
    await alertmanager.post({ ...alert, endsAt: alertmanager.time(HOUR / 2) });
    await alertmanager.run(HOUR);
    return alertmanager.only.requests.map(({ request }) => [
      request.receiver?.groupName,
      request.alerts.map(({ endsAt }) => endsAt === undefined),
    ]);
  }
  const fired = [true];
  const resolved = [false];

  it('notifies a destination once if several routes lead to it, also of the end', async () => {
    expect(await notifiedReceivers(true)).toEqual([
      ['team', fired],
      ['other', fired],
      ['team', resolved],
      ['other', resolved],
    ]);
  });

  it('lets the next route notify while the first one is muted', async () => {
    expect(await notifiedReceivers(true, { mute_time_intervals: ['muted'] })).toEqual([
      ['copy', fired],
      ['other', fired],
      ['copy', resolved],
      ['other', resolved],
    ]);
  });

  it('notifies of the end whom it notified of the alert, even if the first route is no longer muted', async () => {
    const untilTheAlertEnds = { times: [{ start_time: '22:00', end_time: '22:56' }] };
    expect(await notifiedReceivers(true, { mute_time_intervals: ['muted'] }, untilTheAlertEnds)).toEqual([
      ['copy', fired],
      ['other', fired],
      ['copy', resolved],
      ['other', resolved],
    ]);
  });

  it('is part of explanations and previews', async () => {
    const alertmanager = await started(true);
    const labels = 'labels=alertname%3DDown&labels=instance%3Da';
    const preview = await alertmanager.request('GET', `/api/v2/tocsin/preview?${labels}`);
    expect((preview.body as { receivers: unknown }).receivers).toContainEqual(
      expect.objectContaining({ receiver: 'copy', steps: [] }),
    );
    await alertmanager.post({
      labels: { alertname: 'Down', instance: 'a' },
      endsAt: alertmanager.time(HOUR),
    });
    const { body } = await alertmanager.request('GET', `/api/v2/tocsin/explain?${labels}&receiver=copy`);
    expect(JSON.stringify(body)).toContain(
      'would not send to copy by webhook: team sends to the same destination',
    );
  });

  it('is off by default, as in Alertmanager', async () => {
    expect(await notifiedReceivers(false)).toHaveLength(6);
  });
});
