import type { IntegrationSchema } from '../../settings/setting-rows.ts';

const wechatSettings = {
  api_secret: {
    type: 'text',
    isRequired: true,
    isSecret: true,
    template: 'text',
    file: 'api_secret_file',
    global: 'wechat_api_secret',
    missing: 'no global Wechat ApiSecret set',
    doc: 'Secret of the app.',
  },
  corp_id: {
    type: 'text',
    isRequired: true,
    template: 'text',
    global: 'wechat_api_corp_id',
    missing: 'no global Wechat CorpID set',
    doc: 'ID of the organisation.',
  },
  api_url: { type: 'url', global: 'wechat_api_url', doc: 'URL of the API.' },
  message: {
    type: 'text',
    template: 'text',
    default: '{{ template "wechat.default.message" . }}',
    neverEmpty: true,
    isBody: true,
    doc: 'The message.',
  },
  to_user: {
    type: 'text',
    template: 'text',
    default: '{{ template "wechat.default.to_user" . }}',
    doc: 'IDs of the recipients, separated by `|`. `@all`: everybody who can see the app.',
  },
  to_party: {
    type: 'text',
    template: 'text',
    default: '{{ template "wechat.default.to_party" . }}',
    doc: 'IDs of departments, separated by `|`.',
  },
  to_tag: {
    type: 'text',
    template: 'text',
    default: '{{ template "wechat.default.to_tag" . }}',
    doc: 'IDs of tags, separated by `|`.',
  },
  agent_id: {
    type: 'text',
    template: 'text',
    default: '{{ template "wechat.default.agent_id" . }}',
    doc: 'ID of the app.',
  },
  message_type: {
    type: 'word',
    words: ['text', 'markdown'],
    default: 'text',
    doc: 'Format of the message.',
  },
} as const;

export const wechat: IntegrationSchema<typeof wechatSettings> = {
  name: 'wechat',
  title: 'WeCom (WeChat Work)',
  doc: 'Sends a message from a WeCom app.',
  example: { corp_id: 'CORP', agent_id: '1000002', api_secret_file: '/run/secrets/wechat', to_user: '@all' },
  destination: {
    endpoint: ['api_url', 'api_secret', 'corp_id', 'agent_id'],
    recipients: ['to_user', 'to_party', 'to_tag'],
  },
  sendResolved: false,
  takesDigests: true,
  settings: wechatSettings,
};
