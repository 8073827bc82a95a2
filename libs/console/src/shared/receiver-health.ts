import type { UseQueryResult } from '@tanstack/react-query';
import { getReceiversHealth, type ReceiversHealth } from '@tocsin/api';
import { useEndpoint } from './queries.ts';
import { firstData } from './server.ts';

export const useReceiverHealth = (): UseQueryResult<ReceiversHealth> =>
  useEndpoint(getReceiversHealth, {}, firstData.receivers ? { initialData: firstData.receivers } : {});
