/**
 * @module alertmanager-core/clocks/wrong-senders
 *
 * Finds senders whose clock differs from ours, so that `doctor` can name them. It changes no alert.
 *
 * If the clock of a Prometheus is minutes behind, its alerts expire before their next repeat, or even before they
 * arrive. If it is ahead, they start in the future. One such request proves nothing: it may be a resolved alert, or one
 * that is planned for later. But those are repeated with the same end, while the end of a firing alert moves forward
 * each time. A sender may miss a repeat, and the two servers of a pair may resolve an alert at different times, so it
 * must happen twice in a row.
 */
import { CLOCKS_AGREE_MS } from '@tocsin/cluster-core';
import type { Clock, MonoMs } from '@tocsin/kernel';
import { compareInstants, msOf, type Alert, type Instant } from '@tocsin/model';
import { isEndedBySender } from '../alerts/replicated-alert.ts';
import type { KeptAlert } from '../alerts/kept-alert.ts';

/** Senders repeat their alerts every one or two minutes. */
const REPORTED_MS = 5 * 60_000;
/** A batch can be on its way for some seconds. */
const SCHEDULER_OFF_MS = 60_000;
const SENDERS_MAX = 100;

export class WrongSenders {
  readonly #clock: Clock;
  /** The alerts whose last repeat had a symptom. */
  readonly #suspects = new WeakSet<KeptAlert>();
  readonly #found = new Map<string, { readonly at: MonoMs; readonly line: string }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** One line for each sender. */
  get lines(): readonly string[] {
    for (const [sender, { at }] of this.#found)
      if (this.#clock.mono() - at > REPORTED_MS) this.#found.delete(sender);
    return [...this.#found.values()].map(({ line }) => line);
  }

  /** For an alert of the HTTP API, before it is merged with `held`. */
  onRepeat(sender: string, alert: Alert, kept: KeptAlert): void {
    const symptom = symptomOf(alert, kept.alert);
    if (symptom === undefined) this.#suspects.delete(kept);
    else if (this.#suspects.has(kept)) this.#note(sender, `firing alerts from ${sender} ${symptom}`);
    else this.#suspects.add(kept);
  }

  onScheduler(sender: string, { updatedAt }: Alert, sentAt: Instant): void {
    const aheadMs = msOf(sentAt) - msOf(updatedAt);
    if (Math.abs(aheadMs) <= SCHEDULER_OFF_MS) return void this.#found.delete(sender);
    this.#note(sender, `the clock of ${sender} is ${seconds(aheadMs)} ${aheadMs > 0 ? 'ahead' : 'behind'}`);
  }

  #note(sender: string, line: string): void {
    if (this.#found.size < SENDERS_MAX || this.#found.has(sender))
      this.#found.set(sender, { at: this.#clock.mono(), line });
  }
}

function symptomOf(alert: Alert, before: Alert): string | undefined {
  const isRepeat =
    compareInstants(alert.startsAt, before.startsAt) === 0 &&
    compareInstants(alert.endsAt, before.endsAt) > 0;
  if (!isRepeat || alert.isTimeout) return undefined;
  const now = msOf(alert.updatedAt);
  const aheadMs = msOf(alert.startsAt) - now;
  if (aheadMs > CLOCKS_AGREE_MS)
    return `start ${seconds(aheadMs)} in the future, so their ends are notified late`;
  const expiredMs = now - msOf(alert.endsAt);
  if (expiredMs > CLOCKS_AGREE_MS)
    return `arrive ${seconds(expiredMs)} after their end, so nobody is notified`;
  // Some programs repeat an end with the current time.
  const gapMs = isEndedBySender(alert) ? 0 : now - msOf(before.endsAt);
  return gapMs > 0
    ? `expire ${seconds(gapMs)} before they are repeated, so people are notified of false ends`
    : undefined;
}

const seconds = (ms: number): string => `${Math.round(Math.abs(ms) / 1000)} s`;
