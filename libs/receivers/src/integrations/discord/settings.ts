import type { IntegrationSchema } from '../../settings/setting-rows.ts';

const discordSettings = {
  webhook_url: {
    type: 'url',
    isRequired: true,
    isSecret: true,
    file: 'webhook_url_file',
    doc: "The webhook of a channel, as Discord shows it in the channel's settings.",
  },
  content: {
    type: 'text',
    template: 'text',
    default: '{{ template "discord.default.content" . }}',
    doc: 'Plain text above the message; cut after 2000 characters. Mentions like `<@&ID>` only notify people here.',
  },
  title: {
    type: 'text',
    template: 'text',
    default: '{{ template "discord.default.title" . }}',
    neverEmpty: ['message'],
    doc: 'First line; cut after 256 characters.',
  },
  message: {
    type: 'text',
    template: 'text',
    default: '{{ template "discord.default.message" . }}',
    isBody: true,
    doc: 'Text below the title; cut after 4096 characters.',
  },
  username: {
    type: 'text',
    // Discord reserves some names.
    accepts: '^(?!.*(?:clyde|discord|```)|everyone$|here$).{1,80}$',
    doc: 'Sender name of the message. Default: the name of the webhook.',
  },
  avatar_url: { type: 'text', accepts: '^https?://', doc: 'Picture next to the sender name.' },
} as const;

export const discord: IntegrationSchema<typeof discordSettings> = {
  name: 'discord',
  title: 'Discord',
  doc: 'Posts to a channel through its webhook.',
  example: { webhook_url: 'https://discord.com/api/webhooks/ID/TOKEN' },
  destination: { endpoint: ['webhook_url'], recipients: [], hasMentions: true },
  sendResolved: true,
  takesDigests: true,
  settings: discordSettings,
};
