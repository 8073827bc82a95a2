import type { IntegrationSchema } from '../../settings/setting-rows.ts';

const msteamsv2Settings = {
  webhook_url: {
    type: 'url',
    isRequired: true,
    isSecret: true,
    file: 'webhook_url_file',
    doc: 'URL of the workflow "Post to a channel when a webhook request is received".',
  },
  title: {
    type: 'text',
    template: 'text',
    default: '{{ template "msteamsv2.default.title" . }}',
    neverEmpty: ['text'],
    doc: 'First line.',
  },
  text: {
    type: 'text',
    template: 'text',
    default: '{{ template "msteamsv2.default.text" . }}',
    isBody: true,
    doc: 'Text below the title, in the Markdown of Teams. It is cut if Teams would refuse the message.',
  },
} as const;

export const msteamsv2: IntegrationSchema<typeof msteamsv2Settings> = {
  name: 'msteamsv2',
  title: 'Microsoft Teams',
  doc: 'Posts a card to a channel or chat through a Power Automate workflow.',
  example: {
    webhook_url: 'https://example.logic.azure.com/workflows/ID/triggers/manual/paths/invoke?sig=KEY',
  },
  destination: { endpoint: ['webhook_url'], recipients: [], hasMentions: true },
  sendResolved: true,
  takesDigests: true,
  inheritsProxy: true,
  settings: msteamsv2Settings,
};
