/**
 * Passes alerts on, and counts them. Metrics are updated only when they are read, because updating
 * them for each alert would cost more than the alert itself.
 */
import type { Clock, Meter } from '@tocsin/kernel';
import type { Alert } from '@tocsin/model';
import type { Inhibitor } from '../muting/inhibit.ts';
import type { Dispatcher } from '../groups/dispatcher.ts';
import { stateMetrics as metrics } from '../metrics/state-metrics.ts';

/**
 * One in this many alerts is timed. Reading the clock twice costs as much as adding an alert to its group.
 */
const TIMED_EACH = 16;

export class IntakeFigures {
  readonly #clock: Clock;
  #toInhibitor = 0;
  #toDispatcher = 0;
  #timed = 0;
  #timedMs = 0;

  constructor(deps: { readonly clock: Clock; readonly meter: Meter }) {
    const { meter } = deps;
    this.#clock = deps.clock;
    meter.onCollect(() => {
      meter.add(metrics.subscriberWrites, this.#toInhibitor, { subscriber: 'inhibitor' });
      meter.add(metrics.subscriberWrites, this.#toDispatcher, { subscriber: 'dispatcher' });
      const meanMs = this.#timed === 0 ? 0 : this.#timedMs / this.#timed;
      meter.tally(metrics.alertProcessing, (meanMs * this.#toDispatcher) / 1000, this.#toDispatcher, {});
      this.#toInhibitor = 0;
      this.#toDispatcher = 0;
      this.#timed = 0;
      this.#timedMs = 0;
    });
  }

  toInhibitor(inhibitor: Inhibitor, alert: Alert): void {
    inhibitor.observe(alert);
    this.#toInhibitor++;
  }

  toDispatcher(dispatcher: Dispatcher, alert: Alert): void {
    const startedAt = this.#toDispatcher % TIMED_EACH === 0 ? this.#clock.mono() : undefined;
    dispatcher.insert(alert);
    this.#toDispatcher++;
    if (startedAt === undefined) return;
    this.#timed++;
    this.#timedMs += this.#clock.mono() - startedAt;
  }
}
