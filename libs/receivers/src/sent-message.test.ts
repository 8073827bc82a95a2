import { describe, expect, it } from 'vitest';
import { integrationType, isTextRow } from './settings/setting-rows.ts';
import { integrations } from './integrations.ts';
import { SentMessage, spellings } from './sent-message.ts';
import { FakeMail, notifyBy, requestWith } from './testing/fixtures.ts';

const request = requestWith({
  wantsMessage: true,
  alerts: [{ labels: [{ name: 'alertname', value: 'DiskFull' }], annotations: [], generatorUrl: '' }],
});
/** Satisfies all chat services: it reports success and contains an access token. */
const yes = { ok: true, status: 1, errcode: 0, code: 0, access_token: 'token', expires_in: 7200 };
const mailServer = {
  host: 'mail.test',
  port: 25,
  hello: 'me',
  encryption: 'none',
  tls: undefined,
  from: 'a@x.test',
} as const;
const SECRET = 's3cret"&key';

describe('the message for the ledger', () => {
  it.each([...integrations.values()].map((each) => [integrationType(each.schema), each] as const))(
    'contains no secrets of %s',
    async (_, definition) => {
      const { schema } = definition;
      const example = JSON.parse(JSON.stringify(schema.example).replaceAll('_file":', '":')) as object;
      const settings = Object.entries(example).map(([name, value]: [string, unknown]) => {
        const row = schema.settings[name];
        const isSecret =
          row !== undefined && isTextRow(row) && row.isSecret === true && !String(value).includes('://');
        return [name, isSecret ? SECRET : value] as const;
      });
      const { http, outcome } = notifyBy(definition, Object.fromEntries(settings), {
        request,
        mail: new FakeMail(),
        mailServer,
      });
      http.answer = () => ({
        status: 200,
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify(yes),
      });
      // Some integrations reject their answers to these requests.
      const { message = '' } = await outcome.catch(() => ({ message: '' }));
      expect(message).not.toContain('s3cret');
    },
  );

  it('is the longest of several requests, and is cut after 16 KiB', () => {
    const sent = new SentMessage();
    sent.add('short');
    sent.add(`a+bc ${'x'.repeat(20_000)}`);
    sent.add('{}');
    const text = sent.text(spellings('a+bc'));
    expect(text.slice(0, 14)).toBe('<redacted> xxx');
    expect(text).toHaveLength(16 * 1024);
  });
});

it('masks the acknowledgement link in an error that quotes the message', async () => {
  const ackUrl = `http://tocsin.test/ack/ack1${'0'.repeat(70)}`;
  const slack = integrations.get('slack') ?? expect.unreachable();
  const { http, outcome } = notifyBy(
    slack,
    { api_url: 'http://chat.test' },
    { request: { ...request, ackUrl } },
  );
  http.answer = () => ({ status: 400, headers: {}, body: `invalid button: ${ackUrl}` });
  expect((await outcome).error).toContain('/ack/<secret>');
});
