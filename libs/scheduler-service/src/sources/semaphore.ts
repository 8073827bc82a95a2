import { AppError } from '@tocsin/kernel';
import type { Timers } from '@tocsin/kernel';

/** Limits the number of simultaneous operations. Others wait in order, each with its own timeout. */
export class Semaphore {
  readonly #limit: number;
  readonly #timers: Timers;
  /** Callbacks of waiting operations, called when they get a slot. */
  readonly #waiting = new Set<() => void>();
  #acquired = 0;

  constructor(limit: number, timers: Timers) {
    this.#limit = limit;
    this.#timers = timers;
  }

  /**
   * Resolves to a function that must be called exactly once, when the operation is done. Rejects with
   * AppError `deadline` after `waitMs`.
   */
  async acquire(waitMs: number, what: string): Promise<() => void> {
    if (this.#acquired >= this.#limit) await this.#waitForSlot(waitMs, what);
    else this.#acquired++;
    return () => this.#release();
  }

  #waitForSlot(waitMs: number, what: string): Promise<void> {
    return new Promise((resolve, reject) => {
      const acquire = (): void => {
        cancel();
        resolve();
      };
      const cancel = this.#timers.after(waitMs, () => {
        this.#waiting.delete(acquire);
        reject(
          new AppError(
            'deadline',
            `${what}: ${this.#limit} queries are running, and none ended within ${waitMs} ms`,
          ),
        );
      });
      this.#waiting.add(acquire);
    });
  }

  /** Passes the slot on to the next waiting operation. */
  #release(): void {
    const [next] = this.#waiting;
    if (next === undefined) {
      this.#acquired--;
      return;
    }
    this.#waiting.delete(next);
    next();
  }
}
