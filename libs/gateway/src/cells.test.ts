import { setImmediate as turn } from 'node:timers/promises';
import { REPORT } from '@tocsin/kernel';
import { encodeUtf8 } from '@tocsin/wire';
import { beforeEach, expect, it } from 'vitest';
import { json, textOf } from './answers.ts';
import { TestGateway, type TestServer } from './testing/test-gateway.ts';

/** The first letter of an alertmanager's name is its cell. */
const NAMES = ['a1', 'a2', 'b1', 'b2'];
let front: TestGateway;
/** The revision that each cell has, and the cell of the tenant shop in it. */
let tables: Record<string, readonly [revision: number, shop: string]>;
let isTableRefused: boolean;

beforeEach(() => {
  front = new TestGateway(turn);
  [tables, isTableRefused] = [{ a: [5, 'b'], b: [5, 'b'] }, false];
  for (const name of NAMES) {
    const [server, cell] = [front.server(name), name.charAt(0)];
    server.cell = () => ({ name: cell, revision: tables[cell]?.[0] ?? 0 });
    server.answer = ({ path }) => {
      if (!path.endsWith('/cells/tenants/table'))
        return { ...json(name), headers: { [REPORT.applied]: `${cell}1,${cell}2` } };
      const [revision, shop] = tables[cell] ?? [];
      const tenants = [
        { tenant: '', cell: 'a' },
        { tenant: 'shop', cell: shop },
      ];
      return isTableRefused ? json('no', 403) : json({ revision, tenants });
    };
  }
});

const start = (): Promise<void> => front.start(NAMES.map((name) => `http://${name}:1`));
const as = (tenant: string): object => ({ headers: { 'x-scope-orgid': tenant }, body: encodeUtf8('[]') });
function setState(cell: string, state: TestServer['state']): void {
  for (const name of NAMES) if (name.startsWith(cell)) front.server(name).state = state;
}

/** Sends a request four times, and returns the alertmanagers that got it. */
async function reached(method: string, path: string, tenant: string): Promise<string> {
  for (const name of NAMES) front.server(name).received.length = 0;
  for (let count = 0; count < 4; count++) await front.request(method, path, as(tenant));
  return NAMES.filter((name) => front.server(name).received.some(({ target }) => target === path)).join();
}

it('sends reads, writes and alerts to the cell of their tenant, and reloads to all cells', async () => {
  await start();
  for (const [method, path] of [
    ['GET', '/api/v2/alerts'],
    ['POST', '/api/v2/silences'],
    ['POST', '/api/v2/alerts'],
  ] as const) {
    expect(await reached(method, path, 'shop')).toBe('b1,b2');
    expect(await reached(method, path, '')).toBe('a1,a2');
  }
  expect(await reached('POST', '/-/reload', 'shop')).toBe('a1,a2,b1,b2');
});

it('uses all replicas of both cells if requests alternate between them', async () => {
  await start();
  const answers: string[] = [];
  for (const tenant of ['shop', '', 'shop', ''])
    answers.push(textOf(await front.request('GET', '/api/v2/alerts', as(tenant))));
  expect(new Set(answers).size).toBe(4);
});

it('does not wait for another cell to confirm a silence', async () => {
  await start();
  const answer = await front.request('POST', '/api/v2/silences', as('shop'));
  expect(answer.headers).not.toHaveProperty('Tocsin-Not-Applied');
});

it.each(['up', 'hung', 'down'] as const)(
  'follows a failover within seconds if the old cell is %s and keeps its table',
  async (state) => {
    await start();
    setState('b', state);
    tables['a'] = [6, 'a'];
    await front.world.run(1_500);
    expect(await reached('POST', '/api/v2/alerts', 'shop')).toBe('a1,a2');
    expect(await reached('GET', '/api/v2/alerts', 'shop')).toBe('a1,a2');
  },
);

it('follows the lower revision of a database that was restored', async () => {
  await start();
  tables = { a: [2, 'a'], b: [2, 'a'] };
  await front.world.run(1_500);
  expect(await reached('POST', '/api/v2/alerts', 'shop')).toBe('a1,a2');
});

it('sends the requests of a tenant that is not in the table to one cell', async () => {
  await start();
  expect(await reached('POST', '/api/v2/alerts', 'new')).toMatch(/^(a1,a2|b1,b2)$/);
});

it('sends to another cell if the owner refuses connections', async () => {
  await start();
  setState('b', 'down');
  await front.world.run(1_500);
  expect(await reached('POST', '/api/v2/alerts', 'shop')).toBe('a1,a2');
});

const REQUESTS = [
  ['GET', '/api/v2/alerts'],
  ['POST', '/api/v2/silences'],
  ['POST', '/api/v2/alerts'],
] as const;

it.each(REQUESTS)('passes on the 503 and Retry-After of a cell for %s %s', async (method, path) => {
  await start();
  for (const name of NAMES)
    front.server(name).answer = () => ({ ...json('cell b is down', 503), headers: { 'Retry-After': '7' } });
  const answer = await front.request(method, path, as('shop'));
  expect(answer).toMatchObject({ status: 503, headers: { 'Retry-After': '7' } });
  expect(textOf(answer)).toContain('cell b is down');
});

it.each(REQUESTS)(
  'answers %s %s with 503 and Retry-After if the owner suddenly hangs',
  async (method, path) => {
    await start();
    setState('b', 'hung');
    const answer = await front.request(method, path, as('shop'));
    expect(answer).toMatchObject({ status: 503, headers: { 'Retry-After': '5' } });
    expect(answer.tookMs).toBeLessThan(20_000);
  },
);

it.each<[string, TestServer['answer']]>([
  ['slow', () => new Promise(() => undefined)],
  ['full', () => json('full', 503)],
])('leaves alerts with a cell whose last replica is only %s', async (_, answer) => {
  await start();
  front.server('b1').state = 'down';
  front.server('b2').answer = answer;
  expect(await reached('POST', '/api/v2/alerts', 'shop')).toBe('b2');
});

it('does not replace a cell that only misses some health checks', async () => {
  await start();
  setState('b', 'hung');
  await front.world.run(4_000);
  expect((await front.request('POST', '/api/v2/alerts', as(''))).tookMs).toBe(0);
  front.timers.after(5_000, () => setState('b', 'up'));
  expect(await reached('POST', '/api/v2/alerts', 'shop')).toBe('b1,b2');
});

it('uses all cells if it may not read the table, and asks for it less and less often', async () => {
  isTableRefused = true;
  await start();
  await front.world.run(120_000);
  expect(front.server('a1').received.length).toBeLessThan(10);
  expect(await reached('POST', '/api/v2/alerts', 'shop')).toBe('a1,a2,b1,b2');
});
