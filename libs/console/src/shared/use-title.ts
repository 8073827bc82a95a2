/** The title and the icon of the tab count the critical problems that nobody has taken, also while it is hidden. */
import { getProblems, type ProblemPage } from '@tocsin/api';
import { useEffect } from 'react';
import { useEndpoint } from './queries.ts';
import { root } from './server.ts';

const EVERY_MS = 15_000;

interface Counted {
  readonly data: Pick<ProblemPage, 'counts'> | undefined;
  readonly error: Error | null;
}

function iconOf(count: number | '?'): string {
  if (count === 0) return `${root}favicon.ico`;
  const text = count === '?' || count < 10 ? count : '9+';
  const svg = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32"><circle cx="16" cy="16" r="16" fill="${count === '?' ? '#64748b' : '#c81e1e'}"/><text x="16" y="24" text-anchor="middle" font-family="sans-serif" font-size="22" font-weight="700" fill="#fff">${text}</text></svg>`;
  return `data:image/svg+xml,${encodeURIComponent(svg)}`;
}

/** A page that lists problems passes its own query, so that the count follows its filters. */
export function useTitle(title: string, own?: Counted): void {
  const all = useEndpoint(
    getProblems,
    { limit: 0 },
    { refetchInterval: EVERY_MS, refetchIntervalInBackground: true, enabled: own === undefined },
  );
  const { data, error } = own ?? all;
  const count = error === null ? (data?.counts.unacknowledgedCritical ?? 0) : '?';
  useEffect(() => {
    document.title = `${count === 0 ? '' : `(${count}) `}${title} · Tocsin`;
    document.querySelector('link[rel=icon]')?.setAttribute('href', iconOf(count));
  }, [count, title]);
}
