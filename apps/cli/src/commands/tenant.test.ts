import { expect, it } from 'vitest';
import { ran } from '../testing/run-command.ts';

const usual = { epoch: 1, movingTo: null, pinnedTo: null };
const list = {
  cell: 'a',
  revision: 3,
  cells: [
    { name: 'a', state: 'up', addresses: ['a1:9095', 'a2:9095'], load: 242 },
    { name: 'b', state: 'down', addresses: [], load: 0 },
  ],
  tenants: [
    { ...usual, name: '', cell: 'a', alerts: 2 },
    { ...usual, name: 'shop', cell: 'a', alerts: 40, movingTo: 'b', pinnedTo: 'b' },
    { ...usual, name: 'wiki', cell: null, alerts: 0 },
  ],
};
const listed = (isCurrent: boolean): ReturnType<typeof ran> =>
  ran(['tenant', 'list'], { client: { get: () => Promise.resolve({ ...list, isCurrent }) } });

it('tenant list shows the cell, pin and move of each tenant, and the load of each cell', async () => {
  const { code, errors, printed } = await listed(true);
  expect(printed.map((line) => line.replaceAll(/ +/g, ' '))).toEqual([
    'Tenant Cell Alerts Notes',
    '(default) a 2',
    'shop a 40 moving to b, pinned to b',
    'wiki (none) 0',
    '',
    'Cell State Replicas Tenants Load',
    'a up 2 2 242',
    'b down 0 0 0',
  ]);
  expect([code, errors]).toEqual([0, []]);
});

it('tenant list warns if the replica cannot reach the database', async () => {
  expect((await listed(false)).errors).toEqual([expect.stringContaining('may be outdated')]);
});
