import type { IntegrationSchema } from '../../../settings/setting-rows.ts';

const teamsSettings = {
  url: {
    type: 'url',
    isRequired: true,
    isSecret: true,
    template: 'text',
    doc: 'The workflow or incoming webhook of the channel.',
  },
  title: {
    type: 'text',
    template: 'text',
    default: '{{ template "default.title" . }}',
    neverEmpty: ['message'],
    doc: 'First line.',
  },
  sectiontitle: { type: 'text', doc: 'Accepted for compatibility and has no effect.' },
  message: {
    type: 'text',
    template: 'text',
    default: '{{ template "teams.default.message" . }}',
    isBody: true,
    doc: 'Text below the title, in the Markdown of Teams. It is cut if Teams would refuse the message.',
  },
} as const;

export const teams: IntegrationSchema<typeof teamsSettings> = {
  name: 'teams',
  title: 'Microsoft Teams',
  dialect: 'grafana',
  doc: 'Posts a card to a channel, with images whose URLs are in the alerts.',
  example: { url: 'https://example.logic.azure.com/workflows/ID/triggers/manual/paths/invoke?sig=KEY' },
  destination: { endpoint: ['url'], recipients: [], hasMentions: true },
  sendResolved: true,
  takesDigests: true,
  settings: teamsSettings,
};
