/** Grafana's requests were not recorded; the expected ones follow its specification. */
import { expect, it } from 'vitest';
import { exchangeWith } from '../../../testing/fixtures.ts';
import { sensugo } from './sensugo.ts';

it('sends an event to Sensu Go', async () => {
  const settings = {
    url: 'http://sensu',
    apikey: 'secret-key',
    entity: '{{ .Status }}',
    handler: 'h',
    message: 'M',
  };
  const { sent, delivery } = await exchangeWith(sensugo, settings, {
    answer: () => ({ status: 403, body: 'no secret-key' }),
  });
  expect(sent[0]).toMatchObject({
    url: 'http://sensu/api/core/v2/namespaces/default/events',
    headers: { Authorization: 'Key secret-key' },
    body:
      '{"check":{"handlers":["h"],"interval":86400,"issued":1795308430,' +
      '"metadata":{"labels":{"ruleURL":"http://am/alerting/list"},"name":"default"},"output":"M","status":2},' +
      '"entity":{"metadata":{"name":"firing","namespace":"default"}},"ruleUrl":"http://am/alerting/list"}',
  });
  expect(delivery).toMatchObject({ status: 'failed', error: 'unexpected status code 403: no <redacted>' });
});
