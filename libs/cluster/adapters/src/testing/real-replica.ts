/** A cluster member with real sockets and real time, which runs its gossip in the thread of the test. */
import { MessageChannel } from 'node:worker_threads';
import {
  clusterClient,
  type ChannelEntry,
  type ClusterPort,
  type CoreDeps,
  type GossipCore,
  type GossipPort,
} from '@tocsin/cluster-core';
import { encodeSilence, splitNflog, splitSilences } from '@tocsin/contracts';
import { noMeter, seededRandom, type Logger, type Meter, type Timers } from '@tocsin/kernel';
import { LabelSet, addMs, instantOf } from '@tocsin/model';
import { gossipPort } from '../gossip/gossip-thread.ts';
import { mainPort } from '../gossip/memberlist-cluster.ts';
import { Stamps, sharedClock } from '../gossip/stamps.ts';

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

export interface RealReplica {
  readonly name: string;
  readonly cluster: ClusterPort;
  /** The keys of all received entries. */
  readonly received: Set<string>;
  /** `peer key` for each entry that the main thread of a peer has acknowledged. */
  readonly acknowledged: Set<string>;
  /** Stops without leaving the cluster. */
  kill(): Promise<void>;
}

export async function startRealReplica(
  name: string,
  startCore: (deps: CoreDeps, port: GossipPort) => GossipCore | Promise<GossipCore>,
  meter: Meter = noMeter,
): Promise<RealReplica> {
  const { port1, port2 } = new MessageChannel();
  const stamps = new Stamps();
  stamps.stampMain(sharedClock.mono());
  const core = await startCore(
    {
      clock: sharedClock,
      timers,
      random: seededRandom(name + sharedClock.mono()),
      stall: { mainStamp: () => stamps.main(), stampWorker: (now) => stamps.stampWorker(now) },
      codecFor: (channel) => (channel.startsWith('sil') ? { split: splitSilences } : { split: splitNflog }),
      onMainDead: () => undefined,
    },
    gossipPort(port2),
  );
  const cluster = clusterClient({
    clock: sharedClock,
    timers,
    logger: quiet,
    meter,
    name,
    port: mainPort(port1),
    stampMain: (now) => stamps.stampMain(now),
    workerStamp: () => stamps.worker(),
  });
  const received = new Set<string>();
  const acknowledged = new Set<string>();
  await cluster.start({
    onEntries: (_channel, entries) => entries.forEach(({ key }) => received.add(key)),
    onView: () => undefined,
    onAcknowledged: (peer, entries) => entries.forEach(({ key }) => acknowledged.add(`${peer} ${key}`)),
  });
  return {
    name,
    cluster,
    received,
    acknowledged,
    kill: async () => {
      await core.stop();
      port1.close();
    },
  };
}

export function silenceEntry(id: string): ChannelEntry {
  const now = instantOf(Date.now());
  const expiresAt = addMs(now, 7_200_000);
  const bytes = encodeSilence({
    id,
    matcherSets: [[{ name: 'team', type: '=', value: 'db' }]],
    startsAt: now,
    endsAt: addMs(now, 3_600_000),
    updatedAt: now,
    createdBy: 'test',
    comment: 'a comment',
    annotations: LabelSet.empty,
    receiverMatcherSets: [],
    expiresAt,
    unknownFields: new Uint8Array(),
  });
  const { seconds, nanos } = now;
  return { key: id, seconds, nanos, expirySeconds: expiresAt.seconds, expiryNanos: expiresAt.nanos, bytes };
}
