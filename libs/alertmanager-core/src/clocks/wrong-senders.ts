/**
 * @module alertmanager-core/clocks/wrong-senders
 *
 * Finds senders whose clock differs from ours, for the cluster check. If the clock of a Prometheus is 10 minutes
 * behind, all its alerts have expired when they arrive, and nobody is notified.
 *
 * One such request looks like any resolved alert. But a resolved alert is repeated with the same end, while the end of
 * a firing one moves forward each time. The two servers of a pair may resolve an alert at different times, so the end
 * must move forward twice in a row.
 *
 * If its clock is behind by a little less, its alerts arrive firing but expire before the next repeat, and people are
 * notified of false ends. A sender may also just have missed a repeat, so this must happen twice in a row, too. From
 * then on, all its alerts that arrive with as little time left are `lengthened`.
 *
 * If its clock is ahead, its alerts fire for that much longer, and new ones start in the future. A program may plan an
 * alert for a later time, too, but it does not move the end forward before the start.
 */
import { isEndedBySender } from '@tocsin/alerting';
import { CLOCKS_AGREE_MS } from '@tocsin/cluster';
import type { Clock, MonoMs } from '@tocsin/kernel';
import { addMs, compareInstants, msOf, type Alert, type Instant } from '@tocsin/model';
import type { Earlier } from './sent-ends.ts';

/** Senders repeat their alerts every one or two minutes. */
const REPORTED_MS = 5 * 60_000;
/** A batch can be on its way for some seconds. */
const SCHEDULER_OFF_MS = 60_000;
const SENDERS_MAX = 100;
/** This is how long Prometheus means its alerts to last. */
const LENGTHENED_MS = 4 * 60_000;
/** A sender may have no alerts for hours, and its next one should not end falsely again. */
const SHORT_REMEMBERED_MS = 24 * 3_600_000;

export class WrongSenders {
  readonly #clock: Clock;
  /** How often in a row the end of an alert has moved forward and was still in the past. */
  readonly #expiredRepeats = new WeakMap<Earlier, number>();
  /** The alerts that had timed out when their last repeat arrived. */
  readonly #timedOut = new WeakSet<Earlier>();
  readonly #found = new Map<string, { readonly at: MonoMs; readonly line: string }>();
  /** The senders whose alerts expire between two repeats, and how long those are valid when they arrive. */
  readonly #short = new Map<string, { readonly at: MonoMs; readonly validMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** One line for each sender. */
  get lines(): readonly string[] {
    this.#forgetOld();
    return [...this.#found.values()].map(({ line }) => line);
  }

  /** Whether the last message looked like an end, but may have been a repeat that had expired. */
  hasExpiredRepeat(held: Earlier): boolean {
    return this.#expiredRepeats.has(held);
  }

  /** For an alert of the HTTP API, before it is merged with `held`. */
  onRepeat(sender: string, alert: Alert, held: Earlier): void {
    this.#checkForTimeout(sender, alert, held);
    const { startsAt, endsAt, updatedAt } = alert;
    const expiredMs = msOf(updatedAt) - msOf(endsAt);
    const aheadMs = msOf(startsAt) - msOf(updatedAt);
    const isWrongRepeat =
      Math.max(expiredMs, aheadMs) > CLOCKS_AGREE_MS &&
      compareInstants(endsAt, held.sentEnd ?? endsAt) > 0 &&
      compareInstants(startsAt, held.alert.startsAt) === 0;
    if (isWrongRepeat && aheadMs > 0)
      this.#note(
        sender,
        `firing alerts from ${sender} start ${seconds(aheadMs)} in the future, so their ends are notified late`,
      );
    if (!isWrongRepeat || aheadMs > 0) return void this.#expiredRepeats.delete(held);
    const count = (this.#expiredRepeats.get(held) ?? 0) + 1;
    this.#expiredRepeats.set(held, count);
    if (count >= 2)
      this.#note(
        sender,
        `firing alerts from ${sender} arrive ${seconds(expiredMs)} after their end, so nobody is notified`,
      );
  }

  /** Returns an alert of the HTTP API with a later end if it would probably expire before its repeat. */
  lengthened(sender: string, alert: Alert): Alert {
    if (!this.#isShort(sender, alert)) return alert;
    // It is marked as a timeout, so that anything that its sender says next takes precedence.
    return { ...alert, endsAt: addMs(alert.updatedAt, LENGTHENED_MS), isTimeout: true };
  }

  #isShort(sender: string, alert: Alert): boolean {
    const short = this.#short.get(sender);
    if (short === undefined || alert.isTimeout || isEndedBySender(alert)) return false;
    const validMs = msOf(alert.endsAt) - msOf(alert.updatedAt);
    return validMs < LENGTHENED_MS && Math.abs(validMs - short.validMs) <= CLOCKS_AGREE_MS;
  }

  onScheduler(sender: string, { updatedAt }: Alert, sentAt: Instant): void {
    const aheadMs = msOf(sentAt) - msOf(updatedAt);
    if (Math.abs(aheadMs) <= SCHEDULER_OFF_MS) return void this.#found.delete(sender);
    this.#note(sender, `the clock of ${sender} is ${seconds(aheadMs)} ${aheadMs > 0 ? 'ahead' : 'behind'}`);
  }

  #checkForTimeout(sender: string, alert: Alert, held: Earlier): void {
    // Otherwise the held end counts, because a peer may have got the repeats in between.
    const lastEnd = (this.#isShort(sender, alert) ? held.sentEnd : undefined) ?? held.alert.endsAt;
    const gapMs = msOf(alert.updatedAt) - msOf(lastEnd);
    const hasTimedOut =
      gapMs > 0 &&
      !alert.isTimeout &&
      !isEndedBySender(alert) &&
      !isEndedBySender(held.alert) &&
      compareInstants(alert.startsAt, held.alert.startsAt) === 0;
    if (!hasTimedOut) return void this.#timedOut.delete(held);
    if (!this.#timedOut.has(held)) return void this.#timedOut.add(held);
    const validMs = msOf(alert.endsAt) - msOf(alert.updatedAt);
    const isHelped =
      validMs + gapMs < LENGTHENED_MS && (this.#short.size < SENDERS_MAX || this.#short.has(sender));
    if (isHelped) this.#short.set(sender, { at: this.#clock.mono(), validMs });
    const effect = isHelped ? 'they are kept for 4 minutes instead' : 'people are notified of false ends';
    this.#note(
      sender,
      `firing alerts from ${sender} expire ${seconds(gapMs)} before they are repeated, so ${effect}`,
    );
  }

  #note(sender: string, line: string): void {
    if (this.#found.size < SENDERS_MAX || this.#found.has(sender))
      this.#found.set(sender, { at: this.#clock.mono(), line });
  }

  #forgetOld(): void {
    for (const [sender, { at }] of this.#found)
      if (this.#clock.mono() - at > REPORTED_MS) this.#found.delete(sender);
    for (const [sender, { at }] of this.#short)
      if (this.#clock.mono() - at > SHORT_REMEMBERED_MS) this.#short.delete(sender);
  }
}

const seconds = (ms: number): string => `${Math.round(Math.abs(ms) / 1000)} s`;
