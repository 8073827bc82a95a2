import type { IntegrationSchema } from '../../../settings/setting-rows.ts';

const telegramSettings = {
  bottoken: { type: 'text', isRequired: true, isSecret: true, doc: 'Token of the bot, from BotFather.' },
  chatid: {
    type: 'text',
    isRequired: true,
    doc: 'ID of the chat, or `@channel`.',
  },
  message_thread_id: { type: 'text', doc: 'ID of a topic in the group.' },
  message: {
    type: 'text',
    template: 'text',
    default: '{{ template "default.message" . }}',
    neverEmpty: true,
    isBody: true,
    doc: 'The text; cut after 4096 characters.',
  },
  parse_mode: {
    type: 'word',
    words: ['None', 'HTML', 'Markdown', 'MarkdownV2'],
    default: 'HTML',
    doc: 'Markup format of `message`. If Telegram cannot parse the text, it is sent again without markup.',
  },
  disable_web_page_preview: { type: 'bool', default: false, doc: 'Do not show previews of links.' },
  protect_content: {
    type: 'bool',
    default: false,
    doc: 'Prevents people from forwarding or saving the message.',
  },
  disable_notifications: { type: 'bool', default: false, doc: 'Deliver without a sound.' },
} as const;

export const telegram: IntegrationSchema<typeof telegramSettings> = {
  name: 'telegram',
  title: 'Telegram',
  dialect: 'grafana',
  doc: 'Sends a message to a chat as a bot, followed by up to ten images whose URLs are in the alerts.',
  example: { bottoken: 'KEY', chatid: '-1001234567890' },
  destination: { endpoint: ['bottoken'], recipients: ['chatid', 'message_thread_id'], hasMentions: true },
  sendResolved: true,
  takesDigests: true,
  settings: telegramSettings,
};
