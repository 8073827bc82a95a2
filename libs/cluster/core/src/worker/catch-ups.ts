/**
 * @module cluster-core/worker/catch-ups
 *
 * After a stall, the main thread asks the worker to catch up with the cluster. That takes CPU time, and the
 * stall has shown that there is too little of it. So only one catch-up runs at a time, and all requests that
 * arrive meanwhile share the next one. It starts after a pause, which grows while catch-ups follow each other
 * and with the bytes that were exchanged.
 *
 * Over lasting connections, everything that peers have logged arrives by itself. While they stay open, a replica
 * that stalls often therefore compares its log only now and then, and otherwise just reads its sockets.
 */
import { AppError, backOffMs, delay } from '@tocsin/kernel';
import type { MonoMs } from '@tocsin/kernel';
import type { WorkerParts } from './seams.ts';

interface CatchUpsDeps extends WorkerParts {
  isRunning(): boolean;
  afterReading(run: () => void): void;
  isConnectedToAll(): boolean;
  /** Rejects with an AppError if no member answered. */
  exchange(): Promise<void>;
  /** Bytes of all states that were sent and received since the start. */
  exchangedBytes(): number;
}

const ATTEMPTS = 3;
const FIRST_PAUSE_MS = 50;
const MAX_PAUSE_MS = 1000;
/** After this time without a catch-up, the pauses begin anew. */
const CALM_MS = 5000;
/** Foreign peers and message buses exchange the whole log. */
const BYTES_PER_MS = 250;
const MAX_PAUSE_FOR_BYTES_MS = 30_000;
const COMPARE_EVERY_MS = 120_000;
/** A stall that ends this long after the last catch-up may have been long enough for peers to give up on this replica. */
const LONG_STALL_MS = 30_000;

export class CatchUps {
  readonly #deps: CatchUpsDeps;
  #requested: number | undefined;
  #isBusy = false;
  #endedAt: MonoMs = -Infinity;
  #caughtUpAt: MonoMs = -Infinity;
  #pausesInARow = 0;
  #bytesBefore = 0;

  constructor(deps: CatchUpsDeps) {
    this.#deps = deps;
  }

  request(id: number): void {
    this.#requested = id;
    if (!this.#isBusy) void this.#run();
  }

  async #run(): Promise<void> {
    const deps = this.#deps;
    this.#isBusy = true;
    while (this.#requested !== undefined) {
      if (!this.#isReadingEnough) await delay(deps.timers, this.#nextPauseMs());
      await new Promise<void>((resolve) => deps.afterReading(resolve));
      const id = this.#requested;
      this.#requested = undefined;
      if (!this.#isReadingEnough) {
        this.#bytesBefore = deps.exchangedBytes();
        await this.#exchange();
        this.#endedAt = deps.clock.mono();
      }
      this.#caughtUpAt = deps.clock.mono();
      deps.port.post({ type: 'caught-up', id });
    }
    this.#isBusy = false;
  }

  get #isReadingEnough(): boolean {
    const until = Math.min(this.#endedAt + COMPARE_EVERY_MS, this.#caughtUpAt + LONG_STALL_MS);
    return this.#deps.clock.mono() < until && this.#deps.isConnectedToAll();
  }

  #nextPauseMs(): number {
    const sinceMs = this.#deps.clock.mono() - this.#endedAt;
    if (sinceMs > CALM_MS) this.#pausesInARow = 0;
    const pauseMs = sinceMs > CALM_MS ? 0 : backOffMs(this.#pausesInARow++, FIRST_PAUSE_MS, MAX_PAUSE_MS);
    const forBytesMs = (this.#deps.exchangedBytes() - this.#bytesBefore) / BYTES_PER_MS;
    return Math.max(0, Math.max(pauseMs, Math.min(forBytesMs, MAX_PAUSE_FOR_BYTES_MS)) - sinceMs);
  }

  /** Never rejects, because the main thread decides after its own time limit in any case. */
  async #exchange(): Promise<void> {
    for (let attempt = 1; this.#deps.isRunning(); attempt++) {
      try {
        return await this.#deps.exchange();
      } catch (thrown) {
        if (!(thrown instanceof AppError)) throw thrown;
      }
      if (attempt === ATTEMPTS || this.#requested !== undefined) return;
      await delay(this.#deps.timers, backOffMs(attempt - 1, FIRST_PAUSE_MS));
    }
  }
}
