import type { Cancel, Random, Timers } from '@tocsin/kernel';

/**
 * Calls `run` every `intervalMs()`. The first call comes after a random part of the interval, so that members
 * which start together do not act at the same time.
 */
export function startLoop(
  seams: { readonly timers: Timers; readonly random: Random },
  intervalMs: () => number,
  run: () => void,
): Cancel {
  let cancel: Cancel = () => undefined;
  const next = (delayMs: number): void => {
    cancel = seams.timers.after(delayMs, () => {
      next(intervalMs());
      run();
    });
  };
  next(seams.random.float() * intervalMs());
  return () => cancel();
}
