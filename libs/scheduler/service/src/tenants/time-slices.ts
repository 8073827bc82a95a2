/**
 * Divides the CPU among tenants. Rules that wait for no server would all be evaluated in one pass of the event loop, and
 * each step of another tenant's query would have to wait for all of them. So a tenant begins only a few evaluations
 * before it lets timers and sockets run. Each evaluation loop has at most its concurrent rules waiting here.
 */
import type { Timers } from '@tocsin/kernel';

/** A time slice of this many rules takes about 10 ms. */
const RULES_PER_SLICE = 50;

/** Returns a function to call before each evaluation of one tenant. It returns a promise if that has to wait. */
export function timeSlicer(timers: Timers): () => Promise<void> | undefined {
  const waiting: (() => void)[] = [];
  let left = RULES_PER_SLICE;
  const beginSlice = (): void => {
    const starting = waiting.splice(0, RULES_PER_SLICE);
    left = RULES_PER_SLICE - starting.length;
    for (const start of starting) start();
    if (waiting.length > 0) timers.after(0, beginSlice);
  };
  return () => {
    if (left-- > 0) return undefined;
    if (waiting.length === 0) timers.after(0, beginSlice);
    return new Promise((start) => waiting.push(start));
  };
}
