/** Counts and logs the unexpected errors of features, so that they need not end the process. */
import { messageOf, type MonoMs, type Seams, type Timers } from '@tocsin/kernel';
import { alertmanagerMetrics as metrics } from './metrics/metrics.ts';
import type { OnFeatureError } from './subscribers.ts';

/** A broken feature may throw for every alert, so only one of its errors is logged in this time. */
const LOG_INTERVAL_MS = 60_000;

export class FeatureErrors {
  readonly #seams: Seams;
  readonly #loggedAt = new Map<string, MonoMs>();

  constructor(seams: Seams) {
    this.#seams = seams;
  }

  readonly add: OnFeatureError = (feature, error) => {
    const { clock, logger, meter } = this.#seams;
    meter.add(metrics.featureErrors, 1, { feature });
    if (clock.mono() < (this.#loggedAt.get(feature) ?? -Infinity) + LOG_INTERVAL_MS) return;
    this.#loggedAt.set(feature, clock.mono());
    logger.error('A feature failed; notifications are sent without it. Please report this', {
      feature,
      err: messageOf(error),
    });
  };

  /** Returns timers whose callbacks may throw. A callback starts promises with `inBackground`. */
  timersOf(feature: string): Timers {
    const { timers } = this.#seams;
    const after: Timers['after'] = (delayMs, run) =>
      timers.after(delayMs, () => {
        try {
          run();
        } catch (error) {
          this.add(feature, error);
        }
      });
    return { after, wrapped: timers };
  }
}
