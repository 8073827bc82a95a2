/**
 * @module scheduler-service/alert-queue
 *
 * The alerts that wait to be sent to one alertmanager. Each alert is in the queue only once, because a newer
 * version replaces the older one. So a backlog never has more entries than there are alerts, and no outdated
 * state is sent. The code is pure, so that it can be tested without a network.
 */
import type { Fingerprint } from '@tocsin/model';
import type { OutgoingAlert } from './outgoing-alert.ts';

export class AlertQueue {
  readonly #capacity: number;
  /**
   * Alerts that could not be delivered. They are sent first. There are only a few of them, so rebuilding this
   * map is cheap.
   */
  #returned = new Map<Fingerprint, OutgoingAlert>();
  readonly #alerts = new Map<Fingerprint, OutgoingAlert>();

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  get size(): number {
    return this.#returned.size + this.#alerts.size;
  }

  *[Symbol.iterator](): Generator<OutgoingAlert> {
    yield* this.#returned.values();
    yield* this.#alerts.values();
  }

  /** Returns the number of alerts that were dropped. */
  push(alerts: readonly OutgoingAlert[]): number {
    for (const alert of alerts)
      (this.#returned.has(alert.key) ? this.#returned : this.#alerts).set(alert.key, alert);
    return this.#shrink();
  }

  /** Takes alerts in the order in which they first arrived. */
  take(count: number): readonly OutgoingAlert[] {
    const taken: OutgoingAlert[] = [];
    for (const alert of this) {
      if (taken.length === count) break;
      taken.push(alert);
    }
    for (const { key } of taken) if (!this.#returned.delete(key)) this.#alerts.delete(key);
    return taken;
  }

  /** Puts undelivered alerts back at the front, unless the queue has a newer version. */
  putBack(alerts: readonly OutgoingAlert[]): number {
    const lost = alerts.filter(({ key }) => !this.#alerts.has(key) && !this.#returned.has(key));
    this.#returned = new Map([...lost.map((alert) => [alert.key, alert] as const), ...this.#returned]);
    return this.#shrink();
  }

  /**
   * Drops the oldest alerts, firing ones first. Firing alerts are sent again soon, but resolved ones may not
   * be.
   */
  #shrink(): number {
    let dropped = 0;
    for (const isResolvedToo of [false, true]) {
      for (const part of [this.#returned, this.#alerts]) {
        for (const [key, { expiresAt }] of part) {
          if (this.size <= this.#capacity) return dropped;
          if (expiresAt === undefined && !isResolvedToo) continue;
          part.delete(key);
          dropped++;
        }
      }
    }
    return dropped;
  }
}
