/**
 * After this process was late with its input, repeats of alerts may still be missing for a while. After a short delay,
 * the input only has to be read. During a long one, senders give up, and their next repeat may take minutes. So the
 * time to recover grows with the delays.
 */
import { PAUSE_TICK_MS, watchPauses, type MonoMs, type PauseWatch, type Seams } from '@tocsin/kernel';

const RECOVERY_FACTOR = 4;
export const RECOVERY_MAX_MS: number = 5 * 60_000;

export class Recovery {
  readonly #deps: Pick<Seams, 'clock' | 'timers'>;
  #pauses: PauseWatch | undefined;
  #recoveredAt: MonoMs = -Infinity;

  constructor(deps: Pick<Seams, 'clock' | 'timers'>) {
    this.#deps = deps;
  }

  /** Returns 0 if this process has had enough CPU time for a while. */
  readonly leftMs = (): number => {
    this.#pauses?.check();
    return Math.max(0, this.#recoveredAt - this.#deps.clock.mono());
  };

  /** To be called after the restore, since the start of the process is no delay. */
  start(): void {
    this.#pauses = watchPauses(this.#deps, {
      longerThanMs: 2 * PAUSE_TICK_MS,
      behind: 'intake',
      onPause: (ms) => {
        const now = this.#deps.clock.mono();
        const recoveredAt = Math.max(now, this.#recoveredAt) + RECOVERY_FACTOR * (ms - PAUSE_TICK_MS);
        this.#recoveredAt = Math.min(recoveredAt, now + RECOVERY_MAX_MS);
      },
    });
  }

  stop(): void {
    this.#pauses?.stop();
  }
}
