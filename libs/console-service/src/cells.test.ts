import { setImmediate as turn } from 'node:timers/promises';
import { REPORT } from '@tocsin/kernel';
import type { Placement } from '@tocsin/model';
import { encodeUtf8 } from '@tocsin/wire';
import { beforeEach, expect, it } from 'vitest';
import { json, textOf } from './answers.ts';
import { TestConsole, type TestServer } from './testing/test-console.ts';

/** The first letter of an alertmanager's name is its cell. */
const NAMES = ['a1', 'a2', 'b1', 'b2'];
let front: TestConsole;
let revision: number;
let shop: Omit<Placement, 'version'>;
let isTableRefused: boolean;

beforeEach(() => {
  front = new TestConsole(turn);
  [revision, shop, isTableRefused] = [1, { cell: 'b' }, false];
  for (const name of NAMES) {
    const server = front.server(name);
    server.cell = () => ({ name: name.charAt(0), revision });
    server.answer = ({ path }) => {
      if (!path.endsWith('/cells/tenants/table'))
        return { ...json(name), headers: { [REPORT.applied]: `${name.charAt(0)}1,${name.charAt(0)}2` } };
      const tenants = [{ tenant: 'shop', version: revision, ...shop }];
      return isTableRefused ? json('no', 403) : json({ firstCell: 'a', revision, tenants });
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

it('follows a move, during which alerts go to both cells and requests to the one that leads', async () => {
  await start();
  [revision, shop] = [2, { cell: 'a', move: { from: 'b', to: 'a', step: 'leading' } }];
  await front.world.run(1_500);
  expect(await reached('POST', '/api/v2/alerts', 'shop')).toBe('a1,a2,b1,b2');
  expect(await reached('GET', '/api/v2/alerts', 'shop')).toBe('a1,a2');
});

it('sends to another cell if the owner refuses connections', async () => {
  await start();
  setState('b', 'down');
  await front.world.run(1_500);
  expect(await reached('POST', '/api/v2/alerts', 'shop')).toBe('a1,a2');
});

it.each([
  ['down', 0],
  ['hung', 12_000],
] as const)('passes the same post on to another cell if the owner is suddenly %s', async (state, tookMs) => {
  await start();
  setState('b', state);
  expect(await front.request('POST', '/api/v2/alerts', as('shop'))).toMatchObject({ status: 200, tookMs });
});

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
