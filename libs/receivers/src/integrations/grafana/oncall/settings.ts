import type { IntegrationSchema } from '../../../settings/setting-rows.ts';
import { checkCredentials, credentials, httpConfigOf } from '../../../settings/grafana/http-settings.ts';

const own = {
  url: {
    type: 'url',
    isRequired: true,
    isSecret: true,
    template: 'text',
    doc: 'URL of the integration in OnCall.',
  },
  httpMethod: { type: 'word', words: ['POST', 'PUT'], default: 'POST', doc: 'HTTP method.' },
  maxAlerts: {
    type: 'integer',
    default: 0,
    doc: 'Maximum number of alerts in a message; `truncatedAlerts` counts the others. 0: no limit.',
  },
  title: {
    type: 'text',
    template: 'text',
    default: '{{ template "default.title" . }}',
    doc: 'Title of the alert group.',
  },
  message: {
    type: 'text',
    template: 'text',
    isBody: true,
    default: '{{ template "default.message" . }}',
    doc: 'Text of the alert group.',
  },
} as const;
const oncallSettings: typeof own & typeof credentials = { ...own, ...credentials };

export const oncall: IntegrationSchema<typeof oncallSettings> = {
  name: 'oncall',
  title: 'Grafana OnCall',
  dialect: 'grafana',
  doc: 'Sends the notification to Grafana OnCall or IRM, in the same format as a webhook.',
  example: { url: 'https://oncall.example.com/integrations/v1/grafana/KEY/' },
  destination: { endpoint: ['url'], recipients: [] },
  sendResolved: true,
  keepsIncident: true,
  settings: oncallSettings,
  httpConfig: httpConfigOf,
  check: checkCredentials,
};
