/**
 * @module cluster-adapters/gossip/memberlist-cluster
 *
 * Connects a process to its cluster, by gossip or through Redis or NATS. The sockets and the protocol run in
 * a worker thread, and the main thread has a client for it (docs/design/who-sends.md).
 */
import { MessageChannel, Worker, receiveMessageOnPort, type MessagePort } from 'node:worker_threads';
import { clusterClient, type ClusterPort, type FromWorker, type MainPort } from '@tocsin/cluster-core';
import type { Logger, Meter, Timers } from '@tocsin/kernel';
import type { GossipThreadData } from './gossip-thread.ts';
import { Stamps, sharedClock } from './stamps.ts';

interface MemberlistClusterOptions extends Omit<GossipThreadData, 'stamps' | 'port'> {
  /** The bundled entry file of the worker thread. */
  readonly workerUrl: URL;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly meter: Meter;
}

export function memberlistCluster(options: MemberlistClusterOptions): ClusterPort {
  const { port1, port2 } = new MessageChannel();
  const stamps = new Stamps();
  stamps.stampMain(sharedClock.mono());
  const workerData: GossipThreadData = {
    config: options.config,
    allowsPublicAdvertise: options.allowsPublicAdvertise,
    ...(options.bus === undefined ? {} : { bus: options.bus }),
    transport: options.transport,
    ...(options.alertExchange && { alertExchange: options.alertExchange }),
    stamps: stamps.memory,
    port: port2,
  };
  const worker = new Worker(options.workerUrl, { workerData, transferList: [port2], name: 'gossip' });
  let isLeaving = false;
  worker.on('error', (error) => {
    // Without gossip this replica would send duplicates for ever. So the process ends, and a supervisor
    // restarts it.
    throw error;
  });
  worker.on('exit', (code) => {
    if (!isLeaving) throw new Error(`the gossip worker ended with code ${code}`);
  });
  const client = clusterClient({
    clock: sharedClock,
    timers: options.timers,
    logger: options.logger,
    meter: options.meter,
    name: options.config.name,
    port: mainPort(port1),
    stampMain: (now) => stamps.stampMain(now),
    workerStamp: () => stamps.worker(),
  });
  const end = async (): Promise<void> => {
    isLeaving = true;
    port1.close();
    await worker.terminate();
  };
  return {
    get name(): string {
      return client.name;
    },
    leases: client.leases,
    seed: (channel, entries) => client.seed(channel, entries),
    start: async (handlers) => {
      try {
        await client.start(handlers);
      } catch (error) {
        await end();
        throw error;
      }
    },
    broadcast: (channel, entry) => client.broadcast(channel, entry),
    setDatabasePeers: (addresses) => client.setDatabasePeers?.(addresses),
    view: () => client.view(),
    announceStatus: (status) => client.announceStatus(status),
    sendAlerts: (peer, message) => client.sendAlerts?.(peer, message),
    facts: () => client.facts(),
    barrier: () => client.barrier(),
    examine: () => client.examine?.() ?? Promise.resolve(undefined),
    leave: async () => {
      await client.leave();
      await end();
    },
  };
}

/** This is exported for tests that run the gossip core in their own thread. */
export function mainPort(port: MessagePort): MainPort {
  let handle: (message: FromWorker) => void = () => undefined;
  return {
    post: (message) => port.postMessage(message),
    onMessage: (handler) => {
      handle = handler;
      port.on('message', (message: FromWorker) => handle(message));
    },
    drain: () => {
      for (let next = receiveMessageOnPort(port); next !== undefined; next = receiveMessageOnPort(port)) {
        handle(next.message as FromWorker);
      }
    },
  };
}
