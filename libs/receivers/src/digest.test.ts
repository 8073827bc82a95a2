/**
 * A digest replaces notifications that will never be sent, so no integration may cut it off, however long the
 * other texts are.
 */
import { decodeUtf8 } from '@tocsin/wire';
import { describe, expect, it } from 'vitest';
import { integrationType } from './settings/setting-rows.ts';
import { integrations } from './integrations.ts';
import { FakeMail, notifyBy, requestWith } from './testing/fixtures.ts';

const lines = [
  'This is for 300 notifications.',
  ...Array.from({ length: 20 }, (_, at) => `Disk${at}: 15 firing`),
];
const request = requestWith({
  notice: lines.join('\n'),
  standsFor: ['a', 'b'],
  alerts: Array.from({ length: 300 }, (_, at) => ({
    labels: [{ name: 'alertname', value: `Disk${at % 20}` }],
    annotations: [{ name: 'summary', value: `${at} `.repeat(20) }],
    generatorUrl: 'http://prometheus/graph',
  })),
});
/** Satisfies all chat services: it reports success and contains an access token. */
const yes = { ok: true, status: 1, errcode: 0, code: 0, access_token: 'token', expires_in: 7200 };
/** Telegram needs a URL, which normally comes from the global section. */
const telegram = { api_url: 'http://telegram.test', bot_token: 'token', chat_id: 1 };
const mailServer = {
  host: 'mail.test',
  port: 25,
  hello: 'me',
  encryption: 'none',
  tls: undefined,
  from: 'a@x.test',
} as const;

/** Receivers get the content of files instead of their names. */
const withoutFiles = (example: object): object =>
  JSON.parse(JSON.stringify(example).replaceAll('_file":', '":')) as object;

const readers = [...integrations.values()].filter(({ schema }) => schema.takesDigests === true);

describe('digests', () => {
  it.each(readers.map((each) => [integrationType(each.schema), each] as const))(
    'arrive in full through %s',
    async (_, definition) => {
      const mail = new FakeMail();
      const { schema } = definition;
      const settings = integrationType(schema) === 'telegram' ? telegram : withoutFiles(schema.example);
      const { http, outcome } = notifyBy(definition, settings, { request, mail, mailServer });
      http.answer = () => ({
        status: 200,
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify(yes),
      });
      await outcome;
      const sent = [
        ...http.sent.flatMap(({ url, body = '' }) => [
          url,
          typeof body === 'string' ? body : decodeUtf8(body),
        ]),
        ...mail.sent.map(({ message }) => message.replaceAll('=\r\n', '')),
      ].join('\n');
      const asForm = decodeURIComponent(sent.replaceAll('+', ' ').replaceAll(/%(?![\dA-F]{2})/g, '%25'));
      for (const line of lines) expect(asForm).toContain(line);
    },
  );
});
