import { setImmediate as turn } from 'node:timers/promises';
import { delay, REPORT_REQUEST, type HttpRequest } from '@tocsin/kernel';
import { annWith, grantOf } from '@tocsin/kernel/testing';
import { beforeEach, expect, it } from 'vitest';
import { json, textOf } from '../answers.ts';
import { TestGateway, type TestServer } from '../testing/test-gateway.ts';

const CALLER: Partial<HttpRequest> = {
  identity: { ...annWith(grantOf('admin')), method: 'password' },
  headers: { authorization: 'Basic YW5uOnNlY3JldA==', cookie: 'tocsin_session=secret' },
};
const REQUESTS = [
  'GET /api/v2/alerts',
  'GET /api/v2/tocsin/problems',
  'GET /api/v2/tocsin/rules',
  'GET /api/v1/rules',
  'POST /api/v2/alerts',
  'POST /api/v2/silences',
  'POST /-/reload',
];
const REFUSAL = 'this server is not Tocsin';

let front: TestGateway;
let a: TestServer;
beforeEach(() => {
  front = new TestGateway(turn);
  a = front.server('a');
});

async function ask(line: string): Promise<string> {
  const [method = '', path = ''] = line.split(' ');
  const response = await front.request(method, path, CALLER);
  return `${response.status} ${textOf(response)}`;
}

function expectOnlyBareChecks(): void {
  expect(a.received).toEqual([]);
  expect(new Set(a.checks.flatMap(({ headers }) => Object.keys(headers)))).toEqual(new Set([REPORT_REQUEST]));
}

it.each([200, 401, 404])('refuses a backend that answers checks with %i and no report', async (status) => {
  a.isTocsin = false;
  a.answerCheck = () => json('OK', status);
  await front.start(['http://a:1'], ['http://a:1']);
  for (const line of REQUESTS) expect(await ask(line), line).toMatch(new RegExp(`^503 .*${REFUSAL}`));
  expect(await ask('GET /api/v2/tocsin/backends/read?address=a:1&path=/api/v2/status')).toMatch(
    /^502 .*is not Tocsin/,
  );
  expect(await ask('GET /-/ready')).toMatch(/^503/);
  expect(await ask('GET /')).toMatch(/^200 [^]*"isHealthy":false[^]*is not Tocsin/);
  await front.world.run(10_000);
  expectOnlyBareChecks();
  expect(JSON.stringify(front.logger.lines).match(/Backend is not Tocsin/g)).toHaveLength(2);
});

it('serves all requests from the other replicas while one backend is not Tocsin', async () => {
  a.isTocsin = false;
  await front.start(['http://a:1', 'http://b:1']);
  for (const line of ['GET /api/v2/alerts', 'POST /api/v2/alerts', 'POST /api/v2/silences'])
    expect([await ask(line), await ask(line)], line).toEqual(['200 "b"\n', '200 "b"\n']);
  expect(await ask('POST /-/reload')).toContain(`200 a:1: ${REFUSAL}`);
  expect(await ask('GET /-/ready')).toBe('200 OK');
  expectOnlyBareChecks();
});

it.each<[string, () => Promise<unknown>]>([
  ['a health check', () => front.world.run(1_500)],
  ['a request', () => ask('GET /api/v2/alerts')],
])('sends nothing to a program that replaces Tocsin after %s has failed', async (_, fail) => {
  await front.start(['http://a:1']);
  a.state = 'down';
  await fail();
  [a.state, a.isTocsin] = ['up', false];
  expect(await ask('POST /api/v2/alerts')).toContain(REFUSAL);
  expectOnlyBareChecks();
});

it('sends no write to a program that has just replaced Tocsin, and uses Tocsin when it is back', async () => {
  await front.start(['http://a:1']);
  a.isTocsin = false;
  expect(await ask('POST /api/v2/silences')).toContain(REFUSAL);
  expectOnlyBareChecks();
  a.isTocsin = true;
  await front.world.run(1_500);
  expect(await ask('POST /api/v2/alerts')).toMatch(/^200/);
});

it('calls a backend unreachable whose proxy answers with 502, and sends it nothing', async () => {
  await front.start(['http://a:1']);
  a.isTocsin = false;
  a.answerCheck = () => json('Bad Gateway', 502);
  await front.world.run(1_500);
  expect(await ask('GET /api/v2/alerts')).toContain('a: status 502: Bad Gateway');
  expectOnlyBareChecks();
});

it('keeps sending alerts to a Tocsin that is too busy for its health checks', async () => {
  await front.start(['http://a:1']);
  a.answerCheck = () => delay(front.timers, 4_000).then(() => json('OK'));
  await front.world.run(10_000);
  expect(await ask('POST /api/v2/alerts')).toMatch(/^200/);
});
