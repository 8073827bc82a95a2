import type { Cancel, Timers } from '@tocsin/kernel';

/** Calls `run` in an interval of `ms` milliseconds. */
export function every(timers: Timers, ms: number, run: () => void): Cancel {
  let cancel = timers.after(ms, tick);
  function tick(): void {
    cancel = timers.after(ms, tick);
    run();
  }
  return () => cancel();
}
