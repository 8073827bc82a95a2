import { checkSns } from '../../sns/settings.ts';
import type { IntegrationSchema } from '../../../settings/setting-rows.ts';

const snsSettings = {
  api_url: { type: 'url', template: 'text', doc: 'URL of SNS. Default: that of the region.' },
  sigv4: {
    type: 'object',
    fields: {
      region: { type: 'text', doc: 'AWS region. Default: the region of the topic, or else `AWS_REGION`.' },
      access_key: {
        type: 'text',
        isSecret: true,
        doc: 'ID of the access key. Default: the AWS credentials of this machine.',
      },
      secret_key: { type: 'text', isSecret: true, doc: 'The access key.' },
      profile: { type: 'text', doc: 'Profile of the credentials file.' },
      role_arn: { type: 'text', doc: 'ARN of a role to assume with these credentials.' },
      external_id: { type: 'text', doc: 'External ID that the owner of the role requires.' },
    },
    doc: 'Credentials that sign the requests.',
  },
  topic_arn: {
    type: 'text',
    template: 'text',
    doc: 'ARN of the topic. Set this, `phone_number` or `target_arn`.',
  },
  phone_number: { type: 'text', template: 'text', doc: 'Phone number for an SMS, such as `+15550100`.' },
  target_arn: { type: 'text', template: 'text', doc: 'Endpoint of a mobile app.' },
  subject: {
    type: 'text',
    template: 'text',
    default: '{{ template "default.title" . }}',
    doc: 'Subject of mails; cut at 100 bytes.',
  },
  message: {
    type: 'text',
    template: 'text',
    default: '{{ template "default.message" . }}',
    neverEmpty: true,
    isBody: true,
    doc: 'The message; cut at 256 KiB, or 1600 bytes for an SMS.',
  },
  attributes: { type: 'map', template: 'names-and-values', doc: 'Attributes of the message.' },
} as const;

export const sns: IntegrationSchema<typeof snsSettings> = {
  name: 'sns',
  title: 'Amazon SNS',
  dialect: 'grafana',
  doc: 'Publishes to a topic, a phone number or an app.',
  example: { topic_arn: 'arn:aws:sns:eu-central-1:123456789012:alerts' },
  destination: {
    endpoint: ['api_url', 'sigv4.region'],
    recipients: ['topic_arn', 'phone_number', 'target_arn'],
  },
  sendResolved: true,
  settings: snsSettings,
  check: (settings, owner) => {
    // Grafana refuses these settings, too. The block `sns` of Terraform's provider sends them.
    if (['topic_arn', 'phone_number', 'target_arn'].some((name) => settings.has(name)))
      checkSns(settings, owner);
    else
      owner.fail(
        'expected topic_arn, phone_number or target_arn; topic and authProvider are settings of Amazon Managed Grafana only',
      );
  },
};
