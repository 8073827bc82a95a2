/**
 * @module alertmanager-core/groups/dispatcher
 *
 * Aggregation groups and their timers (tests/conformance/spec/alertmanager.md 4.2 to 4.4). There is one group for each
 * route and set of group labels, and one flush of a group at a time. This module decides when a group is
 * flushed and which alerts stay in it afterwards, by the rules of `group-rules.ts`. `pipeline.ts` runs the
 * flush.
 *
 * Invariants
 *  - The timer is set again before a flush starts, so the time of delivery does not shift the schedule.
 *  - The timer may fire (a tick) while a flush still runs. If every integration decided after that moment, the flush
 *    covered it. Otherwise one more flush follows. Ticks before the readiness gate opens count as one.
 *  - A resolved alert leaves its group only after a successful flush that included it.
 *  - After a reload, the new group waits for the flush of the old one, so that no group is sent twice at the
 *    same time. If that flush fails, the new group flushes right after it.
 */
import {
  groupKey,
  groupLabels,
  hasRuleSettings,
  matchRoutes,
  type RouteNode,
} from '@tocsin/alertmanager-config';
import {
  nextSlice,
  runInOrder,
  SLICE_LENGTH,
  type Cancel,
  type MonoMs,
  type Seams,
  type WallMs,
} from '@tocsin/kernel';
import { isResolvedAt, type Alert, type Fingerprint, type LabelSet, type Tenant } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import {
  alertsToDrop,
  compareLabelSets,
  firstFlushDelay,
  restoredTimer,
  type FlushAlert,
} from './group-rules.ts';
import { FlushOrder, groupSnapshot, ORDERED_FROM_SIZE } from './flush-order.ts';
import { withDelayedEnds, type DelayedEnds } from '../notification/delayed-ends.ts';
import type { Emit } from '../emit.ts';
import type { GroupState } from './group-state.ts';
import type { AlertReceivers, Group, IdleFlush } from './group.ts';
import type { Report } from '../hooks.ts';
import { alertmanagerMetrics as metrics } from '../metrics/metrics.ts';
import { about, type CoveredUntil } from '../notification/flush-context.ts';

/** Cost of a flush in addition to its alerts. */
const FLUSH_COST = 10;

/** Runs one flush. Never rejects. Resolved alerts may leave the group only if everything was sent. */
type Flush = (group: Group, alerts: readonly FlushAlert[], now: WallMs) => Promise<CoveredUntil>;

/** The state that a new group continues: a stored row, or the same group before a reload. */
export interface ResumedGroup extends GroupState {
  /** A flush of the previous group is still running, or was interrupted by the reload. */
  readonly isFlushing?: boolean;
}

/** A group with its timer and its current flush. */
interface ScheduledGroup {
  readonly group: Group;
  cancelTimer: Cancel;
  /** The flush in progress. */
  currentFlush: Promise<CoveredUntil> | undefined;
  /**
   * The current flush contains only resolved alerts, and none has joined since. The group is deleted after
   * it. `expectEnd` also sets this between flushes.
   */
  isEnding: boolean;
  /** When a tick fell due during the flush. */
  tickAt: MonoMs | undefined;
  /** Set after a restart or reload: a time at which the old schedule fires. The next tick continues from it. */
  scheduleAt: WallMs | undefined;
  /**
   * The next tick after an interrupted wait for a digest. A flush before it only makes up for that digest. It must not
   * end the group, because a new group has other ticks, and could page later than without `storm_digest`.
   */
  readonly resumesUntil: WallMs;
  /**
   * Memberships that start with this group. Alerts share them, since nearly all are in the same set of
   * groups.
   */
  memberships: readonly Membership[];
}

interface Deps extends Seams {
  readonly tenant: Tenant;
  readonly emit: Emit;
  readonly report: Report;
  /** Limit for the number of groups. */
  readonly groupsMax: () => number;
  /** Called when an alert could not join a group because of the limit. */
  readonly onFull: () => void;
  readonly flush: Flush;
  readonly delayedEnds: (group: Group, now: WallMs) => DelayedEnds | undefined;
  /** See `finishIdleFlush`. */
  readonly finishIdle: (group: Group, now: WallMs) => IdleFlush;
  /**
   * Returns undefined if notifications may be sent now. Otherwise resolves when they may, or with false if
   * they never will.
   */
  readonly whenOpen: () => Promise<boolean> | undefined;
  /** No group flushes before this time (`--dispatch.start-delay`). */
  readonly startAt: () => WallMs;
  /** Returns the stored state of a group that is new to this process. */
  readonly restore: (routeId: string, key: string) => ResumedGroup | undefined;
  /** Returns a flush from before the reload that still notifies the same receiver about the group. */
  readonly flushBefore: (receiver: string, key: string) => Promise<CoveredUntil> | undefined;
  /** Returns the groups of an alert before the current reload. */
  readonly groupsBefore: (fingerprint: Fingerprint) => readonly Group[];
  /**
   * Whether a group must be created for a resolved alert, because somebody was notified that it is firing.
   */
  readonly mustNotifyOfEnd: (route: RouteNode, key: string, alert: Alert) => boolean;
  /** Returns when the mute of a route ends, if it is muted now and that is before `before`. */
  readonly muteEnd: (route: RouteNode, now: WallMs, before: WallMs) => WallMs | undefined;
  /** Called after a flush, also if it has deleted the group. */
  readonly onFlushed: (group: Group) => void;
  /** Called when a group falls due while its flush is running. */
  readonly onDueAgain: (group: Group) => void;
  /** Stores the timer of a group. */
  readonly save: (group: Group) => void;
}

/** The groups of an alert. Alerts in the same groups share one object. */
interface Membership {
  readonly runners: readonly ScheduledGroup[];
  /**
   * False if a group could not be created, or the alert has left one. The groups are then determined again.
   */
  readonly isComplete: boolean;
}

/** Limit for remembered combinations of routes. Usually there are at most a few hundred. */
const RECEIVER_LISTS_MAX = 10_000;
/** Limit for remembered sets of groups that start with the same group. */
const MEMBERSHIPS_SHARED_MAX = 8;

const NO_GROUPS: readonly ScheduledGroup[] = [];

export class Dispatcher {
  /** Marks the lists of receivers that this dispatcher has made. */
  readonly identity: object = {};
  readonly #deps: Deps;
  readonly #root: RouteNode;
  readonly #runners = new Map<string, ScheduledGroup>();
  /** Remembered, so that an alert that is sent again needs no new search of the routing tree. */
  readonly #memberships = new Map<Fingerprint, Membership>();
  readonly #running = new Set<Promise<CoveredUntil>>();
  readonly #receiverLists = new Map<string, AlertReceivers>();
  #ordered: readonly Group[] | undefined;
  #isStopped = false;
  /** Groups whose flush is due but has to wait for a later pass of the event loop, in the order in which they fell due. */
  readonly #waiting = new Set<ScheduledGroup>();

  constructor(root: RouteNode, deps: Deps) {
    this.#root = root;
    this.#deps = deps;
  }

  get groups(): readonly Group[] {
    return [...this.#runners.values()].map((runner) => runner.group);
  }

  /** Sorted by group labels, then by receiver, as in `GET alerts/groups`. */
  get orderedGroups(): readonly Group[] {
    return (this.#ordered ??= this.groups.toSorted(
      (a, b) => compareLabelSets(a.labels, b.labels) || compareUtf8(a.route.receiver, b.route.receiver),
    ));
  }

  findGroup(routeId: string, key: string): Group | undefined {
    return this.#runners.get(groupIdOf(routeId, key))?.group;
  }

  get groupCount(): number {
    return this.#runners.size;
  }

  /** The groups that an alert is in at the moment. */
  groupsOf(fingerprint: Fingerprint): readonly Group[] {
    const { runners } = this.#memberships.get(fingerprint) ?? { runners: [] };
    return runners.filter((runner) => holds(runner, fingerprint)).map((runner) => runner.group);
  }

  /** Returns the groups of a firing alert. Alerts in the same groups get the same array, so `===` compares them. */
  sharedGroupsOf(fingerprint: Fingerprint): readonly Pick<ScheduledGroup, 'group'>[] {
    return this.#memberships.get(fingerprint)?.runners ?? [];
  }

  /** Returns the receivers of an alert. Alerts with the same routes share one object. */
  receiversOf({ labels }: Pick<Alert, 'labels'>): AlertReceivers {
    const routes = matchRoutes(this.#root, labels);
    const id = routes.map((route) => route.id).join('\u0000');
    let receivers = this.#receiverLists.get(id);
    if (receivers === undefined) {
      if (this.#receiverLists.size >= RECEIVER_LISTS_MAX) this.#receiverLists.clear();
      receivers = { key: this.identity, names: routes.map(({ receiver }) => receiver) };
      this.#receiverLists.set(id, receivers);
    }
    return receivers;
  }

  insert(alert: Alert): void {
    if (this.#isStopped) return;
    const fingerprint = alert.labels.fingerprint;
    if (hasRuleSettings(alert.annotations)) this.#leaveOutdatedRoute(alert);
    const known = this.#memberships.get(fingerprint);
    if (known?.isComplete === true) {
      for (const runner of known.runners) this.#put(runner, alert);
      return;
    }
    const routes = matchRoutes(this.#root, alert.labels, alert.annotations);
    const joined = routes.map((route) => this.#join(route, alert));
    const runners = joined.every(isDefined) ? joined : joined.filter(isDefined);
    // Senders repeat the end of an alert for minutes. If nobody waits for it, nothing needs to be recorded.
    if (runners.length === 0 && isResolvedAt(alert, this.#deps.clock.wall())) return;
    const first = runners[0];
    const membership = first && sharedMembership(first, runners, runners.length === routes.length);
    if (membership !== undefined) this.#memberships.set(fingerprint, membership);
    if (!this.#isAsBefore(fingerprint, runners)) this.#explain(alert, membership?.runners ?? NO_GROUPS);
  }

  /**
   * Grafana sends alerts without the settings of their rule. When a scheduler sends them, the alert leaves its
   * group, which would notify during the rule's mute timings. An empty group ends at its next flush. A resolved alert
   * stays, because that group has notified of it.
   */
  #leaveOutdatedRoute(alert: Alert): void {
    const { annotations, labels } = alert;
    const runners = this.#memberships.get(labels.fingerprint)?.runners;
    if (runners === undefined || isResolvedAt(alert, this.#deps.clock.wall())) return;
    const routes = matchRoutes(this.#root, labels, annotations);
    if (runners.every(({ group }) => routes.some(({ id }) => id === group.route.id))) return;
    for (const { group } of runners) group.alerts.delete(labels.fingerprint);
    this.#memberships.delete(labels.fingerprint);
  }

  /**
   * If a reload does not change the groups of an alert, no event is recorded. 100,000 of them would hide all
   * others.
   */
  #isAsBefore(fingerprint: Fingerprint, runners: readonly ScheduledGroup[]): boolean {
    const before = this.#deps.groupsBefore(fingerprint);
    return (
      before.length > 0 &&
      before.length === runners.length &&
      runners.every(
        ({ group }, index) =>
          group.id === before[index]?.id && group.route.receiver === before[index]?.route.receiver,
      )
    );
  }

  #explain(alert: Alert, runners: readonly ScheduledGroup[]): void {
    // Events outlive groups, so they keep only the names.
    const routes = runners.map(({ group: { key, route } }) => ({
      routeId: route.id,
      receiver: route.receiver,
      groupKey: key,
    }));
    this.#deps.report('alert-routed', { alert, root: this.#root, routes, groups: runners });
  }

  #join(route: RouteNode, alert: Alert): ScheduledGroup | undefined {
    const labels = groupLabels(route, alert.labels);
    const key = groupKey(route, labels);
    const id = groupIdOf(route.id, key);
    let runner = this.#runners.get(id);
    if (runner === undefined) {
      const isOver = isResolvedAt(alert, this.#deps.clock.wall());
      if (isOver && !this.#deps.mustNotifyOfEnd(route, key, alert) && !this.#wasCollected(route, key, alert))
        return undefined;
      const limit = this.#deps.groupsMax();
      if (this.#runners.size >= limit) {
        this.#deps.meter.add(metrics.groupLimit, 1, {});
        this.#deps.onFull();
        this.#deps.emit(this.#deps.tenant, {
          type: 'dropped-at-limit',
          limit: 'groupsMax',
          value: limit,
          what: key,
        });
        this.#deps.logger.error(
          'Too many aggregation groups; the alert is not notified. Use fewer labels in group_by',
          { alert: alert.labels.toString(), limit },
        );
        return undefined;
      }
      runner = this.#create(id, route, labels, key, alert);
    }
    this.#put(runner, alert);
    return runner;
  }

  /** At a reload, the log does not list an alert yet that is waiting for a digest. */
  #wasCollected({ id }: RouteNode, key: string, { labels }: Alert): boolean {
    return this.#deps.restore(id, key)?.collected?.fingerprints.has(labels.fingerprint) === true;
  }

  /**
   * Adds an alert to a group. If the group is about to end, replicas that are earlier in turn have ended
   * theirs already and create a new one for this alert. This replica then starts a new schedule, too, so that
   * all have the same.
   */
  #put(runner: ScheduledGroup, alert: Alert): void {
    const now = this.#deps.clock.wall();
    const { group } = runner;
    const before = group.alerts.size;
    group.alerts.set(alert.labels.fingerprint, alert);
    if (group.alerts.size !== before) {
      group.order?.add(alert.labels);
      this.#endIdle(group);
    }
    if (group.alerts.size >= ORDERED_FROM_SIZE) group.order ??= new FlushOrder(group.alerts);
    this.#deps.report('alert-grouped', { alert, group });
    if (!runner.isEnding || isResolvedAt(alert, now)) return;
    runner.isEnding = false;
    runner.tickAt = undefined;
    runner.scheduleAt = undefined;
    this.#arm(
      runner,
      Math.max(now + firstFlushDelay(alert, runner.group.route, now), this.#deps.startAt()),
      now,
    );
  }

  #arm(runner: ScheduledGroup, at: WallMs, now: WallMs): void {
    runner.cancelTimer();
    runner.group.nextFlushAt = at;
    runner.cancelTimer = this.#deps.timers.after(at - now, () => this.#tick(runner));
  }

  #create(id: string, route: RouteNode, labels: LabelSet, key: string, alert: Alert): ScheduledGroup {
    const { clock, tenant, startAt } = this.#deps;
    const now = clock.wall();
    const stored = this.#deps.restore(route.id, key);
    // A group keeps its schedule after a restart. If ticks were missed meanwhile, it is flushed once, now.
    const restored = stored === undefined ? undefined : restoredTimer(stored.nextFlushAt, route, now);
    const isResuming = stored?.collected !== undefined;
    const dueAt =
      restored === undefined
        ? now + firstFlushDelay(alert, route, now)
        : restored.isOverdue || (isResuming && stored.isFlushing !== true)
          ? now
          : restored.nextTickMs;
    const nextFlushAt = Math.max(dueAt, startAt());
    const group: Group = {
      id,
      tenant,
      route,
      labels,
      key,
      alerts: new Map(),
      order: undefined,
      mutedBy: [],
      flushes: stored?.flushes ?? 0,
      lastFlushAt: stored?.lastFlushAt,
      nextFlushAt,
      idleRecordedAt: undefined,
      dueAt: undefined,
      flushingSince: undefined,
      wasFiring: stored?.wasFiring,
      collected: stored?.collected,
      isGone: false,
    };
    const runner: ScheduledGroup = {
      group,
      cancelTimer: () => undefined,
      currentFlush: undefined,
      isEnding: false,
      tickAt: undefined,
      scheduleAt: restored?.nextTickMs,
      resumesUntil: isResuming && restored?.isOverdue === false ? restored.nextTickMs : -Infinity,
      memberships: [],
    };
    this.#runners.set(id, runner);
    this.#ordered = undefined;
    const before = this.#deps.flushBefore(route.receiver, key);
    // Without an old flush to wait for (it was interrupted, or had another receiver), a new one starts at once.
    if (before !== undefined || stored?.isFlushing === true)
      this.#waitForPredecessor(runner, before ?? Promise.resolve(undefined), stored !== undefined);
    this.#arm(runner, nextFlushAt, now);
    // No event if the group existed before a restart or reload.
    if (stored === undefined) {
      const { pairs } = labels;
      this.#deps.emit(tenant, {
        type: 'group-created',
        groupKey: key,
        routeId: route.id,
        labels: pairs,
        flushAt: nextFlushAt,
      });
    }
    return runner;
  }

  /** Flushes a group in addition to its schedule. If a flush is running, another one follows it. */
  flushNow({ id }: Group): void {
    const runner = this.#runners.get(id);
    if (runner === undefined || this.#isStopped) return;
    if (runner.currentFlush === undefined) this.#begin(runner);
    else this.#flushLater(runner, Infinity);
  }

  #flushLater(runner: ScheduledGroup, tickAt: MonoMs): void {
    runner.tickAt = tickAt;
    this.#deps.onDueAgain(runner.group);
  }

  /** Until the next flush, a firing alert starts a new schedule of the group, as if it had created the group. */
  expectEnd({ id }: Group): void {
    const runner = this.#runners.get(id);
    if (runner !== undefined) runner.isEnding = true;
  }

  /** Brings the next tick of a group forward to now. Its schedule continues from there. */
  tickNow(group: Group): void {
    this.tickIn(group, 0);
  }

  /** Moves the next tick of a group. Its schedule continues from there. */
  tickIn({ id }: Group, ms: number): void {
    const runner = this.#runners.get(id);
    if (runner === undefined || this.#isStopped) return;
    runner.scheduleAt = undefined;
    const now = this.#deps.clock.wall();
    this.#arm(runner, now + ms, now);
  }

  #tick(runner: ScheduledGroup): void {
    const { group } = runner;
    const now = this.#deps.clock.wall();
    if (runner.currentFlush === undefined) group.dueAt ??= Math.min(now, group.nextFlushAt);
    const interval = group.route.groupIntervalMs;
    const next =
      runner.scheduleAt === undefined
        ? now + interval
        : restoredTimer(runner.scheduleAt, group.route, now).nextTickMs;
    runner.scheduleAt = undefined;
    const muteEnd =
      group.route.notifyAfterMute === true ? this.#deps.muteEnd(group.route, now, next) : undefined;
    this.#arm(runner, muteEnd ?? next, now);
    if (runner.currentFlush === undefined) this.#begin(runner);
    else this.#flushLater(runner, this.#deps.clock.mono());
  }

  /**
   * Starts the flush now, or in a later pass of the event loop if this one already has enough work. Groups that were created
   * together fall due together, and a thousand flushes in one pass would delay requests and heartbeats by
   * seconds.
   */
  #begin(runner: ScheduledGroup): void {
    const isFirst = this.#waiting.size === 0;
    this.#waiting.add(runner);
    if (isFirst) this.#startNext(this.#waiting.values());
  }

  /** Only one flush of a tenant is in the queue at a time, so that its storm does not delay other tenants. */
  #startNext(waiting: Iterator<ScheduledGroup, undefined>): void {
    const runner = waiting.next().value;
    if (runner === undefined) return;
    runInOrder(this.#deps.timers, 'notifications', FLUSH_COST + runner.group.alerts.size, () => {
      if (this.#isStopped) return;
      this.#waiting.delete(runner);
      if (this.#waiting.size > 0) this.#startNext(waiting);
      if (!this.#finishIdle(runner)) this.#track(runner, this.#flush(runner));
    });
  }

  /** Returns true if the flush had nothing to do, and is hereby done. */
  #finishIdle(runner: ScheduledGroup): boolean {
    const { group } = runner;
    const now = this.#deps.clock.wall();
    const idle = this.#deps.finishIdle(group, now);
    if (idle !== 'unrecorded') group.idleRecordedAt = idle === 'recorded' ? now : undefined;
    if (idle === undefined) return false;
    runner.tickAt = undefined;
    group.flushes++;
    group.dueAt = undefined;
    group.collected = undefined;
    group.wasFiring = true;
    group.lastFlushAt = now;
    if (idle === 'recorded') this.#deps.save(group);
    this.#deps.onFlushed(group);
    return true;
  }

  /**
   * Stores the timer if unrecorded flushes have moved it. An outdated row is overdue after a restart, which would
   * notify of new alerts before their time. That is right if a flush is due.
   */
  #endIdle(group: Group): void {
    const { dueAt, idleRecordedAt, lastFlushAt } = group;
    group.idleRecordedAt = undefined;
    if (idleRecordedAt !== undefined && idleRecordedAt !== lastFlushAt && dueAt === undefined)
      this.#deps.save(group);
  }

  /** Waits for the flush of the previous group. If that did not cover everything, a new flush follows. */
  #waitForPredecessor(
    runner: ScheduledGroup,
    currentFlush: Promise<CoveredUntil>,
    isSameGroup: boolean,
  ): void {
    const ended = currentFlush.then((coveredUntil) => {
      runner.currentFlush = undefined;
      const isLeft = (isSameGroup && coveredUntil === undefined) || isTickUncovered(runner, coveredUntil);
      if (!this.#isStopped && isLeft) this.#begin(runner);
      return coveredUntil;
    });
    this.#track(runner, ended);
  }

  #track(runner: ScheduledGroup, currentFlush: Promise<CoveredUntil>): void {
    runner.currentFlush = currentFlush;
    this.#running.add(currentFlush);
    void currentFlush.finally(() => this.#running.delete(currentFlush));
  }

  async #flush(runner: ScheduledGroup): Promise<CoveredUntil> {
    const { group } = runner;
    // Alerts that join meanwhile do not make this longer.
    for (let left = group.order?.unsorted ?? 0; left > SLICE_LENGTH; left -= SLICE_LENGTH) {
      group.order?.sortIn(SLICE_LENGTH);
      await nextSlice(this.#deps.timers, 'notifications');
      if (this.#isStopped) return undefined;
    }
    const closed = this.#deps.whenOpen();
    // All ticks that fell due before notifications could be sent lead to one flush with the current alerts.
    if (closed !== undefined && !(await closed)) return undefined;
    const now = this.#deps.clock.wall();
    runner.tickAt = undefined;
    group.flushes++;
    group.flushingSince = now;
    const alerts = groupSnapshot(group, now);
    const delayed = this.#deps.delayedEnds(group, now);
    const snapshot = delayed === undefined ? alerts : withDelayedEnds(alerts, delayed);
    const isResumed = group.collected !== undefined && group.nextFlushAt <= runner.resumesUntil;
    runner.isEnding = !isResumed && snapshot.every(({ isResolved }) => isResolved);
    group.wasFiring = !runner.isEnding;
    const coveredUntil = await this.#deps.flush(group, snapshot, now);
    runner.currentFlush = undefined;
    runner.isEnding = false;
    group.dueAt = undefined;
    group.flushingSince = undefined;
    // A stopped dispatcher was replaced, or its state is being saved, so it must not change anything.
    if (this.#isStopped) return coveredUntil;
    group.collected = undefined;
    if (!isResumed) group.lastFlushAt = now;
    if (coveredUntil !== undefined && !isResumed)
      for (const gone of alertsToDrop(group.alerts, snapshot)) this.#drop(group, gone);
    if (group.alerts.size === 0) this.#destroy(runner);
    else {
      this.#deps.save(group);
      this.#deps.onFlushed(group);
      if (isTickUncovered(runner, coveredUntil)) this.#begin(runner);
    }
    return coveredUntil;
  }

  #drop(group: Group, fingerprint: Fingerprint): void {
    const alert = group.alerts.get(fingerprint);
    if (alert !== undefined) this.#deps.report('alert-ungrouped', { alert, group });
    group.alerts.delete(fingerprint);
    // The groups of the next alert with these labels are determined again.
    const left =
      this.#memberships.get(fingerprint)?.runners.filter((runner) => holds(runner, fingerprint)) ?? [];
    const first = left[0];
    if (first === undefined) this.#memberships.delete(fingerprint);
    else this.#memberships.set(fingerprint, sharedMembership(first, left, false));
  }

  #destroy(runner: ScheduledGroup): void {
    runner.cancelTimer();
    runner.group.isGone = true;
    this.#runners.delete(runner.group.id);
    this.#deps.emit(this.#deps.tenant, { type: 'group-gone', ...about(runner.group) });
    this.#ordered = undefined;
    this.#deps.save(runner.group);
    this.#deps.onFlushed(runner.group);
  }

  /** Starts no new flush, and waits for those in progress. Groups keep their alerts. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const runner of this.#runners.values()) {
      runner.cancelTimer();
      this.#endIdle(runner.group);
    }
    await Promise.all(this.#running);
  }

  *flushing(): Generator<readonly [Group, Promise<CoveredUntil>]> {
    for (const { group, currentFlush } of this.#runners.values())
      if (currentFlush !== undefined) yield [group, currentFlush];
  }

  /** Returns the timer states for the dispatcher that replaces this one. */
  states(): ReadonlyMap<string, ResumedGroup> {
    const states = new Map<string, ResumedGroup>();
    for (const [id, runner] of this.#runners) {
      const { group, currentFlush } = runner;
      states.set(id, {
        lastFlushAt: group.lastFlushAt,
        // The flush is due but has not started. An earlier time makes the new dispatcher run it at once.
        nextFlushAt: this.#waiting.has(runner)
          ? group.nextFlushAt - group.route.groupIntervalMs
          : group.nextFlushAt,
        flushes: group.flushes,
        wasFiring: group.wasFiring,
        collected: group.collected,
        isFlushing: currentFlush !== undefined,
      });
    }
    return states;
  }
}

function sharedMembership(
  first: ScheduledGroup,
  runners: readonly ScheduledGroup[],
  isComplete: boolean,
): Membership {
  const known = first.memberships.find(
    (each) =>
      each.isComplete === isComplete &&
      each.runners.length === runners.length &&
      each.runners.every((runner, index) => runner === runners[index]),
  );
  if (known !== undefined) return known;
  const fresh: Membership = { runners, isComplete };
  first.memberships = [fresh, ...first.memberships].slice(0, MEMBERSHIPS_SHARED_MAX);
  return fresh;
}

/** Whether the flush did not cover a tick that fell due while it ran. */
const isTickUncovered = ({ tickAt }: ScheduledGroup, coveredUntil: CoveredUntil): boolean =>
  tickAt !== undefined && (coveredUntil === undefined || coveredUntil <= tickAt);

const isDefined = (runner: ScheduledGroup | undefined): runner is ScheduledGroup => runner !== undefined;

const holds = ({ group }: ScheduledGroup, fingerprint: Fingerprint): boolean =>
  !group.isGone && group.alerts.has(fingerprint);

/** Two routes can have the same matchers, so the key alone is not unique. */
const groupIdOf = (routeId: string, key: string): string => `${routeId}\u0000${key}`;
