/**
 * @module alertmanager-features/ledger/decision-history
 *
 * Stores the decisions of one tenant, so that an alert can be explained after its end and after a restart.
 *
 * Storing each event would cost more than making the decision. So alerts that are received, routed or suppressed
 * together share one record, to which each adds only its fingerprint. Decisions that repeat are counted (`repeats.ts`).
 * Labels are left out, because the alert or its episode has them, and so are events that follow from others.
 */
import { traceIdOf, type WallMs } from '@tocsin/kernel';
import {
  compareInstants,
  formatNanos,
  type Alert,
  type Decision,
  type DecisionEvent,
  type Fingerprint,
  type StoryFilter,
} from '@tocsin/model';
import { PeerNotifications } from './peer-notifications.ts';
import { repeatKey, Repeats, type StoredDecision } from './repeats.ts';
import { readStory } from './read-story.ts';
import { Topic, type TopicDeps } from './topic.ts';

/** Alerts share a record only within this time, so the stored time may be this much too early. */
export const SHARED_RECORD_MS = 100;

type DecisionOf<T extends Decision['type']> = Extract<Decision, { type: T }>;
type Change = DecisionOf<'alert-received'>['change'];

export class DecisionHistory {
  readonly #deps: TopicDeps;
  readonly #topic: Topic<StoredDecision>;
  readonly #repeats = new Repeats((record) => this.#topic.add(record));
  readonly #ofPeers = new PeerNotifications();
  // The following fields hold records that further alerts can still join.
  #received: { readonly alert: Alert; readonly change: Change; readonly record: StoredDecision } | undefined;
  readonly #routed = new Map<object, StoredDecision>();
  readonly #suppressed = new Map<string, StoredDecision>();
  #lastSuppressed: DecisionOf<'inhibited' | 'silenced'> | undefined;

  constructor(deps: TopicDeps) {
    this.#deps = deps;
    this.#topic = new Topic(deps, 'decisions', () => {
      this.#received = undefined;
      this.#routed.clear();
      this.#endSuppressed();
    });
  }

  received(alert: Alert, change: Change): void {
    // Annotations that contain a measured value change with every evaluation.
    if (change === 'changed') return;
    const { fingerprint } = alert.labels;
    const last = this.#received;
    if (last?.change === change && hasSameTimes(last.alert, alert) && this.#join(last.record, fingerprint))
      return;
    const record = this.#add(alert, {
      type: 'alert-received',
      fingerprint,
      change,
      startsAt: formatNanos(alert.startsAt),
      endsAt: formatNanos(alert.endsAt),
      isTimeout: alert.isTimeout,
    });
    this.#received = { alert, change, record };
    // The routing of an alert must not be stored before its arrival.
    if (this.#routed.size > 0) this.#routed.clear();
  }

  /** `groups` must be the same object for alerts that are in the same groups. */
  routed(alert: Alert, groups: object, routes: DecisionOf<'alert-routed'>['routes']): void {
    const { fingerprint } = alert.labels;
    for (const { groupKey } of routes) this.#ofPeers.forget(groupKey);
    const known = this.#routed.get(groups);
    if (known !== undefined && this.#join(known, fingerprint)) return;
    this.#routed.set(groups, this.#add(alert, { type: 'alert-routed', fingerprint, routes, refused: [] }));
  }

  /** Takes all other events. */
  decided({ at, decision, replica, traceId }: DecisionEvent): void {
    if (this.#ofPeers.implies(decision)) return;
    const record = { at, replica, traceId, decision };
    if (decision.type === 'inhibited' || decision.type === 'silenced')
      return this.#suppress(decision, record);
    this.#endSuppressed();
    switch (decision.type) {
      case 'group-created':
        return;
      case 'flush-due':
      case 'group-gone':
        return this.#repeats.nextFlush(decision.routeId, decision.groupKey, decision.type === 'group-gone');
      case 'attempted':
        if (decision.status !== 'delivered') this.#repeats.add(record);
        return;
      case 'delivered':
        return this.#topic.add(record);
      case 'alert-rejected':
      case 'dropped-at-limit':
        return this.#repeats.add(record);
      default:
        return 'routeId' in decision ? this.#repeats.add(record) : this.#topic.add(record);
    }
  }

  /** Writes what was collected, and the counts that began more than a day before `now`. `Infinity` writes all. */
  write(now: WallMs): void {
    this.#endSuppressed();
    this.#repeats.endOld(now);
    this.#topic.write();
  }

  /** See `readStory`. */
  storyOf(story: StoryFilter, until: WallMs): Promise<readonly StoredDecision[]> {
    return readStory(
      { topic: this.#topic, repeats: this.#repeats, replica: this.#deps.replica },
      story,
      until,
    );
  }

  #add({ traceparent }: Alert, decision: Decision): StoredDecision {
    const { clock, replica } = this.#deps;
    const record = { at: clock.wall(), replica, traceId: traceIdOf(traceparent), decision };
    this.#topic.add(record);
    return record;
  }

  /** Returns false if the record is too old. */
  #join(record: StoredDecision, fingerprint: Fingerprint): boolean {
    if (this.#deps.clock.wall() - record.at > SHARED_RECORD_MS) return false;
    (record.others ??= []).push(fingerprint);
    return true;
  }

  /** A flush reports its suppressed alerts one after the other, so any other event ends the list. */
  #suppress(decision: DecisionOf<'inhibited' | 'silenced'>, record: StoredDecision): void {
    const last = this.#lastSuppressed;
    if (last?.groupKey !== decision.groupKey || last.routeId !== decision.routeId) this.#endSuppressed();
    this.#lastSuppressed = decision;
    const key = repeatKey(decision);
    const known = this.#suppressed.get(key);
    if (known === undefined) this.#suppressed.set(key, record);
    else (known.others ??= []).push(decision.fingerprint);
    this.#topic.writeSoon();
  }

  #endSuppressed(): void {
    if (this.#suppressed.size === 0) return;
    for (const record of this.#suppressed.values()) this.#repeats.add(record);
    this.#suppressed.clear();
  }
}

const hasSameTimes = (left: Alert, right: Alert): boolean =>
  compareInstants(left.startsAt, right.startsAt) === 0 &&
  compareInstants(left.endsAt, right.endsAt) === 0 &&
  left.isTimeout === right.isTimeout &&
  left.traceparent === right.traceparent;
