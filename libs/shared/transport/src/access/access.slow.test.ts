import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { adminApiRefusal, unnamed, type Identity } from '@tocsin/kernel';
import { annWith, grantOf } from '@tocsin/kernel/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { newSecret, readSecrets } from '../secret/cluster-secret.ts';
import { EXTERNAL_URL, startSecuredServer, type SecuredServer } from '../testing/secured-server.ts';
import type { Arrival } from './access.ts';
import { IDENTITY_HEADER, signCaller, verifyCaller, type Call } from './forwarded-identity.ts';
import { Signer } from './signed-value.ts';
import { hashOfToken } from './tokens.ts';

const SOON = { timeout: 20_000, interval: 200 };
const TOKEN = { authorization: 'Bearer tocsin_right' };
const WITH_TOKEN = {
  security: 'tokens: [{name: bot, hash_file: hash, role: viewer}]\n',
  hash: hashOfToken('tocsin_right'),
};
const proxyFrom = (
  network: string,
): string => `proxy: {user_header: X-User, groups_header: X-Groups, from: [${network}]}
grants: [{groups: [db], role: viewer, matchers: [team=db]}, {users: [ann], role: viewer, matchers: [team=web]}]`;
const ANN = { 'x-user': 'ann', 'x-groups': 'other, db' };
const arrival: Arrival = {
  method: 'GET',
  path: '/',
  query: [],
  headers: {},
  address: '::1',
  identity: unnamed('loopback'),
  lacksPassword: true,
};

const start: typeof startSecuredServer = async (files) => {
  const server = await startSecuredServer(files);
  onTestFinished(() => server.stop());
  return server;
};

describe('a server with a security file', () => {
  it('requires a login even on loopback, except for health checks', async () => {
    const server = await start(WITH_TOKEN);
    expect(await server.ask()).toMatch(/^401 sign in/);
    expect(await server.ask({}, 'x'.repeat(100_000))).toMatch(/^401 sign in/);
    expect(await server.ask(TOKEN)).toBe('200 token bot');
    expect((await server.send('/-/healthy', { host: 'any.example' })).statusCode).toBe(200);
  });

  it('accepts a token as the password of any user, as cortextool --key sends it', async () => {
    const server = await start(WITH_TOKEN);
    const basic = (password: string) => ({ authorization: `Basic ${btoa(`anonymous:${password}`)}` });
    expect(await server.ask(basic('tocsin_right'))).toBe('200 token bot');
    expect(await server.ask(basic('tocsin_wrong'))).toMatch(/^401/);
    // `--web.config.file` has users, and this is none of them.
    expect(await server.access.admit({ ...arrival, headers: basic('tocsin_right') })).toMatchObject({
      identity: { name: 'bot' },
    });
  });

  it('refuses a wrong token although anonymous callers are allowed, and does not log it', async () => {
    const server = await start({ security: 'anonymous: viewer' });
    expect(await server.ask()).toBe('200 anonymous');
    expect(await server.ask(TOKEN)).toBe('401 the token is unknown or was revoked');
    expect(server.audited()).toMatchObject([
      { action: 'authenticate', result: 'refused', address: '127.0.0.1' },
    ]);
    expect(JSON.stringify(server.logger.lines)).not.toContain('tocsin_right');
  });

  it('keeps the last valid file, and applies the next valid one', async () => {
    const server = await start(WITH_TOKEN);
    server.write({ security: 'tokens: [' });
    await expect
      .poll(() => server.ask(TOKEN).then(() => server.logger.lines.at(-1)?.level), SOON)
      .toBe('error');
    expect(await server.ask(TOKEN)).toBe('200 token bot');
    server.write({ security: WITH_TOKEN.security.replace('viewer', 'sender') });
    await expect
      .poll(() => server.ask(TOKEN), SOON)
      .toMatch(/^403 bot may not do this; it needs the role viewer/);
  });

  it('revokes a token whose hash file is deleted, and ends its event streams', async () => {
    const server = await start(WITH_TOKEN);
    const stream = await server.send('/watch', TOKEN);
    rmSync(join(server.dir, 'hash'));
    await expect(stream.body.text()).rejects.toThrow('closed');
    expect(await server.ask(TOKEN)).toMatch(/^401/);
  });

  it('believes identity headers only from the addresses of the proxy', async () => {
    const [near, far] = [
      await start({ security: proxyFrom('127.0.0.1/32') }),
      await start({ security: proxyFrom('10.0.0.5/32') }),
    ];
    expect(await near.ask(ANN)).toBe('200 proxy ann {team="db"} or {team="web"}');
    expect(await far.ask({ ...ANN, 'x-forwarded-for': '10.0.0.5' })).toMatch(/^401/);
    expect(await near.ask({ 'x-user': 'bob', 'x-forwarded-for': '1.1.1.1, 10.1.2.3' })).toMatch(
      /^403 bob has no role/,
    );
    expect(near.audited()).toMatchObject([{ caller: 'bob', address: '10.1.2.3' }]);
  });

  it('refuses an unknown Host, unless the caller has a token', async () => {
    const server = await start({
      ...WITH_TOKEN,
      security: `${WITH_TOKEN.security}anonymous: viewer\nhosts: ['*.svc']`,
    });
    for (const host of ['alerts.example.org', 'am-0.tocsin.svc:9093', 'alertmanager:9093'])
      expect(await server.ask({ host })).toBe('200 anonymous');
    expect(await server.ask({ host: 'evil.example', authorization: 'Basic eDp5' })).toMatch(
      /^403 Host: "evil.example" is unknown/,
    );
    expect(await server.ask({ host: 'evil.example', ...TOKEN })).toBe('200 token bot');
  });

  it('refuses changes that a page of another origin asks for', async () => {
    const server = await start({ security: proxyFrom('127.0.0.1/32') });
    for (const from of [
      { origin: 'https://evil.example' },
      { origin: 'null' },
      { 'sec-fetch-site': 'same-site' },
    ])
      expect(await server.ask({ ...ANN, ...from }, '{}')).toMatch(/^403 web pages of other sites/);
    expect(await server.ask({ ...ANN, origin: EXTERNAL_URL }, '{}')).toMatch(/^200/);
  });

  it('slows down repeated failures, without holding up a valid token from the same address', async () => {
    const server = await start(WITH_TOKEN);
    for (let count = 0; count < 5; count++) await server.ask();
    const slowed = [server.ask(), server.ask(), server.ask({ authorization: 'Bearer x' })];
    await expect
      .poll(() => server.access.trail.isRefusedOften({ address: '127.0.0.1', headers: {} }), SOON)
      .toBe(true);
    expect(await server.ask(TOKEN)).toBe('200 token bot');
    for (const answer of await Promise.all(slowed)) expect(answer).toMatch(/^401/);
    expect(server.audited()).toHaveLength(5);
  });

  it('treats users of --web.config.file as admins, and accepts tokens beside them', async () => {
    const { access } = await start(WITH_TOKEN);
    expect(await access.admit(arrival)).toMatchObject({ refusal: 'password' });
    expect(await access.admit({ ...arrival, headers: TOKEN })).toMatchObject({ identity: { name: 'bot' } });
    const identity: Identity = { name: 'root', method: 'password', groups: [] };
    expect(await access.admit({ ...arrival, identity, lacksPassword: false })).toMatchObject({
      identity: { grants: [{ role: 'admin', tenants: 'all' }] },
    });
  });
});

describe('the identity that the gateway passes on', () => {
  const [secret, next] = [newSecret(), newSecret()];
  const ann = annWith(grantOf('viewer', { team: 'db' }));
  const signed = (
    proxy: SecuredServer,
    identity: Identity,
    call: Partial<Call> = {},
    backend = proxy,
  ): Record<string, string> => ({
    [IDENTITY_HEADER]: proxy.access.sign(
      { identity, address: '10.9.9.9' },
      { ...arrival, body: new Uint8Array(), processIds: [backend.access.processId], ...call },
    ),
  });

  it('keeps its limits at a backend without a security file, also while the secret is replaced', async () => {
    const [proxy, backend] = [await start({ secret }), await start({ secret: next + secret })];
    expect(await backend.ask(signed(proxy, ann, {}, backend))).toBe('200 oidc ann {team="db"}');
  });

  it('gets its roles from the security file of the backend, if there is one', async () => {
    const server = await start({ secret, security: proxyFrom('127.0.0.1/32') });
    expect(await server.ask(signed(server, annWith(grantOf('admin'))))).toBe('200 oidc ann {team="web"}');
    // The gateway connects from a trusted address here, but its client does not.
    expect(await server.ask({ ...signed(server, unnamed('anonymous')), ...ANN })).toMatch(/^401/);
    expect(await server.ask({ [IDENTITY_HEADER]: 'anonymous', ...ANN })).toMatch(/^401/);
  });

  it('is refused with another secret, for another request, and after 5 minutes', async () => {
    const [server, other] = [await start({ secret }), await start({ secret: next })];
    const header = signed(server, ann);
    expect(await other.ask(header)).toMatch(/^401 .*--cluster.secret-file/);
    expect(await server.ask(header, '{}')).toMatch(/^401/);
    expect(await server.ask(signed(server, ann, { path: '/other' }))).toMatch(/^401/);
    server.skip(5 * 60_000);
    expect(await server.ask(header)).toMatch(/^401/);
  });

  it('is refused with another body, query or tenant, and by another cluster with the same secret', async () => {
    const [server, other] = [await start({ secret }), await start({ secret })];
    const tenant = { 'x-scope-orgid': 'shop' };
    const call = { method: 'POST', query: [['a', 'b c']], headers: tenant, body: Buffer.from('{}') } as const;
    const header = (): Record<string, string> => signed(server, ann, call);
    const statusOf = async (
      target: string,
      headers: object,
      body: string,
      backend = server,
    ): Promise<number> => (await backend.send(target, { ...header(), ...headers }, body)).statusCode;
    expect(await statusOf('/?a=b%20c', tenant, '{}')).toBe(200);
    for (const body of ['[]', '']) expect(await statusOf('/?a=b%20c', tenant, body)).toBe(401);
    for (const target of ['/', '/?a=b%20c&tenant=bank'])
      expect(await statusOf(target, tenant, '{}')).toBe(401);
    for (const headers of [{}, { 'x-scope-orgid': 'bank' }])
      expect(await statusOf('/?a=b%20c', headers, '{}')).toBe(401);
    expect(server.audited()[0]).toMatchObject({ action: 'authenticate', result: 'refused', caller: '' });
    expect(await statusOf('/?a=b%20c', tenant, '{}', other)).toBe(421);
    for (const { headers } of [
      await other.send('/?a=b%20c', { ...header(), ...tenant }, '{}'),
      await other.send('/-/ready', { 'tocsin-report': '0' }),
    ])
      expect(headers['tocsin-process']).toBe(other.access.processId);
  });

  it('is accepted only once, and the gateway is asked to sign the request again', async () => {
    const server = await start({ secret });
    const header = signed(server, ann);
    const answers = await Promise.all([server.ask(header), server.ask(header)]);
    expect(answers.map((answer) => answer.slice(0, 3)).toSorted()).toEqual(['200', '421']);
    expect(await server.ask(signed(server, ann))).toMatch(/^200/);
  });

  it('refuses a signature that is not bound to one request', async () => {
    const server = await start({ secret });
    const caller = { address: '10.9.9.9', identity: annWith(grantOf('viewer')) };
    const unbound = new Signer(readSecrets(secret)).sign('forward GET /', caller, Date.now() + 300_000);
    expect(await server.ask({ [IDENTITY_HEADER]: `signed ${unbound}` })).toMatch(/^401 /);
  });

  it('stays valid for an event stream that lasts longer than its signature', async () => {
    const server = await start({ secret });
    const admission = await server.access.admit({ ...arrival, headers: signed(server, ann) });
    server.skip(3_600_000);
    expect('identity' in admission && (await admission.isStillValid?.())).toBe(true);
  });

  it('does not let an admin invent audit records', async () => {
    const server = await start({ secret });
    const call = { method: 'POST', path: '/auth/audit' };
    const admin = annWith(grantOf('admin'));
    const body = signed(server, admin, call)[IDENTITY_HEADER]?.slice('signed '.length) ?? '';
    const header = signed(server, admin, { ...call, body: Buffer.from(body) });
    expect((await server.send(call.path, header, body)).statusCode).toBe(403);
  });

  it('says that the secret is missing if a local caller of the gateway may not use an admin API', () => {
    const signerOf = (key: string): Signer => new Signer([Buffer.from(key)]);
    const call = { ...arrival, body: new Uint8Array(), processIds: [] };
    const refusal = (method: Identity['method'], proxy?: Signer, backend?: Signer): string | undefined => {
      const header = signCaller(proxy, { address: '127.0.0.1', identity: unnamed(method) }, call, 0);
      const { identity } = verifyCaller(backend, header, call, 0);
      const policy = { isEnabled: false, flag: '--open', externalUrl: '' };
      return adminApiRefusal({ method: 'POST', headers: {}, identity }, policy);
    };
    const [one, other] = [signerOf(secret), signerOf(next)];
    for (const [proxy, backend] of [[], [one], [undefined, one], [one, other]])
      expect(refusal('loopback', proxy, backend)).toMatch(/gateway.*--cluster\.secret-file.*--open/);
    expect(refusal('loopback', one, one)).toBeUndefined();
    expect(refusal('anonymous', one, one)).toContain('listens on a network address');
  });

  it('never turns an anonymous caller into a local one, with or without a secret', async () => {
    const servers = [await start({ secret }), await start({})];
    for (const backend of servers) {
      expect(await backend.ask()).toBe('200 loopback');
      for (const proxy of servers)
        expect(await backend.ask(signed(proxy, unnamed('anonymous'), {}, backend))).toBe('200 anonymous');
    }
  });
});
