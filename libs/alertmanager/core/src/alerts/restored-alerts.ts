/** The restored alerts that nobody has sent since the restart. Their ends are only assumed. */
import type { Seams } from '@tocsin/kernel';
import { instantOf, isResolvedAt, msOf, type Alert, type AlertHash, type Instant } from '@tocsin/model';
import { afterDowntime, type RestoredAlert } from './alert-state.ts';
import type { Kept } from './kept-alert.ts';

interface Unconfirmed {
  readonly kept: Kept;
  readonly restored: RestoredAlert;
  /** It was not passed to its groups yet. */
  isWithheld: boolean;
}

interface Deps extends Pick<Seams, 'clock'> {
  readonly resolveTimeoutMs: () => number;
  /** Passes an alert to the inhibitor and its groups. */
  readonly onAlert: (alert: Alert) => void;
  readonly confirmEnd: (alert: Alert) => void;
}

export class RestoredAlerts {
  readonly #deps: Deps;
  readonly #unconfirmed = new Map<AlertHash, Unconfirmed>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  add(kept: Kept, restored: RestoredAlert): void {
    this.#unconfirmed.set(kept.alert.labels.hash, { kept, restored, isWithheld: true });
  }

  /** Usually there are none, and the hash of the labels need not be computed. */
  of({ labels }: Pick<Alert, 'labels'>): Readonly<Unconfirmed> | undefined {
    return this.#unconfirmed.size === 0 ? undefined : this.#unconfirmed.get(labels.hash);
  }

  /** To be called when a sender or a peer has reported the alert, and when it is deleted. */
  confirm({ labels }: Alert): void {
    if (this.#unconfirmed.size > 0) this.#unconfirmed.delete(labels.hash);
  }

  /**
   * Passes restored alerts to their groups, one in each step. From now on, they have time to be sent again.
   *  - If people were notified that an alert is over, it joins no group until it is sent again, because it
   *    would be notified as new. It still inhibits others.
   *  - If an alert had ended, but people were notified that it is firing again, it counts as firing.
   *    Otherwise its old end would be notified.
   */
  *release(
    believedState: (restored: RestoredAlert) => 'firing' | 'over' | undefined,
    inhibit: (alert: Alert) => void,
  ): IterableIterator<void> {
    for (const each of this.#unconfirmed.values()) {
      const { kept, restored } = each;
      const now = this.#deps.clock.wall();
      const believed = believedState(restored);
      const isOver = restored.isOver && believed !== 'firing';
      const alert = afterDowntime({ ...restored, isOver }, this.#deps.resolveTimeoutMs(), now);
      if (believed === 'over') {
        kept.alert = restored.alert;
        inhibit(alert);
      } else {
        each.isWithheld = false;
        kept.alert = alert;
        this.#deps.onAlert(alert);
      }
      yield;
    }
  }

  /**
   * A peer has notified people that these alerts are resolved. If nobody has sent them here since the start,
   * that is right.
   */
  onPeerResolved(resolved: readonly AlertHash[], at: Instant): void {
    if (this.#unconfirmed.size === 0) return;
    for (const hash of resolved) {
      const { kept, restored, isWithheld } = this.#unconfirmed.get(hash) ?? {};
      if (kept === undefined || isWithheld === true) continue;
      if (isResolvedAt(kept.alert, this.#deps.clock.wall())) continue;
      if (msOf(at) <= msOf(restored?.alert.updatedAt ?? at)) continue;
      kept.alert = { ...kept.alert, endsAt: instantOf(this.#deps.clock.wall()) };
      this.#deps.confirmEnd(kept.alert);
      this.#deps.onAlert(kept.alert);
    }
  }

  /** Whether a restored alert is past its stored end, and is neither reported since the start nor kept for its sender. */
  isOutdated(hash: AlertHash): boolean {
    const { kept, restored } = this.#unconfirmed.get(hash) ?? {};
    if (kept?.alert.inhibitsUntil !== undefined) return false;
    return restored !== undefined && isResolvedAt(restored.alert, this.#deps.clock.wall());
  }
}
