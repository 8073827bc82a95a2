/** Signs in at a real OpenID provider, with the requests that a browser would make. It starts no process. */
import { readFileSync } from 'node:fs';
import { AppError, type AuditRecord } from '@tocsin/kernel';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { newSecret } from '../../../libs/shared/transport/src/secret/cluster-secret.ts';
import {
  CLIENT_SECRET,
  startOpenIdServer,
  type Dialect,
  type OpenIdServer,
} from '../support/openid-server.ts';
import { HOST, logIn, pairOf, sessionOf } from '../../../libs/shared/transport/src/testing/sessions.ts';
import {
  EXTERNAL_URL,
  startSecuredServer,
  type SecuredServer,
  type Surroundings,
} from '../../../libs/shared/transport/src/testing/secured-server.ts';

let provider: OpenIdServer;
beforeAll(async () => void (provider = await startOpenIdServer(EXTERNAL_URL)));
afterAll(() => provider.stop());

const BOSS = { email: 'boss@example.org', email_verified: true };
const ANN = '200 oidc ann@example.org {team="db"}';

async function start(
  more: Record<string, string> = {},
  { issuer } = provider,
  settings = '',
  surroundings: Surroundings = {},
): Promise<SecuredServer> {
  const security = `oidc: {issuer: '${issuer}', client_id: tocsin, client_secret_file: client, ${settings}}
grants: [{groups: [db], role: viewer, matchers: [team=db]}, {users: [boss@example.org], role: admin}]`;
  const server = await startSecuredServer({ security, client: `${CLIENT_SECRET}\n`, ...more }, surroundings);
  onTestFinished(() => server.stop());
  return server;
}

it('finishes a sign-in on another replica, with a session that is valid on all of them for 8 hours', async () => {
  const [first, second] = [await start(), await start()];
  const { cookie, path } = await logIn(first, 'ann+db', 'problems/a?q=b');
  const { headers } = await second.send(path, { cookie });
  expect(headers['location']).toBe(`${EXTERNAL_URL}/problems/a?q=b`);
  expect(headers['set-cookie']).toMatch(/; Max-Age=28800; Secure; HttpOnly; SameSite=Lax$/);
  expect(second.audited()).toMatchObject([{ action: 'sign-in', caller: 'ann@example.org', result: 'done' }]);
  const session = { cookie: pairOf(headers['set-cookie']) };
  expect(await first.ask(session)).toBe(ANN);
  first.skip(8 * 3_600_000);
  expect(await first.ask(session)).toMatch(/^401/);
});

it('keeps sessions while the cluster secret is replaced, and ends them with the old secret', async () => {
  const [old, next] = [newSecret(), newSecret()];
  const session = await sessionOf(await start({ secret: old }));
  expect(await (await start({ secret: next + old })).ask(session)).toBe(ANN);
  expect(await (await start({ secret: next })).ask(session)).toMatch(/^401/);
});

const SOON = { timeout: 20_000, interval: 200 };
const signOut = (server: SecuredServer, session: { cookie: string }): Promise<unknown> =>
  server.send('/auth/sign-out', session, '');

it('refuses a copy of the cookie after signing out, however it is spelt, and ends its event streams', async () => {
  const server = await start();
  const [laptop, phone] = [await sessionOf(server), await sessionOf(server)];
  const stream = await server.send('/watch', laptop);
  await signOut(server, laptop);
  for (const end of ['', '=', '.x'])
    expect(await server.ask({ cookie: laptop.cookie + end })).toMatch(/^401/);
  await expect(stream.body.text()).rejects.toThrow('closed');
  expect(await server.ask(phone)).toBe(ANN);
  expect(JSON.stringify(server.audited())).not.toContain(laptop.cookie.split('.')[1]);
});

it('ends a session on all services with the same database, and keeps the others while that is unreachable', async () => {
  const records: AuditRecord[] = [];
  let isReachable = true;
  const store: NonNullable<Surroundings['store']> = {
    append: (_, batch) => Promise.resolve(void records.push(...batch)),
    async *search() {
      if (!isReachable) throw new AppError('unavailable', 'no database');
      yield* records;
    },
    trim: () => Promise.resolve(),
  };
  const replica = (): Promise<SecuredServer> => start({}, provider, '', { store });
  const [first, second] = [await replica(), await replica()];
  const [ended, kept] = [await sessionOf(first), await sessionOf(first)];
  expect(await second.ask(ended)).toBe(ANN);
  await signOut(first, ended);
  second.skip(2_000);
  for (const server of [second, await replica()])
    await expect.poll(() => server.ask(ended), SOON).toMatch(/^401/);
  isReachable = false;
  second.skip(2_000);
  expect(await second.ask(kept)).toBe(ANN);
  expect(await second.ask(ended)).toMatch(/^401/);
});

it('ends a session on all backends and other gateways without a database', async () => {
  const files = { secret: newSecret() };
  const backend = await start(files);
  const gateway = async (): Promise<SecuredServer> => {
    const server: SecuredServer = await start(files, provider, '', {
      async askBackends(request, onAnswer) {
        const signed = server.access.sign(request, { ...request, processIds: [backend.access.processId] });
        const answer = await backend.send(
          request.path,
          { 'tocsin-identity': signed },
          Buffer.from(request.body).toString(),
        );
        onAnswer({ status: answer.statusCode, headers: {}, body: await answer.body.text() });
      },
    });
    return server;
  };
  const [first, second] = [await gateway(), await gateway()];
  const session = await sessionOf(first);
  await signOut(first, session);
  for (const server of [backend, second]) await expect.poll(() => server.ask(session), SOON).toMatch(/^401/);
  const admin = { authorization: `Bearer ${await provider.token(BOSS)}` };
  expect((await backend.send('/auth/ended-sessions', admin, '[]')).statusCode).toBe(403);
});

it('refuses a changed session, and the cookie of an attempt as a session', async () => {
  const server = await start();
  const forged = (await sessionOf(server)).cookie.replace(/(?<==)[^.]+/, (payload) =>
    Buffer.from(Buffer.from(payload, 'base64url').toString().replace('ann@', 'boss@')).toString('base64url'),
  );
  const attempt = (await logIn(server, 'ann+db')).cookie.replace('sign_in', 'session');
  for (const cookie of [forged, attempt, 'tocsin_session=.'])
    expect(await server.ask({ cookie })).toMatch(/^401/);
});

it('accepts a code only once and only from the browser that asked, and never leads to another site', async () => {
  const server = await start();
  const { cookie, path } = await logIn(server, 'ann+db', '//evil.example');
  const target = async (given: string): Promise<string> =>
    String((await server.send(path, { cookie: given })).headers['location']);
  expect(await target('')).toBe('../?sign-in-error=expired');
  expect(await target((await logIn(server, 'bob+db')).cookie)).toBe('../?sign-in-error=expired');
  expect(new URL(await target(cookie)).origin).toBe(EXTERNAL_URL);
  expect(await target(cookie)).toBe('../?sign-in-error=refused');
  expect(server.audited().at(-1)?.['reason']).toMatch(/^invalid_grant/);
});

it('signs in somebody who is in hundreds of groups', async () => {
  const server = await start();
  const session = await sessionOf(server, 'joiner+db');
  expect(session.cookie.length).toBeLessThan(4_000);
  expect(await server.ask(session)).toMatch(/^200/);
});

it('accepts tokens of the provider only if they are current and meant for Tocsin', async () => {
  const server = await start();
  const ask = async (claims: object): Promise<string> =>
    server.ask({ authorization: `Bearer ${await provider.token(claims)}` });
  expect(await ask({ groups: ['db'] })).toBe('200 oidc robot {team="db"}');
  expect(await ask(BOSS)).toBe('200 oidc boss@example.org');
  for (const mark of [false, 'false', null, undefined])
    expect(await ask({ ...BOSS, email_verified: mark })).toMatch(/^403 robot/);
  for (const wrong of [{ aud: 'wiki' }, { iss: 'https://other.example' }, { exp: 1 }, { exp: undefined }])
    expect(await ask(wrong)).toMatch(/^401 invalid token/);
  const [, payload = ''] = (await provider.token({ groups: ['db'] })).split('.');
  const unsigned = `${Buffer.from('{"alg":"none"}').toString('base64url')}.${payload}.`;
  expect(await server.ask({ authorization: `Bearer ${unsigned}` })).toMatch(/^401/);
});

it('starts and keeps people signed in while the provider is unreachable', async () => {
  const failing = await startOpenIdServer(EXTERNAL_URL);
  const session = await sessionOf(await start({}, failing));
  failing.stop();
  const server = await start({}, failing);
  expect(await server.ask(session)).toBe(ANN);
  expect((await server.send('/auth/sign-in', HOST)).headers['location']).toBe(
    '../?sign-in-error=unreachable',
  );
  expect(await server.ask({ authorization: `Bearer ${await failing.token({})}` })).toMatch(/^503/);
});

/** Signs in as the subject `u1`, and returns what the server then says about the caller. */
async function signInAt(dialect: Dialect, settings = ''): Promise<{ answer: string; server: SecuredServer }> {
  const other = await startOpenIdServer(EXTERNAL_URL, dialect);
  onTestFinished(() => other.stop());
  const server = await start({}, other, settings);
  return { answer: await server.ask(await sessionOf(server, 'u1')), server };
}

const email = 'ann@example.org';
const verified = { email, email_verified: true };
const PROVIDERS: Readonly<Record<string, Dialect>> = {
  Authelia: { onlyAuth: 'basic', claims: { userInfo: { ...verified, groups: ['db'] } } },
  Keycloak: {
    claims: { idToken: verified, userInfo: verified, accessToken: { realm_access: { roles: ['db'] } } },
  },
  'Microsoft Entra ID': {
    onlyAuth: 'post',
    claims: { idToken: { email: 'other@example.org', preferred_username: email, roles: ['db'] } },
  },
  Okta: { onlyAuth: 'basic', claims: { idToken: { email, groups: ['db'] }, userInfo: verified } },
  Google: { claims: { idToken: BOSS, userInfo: BOSS } },
};

it.each(Object.entries(PROVIDERS))('signs in at %s with the documented settings', async (name, dialect) => {
  const page = readFileSync(new URL('../../../docs/guides/access.md', import.meta.url), 'utf8');
  const cells = page
    .split('\n')
    .find((line) => line.startsWith(`| ${name} `))
    ?.split('|');
  expect(cells).toBeDefined();
  const settings = [...(cells?.[3] ?? '').matchAll(/`(.+?)`/g)].map(([, each]) => each).join(', ');
  expect((await signInAt(dialect, settings)).answer).toBe(
    name === 'Google' ? '200 oidc boss@example.org' : ANN,
  );
});

it('gives the grants of an address without email_verified only with a setting, and logs why', async () => {
  const dialect = { claims: { idToken: { email: BOSS.email } } };
  const { answer, server } = await signInAt(dialect);
  expect(answer).toMatch(/^403 u1/);
  expect(JSON.stringify(server.logger.lines)).toContain('oidc.require_email_verified');
  expect((await signInAt(dialect, 'require_email_verified: false')).answer).toBe('200 oidc boss@example.org');
});

it('does not take the verification of one address for another', async () => {
  const claims = { idToken: { email: BOSS.email }, userInfo: verified };
  expect((await signInAt({ claims })).answer).toMatch(/^403 u1/);
});

it('matches addresses in any case, but not letters that only look alike, or other names', async () => {
  const security = `oidc: {issuer: '${provider.issuer}', client_id: tocsin, client_secret_file: client}
grants: [{users: [kim@Example.org, abc], role: admin}]`;
  const server = await start({ security });
  const ask = async (claims: object): Promise<string> =>
    server.ask({ authorization: `Bearer ${await provider.token({ email_verified: true, ...claims })}` });
  expect(await ask({ email: 'Kim@example.ORG' })).toMatch(/^200/);
  expect(await ask({ email: '\u212Aim@example.org' })).toMatch(/^403/);
  expect(await ask({ sub: 'abc' })).toMatch(/^200/);
  expect(await ask({ sub: 'aBc' })).toMatch(/^403/);
});

it.each([
  ['realm_access.roles', { realm_access: { roles: ['db'] } }],
  ['resource_access.my.app.roles', { resource_access: { my: {}, 'my.app': { roles: ['db'] } } }],
  ['https://example.org/roles', { 'https://example.org/roles': 'db' }],
])('finds groups in the claim %s', async (path, claims) => {
  const server = await start({}, provider, `groups_claim: '${path}'`);
  expect(await server.ask({ authorization: `Bearer ${await provider.token(claims)}` })).toBe(
    '200 oidc robot {team="db"}',
  );
});

it('names the error if the provider refuses the secret with both methods', async () => {
  const server = await start({ client: 'wrong' });
  const { cookie, path } = await logIn(server, 'ann+db');
  expect((await server.send(path, { cookie })).headers['location']).toBe('../?sign-in-error=refused');
  expect(server.audited().at(-1)?.['reason']).toMatch(/^invalid_client/);
});
