import type { IntegrationSchema } from '../../../settings/setting-rows.ts';

const sensugoSettings = {
  url: { type: 'url', isRequired: true, doc: 'Address of the Sensu backend.' },
  apikey: { type: 'text', isRequired: true, isSecret: true, doc: 'Key of the API.' },
  entity: {
    type: 'text',
    template: 'text',
    default: 'default',
    accepts: '^[\\w.-]+$',
    doc: 'Name of the entity.',
  },
  check: {
    type: 'text',
    template: 'text',
    default: 'default',
    accepts: '^[\\w.-]+$',
    doc: 'Name of the check.',
  },
  namespace: {
    type: 'text',
    template: 'text',
    default: 'default',
    accepts: '^[\\w.-]+$',
    doc: 'Namespace of entity and check.',
  },
  handler: { type: 'text', template: 'text', accepts: '^[\\w.-]+$', doc: 'Handler of the event.' },
  message: {
    type: 'text',
    template: 'text',
    isBody: true,
    default: '{{ template "default.message" . }}',
    doc: 'Output of the check.',
  },
} as const;

export const sensugo: IntegrationSchema<typeof sensugoSettings> = {
  name: 'sensugo',
  title: 'Sensu Go',
  dialect: 'grafana',
  doc: 'Sends an event to Sensu Go, as a check does.',
  example: { url: 'http://sensu:8080', apikey: 'KEY' },
  destination: { endpoint: ['url', 'apikey'], recipients: ['namespace', 'handler'] },
  sendResolved: true,
  settings: sensugoSettings,
};
