/**
 * Tests a cluster with Debian's Alertmanager 0.25 over UDP and TCP and over mutual TLS: joining, silences and
 * the notification log. That version does not support cluster labels, so a member with a label must not be
 * able to join. Messages of newer versions with a label are covered by recorded test data.
 * Here, gossip runs in the thread of the test. The end-to-end tests cover the bundled worker.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer as createHttpServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MessageChannel } from 'node:worker_threads';
import {
  clusterClient,
  gossipConfig,
  type ChannelEntry,
  type ClusterPort,
  type GossipConfig,
} from '@tocsin/cluster-core';
import { encodeSilence, replicatedNflogEntry, encodeNflogEntry } from '@tocsin/contracts';
import { noMeter, seededRandom, type Logger, type Timers } from '@tocsin/kernel';
import { LabelSet, addMs, instantOf } from '@tocsin/model';
import { freePort } from '@tocsin/runtime/testing';
import { makeCertificate } from '@tocsin/transport/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runGossipThread } from './gossip-thread.ts';
import { mainPort } from './memberlist-cluster.ts';
import { Stamps, sharedClock } from './stamps.ts';
import type { GossipTransport } from './wire.ts';

const ALERTMANAGER = '/usr/bin/prometheus-alertmanager';
const isThere = existsSync(ALERTMANAGER);
if (!isThere) {
  console.warn('skipped: Alertmanager is missing; run apt-get install prometheus-alertmanager');
}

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

async function until<T>(what: string, limitMs: number, look: () => Promise<T | undefined>): Promise<T> {
  const end = Date.now() + limitMs;
  for (;;) {
    const found = await look().catch(() => undefined);
    if (found !== undefined) return found;
    if (Date.now() > end) throw new Error(`not seen within ${limitMs} ms: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

interface Joined {
  readonly cluster: ClusterPort;
  readonly entries: Map<string, ChannelEntry>;
  leave(): Promise<void>;
  /** Stops without leaving, as if the process was killed. */
  vanish(): Promise<void>;
}

async function joinAs(
  name: string,
  transport: GossipTransport,
  more: Pick<GossipConfig, 'peers'> & Partial<GossipConfig>,
): Promise<Joined> {
  const { port1, port2 } = new MessageChannel();
  const stamps = new Stamps();
  const config = gossipConfig({ name, bindAddresses: ['127.0.0.1:0'], ...more });
  const core = runGossipThread(
    { config, allowsPublicAdvertise: false, transport, stamps: stamps.memory, port: port2 },
    {
      timers,
      random: seededRandom(name),
      onMainDead: () => undefined,
    },
  );
  const cluster = clusterClient({
    clock: sharedClock,
    timers,
    logger: quiet,
    meter: noMeter,
    name,
    port: mainPort(port1),
    stampMain: (now) => stamps.stampMain(now),
    workerStamp: () => stamps.worker(),
  });
  const entries = new Map<string, ChannelEntry>();
  await cluster.start({
    onEntries: (_channel, changed) => changed.forEach((entry) => entries.set(entry.key, entry)),
    onView: () => undefined,
  });
  const leave = async (): Promise<void> => {
    await cluster.leave();
    port1.close();
  };
  const vanish = async (): Promise<void> => {
    await (await core)?.stop();
    port1.close();
  };
  return { entries, cluster, leave, vanish };
}

const dir = mkdtempSync(join(tmpdir(), 'tocsin-real-am-'));
let hook: Server;
let hookPort = 0;
const hooks: string[] = [];
const real: ChildProcess[] = [];

beforeAll(async () => {
  hook = createHttpServer((request, response) => {
    let body = '';
    request.on('data', (chunk: Buffer) => (body += chunk.toString()));
    request.on('end', () => {
      hooks.push(body);
      response.end();
    });
  });
  await new Promise<void>((resolve) => hook.listen(0, '127.0.0.1', resolve));
  hookPort = (hook.address() as AddressInfo).port;
});
afterAll(() => {
  for (const process of real) process.kill('SIGKILL');
  hook.close();
  rmSync(dir, { recursive: true, force: true });
});

interface RealOne {
  readonly gossip: string;
  api(path: string, body?: unknown): Promise<unknown>;
  /** The addresses of all members that it knows, by name, including itself. */
  addresses(): Promise<ReadonlyMap<string, string>>;
}

async function startReal(kind: string, flags: readonly string[]): Promise<RealOne> {
  writeFileSync(
    join(dir, `${kind}.yml`),
    `route:\n  receiver: hook\n  group_by: [alertname]\n  group_wait: 1s\n  group_interval: 2s\n  repeat_interval: 1h\nreceivers:\n- name: hook\n  webhook_configs:\n  - url: http://127.0.0.1:${hookPort}/\n`,
  );
  const [web, cluster] = [await freePort(), await freePort()];
  const gossip = `127.0.0.1:${cluster}`;
  const own = [
    `--config.file=${dir}/${kind}.yml`,
    `--storage.path=${dir}/${kind}`,
    `--web.listen-address=127.0.0.1:${web}`,
    `--cluster.listen-address=${gossip}`,
    '--cluster.pushpull-interval=5s',
    // This allows about sixty probes during the test.
    '--cluster.probe-interval=300ms',
  ];
  real.push(spawn(ALERTMANAGER, [...own, ...flags], { stdio: 'ignore' }));
  const api = async (path: string, body?: unknown): Promise<unknown> => {
    const init =
      body === undefined
        ? {}
        : { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) };
    const answer = await fetch(`http://127.0.0.1:${web}/api/v2/${path}`, init);
    const text = await answer.text();
    if (!answer.ok) throw new Error(`${answer.status} ${text}`);
    return text === '' ? undefined : JSON.parse(text);
  };
  await until('the real one answers', 20_000, () => api('status'));
  const addresses = async (): Promise<ReadonlyMap<string, string>> => {
    const { cluster: shown } = (await api('status')) as {
      cluster: { peers: { name: string; address: string }[] };
    };
    return new Map(shown.peers.map((peer) => [peer.name, peer.address]));
  };
  return { gossip, api, addresses };
}

/** Both members use and trust the same self-signed certificate. The file is JSON, which is valid YAML. */
function writeTlsConfig(): string {
  const { certificate, key } = makeCertificate('member', '127.0.0.1');
  writeFileSync(join(dir, 'member.pem'), certificate);
  writeFileSync(join(dir, 'member.key'), key);
  const pair = { cert_file: 'member.pem', key_file: 'member.key' };
  const config = {
    tls_server_config: {
      ...pair,
      client_ca_file: 'member.pem',
      client_auth_type: 'RequireAndVerifyClientCert',
    },
    tls_client_config: { ...pair, ca_file: 'member.pem' },
  };
  writeFileSync(join(dir, 'gossip-tls.yml'), JSON.stringify(config));
  return join(dir, 'gossip-tls.yml');
}

function silence(id: string, comment: string): ChannelEntry {
  const now = instantOf(Date.now());
  const expiresAt = addMs(now, 7_200_000);
  const bytes = encodeSilence({
    id,
    matcherSets: [[{ name: 'team', type: '=', value: comment.slice(0, 5) }]],
    startsAt: now,
    endsAt: addMs(now, 3_600_000),
    updatedAt: now,
    createdBy: 'tocsin',
    comment,
    annotations: LabelSet.empty,
    receiverMatcherSets: [],
    expiresAt,
    unknownFields: new Uint8Array(),
  });
  const { seconds, nanos } = now;
  return { key: id, seconds, nanos, expirySeconds: expiresAt.seconds, expiryNanos: expiresAt.nanos, bytes };
}

function notified(alertname: string): ChannelEntry {
  const labels = LabelSet.of([['alertname', alertname]]);
  const at = instantOf(Date.now());
  const entry = {
    groupKey: `{}:{alertname="${alertname}"}`,
    receiver: { groupName: 'hook', integration: 'webhook', index: 0 },
    at,
    firing: [labels.hash],
    resolved: [],
    receiverData: new Map(),
    expiresAt: addMs(at, 7_200_000),
  };
  return replicatedNflogEntry({ ...entry, bytes: encodeNflogEntry(entry) });
}

const plain: GossipTransport = {
  tlsConfigFile: '',
  secretFile: '',
  encryption: 'on',
  isTcpOnly: false,
};

describe.skipIf(!isThere && process.env['CI'] !== 'true')('in one cluster with the real Alertmanager', () => {
  it.concurrent.each(['plain', 'tls'])(
    '%s: joins, exchanges silences, prevents a duplicate by its notification log, rejoins from another address, and leaves',
    async (kind) => {
      const transport = kind === 'tls' ? { ...plain, tlsConfigFile: writeTlsConfig() } : plain;
      const flags = kind === 'tls' ? [`--cluster.tls-config=${transport.tlsConfigFile}`] : [];
      const { gossip, api, addresses } = await startReal(kind, flags);
      const us = await joinAs('tocsin-a', transport, { peers: [gossip] });
      const stranger = await joinAs('stranger', transport, { peers: [gossip], label: 'other' });
      await until('we are listed', 20_000, async () =>
        (await addresses()).has('tocsin-a') ? true : undefined,
      );

      const { silenceID } = (await api('silences', {
        matchers: [{ name: 'a', value: 'b', isRegex: false }],
        startsAt: new Date().toISOString(),
        endsAt: new Date(Date.now() + 3_600_000).toISOString(),
        createdBy: 'real',
        comment: 'from the real one',
      })) as { silenceID: string };
      await until('its silence reaches us', 20_000, () => Promise.resolve(us.entries.get(silenceID)));

      for (const [id, comment] of [
        ['11111111-1111-4111-8111-111111111111', 'short'],
        ['22222222-2222-4222-8222-222222222222', 'x'.repeat(900)],
      ] as const) {
        us.cluster.broadcast('sil', silence(id, comment));
        await until(`our silence (${comment.length} byte comment) is in its API`, 20_000, () =>
          api(`silence/${id}`),
        );
      }

      await until('the real one has settled', 20_000, async () =>
        ((await api('status')) as { cluster: { status: string } }).cluster.status === 'ready'
          ? true
          : undefined,
      );
      us.cluster.broadcast('nfl', notified(`Suppressed-${kind}`));
      await new Promise((resolve) => setTimeout(resolve, 500));
      await api(
        'alerts',
        [`Suppressed-${kind}`, `Control-${kind}`].map((alertname) => ({ labels: { alertname } })),
      );
      // Only the member in position 0 sends at once, and which of the two that is depends on a random name.
      await until('the control alert is sent', 25_000, () =>
        Promise.resolve(hooks.find((body) => body.includes(`Control-${kind}`))),
      );
      await new Promise((resolve) => setTimeout(resolve, 3_000));
      expect(hooks.filter((body) => body.includes(`Suppressed-${kind}`))).toEqual([]);

      expect([...(await addresses()).keys()]).toHaveLength(2);
      expect((await addresses()).has('tocsin-a')).toBe(true);
      expect(us.cluster.view().members).toHaveLength(2);
      expect(us.cluster.view().members.find((member) => !member.isSelf)?.isTocsin).toBe(false);
      expect(stranger.cluster.view().members).toHaveLength(1);

      await stranger.leave();
      await us.vanish();
      const again = await joinAs('tocsin-a', transport, { peers: [gossip] });
      // On a slow machine the real one declares the old address dead first. It then refuses the name for 30 seconds.
      await until('we are back under the same name, at another address', 50_000, async () => {
        const own = again.cluster.view().members.find((member) => member.isSelf)?.address;
        return (await addresses()).get('tocsin-a') === own ? true : undefined;
      });

      await again.leave();
      await until('we are gone from its list', 20_000, async () =>
        (await addresses()).has('tocsin-a') ? undefined : true,
      );
    },
    180_000,
  );
});
