/** What replicas send to each other after pauses and in storms, and what they conclude from unread messages. */
import type { ByteStream, HostPort, PacketLink, StreamLink } from '@tocsin/kernel';
import { describe, expect, it } from 'vitest';
import type { ChannelEntry } from './port.ts';
import { startForeignMember } from './testing/foreign-member.ts';
import { plainEntry } from './testing/plain-channel.ts';
import { VirtualNetwork } from './testing/virtual-network.ts';
import { startVirtualReplica } from './testing/virtual-replica.ts';
import type { ReplicaOptions, VirtualReplica } from './testing/virtual-replica.ts';
import { VirtualWorld } from './testing/virtual-world.ts';
import type { VirtualThread } from './testing/virtual-world.ts';

const turn = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));
const addressOf = (name: string): HostPort => `10.0.0.${name.charCodeAt(0) - 96}:9094`;
const KIB = 1024;

class CountingNetwork extends VirtualNetwork {
  traffic = { packets: 0, connections: 0, streamBytes: 0 };

  startCounting(): void {
    this.traffic = { packets: 0, connections: 0, streamBytes: 0 };
  }

  override packets(thread: VirtualThread, local: HostPort): PacketLink {
    const link = super.packets(thread, local);
    return { ...link, send: (to, packet) => (this.traffic.packets++, link.send(to, packet)) };
  }

  override streams(thread: VirtualThread, local: HostPort): StreamLink {
    const link = super.streams(thread, local);
    const counted = (stream: ByteStream): ByteStream => ({
      remote: stream.remote,
      write: (bytes) => ((this.traffic.streamBytes += bytes.length), stream.write(bytes)),
      end: () => stream.end(),
      destroy: () => stream.destroy(),
      on: (handlers) => stream.on(handlers),
    });
    return {
      ...link,
      dial: async (to, timeoutMs) => (this.traffic.connections++, counted(await link.dial(to, timeoutMs))),
      onStream: (accept) => link.onStream((stream) => accept(counted(stream))),
    };
  }
}

interface Trio {
  readonly world: VirtualWorld;
  readonly network: CountingNetwork;
  readonly a: VirtualReplica;
  readonly b: VirtualReplica;
  readonly c: VirtualReplica;
}

/** The payload is random, so that compression hides nothing. */
function entriesOf(world: VirtualWorld, prefix: string, count: number, size = 100): ChannelEntry[] {
  const seconds = Math.floor(world.clock.wall() / 1000);
  const payload = Uint8Array.from({ length: size }, () => world.random.below(256));
  return Array.from({ length: count }, (_, index) =>
    plainEntry({ key: `${prefix}${index}`, seconds, expirySeconds: seconds + 3600, payload }),
  );
}

/** Three replicas that share a log with this many entries of 1 KiB. There is no regular push/pull. */
async function trio(logEntries = 0, config: ReplicaOptions['config'] = {}): Promise<Trio> {
  const world = new VirtualWorld({ seed: 'flow', turn });
  const network = new CountingNetwork(world);
  const shared = {
    peers: ['a', 'b', 'c'].map(addressOf),
    seeds: entriesOf(world, 'old', logEntries, KIB),
    config: { pushPullIntervalMs: 0, ...config },
  };
  const start = (name: string): VirtualReplica =>
    startVirtualReplica(world, network, { name, address: addressOf(name), ...shared });
  const [a, b, c] = [start('a'), start('b'), start('c')];
  await world.run(4000);
  network.startCounting();
  return { world, network, a, b, c };
}

async function pauseFor(
  { world }: Trio,
  paused: Pick<VirtualReplica, 'pause' | 'resume'>,
  ms: number,
): Promise<void> {
  paused.pause();
  await world.run(ms);
  paused.resume();
}

const isAbsent = ({ cluster }: VirtualReplica, peer: string): boolean | undefined =>
  cluster.view().members.find(({ name }) => name === peer)?.isAbsent;
const leaseKey = (index: number): string => index.toString(16).padStart(16, '0');

describe('catching up', () => {
  it('sends only checksums after a pause if the logs are equal', async () => {
    const at = await trio(1100);
    await pauseFor(at, at.a, 2000);
    await at.world.run(3000);
    expect(at.a.cluster.barrier()).toBeUndefined();
    expect(at.network.traffic.streamBytes).toBeLessThan(16 * KIB);
    expect(at.network.traffic.connections).toBeLessThanOrEqual(8);
  });

  it('fetches and delivers only the entries that differ, even several megabytes', async () => {
    const at = await trio(1100);
    at.c.kill();
    at.a.cluster.seed('sil', entriesOf(at.world, 'from-a', 150, 8 * KIB));
    at.b.cluster.seed('sil', entriesOf(at.world, 'from-b', 300, 8 * KIB));
    await pauseFor(at, at.a, 1500);
    await at.world.run(500);
    expect([at.a.received.length, at.b.received.length]).toEqual([300, 150]);
    // Compression makes random bytes larger by more than a third.
    expect(at.network.traffic.streamBytes).toBeLessThan(1.45 * 450 * 8 * KIB);
  });

  it('sends only checksums in the regular push/pull, too', async () => {
    const at = await trio(1100, { pushPullIntervalMs: 1000 });
    await at.world.run(3000);
    expect(at.network.traffic.connections).toBeGreaterThanOrEqual(9);
    expect(at.network.traffic.streamBytes).toBeLessThan(32 * KIB);
  });

  it('sends only checksums to a replica that joins again, and the whole log to a foreign peer', async () => {
    const at = await trio(1100);
    at.network.partition([addressOf('a')], [addressOf('b'), addressOf('c')]);
    await at.world.runUntil(() => at.a.cluster.view().members.length === 1, 60_000);
    at.network.heal();
    expect(await at.world.runUntil(() => at.a.cluster.view().members.length === 3, 60_000)).toBe(true);
    expect(at.network.traffic.streamBytes).toBeLessThan(64 * KIB);
    const foreign = startForeignMember(at.world, at.network, { name: 'f', address: addressOf('f') });
    const seeds = entriesOf(at.world, 'restored', 300, KIB);
    startVirtualReplica(at.world, at.network, {
      name: 'd',
      address: addressOf('d'),
      peers: [addressOf('f')],
      seeds,
    });
    await at.world.run(100);
    expect(foreign.replicas.get('nfl', 'restored299')).toBeDefined();
  });

  it('does not pile up exchanges with peers that are paused themselves', async () => {
    const at = await trio();
    for (const { worker } of [at.b, at.c]) worker.pause();
    at.a.main.pause();
    await at.world.run(1100);
    at.a.main.resume();
    await at.world.run(10);
    const before = at.network.traffic.connections;
    for (let stall = 0; stall < 3; stall++) {
      await pauseFor(at, at.a, 1100);
      await at.world.run(10);
    }
    // Memberlist's probes of the paused peers may dial, too.
    expect(at.network.traffic.connections - before).toBeLessThanOrEqual(3);
    for (const { worker } of [at.b, at.c]) worker.resume();
    await at.world.run(500);
    expect(at.a.cluster.barrier()).toBeUndefined();
  });
});

describe('a storm', () => {
  it('of entries needs few packets and connections, although a replica is paused', async () => {
    const at = await trio();
    at.c.pause();
    for (let part = 0; part < 20; part++) {
      for (const entry of entriesOf(at.world, `${part}-`, 50)) at.a.cluster.broadcast('nfl', entry);
      await at.world.run(100);
    }
    at.c.resume();
    await at.world.run(2000);
    expect([at.b.received.length, at.c.received.length, at.a.acknowledged.length]).toEqual([
      1000, 1000, 2000,
    ]);
    expect(at.network.traffic.packets).toBeLessThan(150);
    expect(at.network.traffic.connections).toBeLessThanOrEqual(8);
  });

  it('of claims needs few packets and connections, although the first replica is paused', async () => {
    const at = await trio();
    let won = 0;
    at.a.pause();
    for (let index = 0; index < 300; index++)
      void Promise.resolve(at.b.cluster.leases.claim(leaseKey(index))).then(
        (isWon) => (won += Number(isWon)),
      );
    await at.world.run(1500);
    expect(won).toBe(0);
    at.a.resume();
    await at.world.run(500);
    expect(won).toBe(300);
    expect(at.network.traffic.packets).toBeLessThan(100);
    expect(at.network.traffic.connections).toBeLessThanOrEqual(8);
  });

  it('of leases is not listed in every heartbeat, but their end is', async () => {
    const at = await trio();
    const { leases } = at.a.cluster;
    for (let index = 0; index < 1000; index++) leases.take(leaseKey(index));
    await at.world.run(600);
    for (let index = 0; index < 100; index++) {
      leases.release(leaseKey(index));
      await at.world.run(30);
      expect(at.b.cluster.leases.holderOf(leaseKey(999))?.peer).toBe('a');
    }
    await at.world.run(2500);
    expect(at.b.cluster.leases.holderOf(leaseKey(99))).toBeUndefined();
    expect(isAbsent(at.b, 'a')).toBe(false);
    expect(at.network.traffic.streamBytes).toBeLessThan(200 * KIB);
  });

  it('is held back for a replica that does not read, and claims pass it', async () => {
    const at = await trio();
    at.c.kill();
    await at.world.run(10);
    at.b.pause();
    for (const entry of entriesOf(at.world, 'large', 200, 10 * KIB)) at.a.cluster.broadcast('nfl', entry);
    void at.a.cluster.leases.claim(leaseKey(1));
    await at.world.run(400);
    expect(at.network.traffic.streamBytes).toBeLessThan(400 * KIB);
    at.b.resume();
    await at.world.runUntil(() => at.b.cluster.leases.holderOf(leaseKey(1)) !== undefined, 1000);
    expect(at.b.received.length).toBeLessThan(40);
    expect(await at.world.runUntil(() => at.b.received.length === 200, 1000)).toBe(true);
  });
});

describe('without gossip between Tocsin replicas', () => {
  it('an entry reaches a replica that its sender cannot reach', async () => {
    const at = await trio();
    at.network.partition([addressOf('a')], [addressOf('c')]);
    for (const entry of entriesOf(at.world, 'k', 1)) at.a.cluster.broadcast('nfl', entry);
    expect(await at.world.runUntil(() => at.c.received.length === 1, 500)).toBe(true);
  });

  it('entries reach a foreign peer that took over the name and address of a replica', async () => {
    const at = await trio();
    at.c.kill();
    const foreign = startForeignMember(at.world, at.network, { name: 'c', address: addressOf('c') });
    void foreign.memberlist.join(addressOf('a'));
    await at.world.run(2000);
    at.network.startCounting();
    for (const entry of [...entriesOf(at.world, 'small', 1), ...entriesOf(at.world, 'large', 1, KIB)])
      at.a.cluster.broadcast('nfl', entry);
    await at.world.run(1000);
    for (const key of ['small0', 'large0']) expect(foreign.replicas.get('nfl', key)).toBeDefined();
  });
});

describe('a heartbeat that waited in the socket', () => {
  it('does not bring back a replica that has died since', async () => {
    const at = await trio();
    await pauseFor(at, at.c.main, 3500);
    at.a.pause();
    expect(isAbsent(at.a, 'c')).toBe(true);
    await at.world.run(500);
    at.c.kill();
    await at.world.run(3000);
    at.a.resume();
    await at.world.run(100);
    expect(isAbsent(at.a, 'c')).toBe(true);
  });

  it('does not make a lease look younger than it is', async () => {
    const at = await trio();
    const takenAt = at.world.now;
    at.b.cluster.leases.take(leaseKey(1));
    at.a.pause();
    await at.world.run(600);
    at.b.pause();
    await at.world.run(1500);
    at.a.resume();
    await at.world.run(10);
    expect(at.a.cluster.leases.holderOf(leaseKey(1))?.since).toBeCloseTo(takenAt, -2);
  });
});

describe('a replica that is paused again and again', () => {
  it('does not take a living replica for absent, but notices a dead one', async () => {
    const at = await trio();
    const before = at.a.views.length;
    at.c.kill();
    for (let round = 0; round < 4; round++) {
      at.a.pause();
      await at.world.run(1200);
      at.b.pause();
      at.a.resume();
      await at.world.run(400);
      at.b.resume();
    }
    const absent = at.a.views.slice(before).flatMap(({ members }) => members.filter((each) => each.isAbsent));
    expect(new Set(absent.map(({ name }) => name))).toEqual(new Set(['c']));
  });

  it('is not absent for the others during its usual pauses, but when it hangs or dies', async () => {
    const at = await trio();
    for (const replica of [at.b, at.c]) await pauseFor(at, replica, 1500);
    await at.world.run(100);
    const before = at.a.views.length;
    for (const paused of [at.b, at.b.main, at.c.main]) {
      await pauseFor(at, paused, 3500);
      await at.world.run(100);
    }
    expect(
      at.a.views.slice(before).flatMap(({ members }) => members.filter((each) => each.isAbsent)),
    ).toEqual([]);
    at.b.main.pause();
    at.c.kill();
    expect(await at.world.runUntil(() => isAbsent(at.a, 'c') === true, 2000)).toBe(true);
    expect(await at.world.runUntil(() => isAbsent(at.a, 'b') === true, 9000)).toBe(true);
  });

  it('need not catch up after its usual pauses, but after longer ones and when it has recovered', async () => {
    const at = await trio();
    const mustCatchUpAfter = async (pauseMs: number, thenMs: number): Promise<boolean> => {
      await pauseFor(at, at.b, pauseMs);
      await at.world.run(0);
      const { mustClaim } = at.b.cluster.leases;
      await at.world.run(thenMs);
      return mustClaim;
    };
    expect(await mustCatchUpAfter(1200, 6000)).toBe(true);
    expect(await mustCatchUpAfter(1200, 6000)).toBe(false);
    expect(await mustCatchUpAfter(2200, 40_000)).toBe(true);
    expect(await mustCatchUpAfter(1200, 0)).toBe(true);
  });

  it('must catch up after its usual pauses while a foreign peer is a member', async () => {
    const at = await trio();
    const mustCatchUpAfterPause = async (): Promise<boolean> => {
      await at.world.run(6000);
      await pauseFor(at, at.b, 1200);
      await at.world.run(0);
      return at.b.cluster.leases.mustClaim;
    };
    await mustCatchUpAfterPause();
    expect(await mustCatchUpAfterPause()).toBe(false);
    const foreign = startForeignMember(at.world, at.network, { name: 'o', address: addressOf('o') });
    void foreign.memberlist.join(addressOf('b'));
    await at.world.run(1000);
    expect(await mustCatchUpAfterPause()).toBe(true);
  });

  it('sends fewer heartbeats, stays present, and still forwards entries', async () => {
    const at = await trio();
    await at.world.run(30_000);
    at.network.startCounting();
    await at.world.run(10_000);
    const usualPackets = at.network.traffic.packets;
    for (const replica of [at.a, at.b, at.c]) await pauseFor(at, replica, 1200);
    // Right after a pause, heartbeats may travel over TCP.
    await at.world.run(13_000);
    at.network.startCounting();
    const before = at.a.views.length;
    await at.world.run(10_000);
    expect(at.network.traffic.packets).toBeLessThan(0.8 * usualPackets);
    expect(at.a.views.slice(before)).toEqual([]);
    at.network.partition([addressOf('a')], [addressOf('c')]);
    for (const entry of entriesOf(at.world, 'k', 1)) at.a.cluster.broadcast('nfl', entry);
    expect(await at.world.runUntil(() => at.c.received.length === 1, 1000)).toBe(true);
  });

  it('is reported to the others while it is slow, if it is the first', async () => {
    const at = await trio();
    const seen = (): boolean[] =>
      [at.a, at.b, at.c].map(({ cluster }) => cluster.view().isFirstSlow === true);
    await pauseFor(at, at.b, 1200);
    await at.world.run(1000);
    expect(seen()).toEqual([false, false, false]);
    await pauseFor(at, at.a, 1200);
    await at.world.run(1000);
    expect(seen()).toEqual([false, true, true]);
    await at.world.run(35_000);
    expect(seen()).toEqual([false, false, false]);
  });

  it('collects its consents to claims, but objects at once', async () => {
    const at = await trio();
    await pauseFor(at, at.a, 1200);
    await at.world.run(3000);
    at.a.cluster.leases.take(leaseKey(9));
    const results = new Map<number, boolean>();
    const claim = async (key: number): Promise<void> => {
      void Promise.resolve(at.b.cluster.leases.claim(leaseKey(key))).then((isWon) => results.set(key, isWon));
      await at.world.run(60);
    };
    await claim(1);
    await claim(2);
    expect([...results]).toEqual([[1, true]]);
    await claim(9);
    expect([results.get(2), results.get(9)]).toEqual([true, false]);
  });

  it('compares its log every two minutes, and if it has not caught up for 30 seconds', async () => {
    const at = await trio();
    const compares = async (pauseMs: number): Promise<boolean> => {
      const [entry] = entriesOf(at.world, `${at.world.now}-`, 1);
      for (const { cluster } of [at.b, at.c]) cluster.seed('sil', entry === undefined ? [] : [entry]);
      const before = at.a.received.length;
      await pauseFor(at, at.a, pauseMs);
      await at.world.run(12_500);
      return at.a.received.length > before;
    };
    const results: boolean[] = [];
    for (let round = 0; round < 10; round++) results.push(await compares(2500));
    expect(results.flatMap((hasCompared, round) => (hasCompared ? [round] : []))).toEqual([0, 9]);
    await at.world.run(20_000);
    expect(await compares(2500)).toBe(true);
  });

  it('waits longer for the answer to a claim before it takes silence for consent', async () => {
    const at = await trio();
    await pauseFor(at, at.b, 1200);
    await at.world.run(1000);
    let isWon: boolean | undefined;
    at.c.pause();
    at.c.cluster.leases.take(leaseKey(1));
    void Promise.resolve(at.b.cluster.leases.claim(leaseKey(1))).then((result) => (isWon = result));
    await at.world.run(1000);
    at.c.resume();
    await at.world.run(200);
    expect(isWon).toBe(false);
  });

  it('reads the answer that waits in its socket before it takes silence for consent', async () => {
    const at = await trio();
    let isWon: boolean | undefined;
    at.c.main.pause();
    at.c.cluster.leases.take(leaseKey(1));
    void Promise.resolve(at.b.cluster.leases.claim(leaseKey(1))).then((result) => (isWon = result));
    await at.world.run(450);
    at.b.worker.pause();
    at.c.main.resume();
    await at.world.run(200);
    at.b.worker.resume();
    await at.world.run(100);
    expect(isWon).toBe(false);
  });
});
