import { expect, it } from 'vitest';
import { bodiesOf, exchangeWith, failedWith, notifyBy, resolvedRequest } from '../../testing/fixtures.ts';
import { victorops } from './victorops.ts';

const KEYS = { api_key: 'vo-key', routing_key: 'team {{ .CommonLabels.alertname }}?' };

it.each([
  ['INFO', 'INFO'],
  ['{{ .Status }}', 'CRITICAL'],
])('sends message_type %s as %s while alerts are firing, then RECOVERY', async (message_type, expected) => {
  const settings = { ...KEYS, message_type, custom_fields: { dashboard: 'http://d/{{ .Status }}' } };
  const firing = await exchangeWith(victorops, settings);
  const resolved = await exchangeWith(victorops, settings, { request: resolvedRequest() });
  expect(firing.sent[0]?.url).toBe(
    'https://alert.victorops.com/integrations/generic/20131114/alert/vo-key/team%20Down%3F',
  );
  expect(bodiesOf(firing.sent)[0]).toMatchObject({ message_type: expected, dashboard: 'http://d/firing' });
  expect(bodiesOf(resolved.sent)[0]).toMatchObject({ message_type: 'RECOVERY' });
});

it('sends nothing without a routing key', async () => {
  const { http, outcome } = notifyBy(victorops, { ...KEYS, routing_key: '{{ .Nope }}' });
  expect(await failedWith(outcome)).toContain('failed to template routing_key');
  expect(http.sent).toEqual([]);
});

it.each([
  [{ routing_key: 'x' }, 'no global VictorOps API Key set'],
  [{ api_key: 'x' }, 'missing Routing key in VictorOps config'],
  [
    { ...KEYS, custom_fields: { entity_id: 'x' } },
    'VictorOps config contains custom field "entity_id" which cannot be used',
  ],
])('rejects the settings %j', (settings, message) => {
  expect(() => victorops.read(JSON.stringify(settings), {})).toThrow(message);
});
