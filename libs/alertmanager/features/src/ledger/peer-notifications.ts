/**
 * A replica that sends nothing makes three decisions for each notification of a peer: it learns of it, waits for its
 * turn, and finds nothing to send. The first says everything that people ask later, so the other two are not stored.
 *
 * That only holds while the first is part of the story of every alert in the group, and the last thing in it. So any
 * other decision about the group, and the arrival of an alert in it, make the next ones worth storing again.
 */
import { isSameReceiver, type Decision } from '@tocsin/model';

/** Peers may notify groups that this replica does not have, and that are therefore never deleted here. */
const GROUPS_MAX = 50_000;

type Notified = Pick<Extract<Decision, { type: 'notified-elsewhere' }>, 'entryAt' | 'receiver'>;

export class PeerNotifications {
  /** The last stored notification of each integration, by group key. */
  readonly #byGroup = new Map<string, readonly Notified[]>();

  /** Takes every decision in order, and returns whether it follows from a stored notification of a peer. */
  implies(decision: Decision): boolean {
    if (!('groupKey' in decision)) return false;
    const known = this.#byGroup.get(decision.groupKey);
    switch (decision.type) {
      case 'notified-elsewhere': {
        const { entryAt, groupKey, receiver } = decision;
        const others = known?.filter((each) => !isSameReceiver(each.receiver, receiver)) ?? [];
        if (this.#byGroup.size >= GROUPS_MAX) this.#byGroup.clear();
        this.#byGroup.set(groupKey, others.concat({ entryAt, receiver }));
        return false;
      }
      case 'flush-due':
      case 'waits-for-destination':
        return false;
      case 'waited-for-turn':
        return known !== undefined && decision.reason !== 'earlier-replicas-gone';
      case 'deduplicated': {
        const { entry, acknowledgedBy, receiver } = decision;
        const isKnown = (each: Notified): boolean =>
          each.entryAt === entry?.at && isSameReceiver(each.receiver, receiver);
        return acknowledgedBy === undefined && known?.some(isKnown) === true;
      }
      default:
        this.forget(decision.groupKey);
        return false;
    }
  }

  /** To be called when an alert joins the group. */
  forget(groupKey: string): void {
    this.#byGroup.delete(groupKey);
  }
}
