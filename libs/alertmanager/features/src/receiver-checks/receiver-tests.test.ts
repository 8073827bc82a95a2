import { RuleTable } from '@tocsin/kernel';
import { annWith, grantOf } from '@tocsin/kernel/testing';
import { readYaml, secretBox } from '@tocsin/runtime';
import { encodeUtf8 } from '@tocsin/wire';
import { describe, expect, it } from 'vitest';
import { TestAlertmanager } from '../testing/test-alertmanager.ts';
import { callersOf, configurationOf } from '../testing/index.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const PATH = '/api/v2/tocsin/receivers/test';

async function started(isApiOwned = false): Promise<TestAlertmanager> {
  const routing = { store: new RuleTable(), box: secretBox('phrase'), isApiOwned: () => isApiOwned };
  const alertmanager = new TestAlertmanager({
    turn,
    configuration: configurationOf(),
    readDocument: readYaml,
    routing,
  });
  await alertmanager.start();
  return alertmanager;
}

describe('a test of a receiver', () => {
  it('sends a test message through each integration and reports the results', async () => {
    const alertmanager = await started();
    alertmanager.only.answer = () => ({ status: 'failed', statusCode: 403, error: 'token revoked' });
    const { body } = await alertmanager.request('POST', PATH, {
      receiver: 'team',
      alert: { labels: { severity: 'page' } },
    });
    expect(body).toEqual({
      receivers: [
        {
          name: 'team',
          integrations: [
            { integration: 'webhook', index: 0, status: 'failed', statusCode: 403, error: 'token revoked' },
          ],
        },
      ],
    });
    const [heard] = alertmanager.only.requests;
    expect(heard?.request.notice).toContain('This is a test');
    expect(heard?.request.alerts[0]?.labels).toContainEqual({ name: 'severity', value: 'page' });
    expect(alertmanager.store.rows('nflog')).toEqual([]);
  });

  it('is in the audit trail as failed unless it was delivered', async () => {
    const alertmanager = await started();
    const [ask, admin] = [callersOf(alertmanager), annWith(grantOf('admin'))];
    await ask(admin, `POST ${PATH}`, { receiver: 'team' });
    alertmanager.only.answer = () => ({ status: 'failed', statusCode: 403, error: 'token revoked' });
    await ask(admin, `POST ${PATH}`, { receiver: 'team' });
    expect(JSON.parse((await ask(admin, 'GET /api/v2/tocsin/audit')).text)).toMatchObject({
      records: [
        {
          action: 'receiver.test',
          object: 'team',
          result: 'failed',
          reason: 'no confirmed delivery: webhook[0]',
        },
        { action: 'receiver.test', object: 'team', result: 'done' },
      ],
    });
  });

  it.each([PATH, '/api/alertmanager/grafana/config/api/v1/receivers/test'])(
    'does not succeed if there is nothing to test: POST %s',
    async (path) => {
      const answer = await (await started(true)).request('POST', path, { receivers: [{ name: 'new' }] });
      expect([answer.status, JSON.stringify(answer.body)]).toEqual([
        400,
        expect.stringContaining('found none'),
      ]);
    },
  );

  const given = (settings: object): object => ({ receivers: [{ name: 'new', webhook_configs: [settings] }] });

  it('accepts settings in the request only where the API owns the routing', async () => {
    const refused = await (await started()).request('POST', PATH, given({ url: 'http://x/' }));
    expect(refused).toMatchObject({
      status: 400,
      body: { detail: expect.stringContaining('a file owns the routing') as string },
    });
    const allowed = await (await started(true)).request('POST', PATH, given({ url: 'http://x/' }));
    expect(allowed.body).toMatchObject({
      receivers: [{ name: 'new', integrations: [{ status: 'delivered' }] }],
    });
  });

  it('reads no files for settings in a request', async () => {
    const alertmanager = await started(true);
    for (const settings of [
      { url_file: '/etc/shadow' },
      { url: 'http://x/', http_config: { authorization: { credentials_file: '/etc/shadow' } } },
      { url: 'http://x/', http_config: { http_headers: { A: { files: ['/etc/shadow'] } } } },
    ]) {
      const { status, body } = await alertmanager.request('POST', PATH, given(settings));
      expect({ status, body }).toMatchObject({
        status: 400,
        body: { detail: expect.stringContaining('files are not read for a test') as string },
      });
    }
    expect(alertmanager.only.requests).toEqual([]);
  });

  it.each([
    PATH,
    '/api/alertmanager/grafana/config/api/v1/receivers/test',
    '/api/v2/tocsin/deadletters/resend',
  ])('is not sent for a page of another site: POST %s', async (path) => {
    const alertmanager = await started(true);
    const headers = { 'content-type': 'application/json', host: 'am:9093', origin: 'http://elsewhere' };
    const body = encodeUtf8(JSON.stringify({ receiver: 'team' }));
    const answer = alertmanager.service.http({ method: 'POST', path, query: [], headers, body });
    expect(await alertmanager.settled(Promise.resolve(answer))).toMatchObject({ status: 403 });
    expect(alertmanager.only.requests).toEqual([]);
  });

  it('answers in the format of Grafana', async () => {
    const alertmanager = await started(true);
    alertmanager.only.answer = ({ receiver }) =>
      receiver?.index === 0 ? {} : { status: 'failed', error: 'no' };
    const webhook = (uid: string): object => ({
      uid,
      name: uid,
      type: 'webhook',
      settings: { url: 'http://x/' },
    });
    const path = '/api/alertmanager/grafana/config/api/v1/receivers/test';
    const answer = await alertmanager.request('POST', path, {
      receivers: [{ name: 'cp', grafana_managed_receiver_configs: [webhook('a'), webhook('b')] }],
    });
    expect(answer).toMatchObject({
      status: 207,
      body: {
        alert: { labels: { alertname: 'TestAlert' } },
        receivers: [
          {
            name: 'cp',
            grafana_managed_receiver_configs: [
              { uid: 'a', name: 'a', status: 'ok' },
              { uid: 'b', status: 'failed', error: 'no' },
            ],
          },
        ],
      },
    });
  });
});
