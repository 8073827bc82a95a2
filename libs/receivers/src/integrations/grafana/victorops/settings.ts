import type { IntegrationSchema } from '../../../settings/setting-rows.ts';

const victoropsSettings = {
  url: {
    type: 'url',
    isRequired: true,
    isSecret: true,
    template: 'text',
    doc: 'URL of the REST endpoint, including its keys.',
  },
  messageType: {
    type: 'text',
    template: 'text',
    default: 'CRITICAL',
    words: ['CRITICAL', 'WARNING', 'INFO'],
    doc: 'Type of a message about firing alerts: `CRITICAL` or `WARNING`.',
  },
  title: {
    type: 'text',
    template: 'text',
    default: '{{ template "default.title" . }}',
    doc: 'Name of the incident.',
  },
  description: {
    type: 'text',
    template: 'text',
    isBody: true,
    default: '{{ template "default.message" . }}',
    doc: 'Text of the incident; cut at 20480 characters.',
  },
} as const;

export const victorops: IntegrationSchema<typeof victoropsSettings> = {
  name: 'victorops',
  title: 'Splunk On-Call (VictorOps)',
  dialect: 'grafana',
  doc: 'Opens an incident for each group of alerts, and closes it when all of them are resolved.',
  example: { url: 'https://alert.victorops.com/integrations/generic/20131114/alert/KEY/ops' },
  destination: { endpoint: ['url'], recipients: [] },
  sendResolved: true,
  keepsIncident: true,
  settings: victoropsSettings,
};
