import type { Secret } from '@tocsin/config-files';
import { goQuote } from '@tocsin/model';
import type { IntegrationSchema } from '../../../settings/setting-rows.ts';
import {
  checkCredentials,
  credentials,
  httpConfigOf,
  httpConfigRow,
  tlsConfig,
} from '../../../settings/grafana/http-settings.ts';

const own = {
  url: {
    type: 'text',
    isRequired: true,
    isSecret: true,
    template: 'text',
    doc: 'URL to send the notification to. `grafana://noop` sends nothing.',
  },
  httpMethod: { type: 'word', words: ['POST', 'PUT'], default: 'POST', doc: 'HTTP method.' },
  maxAlerts: {
    type: 'integer',
    default: 0,
    doc: 'Maximum number of alerts in a message; `truncatedAlerts` counts the others. 0: no limit.',
  },
  headers: {
    type: 'map',
    isSecret: true,
    doc: 'Additional headers by name. Headers that HTTP itself needs are refused.',
  },
  title: {
    type: 'text',
    template: 'text',
    default: '{{ template "default.title" . }}',
    doc: 'Field `title` of the standard body.',
  },
  message: {
    type: 'text',
    template: 'text',
    isBody: true,
    default: '{{ template "default.message" . }}',
    doc: 'Field `message` of the standard body.',
  },
  payload: {
    type: 'object',
    doc: 'Replaces the standard body.',
    fields: {
      template: { type: 'text', template: 'text', doc: 'Text of the body.' },
      vars: { type: 'map', doc: 'Values that the template can use as `.Vars`.' },
    },
  },
  hmacConfig: {
    type: 'object',
    doc: 'Adds a signature: the HMAC-SHA256 of the body in hexadecimal digits.',
    fields: {
      secret: { type: 'text', isRequired: true, isSecret: true, doc: 'Key of the signature.' },
      header: {
        type: 'text',
        default: 'X-Grafana-Alerting-Signature',
        doc: 'Header for the signature.',
      },
      timestampHeader: {
        type: 'text',
        doc: 'Header for the time in Unix seconds. If it is set, `TIME:BODY` is signed.',
      },
    },
  },
} as const;
const webhookSettings: typeof credentials &
  typeof own & { readonly tlsConfig: typeof tlsConfig; readonly http_config: typeof httpConfigRow } = {
  ...own,
  ...credentials,
  tlsConfig,
  http_config: httpConfigRow,
};

const FORBIDDEN_HEADERS: ReadonlySet<string> = new Set(
  [
    ['host', 'accept-encoding', 'accept-charset', 'content-encoding', 'content-length', 'authorization'],
    ['user-agent', 'transfer-encoding', 'connection', 'upgrade', 'trailer', 'te', 'cookie', 'set-cookie'],
    ['referer', 'origin', 'x-forwarded-for', 'x-real-ip', 'via', 'forwarded', 'expect', 'keep-alive', 'date'],
    ['max-forwards'],
  ].flat(),
);
const HEADER_NAME = /^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/;

export const webhook: IntegrationSchema<typeof webhookSettings> = {
  name: 'webhook',
  title: 'Webhook',
  dialect: 'grafana',
  doc: 'Sends the notification as JSON to your own URL. If a notification arrives twice, both have the same header `Idempotency-Key`.',
  example: { url: 'https://example.com/alerts' },
  destination: { endpoint: ['url'], recipients: [] },
  sendResolved: true,
  settings: webhookSettings,
  httpConfig: httpConfigOf,
  check(settings, owner) {
    checkCredentials(settings, owner);
    const headers = settings.get('headers') as ReadonlyMap<string, Secret> | undefined;
    for (const [name, { clear }] of headers ?? []) {
      const lower = name.toLowerCase();
      if (FORBIDDEN_HEADERS.has(lower) || lower.startsWith('proxy-'))
        owner.fail(`headers: header ${goQuote(name)} is not allowed`);
      else if (!HEADER_NAME.test(name) || /[\0\r\n]/.test(clear))
        owner.fail(`headers: invalid header name ${goQuote(name)}, or a line break in its value`);
    }
  },
};
