/** Grafana's requests were not recorded; the expected ones follow its specification. */
import { expect, it } from 'vitest';
import { bodiesOf, exchangeWith, requestWith, resolvedRequest } from '../../../testing/fixtures.ts';
import { opsgenie } from './opsgenie.ts';

const request = requestWith({
  alerts: requestWith().alerts.map((alert) => ({
    ...alert,
    labels: [...alert.labels, { name: 'og_priority', value: 'P2' }],
  })),
});

it.each([
  [{}, ['alertname:Down', 'instance:a', 'og_priority:P2'], { url: 'http://am/alerting/list' }, 'P2'],
  [
    { sendTagsAs: 'details', overridePriority: false },
    undefined,
    { url: 'http://am/alerting/list', alertname: 'Down', instance: 'a', og_priority: 'P2' },
    undefined,
  ],
])('creates an Opsgenie alert with the settings %j', async (settings, tags, details, priority) => {
  const { sent } = await exchangeWith(opsgenie, { apiKey: 'key', ...settings }, { request });
  expect(sent[0]).toMatchObject({
    url: 'https://api.opsgenie.com/v2/alerts',
    headers: { Authorization: 'GenieKey key' },
  });
  const [body] = bodiesOf(sent);
  expect(body).toMatchObject({ source: 'Grafana', details });
  expect([body?.['tags'], body?.['priority']]).toEqual([tags, priority]);
  expect(body?.['description']).toMatch(
    /^\[FIRING:1\] Down [^\n]*\nhttp:\/\/am\/alerting\/list\n\n\*\*Firing\*\*/,
  );
});

it('closes the Opsgenie alert when all alerts are resolved, unless autoClose is off', async () => {
  const closing = await exchangeWith(opsgenie, { apiKey: 'key' }, { request: resolvedRequest() });
  expect(closing.sent[0]?.url).toMatch(/\/v2\/alerts\/\w{64}\/close\?identifierType=alias$/);
  const settings = { apiKey: 'key', autoClose: false };
  const { sent, delivery } = await exchangeWith(opsgenie, settings, { request: resolvedRequest() });
  expect([sent, delivery.status]).toEqual([[], 'delivered']);
});
