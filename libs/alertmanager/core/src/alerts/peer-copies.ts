/** What a tenant offers other replicas of its alerts, and how it takes theirs. `AlertExchange` decides when. */
import { AppError, type Seams, type WallMs } from '@tocsin/kernel';
import { addMs, instantOf, msOf, type Alert, type Fingerprint } from '@tocsin/model';
import { isEndedBySender, joinCopies } from './replicated-alert.ts';
import type { AlertnameLimit } from './alertname-limit.ts';
import type { AlertCopy, KeptCopy } from '../replication/alert-copy.ts';
import { isPostponed, type PostponedTimeouts, statedOf } from './postponed-timeouts.ts';
import type { RefusedAlerts } from './refused-alerts.ts';
import type { Kept, KeptAlert } from './kept-alert.ts';
import type { AlertWriter } from './alert-writer.ts';
import type { RestoredAlerts } from './restored-alerts.ts';
import type { Senders } from './senders.ts';

/** An end from a peer may be so close to the last update here that it would count as stated by the sender. */
const asTimeout = (alert: Alert): Alert => (isEndedBySender(alert) ? { ...alert, isTimeout: true } : alert);

/** The functions are those of `AlertStore`. */
interface Deps extends Pick<Seams, 'clock'> {
  readonly kept: ReadonlyMap<Fingerprint, Kept>;
  readonly restored: RestoredAlerts;
  readonly timeouts: PostponedTimeouts<KeptAlert>;
  readonly senders: Senders;
  readonly writer: AlertWriter;
  readonly limit: AlertnameLimit;
  readonly refused: RefusedAlerts;
  readonly add: (alert: Alert) => Kept;
  readonly chargeChange: (kept: Kept, before: Alert) => void;
  readonly explainChange: (before: Alert, after: Alert, now: WallMs) => void;
  readonly dispatch: (kept: Kept, isNew: boolean) => void;
  readonly onAlert: (alert: Alert) => void;
}

export class PeerCopies {
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  copies(): IterableIterator<KeptCopy> {
    return this.#deps.kept.values();
  }

  copyOf(fingerprint: Fingerprint): KeptCopy | undefined {
    return this.#deps.kept.get(fingerprint);
  }

  /**
   * Whether the end is only assumed, because neither a sender nor another replica has reported the alert
   * since.
   */
  isGuess({ isEndGuessed, alert }: KeptCopy): boolean {
    return isEndGuessed || isPostponed(alert) || this.#deps.restored.of(alert) !== undefined;
  }

  /** Whether the alert has the origin of a sender that has stopped. If a peer gets repeats, they come from another. */
  hasStoppedSender({ alert }: KeptCopy): boolean {
    const now = this.#deps.clock.wall();
    return (this.#deps.senders.of(alert, now)?.timedOutAt ?? Infinity) <= now;
  }

  /** Returns the version for a replica that lacks the alert, or undefined if its stated end is only assumed. */
  offerOf(kept: KeptCopy): AlertCopy | undefined {
    if (!this.isGuess(kept)) return kept;
    const { alert, changedAt, resendMs } = kept;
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
    let kept = this.#deps.kept.get(fingerprint);
    // A postponed alert is only better than none.
    if (kept !== undefined && lateForMs !== undefined) return false;
    if (!this.#deps.limit.admits(copy.alert, kept !== undefined, now))
      throw new AppError('limit', 'the limit of alerts with one name is reached');
    const isNew = kept === undefined;
    if (kept === undefined) {
      try {
        kept = this.#deps.add(copy.alert);
      } catch (error) {
        if (error instanceof AppError) this.#deps.refused.alert(copy.alert, error);
        throw error;
      }
      kept.alert =
        lateForMs === undefined
          ? this.#deps.timeouts.apply(kept.alert, now)
          : this.#deps.timeouts.adopt(kept.alert, now, lateForMs);
      kept.changedAt = copy.changedAt;
    } else {
      const before = kept.alert;
      // The end of a restored alert is only assumed, so the stored version is compared.
      const { restored } = this.#deps.restored.of(before) ?? {};
      const stated = statedOf(before);
      const { alert, changedAt } = joinCopies(restored ?? { alert: stated, changedAt: kept.changedAt }, copy);
      if (alert === stated || alert === restored?.alert) return false;
      this.#deps.restored.confirm(before);
      kept.isEndGuessed = false;
      const isSame = alert.annotations.equals(before.annotations);
      const annotations = isSame ? before.annotations : alert.annotations.compact();
      const joined = { ...alert, labels: before.labels, annotations };
      kept.alert = this.#deps.timeouts.apply(isEndedBySender(copy.alert) ? joined : asTimeout(joined), now);
      this.#deps.chargeChange(kept, before);
      kept.changedAt = changedAt;
      this.#deps.explainChange(before, kept.alert, now);
    }
    kept.resendMs ||= copy.resendMs;
    this.#deps.writer.storeIfWorth(kept, now);
    this.#deps.dispatch(kept, isNew);
    return true;
  }

  /**
   * Sets the end that another replica knows. `isGuess` means that the other one was asked and has not
   * answered yet.
   */
  moveEnd(fingerprint: Fingerprint, leftMs: number, isGuess = false): void {
    const kept = this.#deps.kept.get(fingerprint);
    this.#deps.timeouts.check();
    if (kept === undefined || (isGuess && isPostponed(kept.alert))) return;
    const now = this.#deps.clock.wall();
    const before = kept.alert;
    // Behind a load balancer, the last repeats before a restart may have reached only this replica.
    const stored = this.#deps.restored.of(before)?.restored.alert;
    const forMs = stored === undefined ? leftMs : Math.max(leftMs, msOf(stored.endsAt) - now);
    if (!isGuess) this.#deps.restored.confirm(before);
    kept.isEndGuessed = isGuess;
    kept.alert = asTimeout({ ...statedOf(before), endsAt: addMs(instantOf(now), forMs) });
    if (!isGuess) kept.alert = this.#deps.timeouts.apply(kept.alert, now);
    this.#deps.explainChange(before, kept.alert, now);
    this.#deps.writer.storeIfWorth(kept, now);
    this.#deps.onAlert(kept.alert);
  }
}
