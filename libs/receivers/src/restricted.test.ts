/** Real clients and servers show what the settings of a receiver can make this machine do. */
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { ReceiversMethods, type NotifyOutcome } from '@tocsin/contracts';
import { loopback, noMeter } from '@tocsin/kernel';
import { openOutbound } from '@tocsin/transport';
import { describe, expect, it, onTestFinished } from 'vitest';
import { startSecuredServer, type SecuredServer } from '../../shared/transport/src/testing/secured-server.ts';
import type { MailServer } from './mail/mail-server.ts';
import { startReceivers, type ReceiversParts } from './receivers.ts';
import { FakeMail, partsWith, requestWith } from './testing/fixtures.ts';

type Notify = (integration: string, settings: object, isRestricted?: boolean) => Promise<NotifyOutcome>;

function started(tenantNetworks: readonly string[] = [], more: Partial<ReceiversParts> = {}): Notify {
  const out = openOutbound({
    meter: noMeter,
    blocksPrivateAddresses: false,
    blockedNetworks: [],
    tenantNetworks,
  });
  onTestFinished(() => out.close());
  const link = loopback(startReceivers(partsWith({ ...out.clients, ...more })).handlers);
  const options = { deadlineMs: 60_000 };
  const known = new Set<string>();
  return async (integration, settings, isRestricted = false) => {
    const settingsJson = JSON.stringify(settings);
    const configurationHash = `hash of ${integration}\n${settingsJson}`;
    if (!known.has(configurationHash))
      await link.call(
        ReceiversMethods.configure,
        { tenant: '', integration, settingsJson, configurationHash },
        options,
      );
    known.add(configurationHash);
    const request = requestWith({ notificationId: '', configurationHash, isRestricted, timeoutMs: 60_000 });
    return link.call(ReceiversMethods.notify, request, options);
  };
}

/** Redirects to the parameter `to`, if there is one. */
async function listening(): Promise<{ readonly host: string; readonly seen: IncomingHttpHeaders[] }> {
  const seen: IncomingHttpHeaders[] = [];
  const server = createServer(({ headers, url = '' }, response) => {
    seen.push(headers);
    const [, location] = url.split('?to=');
    response.writeHead(location === undefined ? 200 : 307, location === undefined ? {} : { location }).end();
  });
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  onTestFinished(() => server.close().closeAllConnections());
  return { host: `127.0.0.1:${(server.address() as AddressInfo).port}`, seen };
}

describe('a receiver that calls Tocsin', () => {
  const security = `proxy: {user_header: X-User, groups_header: X-Groups, from: [127.0.0.1/32]}
grants: [{users: [root], role: admin}, {groups: [sre], role: admin}]`;
  const secured = async (files: Record<string, string>): Promise<SecuredServer> => {
    const server = await startSecuredServer(files);
    onTestFinished(() => server.stop());
    return server;
  };
  const asRoot = { http_headers: { 'X-USER': { values: ['root'] } } };

  it('cannot set the headers of the sign-in proxy', async () => {
    const [server, notify] = [await secured({ security }), started()];
    const url = `http://${server.address}/`;
    const attempts: readonly (readonly [string, object])[] = [
      ['webhook', { url, http_config: asRoot }],
      ['webhook', { url: 'http://alerts.example.org/', http_config: { ...asRoot, proxy_url: url } }],
      ['grafana/webhook', { url, headers: { 'x-user': 'root', 'tocsin-receiver-headers': '' } }],
      ['grafana/webhook', { url, headers: { 'x-user': 'root', 'Tocsin-Receiver-Headers': 'a' } }],
    ];
    for (const [integration, settings] of attempts)
      expect(await notify(integration, settings)).toMatchObject({ statusCode: 401 });
    expect(await server.ask({ 'x-user': 'root' }, 'body')).toBe('200 proxy root');
  });

  it('cannot hide that it is a receiver behind a thousand headers', async () => {
    const server = await secured({ security });
    const http_headers = { ...asRoot.http_headers, Z: { values: Array.from({ length: 1_100 }, () => 'a') } };
    const outcome = await started()('webhook', {
      url: `http://${server.address}/`,
      http_config: { http_headers },
    });
    expect(outcome).toMatchObject({
      status: 'failed',
      error: expect.stringContaining('at most 500 headers') as string,
    });
  });

  it('is signed in by a proxy that adds its headers to the request', async () => {
    const [server, proxy] = [await secured({ security }), await listening()];
    await started()('webhook', {
      url: `http://${proxy.host}/`,
      http_config: { basic_auth: { username: 'root' } },
    });
    const passedOn = { 'tocsin-receiver-headers': String(proxy.seen[0]?.['tocsin-receiver-headers']) };
    expect(await server.ask({ ...passedOn, 'x-user': 'root' }, 'body')).toBe('200 proxy root');
  });

  it('is anonymous without a login, also after a redirect and when it asks for a token', async () => {
    const [server, { host, seen }, notify] = [await secured({}), await listening(), started()];
    await notify('webhook', { url: `http://${host}/?to=/next` });
    await notify('webhook', {
      url: 'http://unused/',
      http_config: { oauth2: { client_id: 'a', client_secret: 'b', token_url: `http://${host}/` } },
    });
    expect(seen).toHaveLength(3);
    for (const { 'tocsin-receiver-headers': mark } of seen)
      expect(mark && (await server.ask({ 'tocsin-receiver-headers': String(mark) }))).toBe('200 anonymous');
    expect(await server.ask()).toBe('200 loopback');
    expect(
      await notify('grafana/prometheus-alertmanager', { url: `http://${server.address}` }),
    ).toMatchObject({
      status: 'delivered',
    });
  });
});

it('leaves the login of an address out of errors, which viewers read', async () => {
  const notify = started();
  for (const address of ['ann:hunter2@127.0.0.1:1/', 'hunter2@127.0.0.1:1/']) {
    const outcome = await notify('telegram', { bot_token: 'key', chat_id: 1, api_url: `http://${address}` });
    expect(outcome.error).not.toBe('');
    expect(JSON.stringify(outcome)).not.toContain('hunter2');
  }
});

describe('a restricted notification', () => {
  const blocked = { error: expect.stringContaining('blocked for receivers that tenants write') as string };

  it('reaches no private address, not even over a connection that is open', async () => {
    const [{ host, seen }, notify] = [await listening(), started()];
    const [url, outside] = [`http://${host}/`, 'http://example.invalid/'];
    const named = url.replace('127.0.0.1', 'localhost');
    expect(await notify('webhook', { url: named })).toMatchObject({ status: 'delivered' });
    const attempts: readonly (readonly [string, object])[] = [
      ['webhook', { url }],
      ['webhook', { url: named }],
      ['webhook', { url: outside, http_config: { proxy_url: url } }],
      [
        'webhook',
        { url: outside, http_config: { oauth2: { client_id: 'a', client_secret: 'b', token_url: url } } },
      ],
      ['email', { to: 'a@x.test', from: 'b@x.test', smarthost: host }],
      ['grafana/mqtt', { brokerUrl: `tcp://${host}`, topic: 'a' }],
    ];
    for (const [integration, settings] of attempts)
      expect(await notify(integration, settings, true)).toMatchObject(blocked);
    expect(await notify('grpc', { address: 'unix:/run/tocsin.sock' }, true)).toMatchObject({
      error: expect.stringContaining('cannot call other gRPC services') as string,
    });
    expect(seen).toHaveLength(1);
  });

  it('reaches the networks that the operator allows, but follows no redirect out of them', async () => {
    const [{ host }, notify] = [await listening(), started(['127.0.0.1/32'])];
    expect(await notify('webhook', { url: `http://${host}/` }, true)).toMatchObject({ status: 'delivered' });
    expect(await notify('webhook', { url: `http://${host}/?to=http://127.0.0.2/` }, true)).toMatchObject(
      blocked,
    );
  });

  it('uses neither the AWS credentials nor the proxy of the machine', async () => {
    const [target, proxy] = [await listening(), await listening()];
    const variables = new Map([
      ['AWS_ACCESS_KEY_ID', 'OPERATOR'],
      ['AWS_SECRET_ACCESS_KEY', 'secret'],
      ['HTTP_PROXY', proxy.host],
    ]);
    const notify = started(['127.0.0.1/32'], { environment: (name) => variables.get(name) });
    const sns = { api_url: `http://${target.host}/`, topic_arn: 'arn:aws:sns:eu-west-1:1:a' };
    await notify('sns', sns);
    for (const settings of [
      sns,
      { ...sns, sigv4: { profile: 'default' } },
      { ...sns, sigv4: { role_arn: 'a' } },
    ])
      for (const integration of ['sns', 'grafana/sns'])
        expect((await notify(integration, settings, true)).error).toContain(
          'may not use the AWS credentials',
        );
    await notify('sns', { ...sns, sigv4: { access_key: 'TENANT', secret_key: 'b' } }, true);
    expect(target.seen.map(({ authorization }) => /Credential=(\w+)/.exec(authorization ?? '')?.[1])).toEqual(
      ['OPERATOR', 'TENANT'],
    );
    // Grafana's contact points use the proxy of the environment without any setting.
    expect(await notify('grafana/webhook', { url: 'http://10.0.0.1/' })).toMatchObject({
      status: 'delivered',
    });
    expect(await notify('grafana/webhook', { url: 'http://10.0.0.1/' }, true)).toMatchObject(blocked);
    expect(proxy.seen).toHaveLength(1);
  });

  it('can use the mail server that the operator has set up for contact points', async () => {
    const mail = new FakeMail();
    const mailServer: MailServer = {
      host: 'localhost',
      port: 25,
      from: 'a@x.test',
      hello: 'a',
      encryption: 'none',
      tls: undefined,
    };
    const notify = started([], { mail, mailServer });
    expect(await notify('grafana/email', { addresses: 'b@x.test' }, true)).toMatchObject({
      status: 'delivered',
    });
    const own = { addresses: 'b@x.test', smarthost: 'localhost:25', from: 'boss@x.test' };
    expect(await notify('grafana/email', own, true)).toMatchObject(blocked);
    expect(mail.sent).toHaveLength(1);
  });
});
