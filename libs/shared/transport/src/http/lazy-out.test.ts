import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it } from 'vitest';
import { outboundHttp } from './lazy-out.ts';

it('sends requests, and can be closed before and after the first one', async () => {
  await outboundHttp().close();
  const server = createServer((_, response) => response.end('fine')).listen(0, '127.0.0.1');
  await new Promise((listening) => server.once('listening', listening));
  const { port } = server.address() as AddressInfo;
  const http = outboundHttp();
  const request = { method: 'GET', url: `http://127.0.0.1:${port}/`, headers: {} } as const;
  const answers = await Promise.all(
    [1, 2].map(() => http.send({ ...request, timeoutMs: 10_000, maxBytes: 100 })),
  );
  expect(answers.map(({ status }) => status)).toEqual([200, 200]);
  await http.close();
  server.close();
});
