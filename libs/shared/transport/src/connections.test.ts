import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { Connections } from './connections.ts';

/** Returns a function that connects from an address and resolves with the server's side of the connection. */
async function listen(connections: Connections): Promise<(from?: string) => Promise<Socket>> {
  const server = createServer((socket) => connections.add(socket)).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const { address: host, port } = server.address() as AddressInfo;
  return async (localAddress = host) => {
    const client = connect({ host, port, localAddress }).on('error', () => undefined);
    onTestFinished(() => void client.destroy());
    return ((await once(server, 'connection')) as [Socket])[0];
  };
}

it('closes the oldest connections of the caller who has the most', async () => {
  const connections = new Connections(5);
  const open = await listen(connections);
  const [other, known, trusted] = [await open('127.0.0.2'), await open(), await open()];
  connections.assign(known, 'prometheus');
  connections.trust(trusted);
  const flood: Socket[] = [];
  for (let count = 0; count < 5; count++) flood.push(await open());
  expect(flood.map(({ destroyed }) => destroyed)).toEqual([true, true, false, false, false]);
  expect([other, known, trusted].filter(({ destroyed }) => destroyed)).toEqual([]);
});

it('closes a connection that carries too many requests at once', async () => {
  const connections = new Connections(5);
  const open = await listen(connections);
  const [other, greedy] = [await open('127.0.0.2'), await open()];
  for (let count = 0; count < 10; count++) connections.addRequest(greedy)();
  expect(greedy.destroyed).toBe(false);
  for (let count = 0; count < 10; count++) connections.addRequest(greedy);
  expect([other.destroyed, greedy.destroyed]).toEqual([false, true]);
});
