import { expect, it } from 'vitest';
import { TestAlertmanager, HOUR, MINUTE } from '../testing/test-alertmanager.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

async function started(): Promise<TestAlertmanager> {
  const webhook_configs = [{ url: 'http://sink.test/' }];
  const alertmanager = new TestAlertmanager({
    turn,
    configuration: {
      route: { receiver: 'others', repeat_interval: '10m', group_interval: '1m' },
      receivers: [
        { name: 'others', webhook_configs },
        { name: 'owners', silence_reminder: '1h', webhook_configs },
      ],
    },
  });
  await alertmanager.start();
  return alertmanager;
}

async function silence(alertmanager: TestAlertmanager, endsAt: string, id?: string): Promise<string> {
  const { body } = await alertmanager.request('POST', '/api/v2/silences', {
    id,
    matchers: [{ name: 'team', value: 'web', isRegex: false }],
    startsAt: alertmanager.time(),
    endsAt,
    createdBy: 'ann',
    comment: 'move of the database',
  });
  return (body as { silenceID: string }).silenceID;
}

const sentTo = (
  alertmanager: TestAlertmanager,
): readonly (readonly [receiver: string, firing: number, summary: string])[] =>
  alertmanager.only.requests.map(({ request: { receiver, alerts } }) => [
    receiver?.groupName ?? '',
    alerts.filter(({ endsAt }) => endsAt === undefined).length,
    alerts[0]?.annotations.find(({ name }) => name === 'summary')?.value ?? '',
  ]);

it('reminds a receiver once before a silence ends, and notifies when it has ended', async () => {
  const alertmanager = await started();
  const end = alertmanager.time(3 * HOUR);
  await silence(alertmanager, end);
  await alertmanager.run(2 * HOUR - MINUTE);
  expect(sentTo(alertmanager)).toEqual([]);
  await alertmanager.run(HOUR);
  const summary = `The silence of {team="web"} ends at ${end.replace('.000Z', 'Z')}`;
  expect(sentTo(alertmanager)).toEqual([['owners', 1, summary]]);
  await alertmanager.run(10 * MINUTE);
  expect(sentTo(alertmanager).slice(1)).toEqual([['owners', 0, summary]]);
});

it('resolves the reminder when the silence is extended, and sends none for short silences', async () => {
  const alertmanager = await started();
  await silence(alertmanager, alertmanager.time(HOUR / 2));
  await alertmanager.run(HOUR);
  expect(sentTo(alertmanager)).toEqual([]);
  const id = await silence(alertmanager, alertmanager.time(2 * HOUR));
  await alertmanager.run(HOUR + 5 * MINUTE);
  await silence(alertmanager, alertmanager.time(5 * HOUR), id);
  await alertmanager.run(10 * MINUTE);
  expect(sentTo(alertmanager).map(([, firing]) => firing)).toEqual([1, 0]);
});
