import { AppError, callerKeyOf, Shares, type HttpRequest, type Seams } from '@tocsin/kernel';

/** Requests that wait for their turn. */
const WAITING_MAX = 8;

/** Runs one check at a time, for at most half of the time. */
export class ValidationTurns {
  readonly #deps: Seams;
  #queue: Promise<void> = Promise.resolve();
  readonly #waiting = new Shares(WAITING_MAX);

  constructor(deps: Seams) {
    this.#deps = deps;
  }

  /** Rejects with AppError `unavailable` when too many wait already, unless another caller has more of them. */
  async take<T>(request: HttpRequest, run: () => Promise<T>): Promise<T> {
    const { clock, timers } = this.#deps;
    const claim = this.#waiting.take(callerKeyOf(request), 1, () => false);
    if (claim === undefined) {
      throw new AppError('unavailable', `${WAITING_MAX} configurations wait to be checked; try again later`);
    }
    const turn = this.#queue;
    let release = (): void => undefined;
    this.#queue = new Promise((resolve) => (release = resolve));
    await turn;
    const startedAt = clock.mono();
    try {
      return await run();
    } finally {
      claim.release();
      timers.after(clock.mono() - startedAt, release);
    }
  }
}
