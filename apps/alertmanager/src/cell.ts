/** Checks the settings of a cell, and finds the address at which other cells reach this replica. */
import { hostname } from 'node:os';
import { cellNameError } from '@tocsin/alertmanager-features';
import { isAnyAddress } from '@tocsin/cluster-adapters';
import { formatHostPort, parseHostPort, type ClusterView } from '@tocsin/cluster-core';
import type { SettingValues } from '@tocsin/settings';
import { parseListenAddress } from '@tocsin/transport';
import type { settings } from './settings.ts';

type Values = SettingValues<typeof settings>;

/** Cells forward requests to each other, so they always have a gRPC port. Empty means that there is none. */
export const grpcAddressOf = ({ cellName, grpcListenAddress }: Values): string =>
  grpcListenAddress || (cellName && ':9095');

export function cellErrors(values: Values): readonly string[] {
  const { cellName, databaseUrl } = values;
  if (cellName === '') return [];
  const isOpen = values.grpcInsecure || (values.clusterSecretFile === '' && values.grpcTlsConfig === '');
  return [
    cellNameError(cellName),
    databaseUrl === '' && 'needs --database.url, because the database says which cell owns a tenant',
    values.securityFile !== '' &&
      isOpen &&
      'needs --cluster.secret-file or --grpc.tls-config, and no --grpc.insecure; otherwise anybody could bypass --security.file as another cell',
  ].flatMap((error) => (typeof error === 'string' ? `--cell.name=${cellName}: ${error}` : []));
}

/** `bound` is the address of the gRPC port, or '' before it is open. */
export function advertisedGrpcAddress(bound: string, { members }: ClusterView): string {
  if (bound === '') return '';
  const { host, port } = parseListenAddress(bound);
  if (!isAnyAddress(host)) return formatHostPort(host, port);
  // On Redis and NATS, members have no address.
  const gossip = members.find(({ isSelf }) => isSelf)?.address ?? '';
  return formatHostPort(
    /:\d+$/.test(gossip) ? parseHostPort(gossip, 'cluster address').host : hostname(),
    port,
  );
}
