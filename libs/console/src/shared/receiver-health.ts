import type { UseQueryResult } from '@tanstack/react-query';
import type { ReceiverHealth, ReceiversHealth } from '@tocsin/api';
import { useAnswer } from './queries.ts';
import { firstData, isPlainCluster } from './server.ts';

export const useReceiverHealth = (): UseQueryResult<ReceiversHealth> =>
  useAnswer('receivers/health', {
    enabled: !isPlainCluster,
    ...(firstData.receivers && { initialData: firstData.receivers }),
  });

export const isFailing = ({ state }: ReceiverHealth): boolean =>
  state === 'refused' || state === 'failing' || state === 'paused';
