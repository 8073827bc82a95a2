import { useMemo } from 'react';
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
