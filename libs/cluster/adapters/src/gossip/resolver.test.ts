import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { afterEach, expect, it } from 'vitest';
import { systemResolver } from './resolver.ts';

const ends: (() => void)[] = [];
afterEach(() => ends.splice(0).forEach((end) => end()));

const nameBytes = (name: string): Buffer =>
  Buffer.concat([...name.split('.'), ''].map((part) => Buffer.from([part.length, ...Buffer.from(part)])));

/**
 * Starts a DNS server that answers every query with these SRV records. Without any, it reports that the name
 * does not exist.
 */
async function nameServer(records: readonly (readonly [host: string, port: number])[]): Promise<string> {
  const socket = createSocket('udp4');
  ends.push(() => socket.close());
  socket.on('message', (query, from) => {
    const question = query.subarray(12, query.indexOf(0, 12) + 5);
    const head = Buffer.alloc(12);
    query.copy(head, 0, 0, 2);
    head.writeUInt16BE(records.length === 0 ? 0x8183 : 0x8180, 2);
    head.writeUInt16BE(1, 4);
    head.writeUInt16BE(records.length, 6);
    const answers = records.map(([host, port]) => {
      const target = nameBytes(host);
      // A pointer to the name in the question, type SRV, class IN, a TTL of one second, priority 0 and weight
      // 0.
      const fixed = Buffer.from([0xc0, 12, 0, 33, 0, 1, 0, 0, 0, 1, 0, target.length + 6, 0, 0, 0, 0, 0, 0]);
      fixed.writeUInt16BE(port, 16);
      return Buffer.concat([fixed, target]);
    });
    socket.send(Buffer.concat([head, question, ...answers]), from.port, from.address);
  });
  socket.bind(0, '127.0.0.1');
  await once(socket, 'listening');
  return `127.0.0.1:${socket.address().port}`;
}

it('returns hosts and ports of SRV records', async () => {
  const server = await nameServer([
    ['am-0.example.com', 9094],
    ['am-1.example.com', 9999],
  ]);
  const found = await systemResolver([server]).resolveService?.('_cluster._tcp.example.com');
  expect(found?.toSorted()).toEqual(['am-0.example.com:9094', 'am-1.example.com:9999']);
});

it('fails for a service without SRV records', async () => {
  const server = await nameServer([]);
  await expect(systemResolver([server]).resolveService?.('_cluster._tcp.example.com')).rejects.toThrow(
    'ENOTFOUND',
  );
});

it('returns all addresses of a host name, and IP addresses unchanged', async () => {
  expect(await systemResolver().resolve('localhost')).toContain('127.0.0.1');
  expect(await systemResolver().resolve('fd00::2')).toEqual(['fd00::2']);
});
