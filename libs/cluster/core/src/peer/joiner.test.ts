import { AppError } from '@tocsin/kernel';
import type { HostPort, Logger } from '@tocsin/kernel';
import { describe, expect, it } from 'vitest';
import { gossipConfig } from '../config.ts';
import { VirtualWorld } from '../testing/virtual-world.ts';
import { Joiner } from './joiner.ts';

const turn = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));
const silent = (): void => undefined;
const quiet: Logger = { debug: silent, info: silent, warn: silent, error: silent, with: () => quiet };
const OWN = '10.0.0.1:9094';
const refused = new AppError('unavailable', 'refused', { facts: { refused: true } });

interface TestJoiner {
  readonly world: VirtualWorld;
  readonly joiner: Joiner;
  readonly dialled: { readonly address: HostPort; readonly at: number }[];
  readonly events: string[];
  /** The results of the next dials to an address: a number of other members, or a failure. */
  readonly answers: Map<HostPort, number | AppError>;
  readonly members: Set<HostPort>;
  /** What names resolve to at the moment. The lookup of others fails. */
  readonly names: Map<string, readonly string[]>;
  /** The DNS server does not answer. */
  readonly hang: { isOn: boolean; questions: number };
}

function testJoiner(
  peers: readonly string[],
  more: Partial<Parameters<typeof gossipConfig>[0]> = {},
): TestJoiner {
  const world = new VirtualWorld({ seed: 1, turn });
  const dialled: TestJoiner['dialled'] = [];
  const events: string[] = [];
  const answers: TestJoiner['answers'] = new Map();
  const members: TestJoiner['members'] = new Set();
  const names: TestJoiner['names'] = new Map();
  const hang = { isOn: false, questions: 0 };
  const joiner = new Joiner(
    {
      clock: world.clock,
      timers: world.timers,
      random: world.random,
      logger: quiet,
      resolver: {
        resolve: (host) => {
          if (hang.isOn) {
            hang.questions++;
            return new Promise(() => undefined);
          }
          const found = names.get(host);
          return found === undefined ? Promise.reject(new Error('no such host')) : Promise.resolve(found);
        },
        resolveService: (name) => {
          const found = names.get(name);
          return found === undefined ? Promise.reject(new Error('no such name')) : Promise.resolve(found);
        },
      },
      join: (address) => {
        dialled.push({ address, at: world.now });
        const answer = answers.get(address) ?? refused;
        return answer instanceof AppError ? Promise.reject(answer) : Promise.resolve(answer);
      },
      isMember: (address) => members.has(address),
      onFirstJoin: (outcome) => void events.push(outcome),
      onRefreshJoin: (isJoined) => void events.push(`refresh ${isJoined}`),
      onReconnect: (isJoined) => void events.push(`reconnect ${isJoined}`),
    },
    gossipConfig({ name: 'self', advertiseAddress: OWN, peers, ...more }),
  );
  return { world, joiner, dialled, events, answers, members, names, hang };
}

const addresses = ({ dialled }: TestJoiner): HostPort[] => dialled.map(({ address }) => address);

describe('the first join', () => {
  it('contacts all peers but this member, and ends with the first answer', async () => {
    const at = testJoiner([OWN, '10.0.0.2:9094', '10.0.0.3:9094']);
    at.answers.set('10.0.0.3:9094', 2);
    at.joiner.start();
    await at.world.run(0);
    expect(addresses(at)).toEqual(['10.0.0.2:9094', '10.0.0.3:9094']);
    expect(at.events).toEqual(['answered']);
  });

  it('ends at once without configured peers', async () => {
    const at = testJoiner([OWN]);
    at.joiner.start();
    await at.world.run(0);
    expect(at.events).toEqual(['nobody']);
  });

  it('recognises another address of its own and does not dial it again', async () => {
    const at = testJoiner(['127.0.0.1:9094']);
    at.answers.set('127.0.0.1:9094', 0);
    at.joiner.start();
    await at.world.run(120_000);
    expect(at.events).toEqual(['nobody']);
    expect(at.dialled).toHaveLength(1);
    expect(at.joiner.failedPeers).toBe(0);
  });

  it('dials a peer that rejects it every two seconds, up to three times', async () => {
    const at = testJoiner(['10.0.0.2:9094']);
    at.answers.set('10.0.0.2:9094', new AppError('unavailable', 'cut', { facts: { cutShort: true } }));
    at.joiner.start();
    await at.world.run(3900);
    expect(at.events).toEqual([]);
    await at.world.run(200);
    expect(at.events).toEqual(['nobody']);
    expect(at.dialled.slice(0, 3).map(({ at: when }) => when)).toEqual([0, 2000, 4000]);
  });

  it('waits for a name without addresses, then joins all of them', async () => {
    const at = testJoiner(['am.local:9094']);
    at.names.set('am.local', []);
    at.answers.set('10.0.0.2:9094', 1);
    at.joiner.start();
    await at.world.run(5000);
    expect(at.dialled).toEqual([]);
    at.names.set('am.local', ['10.0.0.1', '10.0.0.2', 'fd00::0:2']);
    await at.world.run(2000);
    // Later attempts are refreshes and redials, which happen at random times.
    expect(addresses(at).slice(0, 2)).toEqual(['10.0.0.2:9094', '[fd00::2]:9094']);
    expect(at.events).toContain('answered');
  });

  it('stops waiting for a name after the resolve timeout', async () => {
    const at = testJoiner(['am.local:9094'], { peersResolveTimeoutMs: 5000 });
    at.names.set('am.local', []);
    at.joiner.start();
    await at.world.run(5000);
    expect(at.events).toEqual(['nobody']);
  });

  it('does not wait for a name whose lookup fails, and looks it up again before each dial', async () => {
    const at = testJoiner(['am.local:9094']);
    at.joiner.start();
    await at.world.run(0);
    expect(at.events).toEqual(['nobody']);
    at.names.set('am.local', ['10.0.0.2']);
    at.answers.set('10.0.0.2:9094', 1);
    await at.world.run(15_000);
    expect(addresses(at)).toContain('10.0.0.2:9094');
    expect(at.events).toContain('refresh true');
  });
});

describe('after the first join', () => {
  it('joins new addresses of a name, except those of members', async () => {
    const at = testJoiner(['am.local:9094']);
    at.names.set('am.local', ['10.0.0.2']);
    at.answers.set('10.0.0.2:9094', 1);
    at.joiner.start();
    await at.world.run(100);
    at.joiner.onJoin('10.0.0.2:9094');
    at.members.add('10.0.0.2:9094');
    at.names.set('am.local', ['10.0.0.2', '10.0.0.3']);
    await at.world.run(15_000);
    expect(addresses(at).slice(1)).toEqual(['10.0.0.3:9094']);
    expect(at.events).toEqual(['answered', 'refresh false']);
  });

  it('drops an address at once when its name resolves to another one', async () => {
    for (const isLeaveFirst of [true, false]) {
      const at = testJoiner(['am-0.local:9094']);
      at.names.set('am-0.local', ['10.0.0.2']);
      at.answers.set('10.0.0.2:9094', 1);
      at.joiner.start();
      await at.world.run(20_000);
      at.joiner.onJoin('10.0.0.2:9094');
      if (isLeaveFirst) at.joiner.onLeave('10.0.0.2:9094');
      at.names.set('am-0.local', ['10.0.0.7']);
      await at.world.run(isLeaveFirst ? 0 : 20_000);
      if (!isLeaveFirst) at.joiner.onLeave('10.0.0.2:9094');
      at.dialled.length = 0;
      await at.world.run(60_000);
      expect(new Set(addresses(at))).toEqual(new Set(['10.0.0.7:9094']));
      // The address is in use again, so it is redialled.
      at.names.set('am-0.local', ['10.0.0.2']);
      await at.world.run(20_000);
      expect(addresses(at)).toContain('10.0.0.2:9094');
    }
  });

  it('keeps redialling while a name has no address or cannot be looked up', async () => {
    const at = testJoiner(['am.local:9094']);
    at.names.set('am.local', ['10.0.0.2']);
    at.joiner.start();
    await at.world.run(100);
    at.names.set('am.local', []);
    at.dialled.length = 0;
    await at.world.run(30_000);
    expect(addresses(at)).toContain('10.0.0.2:9094');
    at.names.clear();
    at.dialled.length = 0;
    await at.world.run(30_000);
    expect(addresses(at)).toContain('10.0.0.2:9094');
  });

  it('redials although the DNS server hangs, and sends it one query at a time', async () => {
    const at = testJoiner(['am.local:9094']);
    at.names.set('am.local', ['10.0.0.2']);
    at.joiner.start();
    await at.world.run(100);
    at.hang.isOn = true;
    at.dialled.length = 0;
    await at.world.run(120_000);
    expect(addresses(at).length).toBeGreaterThanOrEqual(8);
    expect(at.hang.questions).toBe(1);
  });

  it('looks up hosts and ports in SRV records repeatedly', async () => {
    const at = testJoiner(['_cluster._tcp.local']);
    at.names.set('_cluster._tcp.local', ['a.local:9094', 'b.local:9999']);
    at.names.set('a.local', ['10.0.0.2']);
    at.names.set('b.local', ['fd00::2']);
    at.joiner.start();
    await at.world.run(0);
    expect(addresses(at)).toEqual(['10.0.0.2:9094', '[fd00::2]:9999']);
    at.names.set('_cluster._tcp.local', ['a.local:9094']);
    at.dialled.length = 0;
    await at.world.run(30_000);
    expect(new Set(addresses(at))).toEqual(new Set(['10.0.0.2:9094']));
  });

  it('redials a lost peer every ten seconds until it returns or the timeout is over', async () => {
    const at = testJoiner([], { reconnectTimeoutMs: 600_000 });
    at.joiner.start();
    at.joiner.onLeave('10.0.0.2:9094');
    await at.world.run(100_000);
    expect(at.dialled.length).toBeGreaterThanOrEqual(9);
    at.joiner.onJoin('10.0.0.2:9094');
    at.members.add('10.0.0.2:9094');
    at.dialled.length = 0;
    await at.world.run(100_000);
    expect(at.dialled).toEqual([]);
    at.members.clear();
    at.joiner.onLeave('10.0.0.2:9094');
    await at.world.run(1_000_000);
    expect(at.joiner.failedPeers).toBe(0);
  });
});
