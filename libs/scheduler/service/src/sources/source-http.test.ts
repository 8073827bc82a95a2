import { describe, expect, it } from 'vitest';
import { FakeHttp, type Sent } from '@tocsin/http-client/testing';
import { readYaml } from '@tocsin/runtime';
import { grafanaQuery, openSource } from '../testing/open-source.ts';
import { NOON } from '../testing/world.ts';

const options = { timeoutMs: 10_000, traceparent: '' };
const EMPTY = { status: 200, body: '{"status":"success","data":{"resultType":"vector","result":[]}}' };

function open(file: string, answer: FakeHttp['answer'] = () => EMPTY, env: Record<string, string> = {}) {
  const http = new FakeHttp();
  http.answer = answer;
  const source = openSource(readYaml(file), { http }, env);
  return { source, sent: http.sent, query: () => source.instant('up == 0', NOON, options) };
}
const ours = (settings: string): string => `datasources: [{name: main, ${settings}}]`;
const grafanas = (settings: string): string => `apiVersion: 1\n${ours(settings)}`;
const authorizations = (sent: readonly Sent[]): readonly unknown[] =>
  sent.map(({ headers }) => headers['Authorization']);

it('logs in with OAuth 2.0, and uses the token for further queries', async () => {
  const oauth2 = "{client_id: 007, client_secret: '${SECRET}', token_url: 'http://idp', scopes: [read]}";
  const { query, sent } = open(
    ours(`type: prometheus, url: 'http://p', oauth2: ${oauth2}`),
    ({ url }) => (url === 'http://idp/' ? { status: 200, body: '{"access_token":"T"}' } : EMPTY),
    { SECRET: 's' },
  );
  await query();
  await query();
  expect(authorizations(sent)).toEqual([`Basic ${btoa('007:s')}`, 'Bearer T', 'Bearer T']);
  expect(sent[0]?.body).toBe('grant_type=client_credentials&scope=read');
});

it.each([
  ["proxy_url: 'http://proxy:1'", 'http://proxy:1'],
  ["proxy_url: 'http://proxy:1', no_proxy: p", undefined],
  ['proxy_from_environment: true', 'http://other:2'],
])('chooses the proxy with %s', async (settings, proxyUrl) => {
  const file = ours(`type: prometheus, url: 'http://p', ${settings}`);
  const { query, sent } = open(file, undefined, { HTTP_PROXY: 'other:2' });
  await query();
  expect(sent[0]?.connection?.proxyUrl).toBe(proxyUrl);
});

it('lets configured headers replace the credentials and the user agent', async () => {
  const { query, sent } = open(
    ours("type: prometheus, url: 'http://me:pw@p', headers: {AUTHORIZATION: own, user-agent: mine}"),
  );
  await query();
  const found = Object.entries(sent[0]?.headers ?? {}).filter(([name]) => /auth|agent/i.test(name));
  expect(found.map(([, value]) => value)).toEqual(['mine', 'own']);
});

it('gives the body of an answer the whole timeout', async () => {
  const { query, sent } = open(ours("type: prometheus, url: 'http://p'"));
  await query();
  expect(sent[0]).toMatchObject({ timeoutMs: 10_000, bodyTimeoutMs: 10_000, truncate: false });
});

it.each([
  ['oauth2: {client_id: a}', 'oauth2.token_url must be configured'],
  ['sigv4: {regoin: a}', 'unknown settings: sigv4.regoin; expected region, '],
  ['sigv4: {access_key: a}', 'sigv4: access_key and secret_key must be configured together'],
  ['sigv4: {}, basic_auth: {username: a}', 'at most one of basic_auth, authorization, oauth2, sigv4'],
  ["proxy_url: 'ftp://a'", 'proxy_url: expected http://host:port'],
])('reports %s when the file is loaded', (settings, message) => {
  expect(() => open(ours(`type: loki, url: 'http://p', ${settings}`))).toThrow(
    new RegExp(`"path":"datasources\\[0\\]","message":"${message}`),
  );
});

describe('redirects', () => {
  const redirected = (type: string, status: number, location: string) =>
    open(ours(`type: ${type}, url: 'http://p', bearer_token: t, headers: {X-Key: k}`), ({ url }) =>
      url.endsWith('/moved') ? EMPTY : { status, headers: { location } },
    );

  it.each([
    ['/moved', 'Bearer t', 'k'],
    ['http://other/moved', undefined, undefined],
  ])('repeats a query at %s, with credentials only for the same host', async (location, token, key) => {
    const { query, sent } = redirected('prometheus', 307, location);
    await query();
    expect(sent[1]).toMatchObject({ method: 'POST', body: sent[0]?.body });
    expect([sent[1]?.headers['Authorization'], sent[1]?.headers['x-key']]).toEqual([token, key]);
  });

  it.each(['/again', 'ftp://p'])(
    'counts a redirect to %s that leads nowhere as an outage',
    async (location) => {
      await expect(redirected('loki', 302, location).query()).rejects.toMatchObject({ code: 'unavailable' });
    },
  );

  it('follows a 302 after a GET', async () => {
    await expect(redirected('loki', 302, '/moved').query()).resolves.toMatchObject({ samples: [] });
  });

  it('does not take the answer to a request that has lost its query for an empty result', async () => {
    await expect(redirected('prometheus', 302, '/moved').query()).rejects.toMatchObject({
      code: 'unavailable',
      message: expect.stringContaining('redirected the POST') as string,
    });
  });
});

describe('signatures for AWS', () => {
  const ENV = { AWS_ACCESS_KEY_ID: 'ENV', AWS_SECRET_ACCESS_KEY: 's', AWS_REGION: 'us-west-2' };
  const keys = 'secureJsonData: {sigV4AccessKey: KEY, sigV4SecretKey: s}';
  const grafana = (type: string, jsonData: string): string =>
    grafanas(
      `type: ${type}, url: 'https://p', basicAuth: true, basicAuthUser: u, jsonData: {${jsonData}}, ${keys}`,
    );
  const SIGNED = 'sigV4Auth: true, sigV4Region: eu-west-1';

  it.each([
    [ours("type: prometheus, url: 'https://p', sigv4: {}"), /=ENV\/\d+\/us-west-2\/aps\//],
    [grafana('prometheus', `${SIGNED}, sigV4AuthType: keys`), /=KEY\/\d+\/eu-west-1\/aps\//],
    [grafana('prometheus', `${SIGNED}, sigV4AuthType: default`), /=ENV\/\d+\/eu-west-1\/aps\//],
    [grafana('grafana-amazonprometheus-datasource', 'sigV4Auth: true'), /=ENV\/\d+\/us-west-2\/aps\//],
    [grafana('prometheus', 'sigV4Auth: false, sigV4Region: eu-west-1'), /^Basic /],
  ])('finds the keys and the region for %s', async (file, expected) => {
    const { query, sent } = open(file, undefined, ENV);
    await query();
    expect(sent[0]?.headers['Authorization']).toMatch(expected);
  });

  it('signs for the service es if the data source is OpenSearch', async () => {
    const { source, sent } = open(grafana('grafana-opensearch-datasource', SIGNED), undefined, ENV);
    await source.size(NOON, options);
    expect(sent[0]?.headers['Authorization']).toContain('/eu-west-1/es/');
  });

  it('writes spaces in a URL as %20, because a plus sign is ambiguous in a signature', async () => {
    const { source, sent } = open(ours("type: loki, url: 'https://p'"));
    await source.query(grafanaQuery({ expr: 'a + b', queryType: 'instant' }), NOON, options);
    expect(sent[0]?.url).toContain('query=a%20%2B%20b&');
  });

  const withRole = (status: number) =>
    open(
      ours("type: prometheus, url: 'https://p', tls: {ca: OWN}, sigv4: {role_arn: r}"),
      ({ url }) => (url.includes('sts.') ? { status, body: '<AccessKeyId>ROLE</AccessKeyId>' } : EMPTY),
      ENV,
    );

  it('assumes a role once, and does not expect the authority of the data source at AWS', async () => {
    const { query, sent } = withRole(200);
    await query();
    await query();
    expect(authorizations(sent).map((text) => /=(\w+)\//.exec(String(text))?.[1])).toEqual([
      'ENV',
      'ROLE',
      'ROLE',
    ]);
    expect(sent.map(({ connection }) => connection?.tls?.caPem)).toEqual([undefined, 'OWN', 'OWN']);
  });

  it('counts a refused role as an outage, so that alerts keep firing', async () => {
    await expect(withRole(403).query()).rejects.toMatchObject({ code: 'unavailable' });
  });

  it('hides a session token that AWS repeats in its error', async () => {
    const { query } = open(
      ours("type: prometheus, url: 'https://p', sigv4: {}"),
      () => ({ status: 403, body: 'x-amz-security-token:SESSION' }),
      { ...ENV, AWS_SESSION_TOKEN: 'SESSION' },
    );
    await expect(query()).rejects.toThrow('x-amz-security-token:<redacted>');
  });
});
