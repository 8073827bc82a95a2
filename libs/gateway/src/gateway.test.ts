import { setImmediate as turn } from 'node:timers/promises';
import { delay, EditedTexts, REPORT, RuleTable, unnamed, type Identity } from '@tocsin/kernel';
import { captureLogger, grantOf } from '@tocsin/kernel/testing';
import { base64Of, decodeUtf8, encodeUtf8 } from '@tocsin/wire';
import { beforeEach, describe, expect, it } from 'vitest';
import { json, textOf } from './answers.ts';
import { TestGateway, type TestServer } from './testing/test-gateway.ts';

let front: TestGateway;
let a: TestServer, b: TestServer, c: TestServer;
beforeEach(() => {
  front = new TestGateway(turn);
  [a, b, c] = [front.server('a'), front.server('b'), front.server('c')];
});
const THREE = ['http://a:1', 'http://b:1', 'http://c:1'];
const start = (): Promise<void> => front.start(THREE, ['http://s:1']);
const read = async (path: string, headers = {}): Promise<unknown> =>
  JSON.parse(textOf(await front.request('GET', path, { headers })));
async function readers(headers = {}): Promise<string> {
  const names: unknown[] = [];
  for (let count = 0; count < 6; count++) names.push(await read('/api/v2/silences', headers));
  return names.map(String).sort().join('');
}
const received = (): number[] => [a, b, c].map((server) => server.received.length);
const postAlerts = (text = '[]'): ReturnType<TestGateway['request']> =>
  front.request('POST', '/api/v2/alerts', { body: encodeUtf8(text) });

describe('reads', () => {
  it('are spread over the healthy replicas, including one that has returned', async () => {
    b.state = 'down';
    await start();
    expect(await readers()).toBe('aaaccc');
    b.state = 'up';
    await front.world.run(1_500);
    expect(await readers()).toBe('aabbcc');
  });

  it.each(['down', 'hung'] as const)('fail over from a replica that is suddenly %s', async (state) => {
    await start();
    a.state = state;
    b.answer = () => json('stopping', 503);
    const answer = await front.request('GET', '/api/v2/alerts');
    expect(answer.body).toBe('"c"\n');
    expect(answer.tookMs).toBeLessThanOrEqual(3_000);
  });

  it('stay with a healthy replica that is slow', async () => {
    await start();
    a.answer = () => delay(front.timers, 20_000).then(() => json('late'));
    expect(await read('/api/v2/alerts')).toBe('late');
    expect(received()).toEqual([1, 0, 0]);
  });

  it('name each error if no replica is reachable, while the page still opens', async () => {
    a.state = b.state = c.state = 'down';
    await front.start(THREE);
    expect(await read('/api/v2/alerts')).toMatchObject({
      code: 503,
      message: expect.stringContaining('c:1: connection refused') as unknown,
    });
    expect((await front.request('GET', '/-/ready')).status).toBe(503);
    expect(textOf(await front.request('GET', '/'))).toContain('"isHealthy":false');
  });

  it('end the event stream of a replica that hangs', async () => {
    await start();
    a.answer = () => ({
      status: 200,
      headers: {},
      body: (async function* () {
        yield 'event';
      })(),
    });
    await front.request('GET', '/api/v2/tocsin/watch');
    await front.world.run(120_000);
    expect(a.cancelled).toBe(0);
    a.state = 'hung';
    await front.world.run(3_500);
    expect(a.cancelled).toBe(1);
  });
});

describe('posted alerts', () => {
  it('reach every alertmanager, also one that failed its last check, and do not wait for a hung one', async () => {
    c.state = 'down';
    await start();
    [a.state, c.state] = ['hung', 'up'];
    expect(await front.request('POST', '//api/v2/alerts/')).toMatchObject({ status: 200, tookMs: 0 });
    expect(received()).toEqual([1, 1, 1]);
    expect(await postAlerts()).toMatchObject({ status: 200, tookMs: 0 });
  });

  it('keep their order on a slow replica, and are delivered before the service stops', async () => {
    await start();
    const applied: string[] = [];
    a.answer = async ({ body }) => {
      await delay(front.timers, decodeUtf8(body) === 'firing' ? 2_000 : 1);
      return json(applied.push(decodeUtf8(body)));
    };
    await postAlerts('firing');
    await postAlerts('resolved');
    await front.settled(front.service.stop());
    expect(applied).toEqual(['firing', 'resolved']);
  });

  it('do not pile up without limit for a slow replica', async () => {
    await start();
    a.answer = () => delay(front.timers, 100).then(() => json(''));
    const body = new Uint8Array(16 * 1024 * 1024);
    for (let count = 0; count < 20; count++) await front.request('POST', '/api/v2/alerts', { body });
    await front.world.run(10_000);
    expect(received()).toEqual([4, 20, 20]);
    await postAlerts();
    expect(received()).toEqual([5, 21, 21]);
  });

  it('fail only if no alertmanager accepts them', async () => {
    await start();
    a.answer = () => json('invalid label', 400);
    b.state = 'hung';
    expect((await postAlerts()).status).toBe(200);
    c.state = 'down';
    expect(await postAlerts()).toMatchObject({ status: 400, body: '"invalid label"\n', tookMs: 1_000 });
    a.state = 'down';
    expect((await postAlerts()).status).toBe(503);
  });
});

describe('a write', () => {
  it('is not sent to a replica that has just died or hangs', async () => {
    await start();
    [a.state, b.state] = ['down', 'hung'];
    expect((await front.request('POST', '/api/v2/silences')).status).toBe(200);
    expect(received()).toEqual([0, 0, 1]);
  });

  it('succeeds while all replicas are too busy for their health checks', async () => {
    await front.start(THREE);
    a.state = 'hung';
    b.answerCheck = c.answerCheck = () => delay(front.timers, 4_000).then(() => json('OK'));
    await front.world.run(10_000);
    expect((await front.request('GET', '/-/ready')).status).toBe(200);
    expect((await front.request('POST', '/api/v2/silences')).status).toBe(200);
    expect(received()).toEqual([0, 1, 0]);
    b.state = c.state = 'down';
    expect((await front.request('POST', '/api/v2/silences')).body).toContain('nothing was changed');
  });

  it('that asks for an evaluation finds the scheduler that has the group', async () => {
    await front.start(['http://am:1'], THREE);
    a.answer = () => json('another scheduler evaluates this group', 409);
    expect((await front.request('POST', '/api/v1/tocsin/evaluate')).status).toBe(200);
    expect(received()).toEqual([1, 1, 0]);
  });

  it.each(['GET', 'POST'])(
    'that asks for a chart with %s finds the scheduler that has the samples',
    async (method) => {
      await front.start(['http://am:1'], THREE);
      a.answer = () => json('this scheduler does not evaluate the rule', 409);
      expect((await front.request(method, '/api/v1/tocsin/rules/hot/chart')).status).toBe(200);
      expect(received()).toEqual([1, 1, 0]);
    },
  );

  it('is never repeated if it may have arrived', async () => {
    await start();
    a.answer = () => Promise.reject(new Error('socket hang up'));
    const answer = await front.request('POST', '/api/v2/silences');
    expect(answer.status).toBe(504);
    expect(answer.body).toContain('it is unknown whether the change was made');
    expect(received()).toEqual([1, 0, 0]);
  });

  it('names the replicas that have not applied it', async () => {
    await start();
    a.answer = () => ({ status: 200, headers: { 'Tocsin-Applied': 'a,c' }, body: '' });
    expect((await front.request('POST', '/api/v2/silences')).headers['Tocsin-Not-Applied']).toBe('b');
  });

  it('keeps the browser on the replica that it wrote to, if others have not applied it', async () => {
    await start();
    a.answer = () => ({ ...json('a'), headers: { 'Tocsin-Applied': 'a' } });
    const { headers } = await front.request('POST', '/api/v2/silences');
    const [cookie, age] = headers['Set-Cookie']?.split('; ') ?? [];
    expect(age).toBe('Max-Age=10');
    expect(await readers({ cookie })).toBe('aaaaaa');
    a.state = 'down';
    expect(await readers({ cookie })).toMatch(/^b+c+$/);
  });

  it('waits up to 5 seconds until the others use an edit, and reads avoid those that do not', async () => {
    const store = new RuleTable();
    for (const [server, applyMs] of [
      [a, 0],
      [b, 300],
      [c, 60_000],
    ] as const) {
      const book = { revision: 0, take: (_: unknown, revision: number) => void (book.revision = revision) };
      const edits = new EditedTexts({
        what: 'rules',
        book,
        tenant: '',
        store,
        clock: front.world.clock,
        timers: front.timers,
        logger: captureLogger(),
      });
      edits.onChange = () => delay(front.timers, applyMs);
      server.edits = edits;
      server.answer = async ({ method }) => {
        if (method === 'POST') await edits.edit('', () => ({ changes: [{ key: 'k', text: 't' }] }));
        return json(server.name);
      };
    }
    await start();
    expect(await front.request('POST', '/api/v1/provisioning/contact-points')).toMatchObject({
      tookMs: 5_000,
      headers: { 'Tocsin-Not-Applied': 'c' },
    });
    expect(await readers()).toBe('aaabbb');
  });

  it('fails if another replica cannot load the routing that it has changed', async () => {
    let edited = 'shop';
    a.answer = b.answer = () => ({ status: 201, headers: { 'Tocsin-Edited': edited }, body: '' });
    b.notLoaded = ['search'];
    c.notLoaded = ['search', 'shop'];
    await start();
    expect(await front.request('POST', '/mimir/api/v1/alerts')).toMatchObject({
      status: 424,
      body: expect.stringContaining('the change is stored, but c cannot load it') as string,
      headers: { 'Tocsin-Not-Applied': 'c' },
    });
    edited = 'payments';
    expect((await front.request('POST', '/mimir/api/v1/alerts')).status).toBe(201);
  });

  it('to /-/reload reaches all services, and names those that fail', async () => {
    c.state = 'down';
    await start();
    front.server('s').answer = () => json('bad rule', 500);
    expect(await front.request('POST', '/-/reload')).toMatchObject({
      status: 500,
      body: 'c:1: unreachable, so it has not got the request\ns: status 500: bad rule\n',
      headers: { 'Tocsin-Not-Applied': 'c:1, s' },
    });
    expect(received()).toEqual([1, 1, 0]);
  });
});

describe('the gateway', () => {
  it('redirects the addresses of Grafana within their cluster, without the help of a backend', async () => {
    await front.start(['eu=http://a:1', 'us=http://b:1'], ['us=http://c:1']);
    for (const [old, now] of Object.entries({
      '/alerting/silence/new?matcher=a%3Db': '/silences/new?filter=a="b"',
      '/alerting/grafana/x/view': '/?filter=__alert_rule_uid__="x"&suppressed=true',
      '/clusters/us/alerting/grafana/x/view?tenant=t': '/clusters/us/rules/x?tenant=t',
    })) {
      const { headers } = await front.request('GET', old);
      const { href } = new URL(headers['Location'] ?? '', `http://front${old}`);
      expect(decodeURIComponent(href)).toBe(`http://front${now}`);
    }
    expect(received()).toEqual([0, 0, 0]);
  });

  it('keeps %2F in paths, and serves each cluster below its name', async () => {
    await front.start(['eu=http://a:1', 'us=http://b:1'], ['us=http://c:1/rules/']);
    const path = '/prometheus/config/v1/rules/team/a%2Fb%20c?x=%26';
    expect(await read(`/clusters/us${path}`)).toBe('c');
    expect(c.received[0]?.target).toBe(`/rules${path}`);
    expect([await read('/api/v2/status'), await read('/clusters/us/api/v2/status')]).toEqual(['a', 'b']);
    expect(await read(path)).toMatchObject({ code: 501 });
    expect((await front.request('GET', '/clusters/us/auth/sign-in?next=rules')).headers).toEqual({
      Location: '../../../auth/sign-in?next=clusters%2Fus%2Frules',
    });
    expect(await read('/clusters/asia/')).toMatchObject({ code: 404 });
    expect(await read('/api/%2E%2E/%2E%2E/api/other')).toMatchObject({ code: 400 });
  });

  it('passes tenant and trace context on, but no identity that the caller claims', async () => {
    await start();
    const passed = { traceparent: '00-1-2-01', 'x-scope-orgid': 'pay', host: 'tocsin.example.org' };
    await read('/api/v2/alerts', { ...passed, 'tocsin-identity': 'loopback', 'x-forwarded-user': 'root' });
    expect(a.received[0]?.headers).toEqual({ ...passed, 'tocsin-identity': 'anonymous' });
  });

  const bot: Identity = { name: 'bot', method: 'token', groups: [], grants: [grantOf('admin')] };
  const basic = (password: string): string => `Basic ${base64Of(`ann:${password}`)}`;

  it.each<[string, Identity, boolean]>([
    ['Bearer tocsin_a', bot, false],
    [basic('a'), bot, false],
    ['Bearer a.b.c', { ...bot, method: 'oidc' }, false],
    ['Bearer tocsin_a', unnamed('anonymous'), true],
    [basic('a'), { ...bot, method: 'password' }, true],
  ])('passes "%s" on only if no signed identity replaces it', async (authorization, identity, isPassed) => {
    await start();
    const credentials = { authorization, cookie: 'a=b' };
    await front.request('POST', '/api/v2/alerts', { identity, headers: credentials });
    expect(a.received[0]?.headers).toEqual({
      ...(isPassed && credentials),
      'tocsin-identity': identity.method,
    });
  });

  it('sends the identity with the first alerts for a backend that has just come up or restarted', async () => {
    a.state = 'down';
    await front.start(['http://a:1']);
    a.state = 'up';
    let id = 'first';
    a.answerCheck = () => ({ ...json('OK'), headers: { [REPORT.process]: id } });
    a.answer = ({ headers }) =>
      headers['tocsin-identity']?.includes(id)
        ? json('OK')
        : { status: 421, headers: { [REPORT.process]: id }, body: '' };
    const post = async (): Promise<number> =>
      (await front.request('POST', '/api/v2/alerts', { identity: bot })).status;
    expect(await post()).toBe(200);
    id = 'second';
    expect(await post()).toBe(200);
    expect(a.received.map(({ headers }) => headers['tocsin-identity'])).toEqual([
      'token first',
      'token first',
      'token second first',
    ]);
  });

  it('asks the backends of all clusters that are Tocsin for ended sessions', async () => {
    b.isTocsin = false;
    await front.start(['eu=http://a:1', 'eu=http://b:1', 'us=http://d:1'], ['us=http://c:1']);
    const answers: string[] = [];
    const request = {
      method: 'POST',
      path: '/auth/ended-sessions',
      query: [],
      headers: {},
      body: new Uint8Array(),
    };
    await front.settled(
      front.service.askBackends(request, (answer) => void answers.push(textOf(answer).trim())),
    );
    expect(new Set(answers)).toEqual(new Set(['"a"', '"c"', '"d"']));
  });

  it('follows the addresses of a DNS name, and keeps them while DNS fails', async () => {
    front.names.set('all', ['a', 'b']);
    await front.start(['dns+http://all:1']);
    expect(await readers()).toBe('aaabbb');
    front.names.set('all', ['c', 'b']);
    await front.world.run(6_000);
    front.names.clear();
    await front.world.run(6_000);
    expect(await readers()).toBe('bbbccc');
    expect(await read('/api/v2/tocsin/backends')).toMatchObject({
      backends: [{ name: 'b', version: '1.0', isHealthy: true }, { name: 'c' }],
    });
  });

  it.each([
    [[], [], '--alertmanager.url is missing'],
    [['a:9093'], [], '--alertmanager.url=a:9093: expected http://HOST:PORT'],
    [['http://me:secret@a'], [], '--alertmanager.url: expected a URL without user and password'],
    [['eu=http://a'], ['http://s'], 'the cluster "default" has no --alertmanager.url; expected one of eu'],
  ])('refuses to start with %j and %j', (alertmanagers, schedulers, message) =>
    expect(front.start(alertmanagers, schedulers)).rejects.toThrow(message),
  );
});
