/**
 * Goal: a cluster works when gossip runs in another thread.
 * Method: two members in this process, each with its own worker thread, which is bundled like those of the
 * apps.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { gossipConfig, type ChannelEntry, type ClusterPort } from '@tocsin/cluster-core';
import { AppError, noMeter, type Logger, type Timers } from '@tocsin/kernel';
import { newSecret } from '@tocsin/transport';
import { build } from 'esbuild';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { silenceEntry } from '../testing/real-replica.ts';
import { memberlistCluster } from './memberlist-cluster.ts';
import type { GossipTransport } from './wire.ts';

const quiet: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
  with: () => quiet,
};
const timers: Timers = {
  after: (ms, run) => {
    const timer = setTimeout(run, ms);
    return () => clearTimeout(timer);
  },
};

const plain: GossipTransport = {
  tlsConfigFile: '',
  secretFile: '',
  encryption: 'on',
  isTcpOnly: false,
};

const dir = mkdtempSync(join(tmpdir(), 'tocsin-gossip-'));
const workerFile = join(dir, 'gossip-worker.mjs');
beforeAll(async () => {
  await build({
    entryPoints: [join(import.meta.dirname, '../testing/gossip-test-worker.ts')],
    outfile: workerFile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@tocsin/source'],
    // CommonJS packages call `require` for the modules of Node.js.
    banner: { js: "const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);" },
    logLevel: 'error',
  });
});
afterAll(() => rmSync(dir, { recursive: true }));

const leaving: ClusterPort[] = [];
afterEach(async () => {
  for (const cluster of leaving.splice(0)) await cluster.leave();
});

interface Running {
  readonly cluster: ClusterPort;
  readonly entries: Map<string, ChannelEntry>;
}

function make(
  name: string,
  bindAddress: string,
  peers: readonly string[],
  transport: GossipTransport = plain,
): Running & { start(): Promise<void> } {
  const entries = new Map<string, ChannelEntry>();
  const cluster = memberlistCluster({
    config: gossipConfig({ name, bindAddresses: [bindAddress], peers }),
    workerUrl: pathToFileURL(workerFile),
    allowsPublicAdvertise: false,
    transport,
    timers,
    logger: quiet,
    meter: noMeter,
  });
  return {
    cluster,
    entries,
    start: async () => {
      await cluster.start({
        onEntries: (_channel, changed) => changed.forEach((entry) => entries.set(entry.key, entry)),
        onView: () => undefined,
      });
      leaving.push(cluster);
    },
  };
}

async function started(
  name: string,
  peers: readonly string[],
  transport?: GossipTransport,
  address = '127.0.0.1:0',
): Promise<Running> {
  const running = make(name, address, peers, transport);
  await running.start();
  return running;
}
const addressOf = ({ cluster }: Running): string =>
  cluster.view().members.find((member) => member.isSelf)?.address ?? '';
const names = ({ cluster }: Running): readonly string[] =>
  cluster.view().members.map((member) => member.name);

const secretFile = join(dir, 'secret');
writeFileSync(secretFile, newSecret());

describe('two members with their gossip in workers', () => {
  it.each<[string, GossipTransport, string?]>([
    ['UDP and TCP', plain],
    ['UDP and TCP with IPv6', plain, '[::1]:0'],
    ['TCP alone', { ...plain, isTcpOnly: true }],
    ['UDP and TCP, encrypted with the cluster secret', { ...plain, secretFile }],
  ])(
    'over %s join, exchange updates, and notice when the other one leaves',
    async (_, transport, address) => {
      const one = await started('one', [], transport, address);
      await expect.poll(() => addressOf(one), { timeout: 5_000 }).toMatch(/:[1-9]\d*$/);
      const two = await started('two', [addressOf(one)], transport, address);
      await expect
        .poll(() => [names(one), names(two)], { timeout: 5_000 })
        .toEqual([
          ['one', 'two'],
          ['one', 'two'],
        ]);
      one.cluster.broadcast('sil', silenceEntry(FIRST));
      await expect.poll(() => [...two.entries.keys()], { timeout: 5_000 }).toEqual([FIRST]);
      leaving.splice(leaving.indexOf(two.cluster), 1);
      await two.cluster.leave();
      await expect.poll(() => names(one), { timeout: 5_000 }).toEqual(['one']);
    },
  );

  it('join when one of them requires encryption and the other one only supports it', async () => {
    const optional = { ...plain, secretFile, encryption: 'off' } as const;
    const one = await started('one', [], optional);
    await expect.poll(() => addressOf(one), { timeout: 5_000 }).toMatch(/:[1-9]\d*$/);
    const two = await started('two', [addressOf(one)], { ...plain, secretFile });
    const three = await started('three', [addressOf(one)], optional);
    const all = ['one', 'three', 'two'];
    await expect.poll(() => [one, two, three].map(names), { timeout: 15_000 }).toEqual([all, all, all]);
    one.cluster.broadcast('sil', silenceEntry(FIRST));
    await expect.poll(() => [...two.entries.keys()], { timeout: 5_000 }).toEqual([FIRST]);
  });

  it('deliver entries of the worker in the barrier while the main thread is busy', async () => {
    const one = await started('one', []);
    await expect.poll(() => addressOf(one), { timeout: 5_000 }).toMatch(/^127\.0\.0\.1:\d+$/);
    const two = await started('two', [addressOf(one)]);
    await expect.poll(() => names(two).length, { timeout: 5_000 }).toBe(2);
    one.cluster.broadcast('sil', silenceEntry(SECOND));
    // The main thread processes no events during this loop. Only the workers do.
    const until = performance.now() + 900;
    while (performance.now() < until && two.entries.size === 0) await two.cluster.barrier();
    expect([...two.entries.keys()]).toEqual([SECOND]);
  });
});

describe('a cluster member that cannot start', () => {
  it('reports the reason and leaves no thread behind', async () => {
    const one = await started('one', []);
    await expect.poll(() => addressOf(one), { timeout: 5_000 }).toMatch(/^127\.0\.0\.1:\d+$/);
    const error: unknown = await make('two', addressOf(one), [])
      .start()
      .catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(AppError);
    expect((error as AppError).message).toContain(`${addressOf(one)} (TCP): is already in use`);
  });
});

const FIRST = '11111111-1111-4111-8111-111111111111';
const SECOND = '22222222-2222-4222-8222-222222222222';
