/** Complete replicas on a virtual message bus whose server becomes unreachable, hangs and loses data. */
import { joinDelimited } from '@tocsin/contracts';
import { encodeUtf8 } from '@tocsin/wire';
import { describe, expect, it } from 'vitest';
import { decodeFullState, decodePart, decodeStateExtras, encodeFullState, encodePart } from '../peer/part.ts';
import type { ClusterPort } from '../port.ts';
import { plainCodec, plainEntry } from '../testing/plain-channel.ts';
import { VirtualBus } from '../testing/virtual-bus.ts';
import { VirtualNetwork } from '../testing/virtual-network.ts';
import { startVirtualReplica } from '../testing/virtual-replica.ts';
import type { ReplicaOptions, VirtualReplica } from '../testing/virtual-replica.ts';
import { VirtualWorld } from '../testing/virtual-world.ts';
import { stateMessages } from './state-messages.ts';

const turn = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));

class TestCluster {
  readonly world: VirtualWorld;
  readonly bus: VirtualBus;
  readonly #network: VirtualNetwork;

  constructor(seed: string) {
    this.world = new VirtualWorld({ seed, turn });
    this.bus = new VirtualBus(this.world);
    this.#network = new VirtualNetwork(this.world);
  }

  start(name: string, more: Partial<ReplicaOptions> = {}): VirtualReplica {
    const address = `10.0.0.${name.charCodeAt(0) - 96}:9094`;
    return startVirtualReplica(this.world, this.#network, { name, address, bus: this.bus, ...more });
  }

  async trio(): Promise<readonly [VirtualReplica, VirtualReplica, VirtualReplica]> {
    const replicas = [this.start('a'), this.start('b'), this.start('c')] as const;
    const isReady = ({ cluster }: VirtualReplica): boolean =>
      cluster.view().status === 'ready' &&
      cluster.view().members.filter(({ isTocsin }) => isTocsin).length === 3;
    if (!(await this.world.runUntil(() => replicas.every(isReady), 20_000)))
      throw new Error('the three did not find each other');
    await this.world.run(4000);
    return replicas;
  }

  entry(key: string, size = 100): ReturnType<typeof plainEntry> {
    const seconds = Math.floor(this.world.clock.wall() / 1000);
    return plainEntry({ key, seconds, expirySeconds: seconds + 3600, payload: new Uint8Array(size) });
  }
}

const names = (cluster: ClusterPort): string =>
  cluster
    .view()
    .members.map(({ name }) => name)
    .join(' ');
const has = ({ received }: VirtualReplica, key: string): boolean =>
  received.some(({ entry }) => entry.key === key);

describe('joining through a bus', () => {
  it('forms one cluster in which positions follow names and all replicas know each other', async () => {
    const replicas = await new TestCluster('join').trio();
    expect(replicas.map(({ cluster }) => cluster.view().position)).toEqual([0, 1, 2]);
  });

  it('gets the state of a running cluster and opens the readiness gate within 3 seconds', async () => {
    const testCluster = new TestCluster('late');
    const [a] = await testCluster.trio();
    for (let index = 0; index < 50; index++)
      a.cluster.broadcast('nfl', testCluster.entry(`key-${index}`, 30_000));
    await testCluster.world.run(1000);
    const joinedAt = testCluster.world.now;
    const late = testCluster.start('d');
    await testCluster.world.runUntil(() => late.cluster.view().status === 'ready', 10_000);
    expect(testCluster.world.now - joinedAt).toBeLessThan(3000);
    expect(late.received).toHaveLength(50);
    expect(names(late.cluster)).toBe('a b c d');
  });

  it('opens the readiness gate of a lone replica soon, despite heartbeats of dead members', async () => {
    const testCluster = new TestCluster('ghosts');
    const wall = testCluster.world.clock.wall() / 1000;
    testCluster.bus.beats.set('old', Math.floor(wall) - 61).set('ghost', Math.floor(wall) - 20);
    const lone = testCluster.start('a');
    expect(await testCluster.world.runUntil(() => lone.cluster.view().status === 'ready', 15_000)).toBe(true);
    expect(names(lone.cluster)).toBe('a ghost');
    await testCluster.world.run(50_000);
    expect(names(lone.cluster)).toBe('a');
  });

  it('lets a replica send while the server is unreachable, and joins when it returns', async () => {
    const testCluster = new TestCluster('away at start');
    testCluster.bus.become('away');
    const [a, b] = [testCluster.start('a'), testCluster.start('b')];
    expect(await testCluster.world.runUntil(() => b.cluster.view().status === 'ready', 15_000)).toBe(true);
    expect(b.cluster.view().position).toBe(0);
    a.cluster.broadcast('nfl', testCluster.entry('decided alone'));
    testCluster.bus.become('up');
    await testCluster.world.run(3000);
    expect(names(b.cluster)).toBe('a b');
    expect(has(b, 'decided alone')).toBe(true);
  });
});

describe('entries on a bus', () => {
  it('reach the main threads of all others, are acknowledged, and are published in the format of Grafana', async () => {
    const testCluster = new TestCluster('entry');
    const [a, b, c] = await testCluster.trio();
    const entry = testCluster.entry('x');
    a.cluster.broadcast('nfl', entry);
    await testCluster.world.run(50);
    expect([has(b, 'x'), has(c, 'x')]).toEqual([true, true]);
    expect(a.acknowledged.map(({ peer }) => peer).toSorted()).toEqual(['b', 'c']);
    const published = testCluster.bus.log.find(({ channel }) => channel === 'nfl');
    expect(decodePart(published?.payload ?? new Uint8Array())).toEqual({
      key: 'nfl',
      data: joinDelimited([entry.bytes]),
    });
  });
});

it('updates of a tenant that is added later are received from then on', async () => {
  const testCluster = new TestCluster('tenant');
  const replica = testCluster.start('a', { codecFor: () => plainCodec });
  await testCluster.world.run(5000);
  const publish = (key: string): void => {
    const data = joinDelimited([testCluster.entry(key).bytes]);
    testCluster.bus.publish('silences:7', encodePart({ key: 'silences:7', data }));
  };
  publish('before');
  replica.cluster.seed('silences:7', []);
  await testCluster.world.run(100);
  publish('after');
  await testCluster.world.run(100);
  expect([has(replica, 'before'), has(replica, 'after')]).toEqual([false, true]);
});

describe.each(['away', 'hangs'] as const)('a bus whose server %s for a while', (fault) => {
  it('keeps positions, presence of members and all entries after a short outage', async () => {
    const testCluster = new TestCluster(`short ${fault}`);
    const replicas = await testCluster.trio();
    const [a, b, c] = replicas;
    for (const { views } of replicas) views.length = 0;
    testCluster.bus.become(fault);
    await testCluster.world.run(2000);
    a.cluster.broadcast('nfl', testCluster.entry('meanwhile'));
    await testCluster.world.run(20_000);
    // An outdated copy of the server took over.
    testCluster.bus.beats.clear();
    testCluster.bus.become('up');
    await testCluster.world.run(4000);
    expect([has(b, 'meanwhile'), has(c, 'meanwhile')]).toEqual([true, true]);
    for (const view of replicas.flatMap(({ views }) => views)) {
      expect(view.members.map(({ name }) => name)).toEqual(['a', 'b', 'c']);
      expect(view.members.some(({ isAbsent }) => isAbsent)).toBe(false);
    }
  });

  it('leaves each replica alone after a minute, so that each of them sends', async () => {
    const testCluster = new TestCluster(`long ${fault}`);
    const replicas = await testCluster.trio();
    testCluster.bus.become(fault);
    await testCluster.world.run(70_000);
    expect(replicas.map(({ cluster }) => [names(cluster), cluster.view().position])).toEqual([
      ['a', 0],
      ['b', 0],
      ['c', 0],
    ]);
    replicas[0].cluster.broadcast('sil', testCluster.entry('alone'));
    testCluster.bus.become('up');
    await testCluster.world.run(8000);
    expect(replicas.map(({ cluster }) => names(cluster))).toEqual(['a b c', 'a b c', 'a b c']);
    expect(has(replicas[2], 'alone')).toBe(true);
  });
});

describe('members on a bus', () => {
  it('removes a member that leaves at once', async () => {
    const testCluster = new TestCluster('leave');
    const [a, b] = await testCluster.trio();
    let hasLeft = false;
    void a.cluster.leave().then(() => (hasLeft = true));
    await testCluster.world.run(1000);
    expect(hasLeft).toBe(true);
    expect(names(b.cluster)).toBe('b c');
  });

  it('considers a killed member absent within 3 seconds and removes it after a minute', async () => {
    const testCluster = new TestCluster('kill');
    const [a, b] = await testCluster.trio();
    a.kill();
    await testCluster.world.run(3000);
    expect(b.cluster.view().members[0]).toMatchObject({ name: 'a', isAbsent: true });
    await testCluster.world.run(66_000);
    expect(names(b.cluster)).toBe('b c');
  });

  it('makes a replica that had paused catch up before it decides', async () => {
    const testCluster = new TestCluster('stall');
    const [a, b] = await testCluster.trio();
    b.pause();
    await testCluster.world.run(5000);
    a.cluster.broadcast('nfl', testCluster.entry('missed'));
    await testCluster.world.run(5000);
    b.resume();
    await testCluster.world.run(1);
    let mayDecide = false;
    void b.cluster.barrier()?.then(() => (mayDecide = true));
    expect(await testCluster.world.runUntil(() => mayDecide, 2000)).toBe(true);
    expect(has(b, 'missed')).toBe(true);
  });
});

describe('full states on a bus', () => {
  it('splits a state into complete full states of limited size without losing entries', () => {
    const entries = Array.from({ length: 40 }, (_, index) =>
      plainEntry({ key: `k${index}`, seconds: 1, expirySeconds: 2, payload: new Uint8Array(50 * index) }),
    );
    const blob = joinDelimited(entries.map(({ bytes }) => bytes));
    const parts = [
      { key: 'nfl', data: blob },
      { key: 'sil', data: new Uint8Array() },
      { key: 'silences:2', data: blob },
    ];
    const messages = stateMessages(encodeFullState(parts), 'me', 1500);
    expect(messages.length).toBeGreaterThan(20);
    for (const message of messages) expect(message.length).toBeLessThan(2100);
    expect(messages.map((message) => decodeStateExtras(message))).toMatchObject(
      messages.map((_, index) => ({ from: 'me', preceding: index, following: messages.length - 1 - index })),
    );
    for (const { key, data } of parts) {
      const read = messages.flatMap((message) => decodeFullState(message).filter((part) => part.key === key));
      expect(read.length).toBeGreaterThan(0);
      expect(Buffer.concat(read.map((part) => part.data)).equals(data)).toBe(true);
    }
  });

  it('keeps the readiness gate closed when only the end of a state was received', async () => {
    const testCluster = new TestCluster('half');
    testCluster.bus.beats.set('other', Math.floor(testCluster.world.clock.wall() / 1000));
    const replica = testCluster.start('a');
    await testCluster.world.run(800);
    const blob = joinDelimited([testCluster.entry('x', 900).bytes, testCluster.entry('y', 900).bytes]);
    const messages = stateMessages(encodeFullState([{ key: 'nfl', data: blob }]), 'other', 1000);
    const publish = (message: Uint8Array): void => testCluster.bus.publish('full_state', message);
    messages.slice(1).forEach(publish);
    await testCluster.world.run(2000);
    expect(replica.cluster.view().status).toBe('settling');
    messages.forEach(publish);
    await testCluster.world.run(1100);
    expect(replica.cluster.view().status).toBe('ready');
    expect([has(replica, 'x'), has(replica, 'y')]).toEqual([true, true]);
  });

  it('ignores an invalid state', async () => {
    const testCluster = new TestCluster('garbage');
    const [, b] = await testCluster.trio();
    const before = b.received.length;
    for (const channel of ['full_state', 'full_state:request', 'nfl', 'tocsin/1/b', 'tocsin/1:members'])
      testCluster.bus.publish(channel, encodeUtf8('\u{fffd}garbage'));
    await testCluster.world.run(1000);
    expect(b.received.length).toBe(before);
    expect(names(b.cluster)).toBe('a b c');
  });
});
