import { AppError } from '@tocsin/kernel';
import { expect, it } from 'vitest';
import { ran } from '../testing/run-command.ts';

const load = (alerts: number): object => ({ load: { alerts, groups: 1, silences: 0 } });
const list = {
  cell: 'a',
  firstCell: 'a',
  revision: 3,
  cells: [
    { name: 'a', addresses: [] },
    { name: 'b', addresses: [], error: 'connection refused' },
  ],
  tenants: [
    { name: '', cell: 'a', version: 1, ...load(2) },
    { name: 'search', cell: 'b', version: 1 },
    { name: 'shop', cell: 'a', version: 2, move: { from: 'a', to: 'b', step: 'copying' }, ...load(40) },
    { name: 'wiki', cell: 'c', version: 1 },
  ],
};
const client = { get: () => Promise.resolve(list), delete: () => Promise.resolve(undefined) };

it('tenant list shows load and moves, and fails if it lacks the load of a cell', async () => {
  const { code, errors, printed } = await ran(['tenant', 'list'], { client });
  expect(printed.map((line) => line.replaceAll(/ +/g, ' '))).toEqual([
    'Tenant Cell Alerts Groups Silences Move',
    '(default) a 2 1 0',
    'search b ? ? ?',
    'shop a 40 1 0 from a to b, copying',
    'wiki c ? ? ?',
    '',
    'Cell State Tenants Alerts Groups Silences',
    'a reachable 2 42 2 0',
    'b unreachable 1 ? ? ?',
    'c never started 1 ? ? ?',
  ]);
  expect([code, errors.join()]).toEqual([1, expect.stringContaining('cell b does not answer')]);
});

it('cell remove --if-exists skips only a cell that the table is known not to have', async () => {
  const remove = (name: string, get = client.get): ReturnType<typeof ran> =>
    ran(['cell', 'remove', name, '--if-exists'], { client: { ...client, get } });
  expect(await remove('d')).toMatchObject({ code: 0, asked: ['GET tocsin/cells'] });
  for (const name of ['b', 'c']) expect((await remove(name)).asked).toContain(`DELETE tocsin/cells/${name}`);
  expect((await remove('b', () => Promise.reject(new AppError('not-found', '404')))).code).toBe(1);
});
