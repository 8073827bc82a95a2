/**
 * Bugs that are planted on purpose, to prove that each checker can find one. They wrap the ports of a replica
 * and do not change its code.
 */
import type { ClusterPort } from '@tocsin/cluster';
import type { RpcLink, RpcStream, StreamHandlers, RpcMethod } from '@tocsin/kernel';
import type { NotifyOutcome, NotifyRequest } from '@tocsin/contracts';

export type Sabotage =
  /** Log entries of peers are ignored, so every replica sends. */
  | 'log-without-merge'
  /** The same, and duplicates are not counted. */
  | 'uncounted'
  /** Peers receive no changes at all. */
  | 'mute-gossip'
  /** Notifications are discarded but reported as delivered. */
  | 'lost-notifications'
  /** Every notification is sent twice, with two IDs. */
  | 'sent-twice'
  /** After an error, a destination is not used for minutes, although it works again after seconds. */
  | 'patience'
  /** Silences of peers are ignored. */
  | 'deaf-to-silences'
  /** Nothing is stored durably. */
  | 'amnesia'
  /** A replica with a database stores nothing in files. */
  | 'no-files'
  /** The metric of an exceeded limit is increased. */
  | 'overflow'
  /** Random numbers do not depend on the seed. */
  | 'real-chance';

export function sabotagedCluster(cluster: ClusterPort, sabotage: Sabotage | undefined): ClusterPort {
  const isDeafTo = (channel: string): boolean =>
    ((sabotage === 'log-without-merge' || sabotage === 'uncounted') && channel === 'nfl') ||
    (sabotage === 'deaf-to-silences' && channel === 'sil');
  return {
    get name(): string {
      return cluster.name;
    },
    leases: cluster.leases,
    seed: (channel, entries) => (sabotage === 'mute-gossip' ? undefined : cluster.seed(channel, entries)),
    start: (handlers) =>
      cluster.start({
        ...handlers,
        onEntries: (channel, entries, from) => {
          if (!isDeafTo(channel)) handlers.onEntries(channel, entries, from);
        },
      }),
    broadcast: (channel, entry) => {
      if (sabotage !== 'mute-gossip') cluster.broadcast(channel, entry);
    },
    setDatabasePeers: (addresses) => cluster.setDatabasePeers?.(addresses),
    view: () => cluster.view(),
    announceStatus: (status) => cluster.announceStatus(status),
    sendAlerts: (peer, message) => cluster.sendAlerts?.(peer, message),
    facts: () => cluster.facts(),
    barrier: () => cluster.barrier(),
    examine: () => cluster.examine?.() ?? Promise.resolve(undefined),
    leave: () => cluster.leave(),
  };
}

export function sabotagedReceivers(link: RpcLink, sabotage: Sabotage | undefined): RpcLink {
  if (sabotage !== 'sent-twice' && sabotage !== 'patience') return link;
  return {
    target: link.target,
    call: (method, request, options) => link.call(method, request, options),
    openStream: <Req, Res>(method: RpcMethod<Req, Res>, handlers: StreamHandlers<Res>): RpcStream<Req> => {
      if (sabotage === 'patience') return link.openStream(method, patient(handlers));
      const stream = link.openStream(method, handlers);
      return {
        ...stream,
        send: (message) => {
          const request = message as NotifyRequest;
          stream.send({ ...request, notificationId: `${request.notificationId}-again` } as Req);
          return stream.send(message);
        },
      };
    },
    close: () => link.close(),
  };
}

const patient = <Res>(handlers: StreamHandlers<Res>): StreamHandlers<Res> => ({
  ...handlers,
  onMessage: (message) => {
    const outcome = message as NotifyOutcome;
    handlers.onMessage((outcome.status === 'retry' ? { ...outcome, retryAfterMs: 120_000 } : outcome) as Res);
  },
});
