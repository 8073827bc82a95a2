import type { ClusterReport } from '@tocsin/cluster';
import { remembered, replicasOf, type Members, type Replicas } from './members.ts';
import { firstData, read } from './server.ts';

let known: Members = { lastSeen: {}, most: 0 };

function update({ members }: Pick<ClusterReport, 'members'>): Replicas {
  known = remembered(known, members, Date.now());
  return replicasOf(known, members);
}

export const replicasQuery: {
  readonly queryKey: readonly string[];
  readonly queryFn: () => Promise<Replicas>;
  readonly initialData?: Replicas;
} = {
  queryKey: ['cluster'],
  queryFn: async () => update(await read<ClusterReport>('cluster')),
  ...(firstData.cluster ? { initialData: update(firstData.cluster) } : {}),
};
