import type { IntegrationSchema } from '../../settings/setting-rows.ts';

const pagerdutySettings = {
  service_key: {
    type: 'text',
    isSecret: true,
    template: 'text',
    file: 'service_key_file',
    doc: 'Key of an integration of the type "Prometheus" (Events API v1). Takes precedence over `routing_key`.',
  },
  routing_key: {
    type: 'text',
    isSecret: true,
    template: 'text',
    file: 'routing_key_file',
    doc: 'Key of an integration of the type "Events API v2". Set this or `service_key`.',
  },
  url: {
    type: 'url',
    global: 'pagerduty_url',
    doc: 'URL for the Events API v2. That of version 1 is fixed.',
  },
  client: {
    type: 'text',
    template: 'text',
    default: '{{ template "pagerduty.default.client" . }}',
    doc: 'Name of the sender.',
  },
  client_url: {
    type: 'text',
    template: 'text',
    default: '{{ template "pagerduty.default.clientURL" . }}',
    doc: 'URL that the incident links to.',
  },
  description: {
    type: 'text',
    template: 'text',
    default: '{{ template "pagerduty.default.description" .}}',
    neverEmpty: true,
    isBody: true,
    doc: 'Title of the incident; cut at 1024 characters.',
  },
  details: {
    type: 'values',
    defaults: {
      firing: '{{ .Alerts.Firing | toJson }}',
      resolved: '{{ .Alerts.Resolved | toJson }}',
      num_firing: '{{ .Alerts.Firing | len }}',
      num_resolved: '{{ .Alerts.Resolved | len }}',
    },
    doc: 'Additional details with any structure. They are shortened if the event is larger than 512 kB.',
  },
  images: {
    type: 'objects',
    fields: {
      src: {
        type: 'text',
        template: 'text',
        doc: 'URL of the image, https only. Images without a URL are left out.',
      },
      alt: { type: 'text', template: 'text', doc: 'Alternative text.' },
      href: { type: 'text', template: 'text', doc: 'Link of the image.' },
    },
    doc: 'Images in the incident.',
  },
  links: {
    type: 'objects',
    fields: {
      href: { type: 'text', template: 'text', doc: 'URL of the link. Links without a URL are left out.' },
      text: { type: 'text', template: 'text', doc: 'Text of the link.' },
    },
    doc: 'Links in the incident.',
  },
  source: { type: 'text', template: 'text', doc: 'What is affected. Default: the value of `client`.' },
  severity: {
    type: 'text',
    template: 'text',
    default: 'error',
    words: ['critical', 'error', 'warning', 'info'],
    doc: '`critical`, `error`, `warning` or `info`. Anything else is sent as `error`.',
  },
  class: { type: 'text', template: 'text', doc: 'Type of the event, such as `ping failure`.' },
  component: { type: 'text', template: 'text', doc: 'Part of the source that is affected.' },
  group: { type: 'text', template: 'text', doc: 'Group of components that belong together.' },
  timeout: { type: 'duration', doc: 'Timeout of one attempt. It also ends when the flush ends.' },
} as const;

export const pagerduty: IntegrationSchema<typeof pagerdutySettings> = {
  name: 'pagerduty',
  title: 'PagerDuty',
  doc: 'Triggers one incident for each group of alerts, and resolves it when all of them are resolved.',
  example: { routing_key_file: '/run/secrets/pagerduty', severity: '{{ .CommonLabels.severity }}' },
  destination: { endpoint: ['url', 'service_key', 'routing_key'], recipients: [] },
  sendResolved: true,
  keepsIncident: true,
  settings: pagerdutySettings,
  check: (settings, owner) => {
    const keys = ['service_key', 'service_key_file', 'routing_key', 'routing_key_file'];
    if (!keys.some((key) => settings.has(key)))
      owner.fail('missing service or routing key in PagerDuty config');
  },
};
