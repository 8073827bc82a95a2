import { once } from 'node:events';
import { createServer, type AddressInfo, type Server } from 'node:net';
import { AppError } from '@tocsin/kernel';
import { afterEach, expect, it } from 'vitest';
import { PacketPipes } from './packet-pipes.ts';
import { dial } from './sockets.ts';

const none = (): void => undefined;
const servers: Server[] = [];
afterEach(() => servers.splice(0).forEach((server) => void server.close()));

/** Starts a server, and returns its address and the data of each connection. */
async function receiver(host: string): Promise<{ readonly to: string; readonly got: string[] }> {
  const got: string[] = [];
  const server = createServer((socket) => {
    const index = got.push('') - 1;
    socket.on('data', (bytes: Buffer) => (got[index] += bytes.toString()));
    socket.on('error', none);
  });
  servers.push(server);
  await once(server.listen(0, host), 'listening');
  return { to: `${host}:${(server.address() as AddressInfo).port}`, got };
}
const packet = (text: string): { frame: Uint8Array; packetBytes: number } => ({
  frame: Buffer.from(text),
  packetBytes: text.length,
});

it('replaces the connection to a member that has sent no packets for a while', async () => {
  const pipes = new PacketPipes({ dial, onSent: none, onLost: none });
  const [heard, silent] = [await receiver('127.0.0.1'), await receiver('127.0.0.2')];
  for (const { to } of [heard, silent]) pipes.send(to, packet('a'));
  await expect.poll(() => [heard.got, silent.got]).toEqual([['a'], ['a']]);
  pipes.heard('127.0.0.1');
  await new Promise((resolve) => setTimeout(resolve, 3_100));
  for (const { to } of [heard, silent]) pipes.send(to, packet('b'));
  await expect.poll(() => [heard.got, silent.got]).toEqual([['ab'], ['a', 'b']]);
  await pipes.close();
});

it('drops and counts packets that cannot be sent', async () => {
  let lost = 0;
  const pipes = new PacketPipes({
    dial: () => Promise.reject(new AppError('unavailable', 'connection refused')),
    onSent: none,
    onLost: (packets) => (lost += packets),
  });
  for (let count = 0; count < 2_000; count++) pipes.send('127.0.0.1:1', packet('x'));
  await expect.poll(() => lost).toBe(2_000);
  await pipes.close();
});
