import { useEffect, useState } from 'react';

const TYPING_PAUSE_MS = 250;

/** Follows `text` when it has not changed for a moment. */
export function useSettled(text: string, pauseMs: number = TYPING_PAUSE_MS): string {
  const [settled, setSettled] = useState(text);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(text), pauseMs);
    return () => clearTimeout(timer);
  }, [text, pauseMs]);
  return settled;
}
