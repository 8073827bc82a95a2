/**
 * Goal: a cluster behaves the same over every transport.
 * Method: the same steps over memberlist, Redis (alone, as a cluster, and with Sentinel) and NATS. The
 * servers are real, use TLS and passwords, and are killed or paused during the test.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  gossipConfig,
  startBusCore,
  startGossipCore,
  type CoreDeps,
  type GossipCore,
  type GossipPort,
} from '@tocsin/cluster-core';
import { AppError, type ByteStream, type PacketLink, type StreamLink } from '@tocsin/kernel';
import { freePort } from '@tocsin/runtime/testing';
import {
  makeCertificate,
  endServers,
  has,
  startNats,
  startRedisCluster,
  startSecureRedis,
  startSentinels,
  type RunningServer,
  type Secrets,
} from '@tocsin/transport/testing';
import { afterAll, describe, it } from 'vitest';
import { systemResolver } from '../gossip/resolver.ts';
import { bindGossipSockets } from '../gossip/sockets.ts';
import type { RedisBusOptions } from '../redis/redis-bus.ts';
import { silenceEntry, startRealReplica, type RealReplica } from '../testing/real-replica.ts';
import { makeBus, type BusSettings } from './bus-settings.ts';
import type { BusTls } from './bus-tls.ts';

const HOST = '127.0.0.1';
const SERVER_NAME = 'bus.test';
const folder = mkdtempSync(join(tmpdir(), 'tocsin-transports-'));

interface Transport {
  startCore(name: string, deps: CoreDeps, port: GossipPort): Promise<GossipCore>;
  /** Interrupts all communication. */
  cut(): Promise<void>;
  restore(): Promise<void>;
}

const noRedis: Omit<RedisBusOptions, 'addresses' | 'tls'> = {
  mode: 'standalone',
  sentinelMaster: '',
  sentinelUsername: '',
  sentinelPassword: '',
  username: '',
  password: '',
  db: 0,
  prefix: 'alerts',
};
const at = ({ port }: RunningServer): { readonly host: string; readonly port: number } => ({
  host: HOST,
  port,
});

function overBus(settings: BusSettings, cut: () => Promise<void>, restore: () => Promise<void>): Transport {
  return {
    startCore: async (name, deps, port) =>
      startBusCore(deps, gossipConfig({ name }), await makeBus(settings), port),
    cut,
    restore,
  };
}

/** Kills a server, and starts it again without its data. */
function restarts(first: RunningServer, again: (port: number) => Promise<RunningServer>) {
  let server = first;
  return {
    cut: () => server.kill(),
    restore: async () => {
      server = await again(first.port);
    },
  };
}

const transports: Readonly<Record<string, () => Promise<Transport>>> = {
  memberlist: async () => {
    const addresses = await Promise.all([1, 2, 3, 4].map(async () => `${HOST}:${await freePort()}`));
    const line = { isCut: false, streams: new Set<ByteStream>() };
    return {
      startCore: async (name, deps, port) => {
        const address = addresses['abcd'.indexOf(name)] ?? '';
        const { packets, streams } = await bindGossipSockets(address);
        const links = { packets: cuttable(packets, line), streams: cuttableDials(streams, line) };
        const config = gossipConfig({
          name,
          advertiseAddress: address,
          peers: addresses,
          reconnectIntervalMs: 500,
        });
        return startGossipCore({ ...deps, ...links, resolver: systemResolver() }, config, port);
      },
      cut() {
        line.isCut = true;
        // A burst before the cut may have opened a stream, which would go on carrying entries.
        for (const stream of line.streams) stream.destroy();
        return Promise.resolve();
      },
      restore: () => Promise.resolve(void (line.isCut = false)),
    };
  },

  Redis: async () => {
    const secrets = newSecrets();
    const server = await startSecureRedis(secrets);
    const { cut, restore } = restarts(server, (port) => startSecureRedis(secrets, [], port));
    const redis = { ...noRedis, addresses: [at(server)], password: secrets.password, db: 3 };
    return overBus({ redis, tls: tlsOf(secrets) }, cut, restore);
  },

  'Redis Cluster': async () => {
    const secrets = newSecrets();
    const nodes = await startRedisCluster(secrets);
    const all = (signal: NodeJS.Signals) => (): Promise<void> =>
      Promise.resolve(nodes.forEach((node) => node.signal(signal)));
    const addresses = nodes.slice(0, 2).map(at);
    const redis = { ...noRedis, mode: 'cluster', addresses, password: secrets.password } as const;
    return overBus({ redis, tls: tlsOf(secrets) }, all('SIGSTOP'), all('SIGCONT'));
  },

  'Redis with Sentinel, which fails over': async () => {
    const secrets = newSecrets();
    const { password } = secrets;
    const { master, sentinel } = await startSentinels(secrets);
    const redis = {
      ...noRedis,
      mode: 'sentinel',
      sentinelMaster: 'tocsin',
      addresses: [at(sentinel)],
      password,
      sentinelPassword: password,
    } as const;
    return overBus(
      { redis, tls: tlsOf(secrets) },
      () => master.kill(),
      () => Promise.resolve(),
    );
  },

  NATS: async () => {
    const secrets = newSecrets();
    const { certFile, keyFile, password } = secrets;
    const more = [
      '--user',
      'alerts',
      '--pass',
      password,
      '--tls',
      '--tlscert',
      certFile,
      '--tlskey',
      keyFile,
    ];
    const server = await startNats(more);
    const { cut, restore } = restarts(server, (port) => startNats(more, port));
    const servers = [`tls://${HOST}:${server.port}`];
    return overBus(
      {
        nats: { servers, username: 'alerts', password, credentialsPath: '', prefix: 'alerts' },
        tls: tlsOf(secrets),
      },
      cut,
      restore,
    );
  },
};

function newSecrets(): Secrets {
  const { certificate, key } = makeCertificate(SERVER_NAME);
  const own = mkdtempSync(join(folder, 'secrets-'));
  const [certFile, keyFile] = [join(own, 'cert.pem'), join(own, 'key.pem')];
  writeFileSync(certFile, certificate);
  writeFileSync(keyFile, key);
  return { certFile, keyFile, password: 'secret' };
}

const tlsOf = ({ certFile }: Secrets): BusTls => ({
  certPath: '',
  keyPath: '',
  caPath: certFile,
  serverName: SERVER_NAME,
  skipsVerify: false,
  cipherSuites: [],
  minVersion: 'VersionTLS12',
});

const replicas = new Set<RealReplica>();
afterAll(async () => {
  await Promise.all([...replicas].map((replica) => replica.kill()));
  await endServers();
  rmSync(folder, { recursive: true });
});

const names = ({ cluster }: RealReplica): string =>
  cluster
    .view()
    .members.map(({ name, isTocsin }) => (isTocsin ? name : `${name}?`))
    .join(' ');
const isReady = ({ cluster }: RealReplica): boolean => cluster.view().status === 'ready';
const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
const PATIENT = { timeout: 25_000, interval: 50 };

describe.skipIf(!has('redis-server') || !has('nats-server')).concurrent('a cluster over', () => {
  it.concurrent.for(Object.entries(transports))(
    '%s keeps all members informed, even after an interruption',
    { timeout: 90_000 },
    async ([, open], { expect }) => {
      const transport = await open();
      const start = async (name: string): Promise<RealReplica> => {
        const replica = await startRealReplica(name, (deps, port) => transport.startCore(name, deps, port));
        replicas.add(replica);
        return replica;
      };
      const [a, b, c] = await Promise.all([start('a'), start('b'), start('c')]);
      await expect.poll(() => [a, b, c].map(names), PATIENT).toEqual(['a b c', 'a b c', 'a b c']);
      await expect.poll(() => [a, b, c].every(isReady), PATIENT).toBe(true);
      expect([a, b, c].map(({ cluster }) => cluster.view().position)).toEqual([0, 1, 2]);

      // An entry reaches the main thread of every member, which acknowledges it.
      a.cluster.broadcast('sil', silenceEntry('one'));
      await expect.poll(() => [...a.acknowledged].toSorted(), PATIENT).toEqual(['b one', 'c one']);
      expect([b.received.has('one'), c.received.has('one')]).toEqual([true, true]);

      // A new member has all entries before it becomes ready.
      const d = await start('d');
      await expect.poll(() => isReady(d), PATIENT).toBe(true);
      expect(d.received.has('one')).toBe(true);
      await expect.poll(() => names(c), PATIENT).toBe('a b c d');

      // A member leaves, rejoins under the same name, and gets the entries that it missed.
      await d.cluster.leave();
      await expect.poll(() => [a, b, c].map(names), PATIENT).toEqual(['a b c', 'a b c', 'a b c']);
      b.cluster.broadcast('sil', silenceEntry('two'));
      const again = await start('d');
      await expect.poll(() => isReady(again) && again.received.has('two'), PATIENT).toBe(true);

      // No entry is lost, whether it was written before, during or after an interruption.
      const all = [a, b, c, again];
      const written: string[] = [];
      const writing = setInterval(() => {
        for (let burst = 0; burst < 4; burst++) {
          const id = `entry-${written.length}`;
          written.push(id);
          a.cluster.broadcast('sil', silenceEntry(id));
        }
      }, 50);
      const missing = ({ received }: RealReplica): number => written.filter((id) => !received.has(id)).length;
      await sleep(200);
      await transport.cut();
      await sleep(1500);
      expect(missing(b)).toBeGreaterThan(0);
      await transport.restore();
      await sleep(200);
      clearInterval(writing);
      await expect.poll(() => all.slice(1).map(missing), PATIENT).toEqual([0, 0, 0]);
      await expect.poll(() => all.map(names), PATIENT).toEqual(all.map(() => 'a b c d'));
      expect(all.map(({ cluster }) => cluster.view().position)).toEqual([0, 1, 2, 3]);
    },
  );
});

function cuttable(link: PacketLink, line: { readonly isCut: boolean }): PacketLink {
  return {
    local: link.local,
    send: (to, packet) => {
      if (!line.isCut) link.send(to, packet);
    },
    onPacket: (receive) => link.onPacket(receive),
    close: () => link.close(),
  };
}

function cuttableDials(
  link: StreamLink,
  line: { readonly isCut: boolean; readonly streams: Set<ByteStream> },
): StreamLink {
  return {
    ...link,
    local: link.local,
    async dial(to, timeoutMs) {
      const stream = await link.dial(to, timeoutMs);
      line.streams.add(stream);
      if (!line.isCut) return stream;
      stream.destroy();
      throw new AppError('unavailable', `${to}: the line is cut`);
    },
    onStream: (accept) => link.onStream(accept),
    close: () => link.close(),
  };
}
