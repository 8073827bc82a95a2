/**
 * @module cluster-adapters/gossip/gossip-thread
 *
 * Runs in the gossip worker thread: it opens the sockets and starts the gossip protocol. It is separate from
 * the entry file, so that tests can run it in their own thread.
 */
import type { MessagePort } from 'node:worker_threads';
import {
  formatHostPort,
  parseHostPort,
  startBusCore,
  portLogger,
  startGossipCore,
  WorkerMeter,
  type ChannelCodec,
  type ChannelName,
  type FromWorker,
  type GossipConfig,
  type GossipCore,
  type GossipPort,
  type Resolver,
  type ToWorker,
} from '@tocsin/cluster-core';
import { splitNflog, splitRecords, splitSilences } from '@tocsin/contracts';
import { AppError, messageOf, type HostPort, type MonoMs, type Random, type Timers } from '@tocsin/kernel';
import { guardPeerCertificates } from '@tocsin/transport';
import { hasBusLogin, makeBus, type BusSettings } from '../bus/bus-settings.ts';
import {
  chooseAdvertiseAddress,
  defaultRouteInterface,
  isUnreachableForPeers,
  machineInterfaces,
  resolveAdvertised,
  sourcesTowards,
} from './advertise.ts';
import { systemResolver } from './resolver.ts';
import { closeSockets } from './several-sockets.ts';
import { Stamps, sharedClock } from './stamps.ts';
import { openTransport, type GossipTransport, type OpenTransport, type TransportDeps } from './wire.ts';

/**
 * When replicas exchange alerts. With `if-private`, only when nobody else can read or send gossip messages.
 */
type AlertExchangeRule = 'if-private' | 'always';

/** The data that the main thread passes to the worker. */
export interface GossipThreadData {
  readonly config: GossipConfig;
  /** `--cluster.allow-insecure-public-advertise-address-discovery` */
  readonly allowsPublicAdvertise: boolean;
  /** If given, members communicate through this server instead of gossip. */
  readonly bus?: BusSettings;
  readonly transport: GossipTransport;
  /** If missing, replicas never exchange alerts. */
  readonly alertExchange?: AlertExchangeRule;
  readonly stamps: SharedArrayBuffer;
  readonly port: MessagePort;
}

interface GossipThreadDeps {
  readonly timers: Timers;
  readonly random: Random;
  /** Called when the main thread hangs. It has to end the process. */
  readonly onMainDead: () => void;
}

const codecs: ReadonlyMap<string, ChannelCodec> = new Map([
  ['nfl', { split: splitNflog }],
  ['notificationlog', { split: splitNflog }],
  ['records', { split: splitRecords }],
  ['sil', { split: splitSilences }],
  ['silences', { split: splitSilences }],
]);
/**
 * The channels of the default tenant have the same names as in Alertmanager. Those of others are
 * `name:<org>`.
 */
const codecFor = (channel: ChannelName): ChannelCodec | undefined => codecs.get(channel.split(':')[0] ?? '');

/**
 * Resolves with the running core. If it cannot start, this reports the error to the main thread and resolves
 * with undefined.
 */
export async function runGossipThread(
  data: GossipThreadData,
  deps: GossipThreadDeps,
): Promise<GossipCore | undefined> {
  guardPeerCertificates();
  const port = gossipPort(data.port);
  const stamps = new Stamps(data.stamps);
  const meter = new WorkerMeter();
  const logger = portLogger(port);
  const core = {
    clock: sharedClock,
    timers: deps.timers,
    random: deps.random,
    stall: { mainStamp: () => stamps.main(), stampWorker: (now: MonoMs) => stamps.stampWorker(now) },
    codecFor,
    meter,
    onMainDead: deps.onMainDead,
  };
  try {
    if (data.bus !== undefined) {
      const exchangesAlerts = isExchanging(data, hasBusLogin(data.bus));
      return startBusCore(core, { ...data.config, exchangesAlerts }, await makeBus(data.bus), port);
    }
    const resolver = systemResolver();
    const { explicit, advertiseName } = await resolveAdvertised(
      data.config.advertiseAddress,
      resolver,
      data.config.peersResolveTimeoutMs,
    );
    const { advertiseAddress, isPrivate, ...links } = await openAdvertised(data, explicit, {
      ...deps,
      resolver,
      meter,
      logger,
    });
    if (isUnreachableForPeers(advertiseAddress, data.config.peers)) {
      logger.warn(
        'Members on other machines cannot reach the advertised address; set --cluster.advertise-address',
        { address: advertiseAddress },
      );
    }
    return startGossipCore(
      { ...core, ...links, resolver },
      { ...data.config, advertiseAddress, advertiseName, exchangesAlerts: isExchanging(data, isPrivate) },
      port,
    );
  } catch (error) {
    const code = error instanceof AppError ? error.code : 'internal';
    // The main thread learns about the error when it sends `start`.
    port.onMessage((message) => {
      if (message.type === 'start') port.post({ type: 'failed', code, message: messageOf(error) });
    });
    return undefined;
  }
}

/** Opens the sockets and chooses the advertised address. Rejects with an AppError that names the setting. */
async function openAdvertised(
  { config, transport, allowsPublicAdvertise }: GossipThreadData,
  explicit: string,
  deps: TransportDeps & { readonly resolver: Resolver; readonly timers: Timers },
): Promise<OpenTransport & { readonly advertiseAddress: HostPort }> {
  const sources = explicit === '' ? await sourcesTowards(config.peers, deps.resolver, deps.timers) : [];
  const open = await openTransport({ config, transport }, deps);
  const advertiseAddress = chooseAdvertiseAddress({
    explicit,
    sources,
    bound: open.bound,
    allowsPublic: allowsPublicAdvertise || open.isPrivate,
    interfaces: machineInterfaces(),
    defaultInterface: defaultRouteInterface(),
  });
  if (advertiseAddress !== undefined) return { ...open, advertiseAddress };
  await closeSockets(open);
  if (config.peers.length > 0)
    throw AppError.invalid(
      'no private IP address found that can be advertised to peers: set --cluster.secret-file to use a public address safely, or set --cluster.advertise-address=IP:PORT',
    );
  // An open port would let anyone on the internet silence alerts.
  const address = formatHostPort('127.0.0.1', parseHostPort(open.bound[0] ?? '', 'listen address').port);
  deps.logger.warn(
    'No private IP address and no peers; the cluster port listens on loopback only. To let other replicas join, set --cluster.secret-file or --cluster.advertise-address',
    { address },
  );
  const loopback = await openTransport({ config: { ...config, bindAddresses: [address] }, transport }, deps);
  return { ...loopback, advertiseAddress: address };
}

const isExchanging = ({ alertExchange }: GossipThreadData, isPrivate: boolean): boolean =>
  alertExchange === 'always' || (alertExchange === 'if-private' && isPrivate);

/** This is exported for tests that run the gossip core in their own thread. */
export function gossipPort(port: MessagePort): GossipPort {
  return {
    post: (message: FromWorker) => port.postMessage(message),
    // The port queues messages until there is a listener, so nothing is lost while the sockets are opened.
    onMessage: (handle) => void port.on('message', (message: ToWorker) => handle(message)),
  };
}
