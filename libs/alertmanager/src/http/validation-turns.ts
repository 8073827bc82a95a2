import { AppError, type Seams } from '@tocsin/kernel';
import { apiMetrics } from './api-metrics.ts';

/** Requests that wait for their turn. */
const WAITING_MAX = 8;

/** Runs one check at a time, for at most half of the time. */
export class ValidationTurns {
  readonly #deps: Seams;
  #queue: Promise<void> = Promise.resolve();
  #waiting = 0;

  constructor(deps: Seams) {
    this.#deps = deps;
  }

  /** Rejects with AppError `unavailable` when too many wait already. */
  async take<T>(run: () => Promise<T>): Promise<T> {
    const { clock, timers, meter } = this.#deps;
    if (this.#waiting >= WAITING_MAX) {
      meter.add(apiMetrics.limitReached, 1, { limit: 'validations' });
      throw new AppError('unavailable', `${WAITING_MAX} configurations wait to be checked; try again later`);
    }
    this.#waiting++;
    const turn = this.#queue;
    let release = (): void => undefined;
    this.#queue = new Promise((resolve) => (release = resolve));
    await turn;
    const startedAt = clock.mono();
    try {
      return await run();
    } finally {
      this.#waiting--;
      timers.after(clock.mono() - startedAt, release);
    }
  }
}
