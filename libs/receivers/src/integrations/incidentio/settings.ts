import type { IntegrationSchema } from '../../settings/setting-rows.ts';

const incidentioSettings = {
  url: {
    type: 'url',
    isRequired: true,
    file: 'url_file',
    doc: 'URL of the alert source, as shown in incident.io.',
  },
  alert_source_token: {
    type: 'text',
    isSecret: true,
    file: 'alert_source_token_file',
    doc: 'Token of the alert source. It can also be the `authorization` of `http_config`.',
  },
  max_alerts: {
    type: 'integer',
    default: 0,
    doc: 'Maximum number of alerts in a message; `truncatedAlerts` counts the others. 0: no limit.',
  },
  timeout: { type: 'duration', doc: 'Timeout of one attempt. It also ends when the flush ends.' },
} as const;

export const incidentio: IntegrationSchema<typeof incidentioSettings> = {
  name: 'incidentio',
  title: 'incident.io',
  doc: 'Sends the notification to an alert source. If it is larger than 512 KiB, some alerts are left out.',
  example: {
    url: 'https://api.incident.io/v2/alert_events/alertmanager/ID',
    alert_source_token_file: '/run/secrets/incidentio',
  },
  destination: { endpoint: ['url', 'alert_source_token'], recipients: [] },
  sendResolved: true,
  keepsIncident: true,
  settings: incidentioSettings,
  check: (settings, owner) => {
    const http = settings.get('http_config');
    const isAuthorized = http instanceof Map && http.has('authorization');
    if (!isAuthorized && !settings.has('alert_source_token') && !settings.has('alert_source_token_file')) {
      owner.fail(
        'at least one of alert_source_token, alert_source_token_file or http_config.authorization must be configured',
      );
    }
  },
};
