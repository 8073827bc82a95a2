import type { IntegrationSchema } from '../../../settings/setting-rows.ts';

const pushoverSettings = {
  userKey: {
    type: 'text',
    isRequired: true,
    isSecret: true,
    template: 'text',
    doc: 'Key of the user or group that gets the messages.',
  },
  apiToken: { type: 'text', isRequired: true, isSecret: true, doc: 'Token of your application at Pushover.' },
  priority: {
    type: 'integer',
    min: -2,
    max: 2,
    default: 0,
    doc: 'Priority while an alert fires: -2 (silent) to 2 (repeated until somebody confirms it).',
  },
  okPriority: { type: 'integer', min: -2, max: 2, default: 0, doc: 'Priority when all alerts are resolved.' },
  retry: {
    type: 'integer',
    default: 60,
    doc: 'Seconds after which a message with priority 2 is repeated, at least 30.',
  },
  expire: {
    type: 'integer',
    default: 3600,
    doc: 'For how many seconds a message with priority 2 is repeated, at most 10800.',
  },
  device: {
    type: 'text',
    template: 'text',
    accepts: '^[\\w-]{1,25}(?:,[\\w-]{1,25})*$',
    doc: 'Devices that get the messages, separated by commas. Default: all devices of the user.',
  },
  sound: { type: 'text', template: 'text', doc: "Sound while an alert fires. Default: the user's setting." },
  okSound: { type: 'text', template: 'text', doc: 'Sound when all alerts are resolved.' },
  title: {
    type: 'text',
    template: 'text',
    default: '{{ template "default.title" . }}',
    doc: 'Title of the message; cut at 250 characters.',
  },
  message: {
    type: 'text',
    template: 'text',
    isBody: true,
    default: '{{ template "default.message" . }}',
    doc: 'The message; cut at 1024 characters.',
  },
} as const;

export const pushover: IntegrationSchema<typeof pushoverSettings> = {
  name: 'pushover',
  title: 'Pushover',
  dialect: 'grafana',
  doc: 'Sends a message to the phones of a user or group.',
  example: { userKey: 'USER', apiToken: 'KEY' },
  destination: { endpoint: ['apiToken'], recipients: ['userKey', 'device'] },
  sendResolved: true,
  takesDigests: true,
  settings: pushoverSettings,
};
