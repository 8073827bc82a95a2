/** A request cannot multiply the work for each alert without a limit. */
import { expect, it } from 'vitest';
import { configurationOf, TestAlertmanager } from '../testing/index.ts';

async function started(): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({
    turn: () => new Promise((resolve) => setImmediate(resolve)),
    configuration: configurationOf({}),
  });
  await alertmanager.start();
  return alertmanager;
}

it.each([
  ['1000 names', Object.fromEntries(Array.from({ length: 1001 }, (_, index) => [`a${index}`, 'b']))],
  ['1048576 characters', { a: 'b'.repeat(1024 * 1024) }],
])('refuses an alert with more than %s in its labels, and accepts the others', async (limit, labels) => {
  const alertmanager = await started();
  const answer = await alertmanager.request('POST', '/api/v2/alerts', [
    { labels },
    { labels: { alertname: 'Down' } },
  ]);
  expect(answer.status).toBe(400);
  expect(JSON.stringify(answer.body)).toContain(`expected at most ${limit}`);
  expect((await alertmanager.request('GET', '/api/v2/alerts')).body).toMatchObject([
    { labels: { alertname: 'Down' } },
  ]);
});

it.each([
  ['acks', {}],
  ['templates/render', { template: '' }],
])('refuses a filter with more than 100 matchers in %s', async (path, more) => {
  const filter = Array.from({ length: 101 }, () => 'a!=b');
  const { body, status } = await (
    await started()
  ).request('POST', `/api/v2/tocsin/${path}`, { filter, ...more });
  expect(status).toBe(400);
  expect(JSON.stringify(body)).toContain('at most 100 matchers');
});

it.each(['labels', 'annotations'])('refuses an alert with 300,000 %s without reading them', async (field) => {
  const { alerts } = (await started()).service.tenantOf('');
  let reads = 0;
  const pair = new Proxy(['a', 'b'] as const, {
    get: (target, key): unknown => (reads++, Reflect.get(target, key)),
  });
  const first = ['alertname', 'Down'] as const;
  const pairs = [first, ...Array.from({ length: 299_999 }, () => pair)];
  const alert = { labels: [first], annotations: [], generatorUrl: '', traceparent: '', [field]: pairs };
  expect(alerts.receive([alert], 'sender')[0]?.reason).toContain('expected at most 1000 names, found 300000');
  expect(reads).toBe(0);
});
