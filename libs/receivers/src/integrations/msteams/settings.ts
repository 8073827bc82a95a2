import type { IntegrationSchema } from '../../settings/setting-rows.ts';

const msteamsSettings = {
  webhook_url: {
    type: 'url',
    isRequired: true,
    isSecret: true,
    file: 'webhook_url_file',
    doc: 'URL of the connector.',
  },
  title: {
    type: 'text',
    template: 'text',
    default: '{{ template "msteams.default.title" . }}',
    neverEmpty: ['text'],
    doc: 'First line.',
  },
  summary: {
    type: 'text',
    template: 'text',
    default: '{{ template "msteams.default.summary" . }}',
    neverEmpty: ['text'],
    doc: 'Text for notifications.',
  },
  text: {
    type: 'text',
    template: 'text',
    default: '{{ template "msteams.default.text" . }}',
    isBody: true,
    doc: 'Text below the title, in Markdown. It is cut if Teams would refuse the message.',
  },
} as const;

export const msteams: IntegrationSchema<typeof msteamsSettings> = {
  name: 'msteams',
  title: 'Microsoft Teams (connectors)',
  doc: 'Posts to a channel through an old incoming webhook. Microsoft no longer supports these; use `msteamsv2_configs` instead.',
  example: { webhook_url: 'https://example.webhook.office.com/webhookb2/KEY' },
  destination: { endpoint: ['webhook_url'], recipients: [], hasMentions: true },
  sendResolved: true,
  takesDigests: true,
  settings: msteamsSettings,
};
