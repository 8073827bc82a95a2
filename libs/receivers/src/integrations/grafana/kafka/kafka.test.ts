/** Grafana's requests were not recorded; the expected ones follow its specification. */
import { expect, it } from 'vitest';
import { exchangeWith } from '../../../testing/fixtures.ts';
import { kafka } from './kafka.ts';

const settings = { kafkaRestProxy: 'http://proxy/', kafkaTopic: 'alerts', description: 'D', details: 'M' };
const record =
  '{"description":"D","client":"Grafana","details":"M","alert_state":"alerting","client_url":"http://am/alerting/list",' +
  '"incident_key":"af94c9e8f6a3043625e36c6f472fe6be85ac23a9117184ee4cb7b4ad7401a47e"}';

it('writes a Kafka record through version 2 of the API', async () => {
  const { sent } = await exchangeWith(kafka, { ...settings, username: 'me', password: 'x' });
  expect(sent[0]).toMatchObject({
    url: 'http://proxy/topics/alerts',
    headers: { Authorization: 'Basic bWU6eA==', 'Content-Type': 'application/vnd.kafka.json.v2+json' },
    body: `{"records":[{"value":${record}}]}`,
  });
});

it.each([
  [200, 'delivered'],
  [40_002, 'failed'],
  [50_002, 'retry'],
])('reads the result from the answer of version 3 of the API: %i is %s', async (code, expected) => {
  const v3 = { ...settings, apiVersion: 'v3', kafkaClusterId: 'c1' };
  const answer = { status: 200, body: `{"error_code":${code}}` };
  const { sent, delivery } = await exchangeWith(kafka, v3, { answer: () => answer });
  expect(sent[0]).toMatchObject({
    url: 'http://proxy/v3/clusters/c1/topics/alerts/records',
    body: `{"value":{"type":"JSON","data":${record}}}`,
  });
  expect(delivery.status).toBe(expected);
});
