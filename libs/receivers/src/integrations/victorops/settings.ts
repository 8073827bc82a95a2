import type { Setting } from '@tocsin/config-files';
import { goQuote } from '@tocsin/model';
import type { IntegrationSchema } from '../../settings/setting-rows.ts';

const victoropsSettings = {
  api_key: {
    type: 'text',
    isRequired: true,
    isSecret: true,
    file: 'api_key_file',
    global: 'victorops_api_key',
    missing: 'no global VictorOps API Key set',
    doc: 'Key of the REST integration.',
  },
  api_url: { type: 'url', global: 'victorops_api_url', doc: 'URL of the REST integration.' },
  routing_key: {
    type: 'text',
    isRequired: true,
    template: 'text',
    missing: 'missing Routing key in VictorOps config',
    doc: 'Decides which team is notified.',
  },
  message_type: {
    type: 'text',
    template: 'text',
    default: 'CRITICAL',
    words: ['CRITICAL', 'WARNING', 'INFO'],
    doc: 'Type of a message about firing alerts: `CRITICAL`, `WARNING` or `INFO`. Anything else counts as `CRITICAL`.',
  },
  state_message: {
    type: 'text',
    template: 'text',
    default: '{{ template "victorops.default.state_message" . }}',
    isBody: true,
    doc: 'Description of the problem; cut at 20480 characters.',
  },
  entity_display_name: {
    type: 'text',
    template: 'text',
    default: '{{ template "victorops.default.entity_display_name" . }}',
    doc: 'Title of the incident.',
  },
  monitoring_tool: {
    type: 'text',
    template: 'text',
    default: '{{ template "victorops.default.monitoring_tool" . }}',
    doc: 'Name of the sender.',
  },
  custom_fields: { type: 'map', template: 'values', doc: 'Additional fields of the incident.' },
} as const;

const FIXED_FIELDS: ReadonlySet<string> = new Set([
  'routing_key',
  'message_type',
  'state_message',
  'entity_display_name',
  'monitoring_tool',
  'entity_id',
  'entity_state',
]);

export const victorops: IntegrationSchema<typeof victoropsSettings> = {
  name: 'victorops',
  title: 'Splunk On-Call (VictorOps)',
  doc: 'Opens one incident for each group of alerts, and closes it when all of them are resolved.',
  example: { api_key: 'KEY', routing_key: 'ops' },
  destination: { endpoint: ['api_url', 'api_key', 'routing_key'], recipients: [] },
  sendResolved: true,
  keepsIncident: true,
  settings: victoropsSettings,
  check: (settings, owner) => {
    const custom = settings.get('custom_fields') as ReadonlyMap<string, Setting> | undefined;
    for (const name of custom?.keys() ?? []) {
      if (FIXED_FIELDS.has(name))
        owner.fail(
          `VictorOps config contains custom field ${goQuote(name)} which cannot be used as it conflicts with the fixed/static fields`,
        );
    }
  },
};
