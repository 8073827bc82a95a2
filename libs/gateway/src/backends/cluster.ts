import type { BackendList } from '@tocsin/api';
import { AppError } from '@tocsin/kernel';
import { formatMillis, instantOf } from '@tocsin/model';
import type { GatewayParts } from '../parts.ts';
import { parseBackendUrl, type BackendKind } from './backend-url.ts';
import type { Backend } from './backend.ts';
import { Pool } from './pool.ts';

export interface Cluster extends Readonly<Record<BackendKind, Pool>> {
  readonly name: string;
}

/** Returns the clusters in the order of the flags. Throws AppError `invalid`, which names the flag. */
export function clustersOf(parts: GatewayParts): readonly Cluster[] {
  const alertmanagers = parts.alertmanagerUrls.map((text) => parseBackendUrl('alertmanager', text));
  const schedulers = parts.schedulerUrls.map((text) => parseBackendUrl('scheduler', text));
  const names = [...new Set(alertmanagers.map(({ cluster }) => cluster))];
  if (names.length === 0)
    throw AppError.invalid(
      '--alertmanager.url is missing: expected at least one, like http://localhost:9093',
    );
  const stray = schedulers.find(({ cluster }) => !names.includes(cluster));
  if (stray !== undefined)
    throw AppError.invalid(
      `--scheduler.url: the cluster "${stray.cluster}" has no --alertmanager.url; expected one of ${names.join(', ')}`,
    );
  return names.map((name) => {
    const poolOf = (urls: typeof schedulers): Pool =>
      new Pool(
        urls.filter(({ cluster }) => cluster === name),
        parts,
      );
    return { name, alertmanager: poolOf(alertmanagers), scheduler: poolOf(schedulers) };
  });
}

export const backendsOf = ({ alertmanager, scheduler }: Cluster): readonly Backend[] => [
  ...alertmanager.backends,
  ...scheduler.backends,
];

export const backendList = (cluster: Cluster, all: readonly Cluster[], version: string): BackendList => ({
  cluster: cluster.name,
  clusters: all.map(({ name }) => name),
  version,
  backends: backendsOf(cluster).map((backend) => ({
    kind: backend.url.kind,
    address: backend.address,
    name: backend.name,
    isHealthy: backend.health === 'healthy',
    since: formatMillis(instantOf(backend.since)),
    error: backend.error ?? null,
    version: backend.version ?? null,
    ...(backend.cell && { cell: backend.cell }),
  })),
});
