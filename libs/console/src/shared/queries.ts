/** Hooks with which pages read and change data. */
import {
  QueryClient,
  useMutation,
  useQuery,
  type UseMutationResult,
  type UseQueryOptions,
  type UseQueryResult,
} from '@tanstack/react-query';
import { answerIfValid, pathOf, type Arguments, type Endpoint, type Output } from '@tocsin/api';
import { POLL_MS } from './live.ts';
import { call, firstData, read } from './server.ts';
import { toastError } from './toast.tsx';

export const client: QueryClient = new QueryClient({
  // By default, requests wait while the browser believes that it is offline, and a change would be sent hours later.
  defaultOptions: {
    queries: {
      refetchInterval: POLL_MS,
      retry: false,
      refetchOnWindowFocus: 'always',
      networkMode: 'always',
    },
    mutations: { networkMode: 'always' },
  },
});

/** The first part finds all queries of an endpoint. */
const keyOf = (path: string): readonly string[] => [path.split('?')[0] ?? '', path];

/** The paths of the answers in the document. The first page that reads one knows its endpoint, and checks it. */
const unchecked = new Set(Object.keys(firstData.answers ?? {}));
for (const [path, answer] of Object.entries(firstData.answers ?? {}))
  if (answer !== null) client.setQueryData(keyOf(path), answer);

/**
 * Calls an endpoint and keeps its answer up to date. If the document contains the answer to exactly this request, it is
 * there at once.
 */
export function useEndpoint<E extends Endpoint>(
  endpoint: E,
  given: Arguments<E>,
  options: Omit<UseQueryOptions<Output<E>>, 'queryKey'> = {},
): UseQueryResult<Output<E>> {
  const path = pathOf(endpoint, given);
  const queryKey = keyOf(path);
  if (unchecked.delete(path) && answerIfValid(endpoint, client.getQueryData(queryKey)) === undefined)
    client.removeQueries({ queryKey });
  return useQuery({ queryKey, queryFn: () => call(endpoint, given), staleTime: 1_000, ...options });
}

/** Works like `useEndpoint`, for the APIs of Alertmanager and Grafana. It does not check answers. */
export const useAnswer = <T>(
  path: string,
  options: Omit<UseQueryOptions<T>, 'queryKey' | 'queryFn'> = {},
): UseQueryResult<T> =>
  useQuery({ queryKey: keyOf(path), queryFn: () => read<T>(path), staleTime: 1_000, ...options });

/** Runs a change, and then reads all data again. An error is shown as a toast that begins with `failure`. */
export const useAction = <Input = void, Result = unknown>(
  failure: string,
  run: (input: Input) => Promise<Result>,
): UseMutationResult<Result, Error, Input> =>
  useMutation({
    mutationFn: run,
    onError: (error) => toastError(failure, error),
    onSettled: () => void client.invalidateQueries(),
  });
