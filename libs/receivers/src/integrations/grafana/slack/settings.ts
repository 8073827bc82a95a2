import type { IntegrationSchema } from '../../../settings/setting-rows.ts';

const slackSettings = {
  recipient: {
    type: 'text',
    template: 'text',
    requiredUnless: 'url',
    doc: 'Channel or person, such as `#ops` or an ID. Webhooks ignore this and use their own channel.',
  },
  token: {
    type: 'text',
    isSecret: true,
    requiredUnless: 'url',
    doc: "A Slack app's bot token (`xoxb-…`) with the scope `chat:write`.",
  },
  url: {
    type: 'url',
    isSecret: true,
    requiredUnless: 'token',
    doc: 'URL of the incoming webhook, instead of a token.',
  },
  endpointUrl: {
    type: 'url',
    default: 'https://slack.com/api/chat.postMessage',
    doc: 'URL for messages with a token.',
  },
  username: { type: 'text', template: 'text', default: 'Grafana', doc: 'Sender name of the message.' },
  icon_emoji: { type: 'text', template: 'text', doc: 'Emoji instead of a picture, such as `:fire:`.' },
  icon_url: { type: 'text', template: 'text', doc: 'Picture next to the sender name.' },
  mentionUsers: { type: 'text', template: 'text', doc: 'IDs of people to mention, separated by commas.' },
  mentionGroups: { type: 'text', template: 'text', doc: 'IDs of groups to mention, separated by commas.' },
  mentionChannel: {
    type: 'word',
    words: ['here', 'channel'],
    doc: 'Mention everybody who is active (`here`), or everybody in the channel (`channel`).',
  },
  color: {
    type: 'text',
    template: 'text',
    default: '{{ if eq .Status "firing" }}#D63232{{ else }}#36a64f{{ end }}',
    doc: 'Colour of the bar next to the message.',
  },
  title: {
    type: 'text',
    template: 'text',
    default: '{{ template "default.title" . }}',
    neverEmpty: ['text'],
    doc: 'First line; cut after 1024 characters.',
  },
  text: {
    type: 'text',
    template: 'text',
    default: '{{ template "default.message" . }}',
    isBody: true,
    doc: 'Text below the title.',
  },
  footer: {
    type: 'text',
    template: 'text',
    default: '{{ template "slack.default.footer" . }}',
    doc: 'Small text at the end; cut after 300 characters.',
  },
} as const;

export const slack: IntegrationSchema<typeof slackSettings> = {
  name: 'slack',
  title: 'Slack',
  dialect: 'grafana',
  doc: 'Posts a message to a channel, through an incoming webhook or as a Slack app. It includes the first image whose URL is in an alert.',
  example: { recipient: '#ops', token: 'xoxb-KEY' },
  destination: {
    endpoint: ['url', 'endpointUrl', 'token'],
    recipients: ['recipient', 'mentionUsers', 'mentionGroups'],
    hasMentions: true,
  },
  sendResolved: true,
  takesDigests: true,
  settings: slackSettings,
};
