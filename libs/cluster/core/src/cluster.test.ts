/** Complete replicas on a virtual network: what operators and the notification pipeline rely on. */
import { describe, expect, it } from 'vitest';
import type { ClusterPort } from './port.ts';
import { startForeignMember } from './testing/foreign-member.ts';
import type { ForeignMember } from './testing/foreign-member.ts';
import { plainCodec, plainEntry } from './testing/plain-channel.ts';
import { VirtualNetwork } from './testing/virtual-network.ts';
import { startVirtualReplica } from './testing/virtual-replica.ts';
import type { ReplicaOptions, VirtualReplica } from './testing/virtual-replica.ts';
import { VirtualWorld } from './testing/virtual-world.ts';

const turn = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));

interface TestCluster {
  readonly world: VirtualWorld;
  readonly network: VirtualNetwork;
  start(name: string, more?: Partial<ReplicaOptions>): VirtualReplica;
  foreign(name: string): ForeignMember;
}

const addressOf = (name: string): string => `10.0.0.${name.charCodeAt(0) - 96}:9094`;

function testCluster(seed: number | string): TestCluster {
  const world = new VirtualWorld({ seed, turn });
  const network = new VirtualNetwork(world);
  return {
    world,
    network,
    start: (name, more = {}) =>
      startVirtualReplica(world, network, { name, address: addressOf(name), ...more }),
    foreign: (name) => startForeignMember(world, network, { name, address: addressOf(name) }),
  };
}

const names = (cluster: ClusterPort): string[] => cluster.view().members.map(({ name }) => name);

/** Three replicas that have joined each other and are ready. */
async function trio(at: TestCluster, more: Partial<ReplicaOptions> = {}): Promise<VirtualReplica[]> {
  const peers = ['a', 'b', 'c'].map(addressOf);
  const replicas = ['a', 'b', 'c'].map((name) => at.start(name, { peers, ...more }));
  const isReady = (): boolean =>
    replicas.every(({ cluster }) => cluster.view().status === 'ready' && names(cluster).length === 3);
  expect(await at.world.runUntil(isReady, 20_000)).toBe(true);
  return replicas;
}

const soon = (at: TestCluster): number => Math.floor(at.world.clock.wall() / 1000);
const entryNow = (at: TestCluster, key: string, size = 100): ReturnType<typeof plainEntry> =>
  plainEntry({ key, seconds: soon(at), expirySeconds: soon(at) + 3600, payload: new Uint8Array(size) });

const has = (replica: VirtualReplica, key: string): boolean =>
  replica.received.some(({ entry }) => entry.key === key);

describe('joining', () => {
  it('forms one cluster of three replicas that start together, with positions by name', async () => {
    const at = testCluster(1);
    const replicas = await trio(at);
    expect(replicas.map(({ cluster }) => cluster.view().position)).toEqual([0, 1, 2]);
    for (const { cluster } of replicas) expect(names(cluster)).toEqual(['a', 'b', 'c']);
  });

  it('recognises the other Tocsin replicas', async () => {
    const at = testCluster(2);
    const replicas = await trio(at);
    await at.world.run(2000);
    for (const { cluster } of replicas)
      expect(cluster.view().members.every(({ isTocsin, isAbsent }) => isTocsin && !isAbsent)).toBe(true);
  });

  it('opens the readiness gate of a replica that joins a running cluster within 3 seconds', async () => {
    const at = testCluster(3);
    await trio(at);
    const joinedAt = at.world.now;
    const late = at.start('d', { peers: [addressOf('a')] });
    expect(await at.world.runUntil(() => late.cluster.view().status === 'ready', 10_000)).toBe(true);
    expect(at.world.now - joinedAt).toBeLessThan(3000);
    expect(names(late.cluster)).toEqual(['a', 'b', 'c', 'd']);
  });

  it('passes the state of the cluster to the main thread before it reports ready', async () => {
    const at = testCluster(4);
    const [first] = await trio(at);
    for (let index = 0; index < 50; index++)
      first?.cluster.broadcast('nfl', entryNow(at, `key-${index}`, 300));
    await at.world.run(1000);
    const late = at.start('d', { peers: [addressOf('b')], portDelayMs: () => 40 });
    await at.world.runUntil(() => late.cluster.view().status === 'ready', 10_000);
    expect(late.received).toHaveLength(50);
  });

  it('opens the readiness gate of a lone replica after a second', async () => {
    const at = testCluster(5);
    const lone = at.start('a');
    await at.world.run(900);
    expect(lone.cluster.view().status).toBe('settling');
    await at.world.run(200);
    expect(lone.cluster.view().status).toBe('ready');
  });

  it('does not wait for configured peers that refuse connections', async () => {
    const at = testCluster(6);
    const lone = at.start('a', { peers: [addressOf('a'), addressOf('b')] });
    await at.world.run(1500);
    expect(lone.cluster.view().status).toBe('ready');
  });

  it('waits up to the settle timeout for a peer that accepts connections but does not answer', async () => {
    const at = testCluster(7);
    const silent = at.start('b');
    await at.world.run(100);
    silent.pause();
    const lone = at.start('a', { peers: [addressOf('b')] });
    await at.world.run(59_000);
    expect(lone.cluster.view().status).toBe('settling');
    await at.world.run(2000);
    expect(lone.cluster.view().status).toBe('ready');
  });

  it('keeps clusters with different labels apart without waiting for the other one', async () => {
    const at = testCluster(8);
    const other = at.start('b', { config: { label: 'other' } });
    const own = at.start('a', { peers: [addressOf('b')], config: { label: 'own' } });
    await at.world.run(15_000);
    expect(names(own.cluster)).toEqual(['a']);
    expect(names(other.cluster)).toEqual(['b']);
    expect(own.cluster.view().status).toBe('ready');
  });

  it('joins two replicas with the same label', async () => {
    const at = testCluster(9);
    const config = { label: 'prod' };
    at.start('b', { config });
    const own = at.start('a', { peers: [addressOf('b')], config });
    await at.world.run(3000);
    expect(names(own.cluster)).toEqual(['a', 'b']);
  });

  it('finds a replica whose DNS record is created later', async () => {
    const at = testCluster(10);
    let addresses: string[] = [];
    const resolver = { resolve: () => Promise.resolve(addresses) };
    const own = at.start('a', { peers: ['peers.local:9094'], resolver });
    at.start('b');
    await at.world.run(40_000);
    expect(names(own.cluster)).toEqual(['a']);
    addresses = ['10.0.0.1', '10.0.0.2'];
    await at.world.run(20_000);
    expect(names(own.cluster)).toEqual(['a', 'b']);
  });
});

describe('failure detection', () => {
  it('considers a killed replica absent within seconds and dead within half a minute', async () => {
    const at = testCluster(20);
    const [first, , third] = await trio(at);
    await at.world.run(3000);
    third?.kill();
    const killedAt = at.world.now;
    const isAbsent = (): boolean =>
      first?.cluster.view().members.some(({ name, isAbsent: absent }) => name === 'c' && absent) ?? false;
    expect(await at.world.runUntil(isAbsent, 10_000)).toBe(true);
    expect(at.world.now - killedAt).toBeLessThanOrEqual(3100);
    const isGone = (): boolean => !names(first?.cluster as ClusterPort).includes('c');
    expect(await at.world.runUntil(isGone, 30_000)).toBe(true);
  });

  it('notices within two seconds that a killed replica refuses connections', async () => {
    const at = testCluster(21);
    const [first, second] = await trio(at);
    await at.world.run(3000);
    second?.kill();
    await at.world.run(2000);
    expect(first?.cluster.view().members.find(({ name }) => name === 'b')?.isAbsent).toBe(true);
  });

  it('keeps a replica that was paused for three seconds as a member', async () => {
    const at = testCluster(22);
    const [first, second] = await trio(at);
    await at.world.run(3000);
    first?.pause();
    await at.world.run(3000);
    first?.resume();
    await at.world.run(15_000);
    expect(second?.views.every(({ members }) => members.length <= 3)).toBe(true);
    const counts = second?.views.slice(-5).map(({ members }) => members.length);
    expect(counts).not.toContain(2);
    expect(names(second?.cluster as ClusterPort)).toEqual(['a', 'b', 'c']);
    expect(names(first?.cluster as ClusterPort)).toEqual(['a', 'b', 'c']);
  });

  it('does not declare others dead after it was paused itself', async () => {
    const at = testCluster(23);
    const [first, second, third] = await trio(at);
    await at.world.run(3000);
    first?.pause();
    await at.world.run(60_000);
    const before = first?.views.length ?? 0;
    first?.resume();
    await at.world.run(30_000);
    expect(first?.views.slice(before).every(({ members }) => members.length === 3)).toBe(true);
    for (const replica of [first, second, third])
      expect(names(replica?.cluster as ClusterPort)).toEqual(['a', 'b', 'c']);
  });

  it('accepts a refutation that came during its own pause instead of acting on an overdue suspicion', async () => {
    const at = testCluster(28);
    const [first, second, third] = await trio(at);
    await at.world.run(3000);
    second?.pause();
    // Suspected by now. Its death would be declared 4 s after the suspicion.
    await at.world.run(4500);
    first?.pause();
    second?.resume();
    await at.world.run(3500);
    expect(names(third?.cluster as ClusterPort)).toEqual(['a', 'b', 'c']);
    const before = first?.views.length ?? 0;
    first?.resume();
    await at.world.run(20_000);
    expect(first?.views.slice(before).every(({ members }) => members.length === 3)).toBe(true);
  });

  it('considers no replica absent after the whole cluster was suspended, like a laptop', async () => {
    const at = testCluster(29);
    const replicas = await trio(at);
    await at.world.run(3000);
    const before = replicas.map(({ views }) => views.length);
    for (const replica of replicas) replica.pause();
    await at.world.run(60_000);
    for (const replica of replicas) replica.resume();
    await at.world.run(5000);
    const since = replicas.flatMap(({ views }, index) => views.slice(before[index]));
    expect(since.flatMap(({ members }) => members).filter(({ isAbsent }) => isAbsent)).toEqual([]);
  });

  it('redials a member that became unreachable although its address is not configured', async () => {
    const at = testCluster(30);
    const config = { refreshIntervalMs: 3_600_000 };
    const first = at.start('a', { config });
    await at.world.run(2000);
    const second = at.start('b', { peers: [addressOf('a')], config });
    await at.world.run(2000);
    at.network.partition([addressOf('a')], [addressOf('b')]);
    await at.world.run(60_000);
    expect([names(first.cluster), names(second.cluster)]).toEqual([['a'], ['b']]);
    // Only a can dial: b is stopped, and does not know a when it returns.
    second.kill();
    at.network.heal();
    const again = at.start('b', { config });
    await at.world.run(12_000);
    expect(names(first.cluster)).toEqual(['a', 'b']);
    expect(names(again.cluster)).toEqual(['a', 'b']);
  });

  it('redials a configured peer that did not run at the start', async () => {
    const at = testCluster(31);
    const config = { refreshIntervalMs: 3_600_000 };
    const first = at.start('a', { peers: [addressOf('b')], config });
    await at.world.run(30_000);
    at.start('b', { config });
    await at.world.run(11_000);
    expect(names(first.cluster)).toEqual(['a', 'b']);
  });

  it('removes a replica that leaves at once', async () => {
    const at = testCluster(24);
    const [first, second, third] = await trio(at);
    await at.world.run(3000);
    const leftAt = at.world.now;
    let hasLeft = false;
    void third?.cluster.leave().then(() => (hasLeft = true));
    const isGone = (): boolean =>
      [first, second].every((replica) => names(replica?.cluster as ClusterPort).length === 2);
    expect(await at.world.runUntil(isGone, 10_000)).toBe(true);
    expect(at.world.now - leftAt).toBeLessThan(1500);
    expect(await at.world.runUntil(() => hasLeft, 10_000)).toBe(true);
  });

  it('lets all replicas leave at the same time without waiting for each other', async () => {
    for (let seed = 100; seed < 120; seed++) {
      const at = testCluster(seed);
      const replicas = await trio(at);
      await at.world.run(3000);
      let left = 0;
      for (const [index, replica] of replicas.entries()) {
        at.world.timers.after(index * 3, () => void replica.cluster.leave().then(() => left++));
      }
      const leftAt = at.world.now;
      expect(await at.world.runUntil(() => left === replicas.length, 20_000)).toBe(true);
      expect(at.world.now - leftAt).toBeLessThan(3000);
    }
  });

  it('accepts a replica that restarts immediately with the same name and address', async () => {
    const at = testCluster(25);
    const [first, second] = await trio(at);
    await at.world.run(3000);
    second?.kill();
    await at.world.run(7000);
    const again = at.start('b', { peers: [addressOf('a'), addressOf('c')] });
    await at.world.run(10_000);
    expect(names(first?.cluster as ClusterPort)).toEqual(['a', 'b', 'c']);
    expect(names(again.cluster)).toEqual(['a', 'b', 'c']);
    const seen = first?.cluster.view().members.find(({ name }) => name === 'b');
    expect(seen).toMatchObject({ isTocsin: true, isAbsent: false });
  });

  it('accepts a replica again that was declared dead during a partition', async () => {
    const at = testCluster(26);
    const replicas = await trio(at);
    const [first, second, third] = replicas;
    at.network.partition([addressOf('a')], [addressOf('b'), addressOf('c')]);
    await at.world.run(60_000);
    expect(names(first?.cluster as ClusterPort)).toEqual(['a']);
    expect(names(second?.cluster as ClusterPort)).toEqual(['b', 'c']);
    at.network.heal();
    await at.world.run(30_000);
    for (const replica of [first, second, third])
      expect(names(replica?.cluster as ClusterPort)).toEqual(['a', 'b', 'c']);
  });

  it('keeps a member whose UDP packets are lost in one direction', async () => {
    const at = testCluster(27);
    const [first] = await trio(at);
    at.network.loss = 0.3;
    await at.world.run(120_000);
    expect(first?.views.slice(5).every(({ members }) => members.length === 3)).toBe(true);
  });
});

describe('phantom members', () => {
  it('end as soon as a crashing foreign peer returns with a new name', async () => {
    const at = testCluster('phantoms');
    const replicas = await trio(at);
    for (const name of ['x3', 'x1', 'x4', 'x2']) {
      const { memberlist, thread } = at.foreign(name);
      void memberlist.join(addressOf('a'));
      await at.world.run(1000);
      for (const { cluster } of replicas) expect(names(cluster)).toEqual(['a', 'b', 'c', name]);
      thread.kill();
      at.network.reset(thread);
    }
  });

  it('do not replace the living member when their name arrives later', async () => {
    const at = testCluster('late phantom');
    const [old, outdated] = [at.foreign('x1'), at.foreign('y')];
    void old.memberlist.join(addressOf('y'));
    await at.world.run(500);
    old.thread.kill();
    at.network.reset(old.thread);
    at.foreign('x2');
    const { cluster, views } = at.start('a', { peers: [addressOf('x')] });
    await at.world.run(100);
    views.length = 0;
    void outdated.memberlist.join(addressOf('a'));
    await at.world.run(500);
    expect(names(cluster)).toEqual(['a', 'x2', 'y']);
    expect(views.every(({ members }) => members.some(({ name }) => name === 'x2'))).toBe(true);
  });
});

describe('entries', () => {
  it('reach all replicas within a few milliseconds and are acknowledged by their main threads', async () => {
    const at = testCluster(40);
    const [first, second, third] = await trio(at);
    await at.world.run(3000);
    const sentAt = at.world.now;
    first?.cluster.broadcast('nfl', entryNow(at, 'k'));
    const isEverywhere = (): boolean =>
      [second, third].every((replica) => has(replica as VirtualReplica, 'k'));
    expect(await at.world.runUntil(isEverywhere, 5000)).toBe(true);
    expect(at.world.now - sentAt).toBeLessThan(20);
    await at.world.run(100);
    expect(first?.acknowledged.map(({ peer }) => peer).toSorted()).toEqual(['b', 'c']);
  });

  it('reach all replicas over TCP if all packets are lost, without making any replica absent', async () => {
    for (const isBlockedFromTheStart of [true, false]) {
      const at = testCluster(41);
      if (isBlockedFromTheStart) at.network.loss = 1;
      const replicas = await trio(at);
      await at.world.run(5000);
      at.network.loss = 1;
      for (let round = 0; round < 40; round++) {
        const [sender] = replicas.splice(0, 1);
        if (sender === undefined) throw new Error('three replicas');
        replicas.push(sender);
        sender.cluster.broadcast('nfl', entryNow(at, `k${round}`));
        const isEverywhere = (): boolean =>
          replicas.every((replica) => has(replica, `k${round}`) || replica === sender);
        expect(await at.world.runUntil(isEverywhere, 1000)).toBe(true);
        await at.world.run(1000);
        for (const replica of replicas) {
          expect(
            replica.cluster.view().members.map(({ isAbsent, isTocsin }) => [isAbsent, isTocsin]),
          ).toEqual(replicas.map(() => [false, true]));
        }
      }
    }
  });

  it('reach replicas 100 ms apart without packets, and without making any replica absent', async () => {
    const at = testCluster(43);
    at.network.delayMs = (): number => 100;
    const replicas = await trio(at);
    await at.world.run(5000);
    const before = replicas.map(({ views }) => views.length);
    at.network.loss = 1;
    await at.world.run(60_000);
    const later = replicas.flatMap(({ views }, index) => views.slice(before[index]));
    expect(later.flatMap(({ members }) => members.filter(({ isAbsent }) => isAbsent))).toEqual([]);
  });

  it('reach replicas on other continents without packets, and absent replicas return', async () => {
    const at = testCluster(44);
    at.network.delayMs = (): number => 250;
    const replicas = await trio(at);
    await at.world.run(5000);
    at.network.loss = 1;
    await at.world.run(20_000);
    let absentSeconds = 0;
    for (let second = 0; second < 120; second++) {
      await at.world.run(1000);
      const isAbsent = replicas.some(({ cluster }) => cluster.view().members.some((each) => each.isAbsent));
      if (isAbsent) absentSeconds++;
    }
    expect(absentSeconds).toBeLessThan(12);
  });

  it('reach all replicas even if they are too large for a packet', async () => {
    const at = testCluster(41);
    const [first, second, third] = await trio(at);
    await at.world.run(3000);
    for (const size of [690, 5000, 400_000]) first?.cluster.broadcast('sil', entryNow(at, `s${size}`, size));
    await at.world.run(1000);
    for (const size of [690, 5000, 400_000])
      for (const replica of [second, third]) expect(has(replica as VirtualReplica, `s${size}`)).toBe(true);
    expect(first?.acknowledged).toHaveLength(6);
  });

  it('are passed to the main thread once, however often they arrive', async () => {
    const at = testCluster(42);
    const [first, second] = await trio(at);
    await at.world.run(3000);
    first?.cluster.broadcast('nfl', entryNow(at, 'once'));
    await at.world.run(130_000);
    expect(second?.received.filter(({ entry }) => entry.key === 'once')).toHaveLength(1);
  });

  it('reach a replica despite 60 % packet loss, because they are sent again until acknowledged', async () => {
    const at = testCluster(43);
    const [first, second, third] = await trio(at);
    await at.world.run(3000);
    at.network.loss = 0.6;
    for (let index = 0; index < 20; index++) first?.cluster.broadcast('nfl', entryNow(at, `k${index}`));
    expect(await at.world.runUntil(() => first?.acknowledged.length === 40, 30_000)).toBe(true);
    for (const replica of [second, third]) expect(replica?.received).toHaveLength(20);
  });

  it('written on both sides of a partition are on both sides afterwards', async () => {
    const at = testCluster(44);
    const [first, second, third] = await trio(at);
    at.network.partition([addressOf('a')], [addressOf('b'), addressOf('c')]);
    await at.world.run(30_000);
    first?.cluster.broadcast('nfl', entryNow(at, 'left'));
    second?.cluster.broadcast('nfl', entryNow(at, 'right'));
    await at.world.run(30_000);
    expect(has(third as VirtualReplica, 'left')).toBe(false);
    at.network.heal();
    await at.world.run(15_000);
    expect(has(first as VirtualReplica, 'right')).toBe(true);
    expect(has(second as VirtualReplica, 'left')).toBe(true);
    expect(has(third as VirtualReplica, 'left')).toBe(true);
  });

  it('that were never sent are delivered by push/pull', async () => {
    const at = testCluster(45);
    const [first, second] = await trio(at);
    await at.world.run(3000);
    first?.cluster.seed('nfl', [entryNow(at, 'k')]);
    await at.world.run(500);
    expect(has(second as VirtualReplica, 'k')).toBe(false);
    await at.world.run(130_000);
    expect(has(second as VirtualReplica, 'k')).toBe(true);
  });

  it('of unknown channels are ignored', async () => {
    const at = testCluster(46);
    const [first, second] = await trio(at);
    first?.cluster.broadcast('unheard-of', entryNow(at, 'k'));
    await at.world.run(70_000);
    expect(second?.received).toEqual([]);
  });

  it('of a tenant that is added later are passed on then', async () => {
    const at = testCluster('late tenant');
    const [first, second] = await trio(at, { codecFor: () => plainCodec });
    first?.cluster.broadcast('silences:7', entryNow(at, 'early'));
    await at.world.run(1000);
    second?.received.splice(0);
    second?.cluster.seed('silences:7', []);
    await at.world.run(100);
    expect(second?.received).toMatchObject([{ channel: 'silences:7', entry: { key: 'early' } }]);
  });

  it('broadcast just before leaving arrive before the replica has left', async () => {
    const at = testCluster(47);
    const [first, second, third] = await trio(at);
    await at.world.run(3000);
    at.network.loss = 0.3;
    for (let index = 0; index < 30; index++) first?.cluster.broadcast('nfl', entryNow(at, `last-${index}`));
    let hasLeft = false;
    void first?.cluster.leave().then(() => (hasLeft = true));
    expect(await at.world.runUntil(() => hasLeft, 11_000)).toBe(true);
    for (const replica of [second, third]) expect(replica?.received).toHaveLength(30);
  });

  it('restored before the start are part of the first exchange of state', async () => {
    const at = testCluster(48);
    const [first] = await trio(at);
    at.start('d', { peers: [addressOf('a')], seeds: [entryNow(at, 'restored')] });
    await at.world.run(50);
    expect(has(first as VirtualReplica, 'restored')).toBe(true);
  });
});

describe('with foreign peers in the cluster', () => {
  /** Two replicas and two foreign peers. */
  async function mixed(
    at: TestCluster,
  ): Promise<{ a: VirtualReplica; b: VirtualReplica; f: ForeignMember; g: ForeignMember }> {
    const [f, g] = [at.foreign('f'), at.foreign('g')];
    const peers = ['a', 'b', 'f', 'g'].map(addressOf);
    const [a, b] = [at.start('a', { peers }), at.start('b', { peers })];
    await at.world.run(15_000);
    expect(names(a.cluster)).toEqual(['a', 'b', 'f', 'g']);
    return { a, b, f, g };
  }

  it('distinguishes Tocsin replicas from foreign peers', async () => {
    const at = testCluster(50);
    const { a } = await mixed(at);
    const replicas = a.cluster.view().members.filter(({ isTocsin }) => isTocsin);
    expect(replicas.map(({ name }) => name)).toEqual(['a', 'b']);
  });

  it('sends foreign peers nothing of its own protocol but a few Hellos', async () => {
    const at = testCluster(51);
    const { a, f } = await mixed(at);
    for (let index = 0; index < 10; index++) a.cluster.broadcast('nfl', entryNow(at, `k${index}`));
    await at.world.run(100_000);
    const own = f.updates.filter(({ key }) => key === 'tocsin/1');
    // Each of the two replicas sends one at the join, one after a second, then one every ten seconds.
    expect(own.length).toBeLessThanOrEqual(2 * (2 + 12));
    expect(f.stateKeys.flat().every((key) => key === 'nfl' || key === 'sil')).toBe(true);
  });

  it('sends them small entries by gossip and large ones over TCP', async () => {
    const at = testCluster(52);
    const { a, f, g } = await mixed(at);
    a.cluster.broadcast('nfl', entryNow(at, 'small'));
    a.cluster.broadcast('sil', entryNow(at, 'large', 900));
    await at.world.run(1500);
    for (const member of [f, g]) {
      expect(member.replicas.get('nfl', 'small')).toBeDefined();
      expect(member.replicas.get('sil', 'large')).toBeDefined();
    }
  });

  it('forwards their entries to members that they cannot reach', async () => {
    const at = testCluster(53);
    const { a, b, f, g } = await mixed(at);
    // Gossip of f reaches only a; b and g get it from a or from each other.
    for (const name of ['b', 'g']) at.network.cut(addressOf('f'), addressOf(name));
    f.broadcast('nfl', entryNow(at, 'k'));
    await at.world.run(2000);
    expect(has(a, 'k')).toBe(true);
    expect(has(b, 'k')).toBe(true);
    expect(g.replicas.get('nfl', 'k')).toBeDefined();
  });

  it('gossips entries that only one other replica got directly', async () => {
    const at = testCluster(54);
    const { a, f, g } = await mixed(at);
    for (const name of ['f', 'g']) at.network.cut(addressOf('a'), addressOf(name));
    a.cluster.broadcast('nfl', entryNow(at, 'k'));
    await at.world.run(2000);
    for (const member of [f, g]) expect(member.replicas.get('nfl', 'k')).toBeDefined();
  });

  it('announces at once that it leaves', async () => {
    const at = testCluster(55);
    const { a, f } = await mixed(at);
    void a.cluster.leave();
    await at.world.run(1500);
    expect(f.memberlist.node('a')?.state).toBe('left');
  });
});

describe('barrier', () => {
  it('delivers what has arrived in the same turn', async () => {
    const at = testCluster(60);
    const [first, second] = await trio(at);
    await at.world.run(3000);
    first?.cluster.broadcast('nfl', entryNow(at, 'k'));
    let seenBefore: boolean | undefined;
    let seenAfter: boolean | undefined;
    // The main thread is busy for half a second. The timer below is due before the messages that arrive meanwhile.
    second?.main.timers.after(1, () => {
      seenBefore = has(second, 'k');
      expect(second.cluster.barrier()).toBeUndefined();
      seenAfter = has(second, 'k');
    });
    second?.main.pause();
    await at.world.run(500);
    second?.main.resume();
    await at.world.run(1);
    expect([seenBefore, seenAfter]).toEqual([false, true]);
  });

  it('makes a replica that was paused ask the cluster before it decides', async () => {
    const at = testCluster(61);
    const [first, second] = await trio(at);
    await at.world.run(3000);
    second?.pause();
    await at.world.run(30_000);
    // The entry must not wait in a socket, so that only a push/pull can deliver it.
    at.network.partition([addressOf('b')], [addressOf('a'), addressOf('c')]);
    first?.cluster.broadcast('nfl', entryNow(at, 'meanwhile'));
    await at.world.run(120_000);
    at.network.heal();
    let decided: boolean | undefined;
    second?.main.timers.after(0, () => {
      const stalled = second.cluster.barrier();
      expect(stalled).toBeDefined();
      void stalled?.then(() => {
        expect(second.cluster.barrier()).toBeUndefined();
        decided = has(second, 'meanwhile');
      });
    });
    const resumedAt = at.world.now;
    second?.resume();
    expect(await at.world.runUntil(() => decided !== undefined, 5000)).toBe(true);
    expect(decided).toBe(true);
    expect(at.world.now - resumedAt).toBeLessThanOrEqual(2000);
  });

  it('lets a stalled replica without reachable peers decide after two seconds', async () => {
    const at = testCluster(62);
    const [first] = await trio(at);
    await at.world.run(3000);
    at.network.partition([addressOf('a')], [addressOf('b'), addressOf('c')]);
    first?.main.pause();
    await at.world.run(1500);
    let waitedMs: number | undefined;
    first?.main.resume();
    const resumedAt = at.world.now;
    void first?.cluster.barrier()?.then(() => (waitedMs = at.world.now - resumedAt));
    await at.world.run(5000);
    expect(waitedMs).toBeDefined();
    expect(waitedMs).toBeLessThanOrEqual(2000);
  });

  it('waits for a stalled worker, and again for what it has missed', async () => {
    const at = testCluster(64);
    const [, second] = await trio(at);
    await at.world.run(3000);
    second?.worker.pause();
    await at.world.run(1500);
    expect(second?.cluster.barrier()).toBeDefined();
    // It waits for at most two seconds, then decides with what it has.
    await at.world.run(2500);
    expect(second?.cluster.barrier()).toBeUndefined();
    second?.worker.resume();
    await at.world.run(0);
    expect(second?.cluster.barrier()).toBeDefined();
    await at.world.run(500);
    expect(second?.cluster.barrier()).toBeUndefined();
  });

  it('does not delay a replica that runs', async () => {
    const at = testCluster(63);
    const [first] = await trio(at);
    for (let second = 0; second < 20; second++) {
      await at.world.run(1000);
      expect(first?.cluster.barrier()).toBeUndefined();
    }
  });
});

describe('a stalled main thread', () => {
  it('stops the heartbeats, so that others consider the replica absent until it runs again', async () => {
    const at = testCluster(80);
    const [first, second] = await trio(at);
    await at.world.run(3000);
    second?.main.pause();
    await at.world.run(4000);
    const memberOf = (): unknown => first?.cluster.view().members.find(({ name }) => name === 'b');
    expect(memberOf()).toMatchObject({ isAbsent: true });
    second?.main.resume();
    await at.world.run(100);
    expect(memberOf()).toMatchObject({ isAbsent: false });
  });

  it('makes the worker leave the cluster and end the process after half a minute', async () => {
    const at = testCluster(81);
    const [first, second] = await trio(at);
    await at.world.run(3000);
    second?.main.pause();
    await at.world.run(34_000);
    expect(second?.isMainDead).toBe(true);
    expect(names(first?.cluster as ClusterPort)).toEqual(['a', 'c']);
  });

  it('does not end the process if the whole process was paused', async () => {
    const at = testCluster(82);
    const [, second] = await trio(at);
    await at.world.run(3000);
    second?.pause();
    await at.world.run(100_000);
    second?.worker.resume();
    await at.world.run(500);
    second?.main.resume();
    await at.world.run(5000);
    expect(second?.isMainDead).toBe(false);
  });
});
