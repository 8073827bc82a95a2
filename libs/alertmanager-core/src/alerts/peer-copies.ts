/** What a tenant offers other replicas of its alerts, and how it takes theirs. `AlertExchange` decides when. */
import { isEndedBySender, joinCopies } from '@tocsin/alerting';
import { AppError, type Seams, type WallMs } from '@tocsin/kernel';
import { addMs, instantOf, type Alert, type Fingerprint } from '@tocsin/model';
import type { AlertnameLimit } from './alertname-limit.ts';
import type { AlertCopy, HeldCopy } from '../replication/alert-copy.ts';
import { isPostponed, type PostponedTimeouts, statedOf } from './postponed-timeouts.ts';
import type { RefusedAlerts } from './refused-alerts.ts';
import type { Held, HeldAlert } from './held-alert.ts';
import type { AlertWriter } from './alert-writer.ts';
import type { RestoredAlerts } from './restored-alerts.ts';
import type { Senders } from './senders.ts';

/** An end from a peer may be so close to the last update here that it would count as stated by the sender. */
const asTimeout = (alert: Alert): Alert => (isEndedBySender(alert) ? { ...alert, isTimeout: true } : alert);

/** The functions are those of `AlertStore`. */
interface Deps extends Pick<Seams, 'clock'> {
  readonly held: ReadonlyMap<Fingerprint, Held>;
  readonly restored: RestoredAlerts;
  readonly timeouts: PostponedTimeouts<HeldAlert>;
  readonly senders: Senders;
  readonly writer: AlertWriter;
  readonly limit: AlertnameLimit;
  readonly refused: RefusedAlerts;
  readonly add: (alert: Alert) => Held;
  readonly chargeChange: (held: Held, before: Alert) => void;
  readonly explainChange: (before: Alert, after: Alert, now: WallMs) => void;
  readonly dispatch: (held: Held, isNew: boolean) => void;
  readonly onAlert: (alert: Alert) => void;
}

export class PeerCopies {
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  copies(): IterableIterator<HeldCopy> {
    return this.#deps.held.values();
  }

  copyOf(fingerprint: Fingerprint): HeldCopy | undefined {
    return this.#deps.held.get(fingerprint);
  }

  /**
   * Whether the end is only assumed, because neither a sender nor another replica has reported the alert
   * since.
   */
  isGuess({ isEndGuessed, alert }: HeldCopy): boolean {
    return isEndGuessed || isPostponed(alert) || this.#deps.restored.of(alert) !== undefined;
  }

  /** Whether the alert has the origin of a sender that has stopped. If a peer gets repeats, they come from another. */
  hasStoppedSender({ alert }: HeldCopy): boolean {
    const now = this.#deps.clock.wall();
    return (this.#deps.senders.of(alert, now)?.timedOutAt ?? Infinity) <= now;
  }

  /** Returns the version for a replica that lacks the alert, or undefined if its stated end is only assumed. */
  offerOf(held: HeldCopy): AlertCopy | undefined {
    if (!this.isGuess(held)) return held;
    const { alert, changedAt, resendMs } = held;
    if (!isPostponed(alert) || this.#deps.restored.of(alert) !== undefined) return undefined;
    return { alert: statedOf(alert), changedAt, resendMs, lateForMs: this.#deps.timeouts.lateForMs };
  }

  /**
   * Stores an alert that another replica has received. Returns false if it is not new. Throws AppError
   * `limit`.
   */
  takeCopy(copy: AlertCopy): boolean {
    const now = this.#deps.clock.wall();
    const { fingerprint } = copy.alert.labels;
    const { lateForMs } = copy;
    let held = this.#deps.held.get(fingerprint);
    // A postponed alert is only better than none.
    if (held !== undefined && lateForMs !== undefined) return false;
    if (!this.#deps.limit.admits(copy.alert, held !== undefined, now))
      throw new AppError('limit', 'the limit of alerts with one name is reached');
    const isNew = held === undefined;
    if (held === undefined) {
      try {
        held = this.#deps.add(copy.alert);
      } catch (error) {
        if (error instanceof AppError) this.#deps.refused.alert(copy.alert, error);
        throw error;
      }
      held.alert =
        lateForMs === undefined
          ? this.#deps.timeouts.apply(held.alert, now)
          : this.#deps.timeouts.adopt(held.alert, now, lateForMs);
      held.changedAt = copy.changedAt;
    } else {
      const before = held.alert;
      // The end of a restored alert is only assumed, so the stored version is compared.
      const { restored } = this.#deps.restored.of(before) ?? {};
      const stated = statedOf(before);
      const { alert, changedAt } = joinCopies(restored ?? { alert: stated, changedAt: held.changedAt }, copy);
      if (alert === stated || alert === restored?.alert) return false;
      this.#deps.restored.confirm(before);
      held.isEndGuessed = false;
      const isSame = alert.annotations.equals(before.annotations);
      const annotations = isSame ? before.annotations : alert.annotations.compact();
      const joined = { ...alert, labels: before.labels, annotations };
      held.alert = this.#deps.timeouts.apply(isEndedBySender(copy.alert) ? joined : asTimeout(joined), now);
      this.#deps.chargeChange(held, before);
      held.changedAt = changedAt;
      this.#deps.explainChange(before, held.alert, now);
    }
    held.resendMs ||= copy.resendMs;
    this.#deps.writer.storeIfWorth(held, now);
    this.#deps.dispatch(held, isNew);
    return true;
  }

  /**
   * Sets the end that another replica knows. `isGuess` means that the other one was asked and has not
   * answered yet.
   */
  moveEnd(fingerprint: Fingerprint, leftMs: number, isGuess = false): void {
    const held = this.#deps.held.get(fingerprint);
    this.#deps.timeouts.check();
    if (held === undefined || (isGuess && isPostponed(held.alert))) return;
    const now = this.#deps.clock.wall();
    const before = held.alert;
    if (!isGuess) this.#deps.restored.confirm(before);
    held.isEndGuessed = isGuess;
    held.alert = asTimeout({ ...statedOf(before), endsAt: addMs(instantOf(now), leftMs) });
    if (!isGuess) held.alert = this.#deps.timeouts.apply(held.alert, now);
    this.#deps.explainChange(before, held.alert, now);
    this.#deps.writer.storeIfWorth(held, now);
    this.#deps.onAlert(held.alert);
  }
}
