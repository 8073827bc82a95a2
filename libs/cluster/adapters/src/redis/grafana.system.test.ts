/**
 * Goal: Grafana instances and Tocsin replicas form one cluster over the same Redis.
 * Method: the test plays the role of Grafana with plain Redis commands and hand-made messages, so that it
 * does not depend on our own encoder. The format is described in tests/conformance/spec/gossip.md 6.2.
 */
import { gossipConfig, startBusCore } from '@tocsin/cluster-core';
import { endServers, has, startRedis } from '@tocsin/transport/testing';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { makeBus } from '../bus/bus-settings.ts';
import { silenceEntry, startRealReplica, type RealReplica } from '../testing/real-replica.ts';

const CHANNELS = ['notificationlog:1', 'silences:1'];
const SOON = { timeout: 15_000, interval: 20 };

/** Encodes a length-delimited protobuf field. */
function field(number: number, bytes: Uint8Array): Buffer {
  const length: number[] = [];
  for (let rest = bytes.length; ; rest >>>= 7) {
    length.push((rest & 0x7f) | (rest > 0x7f ? 0x80 : 0));
    if (rest <= 0x7f) break;
  }
  return Buffer.from([(number << 3) | 2, ...length, ...bytes]);
}
/** An entry preceded by its length. */
const blobOf = (id: string): Buffer => field(0, silenceEntry(id).bytes).subarray(1);
const part = (key: string, id: string): Buffer =>
  Buffer.concat([field(1, Buffer.from(key)), field(2, blobOf(id))]);

describe.skipIf(!has('redis-server'))('a cluster with Grafana over Redis', () => {
  let redis: Redis;
  let subscriber: Redis;
  let ours: RealReplica;
  let addresses: readonly { readonly host: string; readonly port: number }[];
  const heard: { readonly channel: string; readonly message: Buffer }[] = [];

  const start = (name: string): Promise<RealReplica> =>
    startRealReplica(name, async (deps, port) => {
      const redisSettings = {
        mode: 'standalone',
        sentinelMaster: '',
        sentinelUsername: '',
        sentinelPassword: '',
        username: '',
        password: '',
        db: 0,
        prefix: 'grafana',
        addresses,
      } as const;
      const bus = await makeBus({ redis: redisSettings });
      return startBusCore(deps, gossipConfig({ name, channels: CHANNELS }), bus, port);
    });

  beforeAll(async () => {
    const server = await startRedis();
    addresses = [{ host: '127.0.0.1', port: server.port }];
    redis = new Redis(server.port, '127.0.0.1');
    subscriber = redis.duplicate();
    subscriber.on('messageBuffer', (channel: Buffer, message: Buffer) =>
      heard.push({ channel: channel.toString(), message }),
    );
    await subscriber.subscribe('grafana:full_state', 'grafana:full_state:request', 'grafana:silences:1');
    await redis.set('grafana:grafana-1', Math.floor(Date.now() / 1000), 'EX', 300);
    await redis.set('grafana:not-a-member', 'hello');
    await redis.lpush('grafana:a-list', 'x');
    ours = await start('tocsin-1');
  });
  afterAll(async () => {
    await ours.kill();
    redis.disconnect();
    subscriber.disconnect();
    await endServers();
  });

  it('lists Grafana and Tocsin as members, with positions by name', async () => {
    await expect
      .poll(() => ours.cluster.view().members.map(({ name, isTocsin }) => [name, isTocsin]), SOON)
      .toEqual([
        ['grafana-1', false],
        ['tocsin-1', true],
      ]);
    expect(ours.cluster.view().position).toBe(1);
    expect(Math.abs(Number(await redis.get('grafana:tocsin-1')) - Date.now() / 1000)).toBeLessThan(30);
    expect(await redis.ttl('grafana:tocsin-1')).toBeGreaterThan(200);
  });

  it('requests the full state of Grafana and merges it before Tocsin becomes ready', async () => {
    await expect
      .poll(
        () => heard.find(({ channel }) => channel === 'grafana:full_state:request')?.message.toString(),
        SOON,
      )
      .toBe('tocsin-1');
    expect(ours.cluster.view().status).toBe('settling');
    const state = Buffer.concat([
      field(1, Buffer.concat([field(1, Buffer.from('notificationlog:1'))])),
      field(1, part('silences:1', 'from-full-state')),
    ]);
    await redis.publish('grafana:full_state', state);
    await expect.poll(() => ours.cluster.view().status, SOON).toBe('ready');
    expect(ours.received.has('from-full-state')).toBe(true);
  });

  it('exchanges updates in both directions', async () => {
    await redis.publish('grafana:silences:1', part('silences:1', 'from-grafana'));
    await expect.poll(() => ours.received.has('from-grafana'), SOON).toBe(true);
    heard.length = 0;
    const entry = silenceEntry('from-tocsin');
    ours.cluster.broadcast('silences:1', entry);
    await expect
      .poll(() => heard, SOON)
      .toEqual([
        {
          channel: 'grafana:silences:1',
          message: Buffer.concat([
            field(1, Buffer.from('silences:1')),
            field(2, field(0, entry.bytes).subarray(1)),
          ]),
        },
      ]);
  });

  it('sends the full state when Grafana requests it, and before Tocsin leaves', async () => {
    heard.length = 0;
    await redis.publish('grafana:full_state:request', 'grafana-1');
    const states = (): Buffer[] =>
      heard.filter(({ channel }) => channel === 'grafana:full_state').map(({ message }) => message);
    await expect.poll(states, SOON).toHaveLength(1);
    for (const id of ['from-full-state', 'from-grafana', 'from-tocsin'])
      expect(states()[0]?.includes(id)).toBe(true);
    // Grafana's decoder expects the first part at the beginning of the message.
    expect(states()[0]?.[0]).toBe(0x0a);
    await ours.cluster.leave();
    expect(states()).toHaveLength(2);
    expect(await redis.exists('grafana:tocsin-1')).toBe(0);
  });
});
