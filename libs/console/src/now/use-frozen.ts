import type { ShownProblem } from '@tocsin/api';
import { useEffect, useState, type FocusEvent } from 'react';
import { frozen, type Frozen } from '../shared/problem.ts';

/** A pointer that rests this long was left there by somebody who went away. */
const IDLE_MS = 20_000;

interface FrozenList extends Frozen {
  readonly showNew: () => void;
  readonly handlers: {
    readonly onPointerMove: () => void;
    readonly onPointerLeave: () => void;
    readonly onFocus: (event: FocusEvent) => void;
    readonly onBlur: (event: FocusEvent) => void;
  };
}

/** Rows do not move while somebody points at one, or has chosen one with the keyboard. */
export function useFrozen(latest: readonly ShownProblem[]): FrozenList {
  const [pointedAt, setPointedAt] = useState(0);
  const [isFocused, setFocused] = useState(false);
  const [snapshot, setSnapshot] = useState(latest);
  const isFrozen = isFocused || pointedAt > 0;
  if (!isFrozen && snapshot !== latest) setSnapshot(latest);
  useEffect(() => {
    if (pointedAt === 0) return undefined;
    const timer = setTimeout(() => setPointedAt(0), IDLE_MS);
    return () => clearTimeout(timer);
  }, [pointedAt]);
  return {
    ...(isFrozen ? frozen(snapshot, latest) : { problems: latest, gone: new Set<string>(), waiting: 0 }),
    showNew: () => setSnapshot(latest),
    handlers: {
      // Once a second is enough to notice that the pointer still moves.
      onPointerMove: () => {
        const now = Date.now();
        if (now - pointedAt > 1_000) setPointedAt(now);
      },
      onPointerLeave: () => setPointedAt(0),
      onFocus: ({ target }) => setFocused(target.matches(':focus-visible')),
      onBlur: ({ currentTarget, relatedTarget }) => {
        if (!currentTarget.contains(relatedTarget)) setFocused(false);
      },
    },
  };
}
