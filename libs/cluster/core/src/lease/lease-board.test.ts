/** Leases and claims of complete replicas on a virtual network. */
import { describe, expect, it } from 'vitest';
import { captureMeter } from '@tocsin/kernel/testing';
import type { CaptureMeter } from '@tocsin/kernel/testing';
import { clusterMetrics } from '../metrics.ts';
import { plainEntry } from '../testing/plain-channel.ts';
import { VirtualNetwork } from '../testing/virtual-network.ts';
import type { NetworkOptions } from '../testing/virtual-network.ts';
import { startVirtualReplica } from '../testing/virtual-replica.ts';
import type { VirtualReplica } from '../testing/virtual-replica.ts';
import { VirtualWorld } from '../testing/virtual-world.ts';

const turn = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));
const KEY = '00000000000000aa';
const ID = '0123456789abcdef'.repeat(4);

interface Cluster {
  readonly world: VirtualWorld;
  readonly network: VirtualNetwork;
  readonly a: VirtualReplica;
  readonly b: VirtualReplica;
  readonly c: VirtualReplica;
  readonly meter: CaptureMeter;
}

/** Three replicas that know each other. `meter` is that of `a`. */
async function cluster(seed: string, options: NetworkOptions = {}): Promise<Cluster> {
  const world = new VirtualWorld({ seed, turn });
  const network = new VirtualNetwork(world, options);
  const meter = captureMeter();
  const addresses = ['10.0.0.1:9094', '10.0.0.2:9094', '10.0.0.3:9094'];
  const start = (name: string, index: number): VirtualReplica =>
    startVirtualReplica(world, network, {
      name,
      address: addresses[index] ?? '',
      peers: addresses,
      ...(name === 'a' ? { meter } : {}),
    });
  const [a, b, c] = [start('a', 0), start('b', 1), start('c', 2)];
  const isWhole = (): boolean =>
    [a, b, c].every((replica) => {
      const { members } = replica.cluster.view();
      return members.length === 3 && members.every(({ isTocsin }) => isTocsin);
    });
  expect(await world.runUntil(isWhole, 20_000)).toBe(true);
  await world.run(1_000);
  return { world, network, a, b, c, meter };
}

/** Returns the result of a claim, or `open` if there is none after a second. */
async function claimed({ world }: Cluster, { cluster: port }: VirtualReplica): Promise<boolean | 'open'> {
  let answer: boolean | 'open' = 'open';
  void Promise.resolve(port.leases.claim(KEY)).then((isWon) => (answer = isWon));
  await world.run(1_000);
  return answer;
}

describe('leases', () => {
  it('are visible to the others, with their age, until they are released', async () => {
    const at = await cluster('seen');
    at.a.cluster.leases.take(KEY);
    await at.world.run(3_000);
    const holder = at.b.cluster.leases.holderOf(KEY);
    expect(holder?.peer).toBe('a');
    expect(at.world.now - (holder?.since ?? 0)).toBeGreaterThanOrEqual(2_900);
    at.a.cluster.leases.release(KEY);
    await at.world.run(100);
    expect(at.b.cluster.leases.holderOf(KEY)).toBeUndefined();
  });

  it('are visible at once to a replica that joins, although their list is long', async () => {
    const { world, network, b } = await cluster('joined');
    for (let index = 0; index < 2_000; index++) b.cluster.leases.take(index.toString(16).padStart(16, '0'));
    await world.run(1_000);
    const joined = startVirtualReplica(world, network, {
      name: '0',
      address: '10.0.0.4:9094',
      peers: ['10.0.0.2:9094'],
    });
    await world.run(1_000);
    expect(joined.cluster.leases.holderOf(KEY)?.peer).toBe('b');
  });

  it('belong to the replica that started last after a takeover', async () => {
    const at = await cluster('taken over');
    at.a.cluster.leases.take(KEY);
    await at.world.run(10_000);
    at.b.cluster.leases.take(KEY);
    await at.world.run(1_000);
    expect(at.c.cluster.leases.holderOf(KEY)?.peer).toBe('b');
  });

  it('of an absent replica do not count', async () => {
    const at = await cluster('absent');
    at.a.cluster.leases.take(KEY);
    await at.world.run(1_000);
    at.a.pause();
    await at.world.run(2_000);
    expect(at.b.cluster.leases.holderOf(KEY)?.peer).toBe('a');
    await at.world.run(1_500);
    expect(at.b.cluster.leases.holderOf(KEY)).toBeUndefined();
  });

  it('end although an earlier heartbeat without leases has arrived after them', async () => {
    const at = await cluster('overtaken');
    for (let leasedMs = 50; leasedMs <= 600; leasedMs += 50) {
      at.network.delayMs = () => 600;
      await at.world.run(500);
      at.network.delayMs = () => 1;
      at.c.cluster.leases.take(KEY);
      await at.world.run(leasedMs);
      at.c.cluster.leases.release(KEY);
      await at.world.run(3_000);
      expect(at.a.cluster.leases.holderOf(KEY), `held for ${leasedMs} ms`).toBeUndefined();
    }
  });

  it('do not look old because of an earlier heartbeat that arrives after a new claim', async () => {
    const at = await cluster('claimed again');
    at.c.cluster.leases.take(KEY);
    await at.world.run(5_000);
    at.network.delayMs = () => 600;
    await at.world.run(500);
    at.network.delayMs = () => 1;
    at.c.cluster.leases.giveUp(KEY, 0);
    void at.c.cluster.leases.claim(KEY);
    await at.world.run(50);
    const since = at.a.cluster.leases.holderOf(KEY)?.since ?? Infinity;
    for (let step = 0; step < 60; step++) {
      await at.world.run(10);
      expect(at.a.cluster.leases.holderOf(KEY)?.since).toBeGreaterThan(since - 1_000);
    }
  });

  it.each(['1', '2', '3', '4'])(
    'end when their replica is killed and starts again at once (seed %s)',
    async (seed) => {
      const at = await cluster(`restart ${seed}`);
      at.c.cluster.leases.take(KEY);
      await at.world.run(1_000);
      at.c.kill();
      // Without this draw, the new process would get the same random numbers as the old one.
      at.world.random.float();
      startVirtualReplica(at.world, at.network, { name: 'c', address: at.c.address, peers: [at.a.address] });
      await at.world.run(5_000);
      expect(at.a.cluster.view().members.filter(({ isAbsent }) => !isAbsent)).toHaveLength(3);
      expect(at.a.cluster.leases.holderOf(KEY)).toBeUndefined();
    },
  );

  it('wake those who wait for their end', async () => {
    const at = await cluster('wakes');
    at.a.cluster.leases.take(KEY);
    await at.world.run(1_000);
    let wokenAt = 0;
    at.b.cluster.leases.watch(KEY, () => (wokenAt ||= at.world.now));
    const releasedAt = at.world.now;
    at.a.cluster.leases.release(KEY);
    await at.world.run(1_000);
    expect(wokenAt - releasedAt).toBeGreaterThan(0);
    expect(wokenAt - releasedAt).toBeLessThan(100);
  });

  it('last until every replica has the log entry, so that nobody decides without it', async () => {
    const at = await cluster('settles');
    const seconds = Math.floor(at.world.clock.wall() / 1000);
    const entry = plainEntry({ key: 'k', seconds, expirySeconds: seconds + 600, payload: new Uint8Array(9) });
    at.a.cluster.leases.take(KEY);
    await at.world.run(1_000);
    at.c.main.pause();
    at.a.cluster.broadcast('nfl', entry);
    at.a.cluster.leases.delivered(KEY, ID, { ...entry, channel: 'nfl' });
    await at.world.run(1_000);
    expect(at.b.received).toHaveLength(1);
    expect(at.b.cluster.leases.holderOf(KEY)?.peer).toBe('a');
    at.c.main.resume();
    await at.world.run(1_000);
    expect(at.c.received).toHaveLength(1);
    expect(at.b.cluster.leases.holderOf(KEY)).toBeUndefined();
  });
});

describe('claims', () => {
  it('succeed if nobody else sends, and are then known to the others at once', async () => {
    const at = await cluster('won');
    expect(await claimed(at, at.b)).toBe(true);
    expect(at.a.cluster.leases.holderOf(KEY)?.peer).toBe('b');
  });

  it('fail if another replica has just started to send', async () => {
    const at = await cluster('lost');
    at.c.cluster.leases.take(KEY);
    expect(await claimed(at, at.b)).toBe(false);
    expect(at.b.cluster.leases.holderOf(KEY)?.peer).toBe('c');
  });

  it('by all replicas at once succeed for exactly one, the first by name', async () => {
    const at = await cluster('all');
    const won: string[] = [];
    for (const { name, cluster: port } of [at.c, at.b, at.a])
      void Promise.resolve(port.leases.claim(KEY)).then((isWon) => isWon && won.push(name));
    await at.world.run(1_000);
    expect(won).toEqual(['a']);
  });

  it('to take over from a replica that hangs succeed for exactly one of those that waited', async () => {
    const at = await cluster('take-over');
    at.a.cluster.leases.take(KEY);
    await at.world.run(10_000);
    const won: string[] = [];
    for (const { name, cluster: port } of [at.c, at.b])
      void Promise.resolve(port.leases.claim(KEY, true)).then((isWon) => isWon && won.push(name));
    await at.world.run(1_000);
    expect(won).toEqual(['b']);
    expect(at.c.cluster.leases.holderOf(KEY)?.peer).toBe('b');
  });

  it('to take over win against the next claim of the replica that hung', async () => {
    const at = await cluster('take-over and retry');
    at.a.cluster.leases.take(KEY);
    await at.world.run(10_000);
    const won: string[] = [];
    void Promise.resolve(at.b.cluster.leases.claim(KEY, true)).then((isWon) => isWon && won.push('b'));
    // The answer of `c` is still missing when the claim of `a` arrives.
    at.c.pause();
    at.a.cluster.leases.giveUp(KEY, 0);
    void Promise.resolve(at.a.cluster.leases.claim(KEY)).then((isWon) => isWon && won.push('a'));
    await at.world.run(1_000);
    expect(won).toEqual(['b']);
  });

  it('succeed despite lost packets', async () => {
    const at = await cluster('loss', { loss: 0.3 });
    at.c.cluster.leases.take(KEY);
    expect(await claimed(at, at.b)).toBe(false);
  });

  it('wait for the replica that is first in turn if it pauses, because it sends without a claim', async () => {
    const at = await cluster('paused');
    at.a.cluster.leases.take(KEY);
    at.a.pause();
    let answer: boolean | 'open' = 'open';
    void Promise.resolve(at.b.cluster.leases.claim(KEY)).then((isWon) => (answer = isWon));
    await at.world.run(1_400);
    expect(answer).toBe('open');
    at.a.resume();
    await at.world.run(200);
    expect(answer).toBe(false);
  });

  it('succeed as soon as the replica that is first in turn counts as absent', async () => {
    const at = await cluster('absent first');
    at.a.main.pause();
    let answer: boolean | 'open' = 'open';
    void Promise.resolve(at.b.cluster.leases.claim(KEY)).then((isWon) => (answer = isWon));
    await at.world.run(3_000);
    expect(answer).toBe(true);
  });

  it('do not wait for other replicas that do not answer, because those would need a claim, too', async () => {
    const at = await cluster('silent');
    at.c.main.pause();
    expect(await claimed(at, at.a)).toBe(true);
  });

  it('succeed although a running replica does not receive the question', async () => {
    const at = await cluster('deaf');
    at.network.cut(at.b.address, at.a.address);
    let answer: boolean | 'open' = 'open';
    void Promise.resolve(at.b.cluster.leases.claim(KEY)).then((isWon) => (answer = isWon));
    await at.world.run(1_200);
    expect(answer).toBe(true);
  });

  it('are repeated if the replica that made them pauses before it reads the answers', async () => {
    const at = await cluster('stale');
    let answer: boolean | 'open' = 'open';
    void Promise.resolve(at.a.cluster.leases.claim(KEY)).then((isWon) => (answer = isWon));
    // The question is on its way, but nobody reads the answers.
    await at.world.run(1);
    at.a.pause();
    await at.world.run(4_000);
    expect(await claimed(at, at.b)).toBe(true);
    at.a.resume();
    await at.world.run(1_000);
    expect(answer).toBe(false);
  });
});

describe('a replica that gave up', () => {
  it('is reported with the pause that the receiver asked for', async () => {
    const at = await cluster('failed');
    at.a.cluster.leases.take(KEY);
    at.a.cluster.leases.giveUp(KEY, 30_000);
    await at.world.run(1_000);
    const failure = at.b.cluster.leases.failureOf('a', KEY);
    expect(Math.round(((failure?.pauseUntil ?? 0) - at.world.now) / 1_000)).toBe(29);
    expect(at.b.cluster.leases.holderOf(KEY)).toBeUndefined();
    await at.world.run(70_000);
    expect(at.b.cluster.leases.failureOf('a', KEY)).toBeUndefined();
  });
});

describe('a notification sent by two replicas', () => {
  const entry = { channel: 'nfl', key: 'k', seconds: 1, nanos: 0 };

  it('is counted by both replicas, once', async () => {
    const at = await cluster('twice');
    // Prometheus does not see an increase in the first sample of a counter.
    expect(at.meter.has(clusterMetrics.duplicates, { peer: 'b' })).toBe(true);
    at.a.cluster.leases.delivered(KEY, ID, entry);
    at.b.cluster.leases.delivered(KEY, ID, entry);
    await at.world.run(5_000);
    expect(at.meter.value(clusterMetrics.duplicates, { peer: 'b' })).toBe(1);
  });

  it('is counted although each replica was alone when it sent', async () => {
    const at = await cluster('alone');
    const addresses = [at.a, at.b, at.c].map(({ address }) => address);
    for (const from of addresses) for (const to of addresses) if (from !== to) at.network.cut(from, to);
    await at.world.run(60_000);
    at.a.cluster.leases.delivered(KEY, ID, entry);
    at.b.cluster.leases.delivered(KEY, ID, entry);
    await at.world.run(10_000);
    at.network.heal();
    await at.world.run(60_000);
    expect(at.meter.value(clusterMetrics.duplicates, { peer: 'b' })).toBe(1);
  });

  it('is counted although the first sender was killed before the second one sent', async () => {
    const at = await cluster('killed');
    at.b.cluster.leases.delivered(KEY, ID, entry);
    await at.world.run(1_000);
    at.b.kill();
    await at.world.run(10_000);
    at.a.cluster.leases.delivered(KEY, ID, entry);
    await at.world.run(1_000);
    expect(at.meter.value(clusterMetrics.duplicates, { peer: 'b' })).toBe(1);
  });
});
