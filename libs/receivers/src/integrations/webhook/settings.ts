import type { IntegrationSchema } from '../../settings/setting-rows.ts';

const webhookSettings = {
  url: {
    type: 'url',
    isRequired: true,
    isSecret: true,
    template: 'text',
    file: 'url_file',
    doc: 'URL to send the notification to.',
  },
  max_alerts: {
    type: 'integer',
    default: 0,
    doc: 'Maximum number of alerts in a message; `truncatedAlerts` counts the others. 0: no limit.',
  },
  timeout: { type: 'duration', doc: 'Timeout of one attempt. It also ends when the flush ends.' },
  payload: {
    type: 'values',
    isAnyValue: true,
    isNew: true,
    doc: 'Replaces the standard body. Data of alerts stays text, unless all of a text is JSON.',
  },
} as const;

export const webhook: IntegrationSchema<typeof webhookSettings> = {
  name: 'webhook',
  title: 'Webhook',
  doc: 'Sends the notification as JSON to your own URL. If a notification arrives twice, both have the same header `Idempotency-Key`.',
  example: { url: 'https://example.com/alerts' },
  destination: { endpoint: ['url'], recipients: [] },
  sendResolved: true,
  settings: webhookSettings,
};
