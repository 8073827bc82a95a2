/** Lets schedulers that share groups find and connect to each other. */
import { isGossipProtected, memberlistCluster, gossipTransportOf } from '@tocsin/cluster-adapters';
import { gossipConfig } from '@tocsin/cluster-core';
import {
  AppError,
  type Lifecycle,
  type Logger,
  type Meter,
  type RpcHandler,
  type Timers,
} from '@tocsin/kernel';
import { replicationFactorOf, type Sharing } from '@tocsin/scheduler-service';
import type { SettingValues } from '@tocsin/settings';
import {
  dialGrpc,
  parseListenAddress,
  PROTECT_HINT,
  serveGrpc,
  type GrpcSecurity,
  type GrpcServing,
} from '@tocsin/transport';
import { GossipDirectory, memberName } from './scheduler-directory.ts';
import type { sharingRows } from './sharing-rows.ts';

/** How long to wait for other schedulers before this one continues alone. */
const SETTLE_MS = 10_000;

interface SharingDoor {
  readonly sharing: Sharing;
  /** Opens the port for other schedulers and searches for them. Rejects with AppError that names the address. */
  open(handlers: readonly RpcHandler[]): Promise<void>;
}

/** Undefined if this scheduler evaluates all rules itself. Throws AppError `invalid` that names the setting. */
export function openSharing(
  values: SettingValues<typeof sharingRows> & { readonly tenant: string; readonly databaseUrl: string },
  deps: {
    readonly replica: string;
    readonly security: GrpcSecurity;
    readonly logger: Logger;
    readonly meter: Meter;
    readonly timers: Timers;
    readonly life: Lifecycle;
  },
): SharingDoor | undefined {
  const replicationFactor = values.evaluationSingleNode
    ? 1
    : replicationFactorOf(values.evaluationReplicationFactor);
  if (replicationFactor === 'all' && values.clusterPeer.length === 0) return undefined;
  const { life, logger, replica, security } = deps;
  if (values.clusterPeer.length === 0)
    logger.warn(
      'Schedulers cannot share the evaluation of rules until they know each other; until then, each evaluates all rules. Set --cluster.peer to the other schedulers',
    );
  const service = { security, serviceName: 'scheduler' } as const;
  const directory = new GossipDirectory(replica, (target) => dialGrpc(target, { service }));
  let server: GrpcServing | undefined;
  // Registered before the scheduler, so that it stops after it: the scheduler still has to hand over its groups.
  life.onStop('stop gRPC', 2_000, () => server?.stop(1_000) ?? Promise.resolve());
  life.onStop('leave the other schedulers', 12_000, () => directory.leave());
  const transport = gossipTransportOf(values);
  if (!security.isInsecure && !isGossipProtected(transport, values.clusterListenAddress))
    throw new AppError(
      'precondition',
      `--cluster.listen-address=${values.clusterListenAddress}: anyone on the network could take over rule groups. ${PROTECT_HINT}`,
    );
  return {
    sharing: { schedulers: directory, replicationFactor, isStoreShared: values.databaseUrl !== '' },
    open: async (handlers) => {
      server = await serveGrpc({ ...deps, address: values.grpcListenAddress, handlers });
      logger.info('Listening on', { address: server.address, protocol: 'grpc' });
      const config = gossipConfig({
        name: memberName(replica, parseListenAddress(server.address).port),
        // The name contains the gRPC port and determines which groups this scheduler evaluates.
        mayRename: false,
        label: values.tenant === '' ? values.clusterLabel : `${values.clusterLabel}/${values.tenant}`,
        bindAddresses: [values.clusterListenAddress],
        advertiseAddress: values.clusterAdvertiseAddress,
        peers: values.clusterPeer,
        channels: [],
        settleTimeoutMs: SETTLE_MS,
      });
      const cluster = memberlistCluster({
        ...deps,
        config,
        workerUrl: new URL('./gossip-worker.js', import.meta.url),
        allowsPublicAdvertise: false,
        transport,
      });
      await directory.join(cluster);
    },
  };
}
