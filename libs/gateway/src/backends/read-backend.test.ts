import { setImmediate as turn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { textOf } from '../answers.ts';
import { TestGateway } from '../testing/test-gateway.ts';

it('reads only the reports of its own backends, and never asks another one instead', async () => {
  const front = new TestGateway(turn);
  await front.start(['http://a:1', 'http://b:1']);
  const read = async (query: string): Promise<string> => {
    const response = await front.request('GET', `/api/v2/tocsin/backends/read?${query}`);
    return `${response.status} ${textOf(response)}`;
  };
  expect(await read('address=b:1&path=/api/v2/tocsin/cluster&fresh=true')).toMatch(/^200 "b"/);
  expect(front.server('b').received).toMatchObject([{ target: '/api/v2/tocsin/cluster?fresh=true' }]);
  await expect(read('address=c:1&path=/api/v2/status')).rejects.toThrow(/^address: expected/);
  await expect(read('address=b:1&path=/metrics')).rejects.toThrow(/^path: expected/);
  for (const state of ['down', 'hung'] as const) {
    front.server('b').state = state;
    expect(await read('address=b:1&path=/api/v2/status')).toMatch(/^502/);
  }
});
