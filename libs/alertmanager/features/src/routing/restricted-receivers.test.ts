import { setImmediate } from 'node:timers/promises';
import { beforeEach, describe, expect, it } from 'vitest';
import { RuleTable } from '@tocsin/kernel';
import { readYaml, secretBox } from '@tocsin/runtime';
import {
  MINUTE,
  SECOND,
  TestAlertmanager,
  type TestAlertmanagerOptions,
} from '../testing/test-alertmanager.ts';

const box = secretBox('phrase');
const configOf = (...integrations: readonly string[]): string =>
  `route: {receiver: a, group_wait: 1s}\nreceivers: [{name: a, ${integrations.join(', ')}}]\n`;
const hooks = (...settings: readonly string[]): string =>
  `webhook_configs: [${settings.map((each) => `{${each}}`).join(', ')}]`;
const [PUBLIC, PRIVATE] = ['url: "http://hook.test/"', 'url: "http://vault.internal:8200/"'];
const OF_FILE = `${PRIVATE}, http_config: {basic_auth: {username: '\${USER}', password_file: /password}}`;
const MAIL = 'grafana_managed_receiver_configs: [{type: email, settings: {addresses: a@b.test}}]';

let store: RuleTable;
beforeEach(() => {
  store = new RuleTable();
});

/** Only the tenant `shop` has a file. */
async function started(settings: TestAlertmanagerOptions['settings'] = {}): Promise<TestAlertmanager> {
  const read = (): Promise<string> => Promise.resolve(configOf(hooks(OF_FILE)));
  const alertmanager = new TestAlertmanager({
    turn: () => setImmediate(),
    configuration: configOf(hooks(PUBLIC)),
    readDocument: readYaml,
    routing: { store, box, isApiOwned: () => true },
    tenants: {
      folder: 'tenants',
      list: () => Promise.resolve([{ tenant: 'shop', path: 'tenants/shop.yml', read }]),
      readTemplates: () => Promise.resolve([]),
    },
    environment: () => 's3cret',
    readSecret: () => Promise.resolve('hunter2'),
    isBlockedForTenants: (host) => Promise.resolve(host.endsWith('.internal')),
    settings,
  });
  await alertmanager.start();
  await alertmanager.run(SECOND);
  return alertmanager;
}

const upload = (alertmanager: TestAlertmanager, tenant: string, config: string) =>
  alertmanager.request('POST', '/mimir/api/v1/alerts', { alertmanager_config: config }, tenant);

/** Fires an alert, and returns for each integration whether its notification was restricted. */
async function restrictions(alertmanager: TestAlertmanager, tenant: string): Promise<readonly boolean[]> {
  const labels = { alertname: `Down${alertmanager.only.requests.length}` };
  const before = alertmanager.only.requests.length;
  await alertmanager.request(
    'POST',
    '/api/v2/alerts',
    [{ labels, endsAt: alertmanager.time(60 * MINUTE) }],
    tenant,
  );
  await alertmanager.run(6 * MINUTE);
  const found: boolean[] = [];
  for (const { request } of alertmanager.only.requests.slice(before))
    if (request.tenant === tenant) found[request.receiver?.index ?? 0] = request.isRestricted === true;
  return found;
}

describe('what a tenant writes through the API', () => {
  it('is restricted, unless the tenant is the default one or is trusted', async () => {
    const alertmanager = await started({ trustedTenants: ['ops'] });
    for (const tenant of ['', 'ops']) {
      expect((await upload(alertmanager, tenant, configOf(hooks(PRIVATE)))).status).toBe(201);
      expect(await restrictions(alertmanager, tenant)).toEqual([false]);
    }
    expect((await upload(alertmanager, 'web', configOf(hooks(PUBLIC)))).status).toBe(201);
    expect(await restrictions(alertmanager, 'web')).toEqual([true]);
    await alertmanager.request('POST', '/api/v2/tocsin/receivers/test', { receiver: 'a' }, 'web');
    expect(alertmanager.only.requests.at(-1)?.request).toMatchObject({
      notice: expect.stringContaining('test') as string,
      isRestricted: true,
    });
    expect(await restrictions(await started(), 'ops')).toEqual([true]);
  });

  it("leaves the receivers of the operator's file as they are, wherever they are moved", async () => {
    const alertmanager = await started();
    expect(await restrictions(alertmanager, 'shop')).toEqual([false]);
    expect((await upload(alertmanager, 'shop', configOf(hooks(PUBLIC, OF_FILE)))).status).toBe(201);
    expect(await restrictions(alertmanager, 'shop')).toEqual([true, false]);
  });

  it('is refused if it needs the network, the files or the credentials of the machine', async () => {
    const alertmanager = await started();
    for (const [config, error] of [
      [configOf(hooks(PRIVATE)), 'receiver "a": webhook_configs[0]: url: the firewall blocks vault.internal'],
      [
        configOf(hooks(`${PUBLIC}, http_config: {proxy_url: "http://a:b@proxy.internal"}`)),
        'blocks proxy.internal',
      ],
      [
        configOf('email_configs: [{to: a@b.test, from: a@b.test, smarthost: "mx.internal:25"}]'),
        'blocks mx.internal',
      ],
      [
        configOf(hooks(`${PUBLIC}, http_config: {proxy_from_environment: true}`)),
        'the proxy of this machine',
      ],
      [
        configOf('sns_configs: [{topic_arn: a, sigv4: {region: eu-west-1}}]'),
        'the AWS credentials of this machine',
      ],
      [configOf('grpc_configs: [{address: "hook.test:1"}]'), 'gRPC cannot be used'],
      // The file of this tenant uses both, but not for these destinations.
      [configOf(hooks(OF_FILE.replace(PRIVATE, PUBLIC))), 'password_file: files of this machine'],
      [configOf(hooks('url: "http://hook.test/${USER}"')), 'environment variables of this machine'],
      [configOf(hooks(`${PUBLIC}, timeout: "\${USER}"`)), 'not a valid duration'],
      [configOf(MAIL), 'the mail server of this machine cannot be used'],
      [`global: {smtp_hello: "\${USER}"}\n${configOf(hooks(PUBLIC))}`, 'global: smtp_hello: "${USER}"'],
    ] as const) {
      const { body, status } = await upload(alertmanager, 'shop', config);
      expect([status, body]).toEqual([400, expect.stringContaining(error)]);
      expect(body).not.toContain('s3cret');
    }
    const point = { name: 'b', type: 'webhook', settings: { url: 'http://vault.internal/' } };
    const answer = await alertmanager.request('POST', '/api/v1/provisioning/contact-points', point, 'shop');
    expect([answer.status, JSON.stringify(answer.body)]).toEqual([
      400,
      expect.stringContaining('--tenants.trusted'),
    ]);
  });

  it.each(['tracing', 'templates', 'event_recorder'])(
    'is also checked if the section %s, which is not read, is invalid',
    async (section) => {
      const stealing = hooks(`${PUBLIC}, http_config: {authorization: {credentials_file: /password}}`);
      const { body, status } = await upload(await started(), 'shop', `${section}: 1\n${configOf(stealing)}`);
      expect([status, body]).toEqual([400, expect.stringContaining('files of this machine')]);
    },
  );

  it("may send mail through its own server, or through the operator's if that is allowed", async () => {
    const own = `global: {smtp_smarthost: "mx.test:25", smtp_from: a@b.test}\n${configOf(MAIL)}`;
    expect((await upload(await started(), 'web', own)).status).toBe(201);
    expect((await upload(await started({ isSmtpForTenants: true }), 'web', configOf(MAIL))).status).toBe(201);
  });

  it('hides the logins in its addresses from viewers', async () => {
    const alertmanager = await started();
    const config = `global: {pagerduty_url: "https://ann:hunter2@pd.test/"}\n${configOf(
      'pagerduty_configs: [{routing_key: a}]',
      'opsgenie_configs: [{api_key: a, api_url: "https://hunter2@og.test/"}]',
      hooks(
        `${PUBLIC}, http_config: {oauth2: {client_id: a, client_secret: b, token_url: "https://a:hunter2@id.test/"}}`,
      ),
      'webex_configs: [{room_id: a, http_config: {bearer_token: a, proxy_url: "http://hunter2@proxy.test"}}]',
    )}`;
    expect((await upload(alertmanager, 'web', config)).status).toBe(201);
    const status = JSON.stringify(
      (await alertmanager.request('GET', '/api/v2/status', undefined, 'web')).body,
    );
    expect(status).not.toContain('hunter2');
    expect(status).toContain('https://ann:xxxxx@pd.test/');
  });

  it('is restricted in a test, too', async () => {
    const alertmanager = await started();
    const test = (url: string) =>
      alertmanager.request(
        'POST',
        '/api/v2/tocsin/receivers/test',
        { receivers: [{ name: 'new', webhook_configs: [{ url }] }] },
        'shop',
      );
    expect([(await test('http://vault.internal/')).status, (await test('http://hook.test/')).status]).toEqual(
      [400, 200],
    );
    expect(alertmanager.only.requests.map(({ request }) => request.isRestricted)).toEqual([true]);
  });
});
