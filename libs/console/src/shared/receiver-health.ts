import type { UseQueryResult } from '@tanstack/react-query';
import { getReceiversHealth, type ReceiversHealth } from '@tocsin/api';
import { useEndpoint } from './queries.ts';
import { firstData, isPlainCluster } from './server.ts';

export const useReceiverHealth = (): UseQueryResult<ReceiversHealth> =>
  useEndpoint(
    getReceiversHealth,
    {},
    {
      enabled: !isPlainCluster,
      ...(firstData.receivers && { initialData: firstData.receivers }),
    },
  );
