import type { IntegrationSchema } from '../../../settings/setting-rows.ts';
import { httpConfigOf } from '../../../settings/grafana/http-settings.ts';

const kafkaSettings = {
  kafkaRestProxy: { type: 'url', isRequired: true, doc: 'Address of the Kafka REST proxy.' },
  kafkaTopic: { type: 'text', isRequired: true, template: 'text', doc: 'The topic.' },
  apiVersion: { type: 'word', words: ['v2', 'v3'], default: 'v2', doc: "Version of the proxy's API." },
  kafkaClusterId: { type: 'text', template: 'text', doc: 'ID of the cluster. Required for `v3`.' },
  username: { type: 'text', doc: 'Credentials for basic authentication.' },
  password: { type: 'text', isSecret: true, doc: 'Credentials for basic authentication.' },
  description: {
    type: 'text',
    template: 'text',
    default: '{{ template "default.title" . }}',
    doc: 'Field `description` of the record.',
  },
  details: {
    type: 'text',
    template: 'text',
    isBody: true,
    default: '{{ template "default.message" . }}',
    doc: 'Field `details` of the record.',
  },
} as const;

export const kafka: IntegrationSchema<typeof kafkaSettings> = {
  name: 'kafka',
  title: 'Kafka',
  dialect: 'grafana',
  doc: 'Writes one record to a topic, through a Kafka REST proxy.',
  example: { kafkaRestProxy: 'http://localhost:8082', kafkaTopic: 'alerts' },
  destination: { endpoint: ['kafkaRestProxy', 'kafkaClusterId'], recipients: ['kafkaTopic'] },
  sendResolved: true,
  settings: kafkaSettings,
  httpConfig: httpConfigOf,
  check(settings, owner) {
    if (settings.get('apiVersion') === 'v3' && !settings.has('kafkaClusterId'))
      owner.fail('missing kafkaClusterId, which apiVersion v3 requires');
  },
};
