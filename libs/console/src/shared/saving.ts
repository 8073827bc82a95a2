/** What the editors of rules, contact points and routes share. They only say "saved" of what they have read back. */
import { useQuery, type UseQueryResult } from '@tanstack/react-query';
import { getRouting, type ShownRouting } from '@tocsin/api';
import { client } from './queries.ts';
import { call, RequestError } from './server.ts';
import { listed } from './words.ts';

/** Together, these pauses are longer than replicas need to notice a change in the database. */
const PAUSES_MS = [200, 400, 800, 1_600, 3_200, 0];
const ROUTING = [getRouting.path];

class Unconfirmed extends Error {}

/** Reads until `find` returns something. Rejects if it does not within a few seconds. */
export async function confirmed<T>(find: () => Promise<T | undefined>): Promise<T> {
  for (const pauseMs of PAUSES_MS) {
    const found = await find().catch(() => undefined);
    if (found !== undefined) return found;
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
  throw new Unconfirmed(
    'The change was accepted, but Tocsin does not show it as loaded. Reload to see the current state',
  );
}

export const isRefusal = (error: Error): boolean =>
  error instanceof RequestError && (error.status < 500 || error.status === 501);

/** Without an answer, or after an error of the database or a proxy, the change may have been made. */
export function saveFailure(error: Error): string {
  if (error instanceof Unconfirmed) return error.message;
  return isRefusal(error)
    ? `Not saved: ${error.message}`
    : `It is unknown whether this was saved: ${error.message}`;
}

export const savedWords = (what: string, behind: readonly string[]): string =>
  behind.length === 0 ? `${what}.` : `${what}, but ${listed(behind)} did not confirm it yet.`;

/** The answer can be large, so it is read when the page gets the focus and after a change, but not regularly. */
export const useRouting = (enabled = true): UseQueryResult<ShownRouting> =>
  useQuery({
    queryKey: ROUTING,
    queryFn: () => call(getRouting, {}),
    enabled,
    refetchInterval: false,
    meta: { isCostly: true },
  });

/** The headers with which the server refuses a change if somebody else was faster. */
export const basedOn = (base: { readonly version: string } | undefined): Readonly<Record<string, string>> =>
  base === undefined ? { 'If-None-Match': '*' } : { 'If-Match': `"${base.version}"` };

/**
 * Runs `write`, and resolves when a replica runs a routing for which `shows` is true. The caller then shows that routing
 * with `showRouting`. After a failure the routing is read again, so that the editor can show a conflict.
 */
export async function changeRouting(
  write: () => Promise<readonly string[]>,
  shows: (routing: ShownRouting) => boolean,
): Promise<{ readonly routing: ShownRouting; readonly behind: readonly string[] }> {
  try {
    const behind = await write();
    const routing = await confirmed(async () => {
      const read = await call(getRouting, {});
      return read.isRunning && shows(read) ? read : undefined;
    });
    return { routing, behind };
  } catch (error) {
    await client.invalidateQueries({ queryKey: ROUTING });
    throw error;
  }
}

export const showRouting = (routing: ShownRouting): void => void client.setQueryData(ROUTING, routing);
