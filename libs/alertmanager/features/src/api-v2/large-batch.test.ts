import { encodeUtf8 } from '@tocsin/wire';
import { expect, it } from 'vitest';
import { TestAlertmanager } from '../testing/test-alertmanager.ts';

it('serves other requests while it stores a large batch, and numbers the rejected alerts through', async () => {
  const alertmanager = new TestAlertmanager({
    turn: () => new Promise((resolve) => setImmediate(resolve)),
    configuration: { route: { receiver: 'team' }, receivers: [{ name: 'team' }] },
  });
  await alertmanager.start();
  const finished: string[] = [];
  const post = async (name: string, alerts: readonly unknown[]): Promise<string | undefined> => {
    const { headers } = await alertmanager.service.http({
      method: 'POST',
      path: '/api/v2/alerts',
      query: [],
      headers: { 'content-type': 'application/json' },
      body: encodeUtf8(JSON.stringify(alerts)),
    });
    finished.push(name);
    return headers['Tocsin-Rejected-Alerts'];
  };
  const valid = { labels: { alertname: 'A' } };
  const batch = Array.from({ length: 10_002 }, (_, at) => (at % 10_000 === 1 ? { labels: {} } : valid));
  const rejected = await alertmanager.settled(Promise.all([post('large', batch), post('small', [valid])]));
  expect(rejected).toEqual(['1,10001', undefined]);
  expect(finished).toEqual(['small', 'large']);
});
