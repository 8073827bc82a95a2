/**
 * Limits warnings that strangers can cause. Each kind is logged once in `quietMs`, with the number of
 * suppressed ones.
 */
import type { Clock, LogFacts, Logger, MonoMs } from '@tocsin/kernel';

const QUIET_MS = 10_000;

export class ThrottledWarnings {
  readonly #quietMs: number;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #kinds = new Map<string, { until: MonoMs; suppressed: number }>();

  constructor(clock: Clock, logger: Logger, quietMs: number = QUIET_MS) {
    this.#quietMs = quietMs;
    this.#clock = clock;
    this.#logger = logger;
  }

  /** `message` must be a fixed text, because it identifies the kind of warning. */
  warn(message: string, facts: LogFacts): void {
    const now = this.#clock.mono();
    const kind = this.#kinds.get(message);
    if (kind !== undefined && now < kind.until) {
      kind.suppressed++;
      return;
    }
    this.#kinds.set(message, { until: now + this.#quietMs, suppressed: 0 });
    this.#logger.warn(message, kind?.suppressed ? { ...facts, suppressed: kind.suppressed } : facts);
  }
}
