/**
 * @module transport/gossip/gossip-thread
 *
 * Runs in the gossip worker thread: it opens the sockets and starts the gossip protocol. It is separate from
 * the entry file, so that tests can run it in their own thread.
 */
import type { MessagePort } from 'node:worker_threads';
import { splitNflog, splitRecords, splitSilences } from '@tocsin/alerting';
import {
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
  type ToWorker,
} from '@tocsin/cluster';
import { AppError, messageOf, type MonoMs, type Random, type Timers } from '@tocsin/kernel';
import type { ReadDocument } from '@tocsin/settings';
import { hasBusLogin, makeBus, type BusSettings } from '../bus/bus-settings.ts';
import {
  chooseAdvertiseAddress,
  defaultRouteInterface,
  isUnreachableForPeers,
  machineInterfaces,
  resolveAdvertised,
} from './advertise.ts';
import { systemResolver } from './resolver.ts';
import { Stamps, sharedClock } from './stamps.ts';
import { openTransport, type GossipTransport } from './wire.ts';

/**
 * When replicas exchange alerts. With `if-private`, only when nobody else can read or send gossip messages.
 */
export type AlertExchangeRule = 'if-private' | 'always';

/** The data that the main thread passes to the worker. */
export interface GossipThreadData {
  readonly config: GossipConfig;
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
  readonly readFile: (path: string) => Promise<string>;
  readonly readDocument: ReadDocument;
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
    const { local, isPrivate, ...links } = await openTransport(data, { ...deps, meter, logger });
    const advertiseAddress = chooseAdvertiseAddress({
      explicit,
      bound: local,
      allowsPublic: data.allowsPublicAdvertise,
      interfaces: machineInterfaces(),
      defaultInterface: defaultRouteInterface(),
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
