/**
 * @module cluster/worker/stall-watch
 *
 * Detects, on each tick of the worker, whether the worker or the main thread has stalled
 * (docs/design/who-sends.md). Pure.
 *
 * After the whole process was paused (a suspended virtual machine, or SIGSTOP), the worker may run first and
 * see an old timestamp of the main thread. The silence of the main thread is therefore counted from when the
 * worker woke up.
 */
import type { MonoMs } from '@tocsin/kernel';

export const TICK_MS = 250;
/** A longer gap between two ticks means that the worker stalled. */
const WORKER_STALL_MS = 1000;
const MAIN_STALL_MS = 2000;
const MAIN_DEAD_MS = 30_000;

type MainState = 'runs' | 'stalled' | 'dead';

interface TickVerdict {
  /** For how long the worker had stalled; 0 if it had not. */
  readonly workerStalledMs: number;
  readonly main: MainState;
  /** The state at the tick before. */
  readonly mainBefore: MainState;
}

export class StallWatch {
  #lastTick: MonoMs;
  #awakeSince: MonoMs;
  #main: MainState = 'runs';

  constructor(now: MonoMs) {
    this.#lastTick = now;
    this.#awakeSince = now;
  }

  get main(): MainState {
    return this.#main;
  }

  tick(now: MonoMs, mainStamp: MonoMs): TickVerdict {
    const gapMs = now - this.#lastTick;
    this.#lastTick = now;
    const workerStalledMs = gapMs > WORKER_STALL_MS ? gapMs : 0;
    if (workerStalledMs > 0) this.#awakeSince = now;
    const silentMs = now - Math.max(mainStamp, this.#awakeSince);
    const mainBefore = this.#main;
    this.#main = silentMs > MAIN_DEAD_MS ? 'dead' : silentMs > MAIN_STALL_MS ? 'stalled' : 'runs';
    return { workerStalledMs, main: this.#main, mainBefore };
  }
}
