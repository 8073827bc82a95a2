/** Grafana's requests were not recorded; the expected ones follow its specification. */
import { expect, it } from 'vitest';
import { exchangeWith } from '../../../testing/fixtures.ts';
import { victorops } from './victorops.ts';

it('opens an incident in Splunk On-Call', async () => {
  const settings = { url: 'http://victorops/key', messageType: 'warning', title: 'T', description: 'M' };
  const { sent } = await exchangeWith(victorops, settings);
  expect(sent[0]?.body).toBe(
    '{"alert_url":"http://am/alerting/list","entity_display_name":"T",' +
      '"entity_id":"af94c9e8f6a3043625e36c6f472fe6be85ac23a9117184ee4cb7b4ad7401a47e","message_type":"WARNING",' +
      '"monitoring_tool":"Grafana v12.1.0","state_message":"M","timestamp":1795308430}',
  );
});
