import type { IntegrationSchema } from '../../../settings/setting-rows.ts';
import { tlsConfig } from '../../../settings/grafana/http-settings.ts';

const own = {
  brokerUrl: {
    type: 'text',
    isRequired: true,
    doc: 'The broker: `tcp://host:1883`, `ssl://host:8883`, `ws://host/path` or `wss://host/path`.',
  },
  topic: { type: 'text', isRequired: true, doc: 'Topic to publish to.' },
  messageFormat: {
    type: 'word',
    words: ['json', 'text'],
    default: 'json',
    doc: '`json` sends the whole notification, `text` only `message`.',
  },
  clientId: { type: 'text', doc: 'Client ID. Default: a new one for each notification.' },
  message: {
    type: 'text',
    template: 'text',
    isBody: true,
    default: '{{ template "default.message" . }}',
    doc: 'The text.',
  },
  username: { type: 'text', doc: 'User for the login. Empty: no login.' },
  password: { type: 'text', isSecret: true, doc: 'Password for the login.' },
  qos: {
    type: 'integer',
    default: 0,
    max: 2,
    doc: 'Quality of service. 0: at most once. 1: at least once. 2: exactly once.',
  },
  retain: {
    type: 'bool',
    default: false,
    doc: 'The broker keeps the message for clients that connect later.',
  },
} as const;
const mqttSettings: typeof own & { readonly tlsConfig: typeof tlsConfig } = { ...own, tlsConfig };

export const mqtt: IntegrationSchema<typeof mqttSettings> = {
  name: 'mqtt',
  title: 'MQTT',
  dialect: 'grafana',
  doc: 'Publishes the notification to an MQTT 3.1.1 broker.',
  example: { brokerUrl: 'tcp://broker.example.com:1883', topic: 'alerts' },
  destination: { endpoint: ['brokerUrl'], recipients: ['topic'] },
  sendResolved: true,
  settings: mqttSettings,
};
