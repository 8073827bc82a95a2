import { getCluster } from '@tocsin/api';
import { replicasOf, type Replicas } from './replica-facts.ts';
import { call, firstData } from './server.ts';

export const replicasQuery: {
  readonly queryKey: readonly string[];
  readonly queryFn: () => Promise<Replicas>;
  readonly initialData?: Replicas;
} = {
  queryKey: ['replicas'],
  queryFn: async () => replicasOf(await call(getCluster, {})),
  ...(firstData.cluster ? { initialData: replicasOf(firstData.cluster) } : {}),
};
