import { setImmediate as turn } from 'node:timers/promises';
import { BODY_BYTES, unnamed, type Identity } from '@tocsin/kernel';
import { annWith, grantOf } from '@tocsin/kernel/testing';
import { expect, it } from 'vitest';
import { textOf } from './answers.ts';
import { ownRoutes } from './own-routes.ts';
import { TestGateway } from './testing/test-gateway.ts';

const nobody: Identity = { ...unnamed('anonymous'), grants: [], canSignIn: true };

it('refuses its own routes without a login and to senders, and offers them to limited viewers', async () => {
  const front = new TestGateway(turn);
  await front.start(['http://a:1'], ['http://s:1']);
  for (const { path, right, scope } of ownRoutes) {
    const askAs = (identity: Identity): Promise<unknown> => front.request('GET', path, { identity });
    await expect(askAs(nobody), path).rejects.toMatchObject({ code: 'unauthenticated' });
    if (right === 'any') continue;
    await expect(askAs(annWith(grantOf('sender'))), path).rejects.toMatchObject({ code: 'permission' });
    expect(scope, path).toBeDefined();
  }
});

it('lets no page of another site read its own routes, although the backends allow that on some of theirs', async () => {
  const front = new TestGateway(turn);
  for (const name of ['a', 's'])
    front.server(name).answer = ({ headers }) => ({
      status: 400,
      headers: 'origin' in headers ? { 'Access-Control-Allow-Origin': '*' } : {},
      body: '',
    });
  await front.start(['http://a:1'], ['http://s:1']);
  const headersOf = async (target: string): Promise<object> =>
    (await front.request('GET', target, { headers: { origin: 'https://evil.example' } })).headers;
  expect(await headersOf('/api/v2/status')).toHaveProperty('Access-Control-Allow-Origin');
  for (const { path } of ownRoutes) {
    const query = path.endsWith('/read') ? '?address=a:1&path=/api/v2/status' : '';
    const target = path.replace(/\{.*\}/, 'a') + query;
    expect(await headersOf(target), path).not.toHaveProperty('Access-Control-Allow-Origin');
  }
});

it('refuses alerts itself if the caller may not send them, and allows bodies by role', async () => {
  const front = new TestGateway(turn);
  await front.start(['http://a:1']);
  const viewer = annWith(grantOf('viewer'));
  expect((await front.request('POST', '/api/v2/alerts', { identity: viewer })).status).toBe(403);
  expect((await front.request('POST', '/api/v2/alerts', { identity: nobody })).status).toBe(401);
  const routeOf = (path: string, identity: Identity): unknown =>
    front.service.routeOf({ method: 'POST', path, identity, query: [], headers: {}, body: new Uint8Array() });
  expect(routeOf('/clusters/eu/alertmanager/api/v2/alerts', viewer)).toMatchObject({ right: 'send' });
  expect(routeOf('/api/v2/silences', nobody)).toBeUndefined();
  expect(routeOf('/api/v2/silences', viewer)).toMatchObject({ bodyBytesMax: BODY_BYTES.form });
  expect(routeOf('/api/v1/alerts', annWith(grantOf('editor')))).toMatchObject({
    bodyBytesMax: BODY_BYTES.document,
  });
});

it('offers the sign-in while all alertmanagers are unreachable', async () => {
  const front = new TestGateway(turn);
  front.server('a').state = 'down';
  await front.start(['http://a:1']);
  expect(textOf(await front.request('GET', '/', { identity: nobody }))).toContain('"canSignIn":true');
});
