/** Keeps the page up to date. */
import { useQueryClient } from '@tanstack/react-query';
import type { ProblemPage } from '@tocsin/alertmanager-http';
import { useEffect, useState } from 'react';
import { root } from './server.ts';

/** A change is requested this long after the server reported it, so that many changes cause one request. */
const GATHER_MS = 1_000;
/** The data is also requested regularly, which shows that the server is still there. */
export const POLL_MS = 5_000;
/** The keys of all queries for a `ProblemPage` begin with this. */
export const PROBLEMS = 'problems';
/** Without an answer for this long, the page says how old its data is. */
export const STALE_MS = 12_000;
/** Browsers give up after an HTTP error, such as a 502 while the server restarts. */
const RECONNECT_MS = 5_000;

/** Requests the data again when the server reports a change. Hidden pages do not keep a connection open. */
export function useChanges(): void {
  const client = useQueryClient();
  useEffect(() => {
    let source: EventSource | undefined;
    let timer: ReturnType<typeof setTimeout> | undefined;
    let reconnect: ReturnType<typeof setTimeout> | undefined;
    let changedAt = 0;
    const refreshSoon = (): void => void (timer ??= setTimeout(() => void refresh(), GATHER_MS));
    const refresh = async (): Promise<void> => {
      await client.invalidateQueries();
      timer = undefined;
      // The server shares results for a moment, so the answer may be older than the change.
      const pages = client.getQueriesData<ProblemPage>({ queryKey: [PROBLEMS], type: 'active' });
      if (pages.some(([, page]) => page !== undefined && Date.parse(page.at) < changedAt)) refreshSoon();
    };
    const onChange = ({ data }: MessageEvent<string>): void => {
      const { at } = JSON.parse(data) as { readonly at?: string };
      // Further changes within a second are not reported.
      changedAt = at === undefined ? 0 : Date.parse(at) + GATHER_MS;
      refreshSoon();
    };
    const follow = (): void => {
      clearTimeout(reconnect);
      source?.close();
      source = undefined;
      if (document.hidden) return;
      source = new EventSource(`${root}api/v2/tocsin/watch?kind=problem`);
      source.addEventListener('problem', onChange);
      source.addEventListener('gap', onChange);
      source.addEventListener('error', () => {
        if (source?.readyState === EventSource.CLOSED) reconnect = setTimeout(follow, RECONNECT_MS);
      });
    };
    follow();
    document.addEventListener('visibilitychange', follow);
    return () => {
      document.removeEventListener('visibilitychange', follow);
      source?.close();
      clearTimeout(reconnect);
      clearTimeout(timer);
    };
  }, [client]);
}

/** The time, updated every `everyMs`. */
export function useNow(everyMs: number): number {
  const [now, setNow] = useState(() => Date.now());
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), everyMs);
    return () => clearInterval(timer);
  }, [everyMs]);
  return now;
}
