import type { IntegrationSchema } from '../../settings/setting-rows.ts';

const pushoverSettings = {
  user_key: {
    type: 'text',
    isRequired: true,
    isSecret: true,
    template: 'text',
    file: 'user_key_file',
    doc: 'Key of the user or group that gets the messages.',
  },
  token: {
    type: 'text',
    isRequired: true,
    isSecret: true,
    template: 'text',
    file: 'token_file',
    doc: 'Token of your application at Pushover.',
  },
  title: {
    type: 'text',
    template: 'text',
    default: '{{ template "pushover.default.title" . }}',
    doc: 'Title of the message; cut at 250 characters.',
  },
  message: {
    type: 'text',
    template: 'text',
    htmlIf: { setting: 'html', is: true },
    default: '{{ template "pushover.default.message" . }}',
    isBody: true,
    doc: 'The message; cut at 1024 characters.',
  },
  url: {
    type: 'text',
    template: 'text',
    default: '{{ template "pushover.default.url" . }}',
    doc: 'Link below the message; cut at 512 characters.',
  },
  url_title: { type: 'text', template: 'text', doc: 'Text of the link.' },
  device: {
    type: 'text',
    template: 'text',
    accepts: '^[\\w-]{1,25}(?:,[\\w-]{1,25})*$',
    doc: 'Device that gets the messages. Default: all devices of the user.',
  },
  sound: { type: 'text', template: 'text', doc: "Sound of the message. Default: the user's setting." },
  priority: {
    type: 'text',
    template: 'text',
    default: '{{ if eq .Status "firing" }}2{{ else }}0{{ end }}',
    words: ['', '-2', '-1', '0', '1', '2'],
    doc: 'Priority: -2 (silent) to 2 (repeated until somebody confirms it).',
  },
  retry: {
    type: 'duration',
    default: '1m',
    doc: 'How often a message with priority 2 is repeated, at least `30s`.',
  },
  expire: {
    type: 'duration',
    default: '1h',
    doc: 'For how long a message with priority 2 is repeated, at most `3h`.',
  },
  ttl: { type: 'duration', default: '0s', doc: 'When the message is deleted from the devices. `0s`: never.' },
  html: { type: 'bool', default: false, doc: 'The message is HTML.' },
  monospace: { type: 'bool', default: false, doc: 'The message is shown in a monospace font.' },
} as const;

export const pushover: IntegrationSchema<typeof pushoverSettings> = {
  name: 'pushover',
  title: 'Pushover',
  doc: 'Sends a message to the phones of a user or group.',
  example: { user_key: 'USER', token_file: '/run/secrets/pushover' },
  destination: { endpoint: ['token'], recipients: ['user_key', 'device'] },
  sendResolved: true,
  takesDigests: true,
  settings: pushoverSettings,
  check: (settings, owner) => {
    if (settings.get('html') === true && settings.get('monospace') === true)
      owner.fail('either monospace or html can be enabled but not both');
  },
};
