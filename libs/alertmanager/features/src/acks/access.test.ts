import type { HttpResponse, Identity } from '@tocsin/kernel';
import { parseMatcher } from '@tocsin/model';
import { encodeUtf8 } from '@tocsin/wire';
import { expect, it } from 'vitest';
import { OnCall, onCallConfiguration } from '../testing/index.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const ACKS = '/api/v2/tocsin/acks';

function ask(
  onCall: OnCall,
  identity: Identity,
  method: string,
  target: string,
  body = '',
): Promise<HttpResponse> {
  const { pathname: path, searchParams } = new URL(target, 'http://alertmanager.test');
  const request = {
    method,
    path,
    identity,
    query: [...searchParams],
    headers: { 'content-type': 'application/json' },
    body: encodeUtf8(body),
  };
  return onCall.settled(Promise.resolve(onCall.service.http(request)));
}

it('lets a role that is limited by labels see, take and give back only its own alerts', async () => {
  const onCall = await OnCall.started({ turn, configuration: onCallConfiguration() });
  const matchers = [parseMatcher('instance="a"', 'fallback').matcher];
  const omar: Identity = {
    name: 'omar',
    method: 'token',
    groups: [],
    grants: [{ role: 'responder', tenants: 'all', matchers }],
  };
  await onCall.fire('b');
  const foreign = await onCall.acknowledge();
  await onCall.fire('a');
  expect((await ask(onCall, omar, 'GET', ACKS)).body).not.toContain('nina');
  expect((await ask(onCall, omar, 'DELETE', `${ACKS}/${foreign.id}`)).status).toBe(404);
  const own = await ask(onCall, omar, 'POST', ACKS, '{"filter":["alertname=Down"],"createdBy":"kim"}');
  expect(JSON.parse(own.body as string)).toMatchObject({ createdBy: 'omar', onBehalfOf: 'kim', alerts: 1 });
  const shared = await onCall.acknowledge();
  expect((await ask(onCall, omar, 'DELETE', `${ACKS}/${shared.id}`)).status).toBe(403);
});

it('accepts a link without a login, but only for the tenant that signed it', async () => {
  const configuration = onCallConfiguration({
    team: { slack_configs: [{ api_url: 'http://sink.test', text: '{{ .AckURL }}' }] },
  });
  const file = {
    tenant: 'shop',
    path: 'shop.yml',
    read: () => Promise.resolve(JSON.stringify(configuration)),
  };
  const tenants = {
    folder: '',
    list: () => Promise.resolve([file]),
    readTemplates: () => Promise.resolve([]),
  };
  const onCall = await OnCall.started({ turn, configuration, tenants });
  for (const tenant of ['', 'shop'])
    await onCall.request('POST', '/api/v2/alerts', [{ labels: { alertname: 'Down' } }], tenant);
  await onCall.runToMinute(1);
  const link = onCall.only.requests.find(({ request }) => request.tenant === 'shop')?.request.ackUrl ?? '';
  const stranger: Identity = { name: '', method: 'anonymous', groups: [], grants: [] };
  for (const other of ['', 'unknown'])
    expect((await ask(onCall, stranger, 'POST', link.replace('shop', other))).status).toBe(404);
  const { headers } = await ask(onCall, stranger, 'POST', link);
  const page = await ask(onCall, stranger, 'GET', new URL(headers['Location'] ?? '', link).href);
  expect(page.body).toContain('Acknowledged by');
  expect(await onCall.json('GET', ACKS)).toMatchObject({ acks: [] });
});
