import { once } from 'node:events';
import { createServer } from 'node:http2';
import { connect, createServer as createProxy, type AddressInfo, type Socket } from 'node:net';
import type { AppError } from '@tocsin/kernel';
import { expect, it } from 'vitest';
import { passThroughCodec } from './batches.ts';
import { dialGrpc } from './client.ts';

const method = {
  path: '/test/Call',
  kind: 'unary',
  request: passThroughCodec,
  response: passThroughCodec,
} as const;

async function factsOfFailure(port: number): Promise<unknown> {
  const link = dialGrpc(`127.0.0.1:${port}`, { ping: 500 });
  return link
    .call(method, new Uint8Array(1), { deadlineMs: 10_000 })
    .catch(({ facts }: AppError) => facts)
    .finally(() => link.close());
}

it.each(['unpipe', 'destroy', 'resetAndDestroy'] as const)(
  'distinguishes a connection that breaks during a call (%s) from a refused one',
  async (fault) => {
    const server = createServer().listen(0, '127.0.0.1');
    const sockets: Socket[] = [];
    const proxy = createProxy((socket) => {
      const onward = connect((server.address() as AddressInfo).port, '127.0.0.1');
      for (const each of [socket, onward]) sockets.push(each.on('error', () => undefined));
      socket.pipe(onward).pipe(socket);
      server.once('request', () => socket[fault]());
    }).listen(0, '127.0.0.1');
    await Promise.all([once(server, 'listening'), once(proxy, 'listening')]);
    const { port } = proxy.address() as AddressInfo;
    const facts = await factsOfFailure(port);
    for (const socket of sockets) socket.destroy();
    server.close();
    proxy.close();
    expect([facts, await factsOfFailure(port)]).toEqual([{ mayHaveArrived: true }, {}]);
  },
);

it('keeps connecting often if the pause between attempts is limited', async () => {
  const server = createProxy((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const link = dialGrpc(`127.0.0.1:${(server.address() as AddressInfo).port}`, { reconnectMsMax: 10 });
  const call = link.call(method, new Uint8Array(1), { deadlineMs: 10_000 }).catch(() => 'failed');
  // With the default limit, these attempts would take more than 3 minutes.
  for (let attempt = 0; attempt < 50; attempt++) await once(server, 'connection');
  link.close();
  server.close();
  expect(await call).toBe('failed');
});
