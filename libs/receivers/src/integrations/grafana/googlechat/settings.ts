import type { IntegrationSchema } from '../../../settings/setting-rows.ts';

const googlechatSettings = {
  url: { type: 'url', isRequired: true, isSecret: true, template: 'text', doc: 'Webhook of the space.' },
  title: {
    type: 'text',
    template: 'text',
    default: '{{ template "default.title" . }}',
    neverEmpty: true,
    doc: 'Title of the card, also shown in notifications of the app.',
  },
  message: {
    type: 'text',
    template: 'text',
    isBody: true,
    default: '{{ template "default.message" . }}',
    doc: 'Text of the card.',
  },
  hide_open_button: { type: 'bool', default: false, doc: 'Hide the button that opens the rules.' },
  hide_version_info: { type: 'bool', default: false, doc: 'Hide the line with version and time.' },
} as const;

export const googlechat: IntegrationSchema<typeof googlechatSettings> = {
  name: 'googlechat',
  title: 'Google Chat',
  dialect: 'grafana',
  doc: 'Posts a card to a space of Google Chat.',
  example: { url: 'https://chat.googleapis.com/v1/spaces/SPACE/messages?key=KEY' },
  destination: { endpoint: ['url'], recipients: [], hasMentions: true },
  sendResolved: true,
  takesDigests: true,
  settings: googlechatSettings,
};
