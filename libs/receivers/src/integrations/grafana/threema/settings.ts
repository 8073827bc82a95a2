import type { IntegrationSchema } from '../../../settings/setting-rows.ts';

const threemaSettings = {
  gateway_id: {
    type: 'text',
    isRequired: true,
    doc: 'Threema ID of the sender, 8 characters beginning with `*`.',
  },
  recipient_id: { type: 'text', isRequired: true, doc: 'Threema ID of the recipient, 8 characters.' },
  api_secret: { type: 'text', isRequired: true, isSecret: true, doc: 'Secret of the gateway.' },
  title: {
    type: 'text',
    template: 'text',
    default: '{{ template "default.title" . }}',
    doc: 'First line of the message.',
  },
  description: {
    type: 'text',
    template: 'text',
    isBody: true,
    default: '{{ template "default.message" . }}',
    doc: 'The message.',
  },
} as const;

export const threema: IntegrationSchema<typeof threemaSettings> = {
  name: 'threema',
  title: 'Threema',
  dialect: 'grafana',
  doc: 'Sends a message to one person, through the Threema gateway.',
  example: { gateway_id: '*GATEWAY', recipient_id: 'ABCD1234', api_secret: 'KEY' },
  destination: { endpoint: ['gateway_id'], recipients: ['recipient_id'] },
  sendResolved: true,
  takesDigests: true,
  settings: threemaSettings,
  check(settings, owner) {
    for (const [name, pattern, expected] of IDS) {
      const id = settings.get(name);
      if (typeof id === 'string' && !pattern.test(id)) owner.fail(`${name}: expected ${expected}`);
    }
  },
};

const IDS = [
  ['gateway_id', /^\*.{7}$/, '8 characters, the first a *'],
  ['recipient_id', /^.{8}$/, '8 characters'],
] as const;
