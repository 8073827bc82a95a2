/** Grafana's requests were not recorded; the expected ones follow its specification. */
import { expect, it } from 'vitest';
import { exchangeWith } from '../../../testing/fixtures.ts';
import { oncall } from './oncall.ts';

it('sends a webhook body with its own title and message to Grafana OnCall', async () => {
  const { sent, delivery } = await exchangeWith(oncall, {
    url: 'http://oncall/x',
    title: '{{ .Status }}',
    message: 'M',
    authorization_scheme: 'Key',
    authorization_credentials: 'abc',
  });
  expect(delivery.status).toBe('delivered');
  expect(sent[0]).toMatchObject({ method: 'POST', headers: { Authorization: 'Key abc' } });
  expect(JSON.parse(String(sent[0]?.body))).toMatchObject({
    title: 'firing',
    message: 'M',
    state: 'alerting',
    version: '1',
    alerts: [{ labels: { alertname: 'Down' } }],
  });
});
