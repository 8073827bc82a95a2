import type { IntegrationSchema } from '../../../settings/setting-rows.ts';

const discordSettings = {
  url: {
    type: 'url',
    isRequired: true,
    isSecret: true,
    template: 'text',
    doc: 'The webhook of the channel.',
  },
  title: {
    type: 'text',
    template: 'text',
    default: '{{ template "default.title" . }}',
    neverEmpty: ['message'],
    doc: 'Title of the coloured part; cut after 256 characters.',
  },
  message: {
    type: 'text',
    template: 'text',
    default: '{{ template "default.message" . }}',
    isBody: true,
    doc: 'The text; cut after 2000 characters.',
  },
  avatar_url: {
    type: 'text',
    template: 'text',
    accepts: '^https?://',
    doc: 'Picture next to the sender name.',
  },
  use_discord_username: {
    type: 'bool',
    default: false,
    doc: 'Use the name of the webhook as sender instead of `Grafana`.',
  },
  use_embed_description: {
    type: 'bool',
    default: false,
    doc: 'Put the text into the coloured part, where it can have 4096 characters, instead of above it.',
  },
} as const;

export const discord: IntegrationSchema<typeof discordSettings> = {
  name: 'discord',
  title: 'Discord',
  dialect: 'grafana',
  doc: 'Posts to a channel through its webhook, with up to nine images whose URLs are in the alerts.',
  example: { url: 'https://discord.com/api/webhooks/ID/TOKEN' },
  destination: { endpoint: ['url'], recipients: [], hasMentions: true },
  sendResolved: true,
  takesDigests: true,
  settings: discordSettings,
};
