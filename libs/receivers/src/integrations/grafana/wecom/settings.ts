import type { IntegrationSchema } from '../../../settings/setting-rows.ts';

const wecomSettings = {
  url: {
    type: 'url',
    requiredUnless: 'secret',
    isSecret: true,
    template: 'text',
    doc: 'Webhook of a robot, including its key. Set this, or `secret`, `corp_id` and `agent_id` of an app.',
  },
  secret: { type: 'text', requiredUnless: 'url', isSecret: true, doc: 'Secret of the app.' },
  corp_id: { type: 'text', requiredUnless: 'url', doc: 'ID of the organisation.' },
  agent_id: { type: 'text', requiredUnless: 'url', doc: 'ID of the app.' },
  endpointUrl: {
    type: 'url',
    default: 'https://qyapi.weixin.qq.com',
    doc: 'URL of the API for apps.',
  },
  msgtype: {
    type: 'word',
    words: ['markdown', 'text'],
    default: 'markdown',
    doc: 'Format of the message.',
  },
  touser: {
    type: 'text',
    template: 'text',
    default: '@all',
    doc: 'IDs of the recipients, separated by `|`, if an app sends the message. `@all`: everybody who can see the app.',
  },
  title: {
    type: 'text',
    template: 'text',
    default: '{{ template "default.title" . }}',
    neverEmpty: ['message'],
    doc: 'First line of the message.',
  },
  message: {
    type: 'text',
    template: 'text',
    default: '{{ template "default.message" . }}',
    isBody: true,
    doc: 'The message.',
  },
} as const;

export const wecom: IntegrationSchema<typeof wecomSettings> = {
  name: 'wecom',
  title: 'WeCom',
  dialect: 'grafana',
  doc: 'Sends a message as a robot in a group, or from an app.',
  example: { url: 'https://qyapi.weixin.qq.com/cgi-bin/webhook/send?key=KEY' },
  destination: { endpoint: ['url', 'endpointUrl', 'secret', 'corp_id', 'agent_id'], recipients: ['touser'] },
  sendResolved: true,
  takesDigests: true,
  settings: wecomSettings,
};
