import type { SettingMap } from '@tocsin/config-files';
import type { Field } from '@tocsin/settings';
import type { IntegrationSchema } from '../../settings/setting-rows.ts';

const snsSettings = {
  api_url: {
    type: 'url',
    template: 'text',
    doc: 'URL of SNS. Default: that of the region.',
  },
  sigv4: {
    type: 'object',
    fields: {
      region: { type: 'text', doc: 'AWS region. Default: the region of the topic, or else `AWS_REGION`.' },
      access_key: {
        type: 'text',
        doc: 'ID of the access key. Default: the AWS credentials of this machine (environment, web identity, container or instance role).',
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
    default: '{{ template "sns.default.subject" . }}',
    doc: 'Subject of mails; cut at 100 bytes.',
  },
  message: {
    type: 'text',
    template: 'text',
    default: '{{ template "sns.default.message" . }}',
    neverEmpty: true,
    isBody: true,
    doc: 'The message; cut at 256 KiB, or 1600 bytes for an SMS. It then has the attribute `truncated`.',
  },
  attributes: { type: 'map', template: 'names-and-values', doc: 'Attributes of the message.' },
  use_aws_http_client: { type: 'bool', doc: 'Accepted for compatibility and has no effect.' },
} as const;

export function checkSns(settings: SettingMap, owner: Field): void {
  const targets = ['topic_arn', 'phone_number', 'target_arn'].filter((name) => settings.has(name));
  // Alertmanager accepts three targets, too, by mistake. Such a configuration must load.
  if (targets.length !== 1 && targets.length !== 3)
    owner.fail('must provide either a Target ARN, Topic ARN, or Phone Number for SNS config');
  const sigv4 = settings.get('sigv4');
  if (sigv4 instanceof Map && sigv4.has('access_key') !== sigv4.has('secret_key'))
    owner.fail(
      'must provide a AWS SigV4 Access key and Secret Key if credentials are specified in the SNS config',
    );
}

export const sns: IntegrationSchema<typeof snsSettings> = {
  name: 'sns',
  title: 'Amazon SNS',
  doc: 'Publishes to a topic, a phone number or an app. A FIFO topic keeps the notifications of a group in order.',
  example: { topic_arn: 'arn:aws:sns:eu-central-1:123456789012:alerts', sigv4: { region: 'eu-central-1' } },
  destination: {
    endpoint: ['api_url', 'sigv4.region'],
    recipients: ['topic_arn', 'phone_number', 'target_arn'],
  },
  sendResolved: true,
  settings: snsSettings,
  check: checkSns,
};
