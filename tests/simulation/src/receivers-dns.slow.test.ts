/**
 * Goal: receivers replicas can be added and removed at any time, and people get exactly one notification.
 *
 * Method: two complete alertmanagers in the virtual world, and five receivers replicas of which DNS lists some.
 */
import { expect, it } from 'vitest';
import { withoutRealWorld } from './world/real-world.ts';
import { Universe } from './world/universe.ts';

const ipOf = (index: number): string => `10.0.1.${index + 1}`;

class Scaled extends Universe {
  /** The indexes of the receivers replicas in DNS. */
  listed: readonly number[] | Error;
  posted = 0;

  constructor(listed: readonly number[] | Error) {
    const topology = {
      alertmanagers: 2,
      receivers: 5,
      schedulers: 0,
      isStoreShared: false,
      withCodecs: true,
    };
    super({ seed: 1, troubles: [], topology });
    this.listed = listed;
    const resolveReceivers = (): Promise<readonly string[]> =>
      this.listed instanceof Error ? Promise.reject(this.listed) : Promise.resolve(this.listed.map(ipOf));
    for (const replica of this.alertmanagers) replica.setUp = { resolveReceivers };
  }

  /** Posts four new alerts a second. Returns the replicas that have delivered notifications meanwhile. */
  async load(seconds: number): Promise<readonly number[]> {
    const before = this.sink.arrivals.length;
    for (let step = 0; step < 4 * seconds; step++) {
      const alert = { labels: { alertname: `Problem${this.posted++}` } };
      for (const replica of this.alertmanagers) void replica.post('/api/v2/alerts', [alert]);
      await this.world.run(250);
    }
    const used = new Set(this.sink.arrivals.slice(before).map(({ via }) => via));
    return this.receivers.flatMap(({ address }, index) => (used.has(address) ? [index] : []));
  }

  /** Returns the matching log lines of the first alertmanager. */
  logged(pattern: RegExp): readonly string[] {
    return this.trace.lines.flatMap(({ node, text }) =>
      node === 'am-0' && pattern.test(text) ? [text] : [],
    );
  }
}

async function expectOneNotificationEach({ world, sink, posted }: Scaled): Promise<void> {
  await world.run(70_000);
  expect(new Set(sink.arrivals.map(({ groupKey }) => groupKey)).size).toBe(posted);
  expect(sink.arrivals).toHaveLength(posted);
}

const withListed = (listed: Scaled['listed'], test: (scaled: Scaled) => Promise<void>): Promise<void> =>
  withoutRealWorld(async () => {
    const scaled = new Scaled(listed);
    scaled.start();
    await scaled.world.run(5_000);
    await test(scaled);
    await expectOneNotificationEach(scaled);
  });

it('uses added replicas, and lets removed ones finish their requests', () =>
  withListed([0, 1], async (scaled) => {
    scaled.sink.answerMs = 2_000;
    expect(await scaled.load(9)).toEqual([0, 1]);
    scaled.listed = [0, 1, 2, 3, 4];
    expect(await scaled.load(15)).toEqual([0, 1, 2, 3, 4]);
    scaled.listed = [3, 4];
    await scaled.load(5);
    expect(await scaled.load(5)).toEqual([3, 4]);
    await scaled.world.run(75_000);
    // The links are closed by now, so nobody notices these crashes.
    for (const replica of scaled.receivers.slice(0, 3)) replica.crash();
    await scaled.load(1);
    expect(scaled.logged(/^WARN/)).toEqual([]);
  }));

it('has no failed attempt while replicas that are still in DNS shut down', () =>
  withListed([0, 1, 2], async (scaled) => {
    scaled.sink.answerMs = 3_100;
    await scaled.load(10);
    for (const replica of scaled.receivers.slice(1)) replica.stop();
    await scaled.load(10);
    expect(scaled.logged(/^WARN/)).toEqual([]);
  }));

it('sends nothing to a new address until a replica answers there', () =>
  withListed([0], async (scaled) => {
    scaled.named('rcv-1').pause();
    scaled.listed = [0, 1];
    await scaled.load(20);
    await expectOneNotificationEach(scaled);
    expect(scaled.logged(/^WARN/)).toEqual([expect.stringContaining('"check":"receivers-unreachable"')]);
  }));

it('finds the successors within seconds when all replicas are replaced', () =>
  withListed([0], async (scaled) => {
    scaled.named('rcv-0').stop();
    scaled.listed = [1];
    expect(await scaled.load(6)).toEqual([1]);
  }));

it('uses a replica that has left DNS while no other one is reachable', () =>
  withListed([0], async (scaled) => {
    scaled.named('rcv-1').crash();
    scaled.listed = [1];
    await scaled.world.run(120_000);
    expect(await scaled.load(6)).toEqual([0]);
  }));

it.each([
  ['fails', new Error('SERVFAIL')],
  ['finds nothing', []],
])('keeps the known replicas and warns once while the lookup %s', (_, answer) =>
  withListed([0, 1], async (scaled) => {
    scaled.listed = answer;
    await scaled.world.run(120_000);
    expect(await scaled.load(10)).toEqual([0, 1]);
    expect(scaled.logged(/Cannot look up receivers/)).toHaveLength(1);
  }),
);

it('starts before the name exists, and notifies when it does', () =>
  withListed(new Error('ENOTFOUND'), async (scaled) => {
    expect(await scaled.load(6)).toEqual([]);
    scaled.listed = [0];
  }));

it('asks a replica that has left DNS what it has delivered for an alertmanager that hangs', () =>
  withListed([0], async (scaled) => {
    scaled.sink.answerMs = 400;
    // The request is in flight just before the second lookup, which happens after 15 seconds.
    await scaled.world.run(4_000);
    await scaled.load(0.25);
    await scaled.world.runUntil(() => scaled.sink.arrivals.length > 0, 10_000);
    scaled.listed = [1];
    scaled.named('am-0').pause();
  }));
