import { useEffect, useMemo, useState } from 'react';
import { useLocation, useSearch } from 'wouter';
import { readView, writeView, type View } from './view.ts';

/** The current view, and a function that changes parts of it in the address, and leaves the story of a problem. */
export function useView(): readonly [View, (change: Partial<View>) => void] {
  const search = useSearch();
  const [path, navigate] = useLocation();
  const view = useMemo(() => readView(search), [search]);
  // Back returns to a story, but not to every letter that was typed.
  const replace = path === '/';
  return [view, (change) => navigate(`/${writeView({ ...view, ...change })}`, { replace })];
}

let lastAddress = '/';

/** The list calls this, so that people return to the same filter from the story of a problem. */
export function useRememberedView(view: View): void {
  useEffect(() => {
    lastAddress = `/${writeView(view)}`;
  }, [view]);
}

/** Returns the list from which this page was opened. The browser's history keeps it for Back and for a reload. */
export function useListAddress(): string {
  const kept = (): string | undefined => (history.state as { readonly list?: string } | null)?.list;
  const [list] = useState(kept() ?? lastAddress);
  useEffect(() => {
    lastAddress = list;
    if (kept() === undefined) history.replaceState({ list }, '');
  });
  return list;
}
