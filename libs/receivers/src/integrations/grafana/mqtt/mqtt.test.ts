/** Grafana's messages were not recorded; the expected ones follow its specification. */
import type { OutboundMqtt } from '@tocsin/kernel';
import { expect, it } from 'vitest';
import { notifyBy } from '../../../testing/fixtures.ts';
import { mqtt } from './mqtt.ts';

type Message = Parameters<OutboundMqtt['publish']>[0];

async function publishedWith(more: object): Promise<Message | undefined> {
  const sent: Message[] = [];
  const out: OutboundMqtt = { publish: async (message) => void sent.push(message) };
  const settings = {
    brokerUrl: 'tcp://broker:1883',
    topic: 'alerts',
    message: 'It is {{ .Status }}',
    ...more,
  };
  await notifyBy(mqtt, settings, { mqtt: out }).outcome;
  return sent[0];
}

it('publishes the notification as JSON over MQTT', async () => {
  const message = await publishedWith({});
  expect(message).toMatchObject({ brokerUrl: 'tcp://broker:1883', topic: 'alerts', qos: 0, retain: false });
  expect(message?.clientId).toMatch(/^tocsin_[0-9a-f]{16}$/);
  expect(JSON.parse(message?.payload ?? '')).toMatchObject({
    receiver: 'team',
    status: 'firing',
    alerts: [{ labels: { alertname: 'Down' } }],
    version: '1',
    groupKey: '{}:{alertname="Down"}',
    message: 'It is firing',
  });
});

it('can publish plain text with login, certificates and quality of service', async () => {
  const settings = {
    messageFormat: 'text',
    clientId: 'me',
    username: 'bob',
    password: 'secret',
    qos: '2',
    retain: true,
    tlsConfig: { caCertificate: 'CA' },
  };
  expect(await publishedWith(settings)).toMatchObject({
    payload: 'It is firing',
    clientId: 'me',
    login: { username: 'bob', password: 'secret' },
    qos: 2,
    retain: true,
    tls: { caPem: 'CA', isUnverified: false },
  });
});
