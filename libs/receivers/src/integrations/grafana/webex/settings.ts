import type { IntegrationSchema } from '../../../settings/setting-rows.ts';

const webexSettings = {
  api_url: {
    type: 'url',
    template: 'text',
    default: 'https://webexapis.com/v1/messages',
    doc: 'URL for messages. An incoming webhook needs neither room nor token.',
  },
  room_id: { type: 'text', requiredUnless: 'api_url', doc: 'ID of the room.' },
  bot_token: {
    type: 'text',
    requiredUnless: 'api_url',
    isSecret: true,
    doc: 'Token of the bot. It must be a member of the room.',
  },
  message: {
    type: 'text',
    template: 'text',
    isBody: true,
    default: '{{ template "default.message" . }}',
    neverEmpty: true,
    doc: 'Markdown; cut at 4096 bytes.',
  },
} as const;

export const webex: IntegrationSchema<typeof webexSettings> = {
  name: 'webex',
  title: 'Webex',
  dialect: 'grafana',
  doc: 'Posts a message to a Webex room as a bot.',
  example: { room_id: 'ROOM', bot_token: 'KEY' },
  destination: { endpoint: ['api_url', 'bot_token'], recipients: ['room_id'], hasMentions: true },
  sendResolved: true,
  takesDigests: true,
  settings: webexSettings,
};
