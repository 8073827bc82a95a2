/** Implements clock and timers with Node.js. */
import { assert } from '@tocsin/kernel';
import type { Clock, Timers } from '@tocsin/kernel';

/**
 * `performance.now` starts at a different moment in each thread. Threads exchange times, so this offset makes
 * them comparable.
 */
const threadStartedAt = Number(process.hrtime.bigint() / 1000n) / 1000 - performance.now();

export function nodeClock(): Clock {
  let latest = 0;
  return {
    wall: () => Date.now(),
    mono: () => {
      const now = threadStartedAt + performance.now();
      // All waits and leases depend on this clock, so a replica with a wrong clock must end. The message is
      // only created on failure, because this runs for each alert.
      if (now < latest) assert(false, `the monotonic clock went back from ${latest} to ${now}`);
      latest = now;
      return now;
    },
  };
}

/** Node.js runs timers with a longer delay immediately. */
const nodeDelayMaxMs = 2 ** 31 - 1;

/** An error in a callback ends the process, like any uncaught error. */
export function nodeTimers(): Timers {
  return {
    after(delayMs, run) {
      // The message is only created on failure, because building it for each timer would be slow.
      if (!(delayMs >= 0)) assert(false, `a timer of ${delayMs} ms`);
      if (delayMs === 0) return runImmediately(run);
      if (delayMs > nodeDelayMaxMs) return longTimer(delayMs, run);
      const handle = setTimeout(run, delayMs);
      return () => clearTimeout(handle);
    },
  };
}

/** Waits in several steps, because the delay is longer than Node.js supports. */
function longTimer(delayMs: number, run: () => void): () => void {
  const dueAt = performance.now() + delayMs;
  let handle: NodeJS.Timeout | undefined;
  const step = (): void => {
    const restMs = dueAt - performance.now();
    if (restMs <= 0) run();
    else handle = setTimeout(step, Math.min(restMs, nodeDelayMaxMs));
  };
  step();
  return () => clearTimeout(handle);
}

/** The shortest delay of `setTimeout` is 1 ms, so this uses `setImmediate` for timers without a delay. */
function runImmediately(run: () => void): () => void {
  const handle = setImmediate(run);
  return () => clearImmediate(handle);
}
