/**
 * Shared memory in which the main thread and the gossip worker record when they last ran, so that each can
 * detect when the other one hangs. The times come from `process.hrtime`, because `performance.now` starts at
 * a different moment in each thread.
 */
import type { Clock, MonoMs } from '@tocsin/kernel';

const MAIN = 0;
const WORKER = 1;

export const sharedClock: Clock = {
  wall: () => Date.now(),
  mono: () => Number(process.hrtime.bigint() / 1000n) / 1000,
};

export class Stamps {
  readonly #micros: BigInt64Array;

  constructor(memory: SharedArrayBuffer = new SharedArrayBuffer(16)) {
    this.#micros = new BigInt64Array(memory);
  }

  get memory(): SharedArrayBuffer {
    return this.#micros.buffer as SharedArrayBuffer;
  }

  stampMain(now: MonoMs): void {
    Atomics.store(this.#micros, MAIN, BigInt(Math.round(now * 1000)));
  }
  stampWorker(now: MonoMs): void {
    Atomics.store(this.#micros, WORKER, BigInt(Math.round(now * 1000)));
  }
  main(): MonoMs {
    return Number(Atomics.load(this.#micros, MAIN)) / 1000;
  }
  worker(): MonoMs {
    return Number(Atomics.load(this.#micros, WORKER)) / 1000;
  }
}
