import type { ClusterReport } from '@tocsin/cluster';
import { firstData, read } from './server.ts';

interface Replicas {
  readonly present: number;
  /** Names of the missing ones. */
  readonly missing: readonly string[];
}

const replicasOf = ({ members, missingMembers = [] }: ClusterReport): Replicas => ({
  present: members.filter(({ isAbsent }) => !isAbsent).length,
  missing: [...members.filter(({ isAbsent }) => isAbsent), ...missingMembers].map(({ name }) => name),
});

export const replicasQuery: {
  readonly queryKey: readonly string[];
  readonly queryFn: () => Promise<Replicas>;
  readonly initialData?: Replicas;
} = {
  queryKey: ['replicas'],
  queryFn: async () => replicasOf(await read<ClusterReport>('cluster')),
  ...(firstData.cluster ? { initialData: replicasOf(firstData.cluster) } : {}),
};
