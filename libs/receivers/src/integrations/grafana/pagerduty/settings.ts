import type { IntegrationSchema } from '../../../settings/setting-rows.ts';

const pagerdutySettings = {
  integrationKey: {
    type: 'text',
    isRequired: true,
    isSecret: true,
    template: 'text',
    doc: 'Key of an integration of the type "Events API v2".',
  },
  url: {
    type: 'url',
    default: 'https://events.pagerduty.com/v2/enqueue',
    doc: 'URL for events.',
  },
  severity: {
    type: 'text',
    template: 'text',
    default: 'critical',
    words: ['critical', 'error', 'warning', 'info'],
    doc: '`critical`, `error`, `warning` or `info`. Anything else is `critical`.',
  },
  class: { type: 'text', template: 'text', default: 'default', doc: 'Type of the event.' },
  component: {
    type: 'text',
    template: 'text',
    default: 'Grafana',
    doc: 'Part of the source that is affected.',
  },
  group: {
    type: 'text',
    template: 'text',
    default: 'default',
    doc: 'Group of components that belong together.',
  },
  summary: {
    type: 'text',
    template: 'text',
    default: '{{ template "default.title" . }}',
    neverEmpty: true,
    isBody: true,
    doc: 'Title of the incident; cut at 1024 characters.',
  },
  source: {
    type: 'text',
    template: 'text',
    doc: 'What is affected. Default: the host of the external URL.',
  },
  client: { type: 'text', template: 'text', default: 'Grafana', doc: 'Name of the sender.' },
  client_url: {
    type: 'text',
    template: 'text',
    default: '{{ .ExternalURL }}',
    doc: 'URL that the incident links to.',
  },
  details: {
    type: 'map',
    template: 'values',
    defaults: {
      firing: '{{ template "__text_alert_list" .Alerts.Firing }}',
      resolved: '{{ template "__text_alert_list" .Alerts.Resolved }}',
      num_firing: '{{ .Alerts.Firing | len }}',
      num_resolved: '{{ .Alerts.Resolved | len }}',
    },
    doc: 'Additional details. They are shortened if the event is larger than 512 kB.',
  },
} as const;

export const pagerduty: IntegrationSchema<typeof pagerdutySettings> = {
  name: 'pagerduty',
  title: 'PagerDuty',
  dialect: 'grafana',
  doc: 'Triggers one incident for each group of alerts, and resolves it when all of them are resolved.',
  example: { integrationKey: 'KEY', severity: '{{ .CommonLabels.severity }}' },
  destination: { endpoint: ['url', 'integrationKey'], recipients: [] },
  sendResolved: true,
  keepsIncident: true,
  settings: pagerdutySettings,
};
