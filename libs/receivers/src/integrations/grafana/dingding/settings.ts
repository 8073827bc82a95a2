import type { IntegrationSchema } from '../../../settings/setting-rows.ts';

const dingdingSettings = {
  url: {
    type: 'url',
    isRequired: true,
    isSecret: true,
    template: 'text',
    doc: 'Webhook of the robot, with its access token.',
  },
  msgType: {
    type: 'text',
    template: 'text',
    default: 'link',
    words: ['link', 'actionCard'],
    doc: '`link`, or `actionCard` for a message with a button.',
  },
  title: {
    type: 'text',
    template: 'text',
    default: '{{ template "default.title" . }}',
    neverEmpty: true,
    doc: 'Title of the message.',
  },
  message: {
    type: 'text',
    template: 'text',
    isBody: true,
    default: '{{ template "default.message" . }}',
    neverEmpty: true,
    doc: 'The message.',
  },
} as const;

export const dingding: IntegrationSchema<typeof dingdingSettings> = {
  name: 'dingding',
  title: 'DingTalk',
  dialect: 'grafana',
  doc: 'Posts to a DingTalk group as a robot.',
  example: { url: 'https://oapi.dingtalk.com/robot/send?access_token=KEY' },
  destination: { endpoint: ['url'], recipients: [] },
  sendResolved: true,
  takesDigests: true,
  settings: dingdingSettings,
};
