import type { IntegrationSchema } from '../../settings/setting-rows.ts';

const telegramSettings = {
  api_url: { type: 'url', global: 'telegram_api_url', doc: 'URL of the Bot API, if you run your own.' },
  bot_token: {
    type: 'text',
    isRequired: true,
    isSecret: true,
    file: 'bot_token_file',
    global: 'telegram_bot_token',
    missing: 'missing bot_token or bot_token_file on telegram_config',
    doc: 'Token of the bot, from BotFather.',
  },
  chat_id: {
    type: 'id',
    isRequired: true,
    file: 'chat_id_file',
    missing: 'missing chat_id or chat_id_file on telegram_config',
    doc: 'ID of the chat. IDs of groups are negative.',
  },
  message_thread_id: { type: 'integer', doc: 'ID of a topic in the group.' },
  message: {
    type: 'text',
    htmlIf: { setting: 'parse_mode', is: 'HTML' },
    template: 'text',
    default: '{{ template "telegram.default.message" . }}',
    neverEmpty: true,
    isBody: true,
    doc: 'The text. Cut after 4096 characters.',
  },
  disable_notifications: { type: 'bool', default: false, doc: 'Deliver without a sound.' },
  parse_mode: {
    type: 'word',
    words: ['HTML', 'Markdown', 'MarkdownV2', ''],
    default: 'HTML',
    doc: 'Markup format of `message`. Empty: plain text. With `HTML`, values that the template inserts are escaped. If Telegram cannot parse the text, it is sent again without markup.',
  },
} as const;

export const telegram: IntegrationSchema<typeof telegramSettings> = {
  name: 'telegram',
  title: 'Telegram',
  doc: 'Sends a message to a chat as a bot.',
  example: { bot_token_file: '/run/secrets/telegram', chat_id: -1001234567890 },
  destination: {
    endpoint: ['api_url', 'bot_token'],
    recipients: ['chat_id', 'message_thread_id'],
    hasMentions: true,
  },
  sendResolved: true,
  takesDigests: true,
  settings: telegramSettings,
};
