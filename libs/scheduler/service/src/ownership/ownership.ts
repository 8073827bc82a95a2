/**
 * @module scheduler-service/ownership
 *
 * Decides which groups this replica evaluates if schedulers share the work, and keeps the state that it needs
 * to take over groups of others.
 *
 * If in doubt, a replica evaluates. Two replicas that evaluate a group at the same timestamps do no harm, but
 * a gap does. A scheduler therefore only counts as an owner if it sent a message a moment ago, has the same
 * rules, and says that it evaluates them.
 *
 * Invariants:
 * - A replica evaluates nothing before it has received the state of the others, or none of them answers. With
 *   an older state, alerts would fire too early.
 * - The same applies after a pause that was long enough for others to take over its groups.
 */
import { LabelSet } from '@tocsin/model';
import { delay, watchPauses } from '@tocsin/kernel';
import type { Cancel, MonoMs, PauseWatch, RpcHandler, Seams } from '@tocsin/kernel';
import type { GroupRunner, ShownGroup } from '../rules/group-runner.ts';
import type { InstanceStore, Restored, RuleKey, StoredInstance, StoredRow } from '../rules/instance-store.ts';
import { ownershipMetrics } from '../metrics.ts';
import type { RuleSnapshot, RuleRunner } from '../rules/rule-runner.ts';
import { contentOf, groupKeyOf } from '../rules/rule-set.ts';
import type { LoadedGroup } from '../rules/rule-set.ts';
import { PeerSchedulers, SILENT_AFTER_MS } from './peer-schedulers.ts';
import type { SchedulerDirectory } from './peer-schedulers.ts';
import { Copies } from './copies.ts';
import { Followers } from './followers.ts';
import { FACTOR_LABEL, factorOf, HANDOVER_MS, shouldEvaluate, ownersOf } from './owners.ts';
import type { ReplicationFactor } from './owners.ts';
import { reportOf, withReport } from './reports.ts';

export interface Sharing {
  readonly schedulers: SchedulerDirectory;
  /** Applies to groups whose rules do not set it. */
  readonly replicationFactor: ReplicationFactor;
  /** Whether all schedulers use the same store. Otherwise each one also stores the rows of the others. */
  readonly isStoreShared: boolean;
  /** Spreads the groups of tenants over the schedulers, even if they all have the same names. */
  readonly keyPrefix?: string;
}

interface OwnershipDeps extends Seams {
  readonly instances: Pick<InstanceStore, 'keep'>;
  /** All groups, by key. */
  readonly runners: () => Map<string, GroupRunner>;
  /** Creates a runner without starting it. */
  readonly newRunner: (group: LoadedGroup) => GroupRunner;
}

export const HEARTBEAT_MS = 250;
/** Maximum time to wait for the state of the others after they were found. */
const CATCH_UP_MS = 3_000;
/** When a replica stops, the others need this time to take over. */
const LEAVE_DELAY_MS = 1_000;
const GARBAGE_INTERVAL_MS = 10 * 60_000;
/** Maximum number of instances to load at once. Evaluations and heartbeats have to wait meanwhile. */
const INSTANCES_PER_SLICE = 5_000;

type ReplicaState = 'evaluating' | 'other-rules' | 'starting' | 'silent';
const states: readonly ReplicaState[] = ['evaluating', 'other-rules', 'starting', 'silent'];

type Phase = 'restoring' | 'catching-up' | 'evaluating' | 'leaving';

export class Ownership {
  readonly handlers: readonly RpcHandler[];
  readonly #sharing: Sharing;
  readonly #deps: OwnershipDeps;
  readonly #copies = new Copies();
  readonly #followers: Followers;
  readonly #peers: PeerSchedulers;
  #phase: Phase = 'restoring';
  #onCaughtUp: () => void = () => undefined;
  #rulesHash = '';
  /** The replicas that currently share the groups, including this one while it evaluates. */
  #evaluating: readonly string[] = [];
  #changedAt: MonoMs = 0;
  /** The version of the copies that each runner has loaded. */
  readonly #loadedVersions = new WeakMap<RuleRunner, number>();
  /** Groups whose last evaluation was not reported yet. */
  readonly #evaluated = new Set<GroupRunner>();
  #pauses: PauseWatch | undefined;
  #catchUpUntil: MonoMs | undefined;
  #collectedAt: MonoMs = 0;
  #cancelHeartbeat: Cancel = () => undefined;
  #cancelHandover: Cancel = () => undefined;

  constructor(sharing: Sharing, deps: OwnershipDeps) {
    const { clock, timers } = deps;
    this.#sharing = sharing;
    this.#deps = deps;
    this.#followers = new Followers(this.#copies, timers);
    this.handlers = [this.#followers.handler];
    this.#peers = new PeerSchedulers({
      directory: sharing.schedulers,
      clock,
      timers,
      copies: this.#copies,
      onRow: (row) => {
        if (!sharing.isStoreShared) deps.instances.keep(row);
      },
      onPeersChanged: () => this.#updateOwners(),
    });
    deps.meter.declare(ownershipMetrics);
    deps.meter.onCollect(() => this.#measure());
  }

  /** Resolves when this replica has the state of the others, or none of them answers. */
  start(restored: Restored): Promise<void> {
    for (const [rule, rows] of restored) for (const row of rows) this.#copies.merge({ rule, ...row });
    this.#followers.restored();
    const caughtUp = new Promise<void>((resolve) => (this.#onCaughtUp = resolve));
    this.#pauses = watchPauses(this.#deps, {
      longerThanMs: SILENT_AFTER_MS,
      onPause: () => this.#catchUpAgain(),
    });
    this.#collectedAt = this.#deps.clock.mono();
    this.#phase = 'catching-up';
    this.#peers.start();
    this.#heartbeat();
    return caughtUp;
  }

  /** Call this before stopping. The others take over while this replica still evaluates. */
  async leave(): Promise<void> {
    const canHandOver = this.#evaluating.some((name) => name !== this.#sharing.schedulers.name);
    this.#phase = 'leaving';
    this.#announce();
    if (canHandOver) await delay(this.#deps.timers, LEAVE_DELAY_MS);
    this.#cancelHeartbeat();
    this.#pauses?.stop();
    this.#cancelHandover();
    this.#peers.stop();
    this.#onCaughtUp();
  }

  /** Call this after `leave` and the last evaluation. */
  end(): void {
    this.#report();
    this.#followers.end();
  }

  /** Call this after new rules were loaded and their runners created. */
  onRulesLoaded(groups: readonly LoadedGroup[]): void {
    this.#rulesHash = evaluationHashOf(groups);
    this.#announce();
    this.#updateOwners();
    this.#assign();
  }

  /** Call this when this replica has written a row. */
  onRow(row: StoredRow): void {
    if (this.#copies.merge(row)) this.#followers.sendRow(row);
  }

  /** Returns the rows that any replica has written for `rule`. */
  rowsOf(rule: RuleKey): readonly StoredInstance[] {
    return this.#copies.rowsOf(rule, this.#deps.clock.wall());
  }

  /** After a reload, the group has the state of its previous runner, which is newer than the copies. */
  onInherited(group: GroupRunner): void {
    for (const runner of group.runners) this.#loadedVersions.set(runner, this.#copies.versionOf(runner.key));
  }

  /** When the group was started here, its previous owner may still have been evaluating the previous slot. */
  onFirstEvaluation(group: GroupRunner): void {
    this.#loadCopies(group);
  }

  /** Call this when this replica has evaluated a group or one of its rules. */
  onEvaluated(group: GroupRunner): void {
    this.#evaluated.add(group);
  }

  ownersOf(group: GroupRunner): readonly string[] {
    return ownersOf((this.#sharing.keyPrefix ?? '') + group.key, this.#evaluating, this.factorOf(group));
  }

  factorOf({ runners }: GroupRunner): ReplicationFactor {
    return factorOf(
      runners.map(({ rule }) => rule.labels.get(FACTOR_LABEL)),
      this.#sharing.replicationFactor,
    );
  }

  /** Updates the groups that other replicas evaluate, so that this one can show their alerts. */
  async loadAllCopies(): Promise<void> {
    let capacity = INSTANCES_PER_SLICE;
    for (const group of this.#deps.runners().values()) {
      if (!group.isStarted) capacity -= this.#loadCopies(group);
      if (capacity > 0) continue;
      capacity = INSTANCES_PER_SLICE;
      await delay(this.#deps.timers, 0);
    }
  }

  /** Returns the group for the APIs, with the last report of its owner if it is evaluated elsewhere. */
  shown(group: GroupRunner): ShownGroup {
    const report = group.isStarted ? undefined : this.#copies.reportOf(group.key);
    return report === undefined ? group : withReport(group, report);
  }

  replicas(): readonly { readonly name: string; readonly state: ReplicaState }[] {
    const self = {
      name: this.#sharing.schedulers.name,
      state: this.#phase === 'evaluating' ? ('evaluating' as const) : ('starting' as const),
    };
    const others = this.#peers.list(this.#deps.clock.mono()).map(({ name, status }) => {
      const state: ReplicaState =
        status === undefined
          ? 'silent'
          : !status.isEvaluating
            ? 'starting'
            : status.rulesHash === this.#rulesHash
              ? 'evaluating'
              : 'other-rules';
      return { name, state };
    });
    return [self, ...others];
  }

  /**
   * Starts the groups that this replica owns now, and stops those that others have taken over. If that takes
   * long, it continues in a later task.
   */
  #assign(): void {
    if (this.#phase === 'restoring' || this.#phase === 'leaving') return;
    const { newRunner, runners, timers } = this.#deps;
    const groups = runners();
    let capacity = INSTANCES_PER_SLICE;
    for (const [key, group] of groups) {
      const { isStarted } = group;
      if (this.#shouldEvaluate(group) === isStarted) continue;
      if (isStarted) {
        group.stop();
        groups.set(key, newRunner(group.loaded));
      } else if (capacity > 0) {
        capacity -= this.#loadCopies(group);
        group.start();
      } else {
        timers.after(0, () => this.#assign());
        return;
      }
    }
  }

  #shouldEvaluate(group: GroupRunner): boolean {
    if (this.#phase !== 'evaluating') return false;
    const isOwned = this.ownersOf(group).includes(this.#sharing.schedulers.name);
    return shouldEvaluate({ isOwned, isRunning: group.isStarted }, this.#changedAt, this.#deps.clock.mono());
  }

  /** Returns the number of loaded instances. */
  #loadCopies(group: GroupRunner): number {
    const now = this.#deps.clock.wall();
    const rules = new Map<RuleKey, RuleSnapshot>();
    let instances = 0;
    for (const runner of group.runners) {
      const version = this.#copies.versionOf(runner.key);
      if (this.#loadedVersions.get(runner) === version) continue;
      this.#loadedVersions.set(runner, version);
      const rows = this.#copies.rowsOf(runner.key, now);
      rules.set(runner.key, { kind: 'stored', rows });
      instances += rows.length;
    }
    group.restore({ rules, lastSlot: this.#copies.reportOf(group.key)?.slotMs });
    return instances;
  }

  #heartbeat(): void {
    const { clock, timers } = this.#deps;
    const now = clock.mono();
    this.#cancelHeartbeat = timers.after(HEARTBEAT_MS, () => this.#heartbeat());
    this.#pauses?.check();
    this.#report();
    this.#followers.sendToAll();
    this.#updateOwners();
    if (now - this.#collectedAt < GARBAGE_INTERVAL_MS) return;
    this.#collectedAt = now;
    this.#copies.collectGarbage(clock.wall(), this.#deps.runners());
  }

  /**
   * Reports all evaluations since the last heartbeat together, because Grafana rules are evaluated one by
   * one.
   */
  #report(): void {
    for (const group of this.#evaluated) {
      const report = reportOf(group);
      this.#copies.report(report);
      this.#followers.sendReport(report);
    }
    this.#evaluated.clear();
  }

  /** The state of this replica may be outdated, because others may have taken over in the meantime. */
  #catchUpAgain(): void {
    if (this.#phase !== 'evaluating' || this.#evaluating.length < 2) return;
    this.#deps.logger.info(
      'This scheduler was paused; fetching the state of its groups from the others before it continues',
    );
    this.#phase = 'catching-up';
    this.#catchUpUntil = this.#deps.clock.mono() + CATCH_UP_MS;
    this.#announce();
    this.#peers.startOver();
  }

  /** Checks which schedulers are available, and reassigns the groups if that has changed. */
  #updateOwners(): void {
    const { clock, logger, timers } = this.#deps;
    if (this.#phase === 'catching-up') this.#finishCatchingUp(clock.mono());
    if (this.#phase === 'restoring' || this.#phase === 'leaving') return;
    const evaluating = this.replicas()
      .filter(({ state }) => state === 'evaluating')
      .map(({ name }) => name);
    if (evaluating.join('\n') === this.#evaluating.join('\n')) return;
    this.#evaluating = evaluating;
    logger.info('The schedulers that share the rules have changed', { schedulers: evaluating });
    this.#changedAt = clock.mono();
    this.#assign();
    this.#cancelHandover();
    this.#cancelHandover = timers.after(HANDOVER_MS, () => this.#assign());
  }

  #finishCatchingUp(now: MonoMs): void {
    if (this.#sharing.schedulers.isSettled) this.#catchUpUntil ??= now + CATCH_UP_MS;
    const isLate = this.#catchUpUntil !== undefined && now >= this.#catchUpUntil;
    if (!isLate && !this.#peers.isWhole) return;
    this.#phase = 'evaluating';
    this.#announce();
    this.#onCaughtUp();
  }

  #announce(): void {
    this.#followers.setStatus({ rulesHash: this.#rulesHash, isEvaluating: this.#phase === 'evaluating' });
  }

  #measure(): void {
    const replicas = this.replicas();
    for (const state of states) {
      const count = replicas.filter((each) => each.state === state).length;
      this.#deps.meter.set(ownershipMetrics.replicas, count, { state });
    }
  }
}

/**
 * Equal on all replicas that evaluate the same groups, even if their files differ otherwise. Only name, UID
 * and type of a data source count, because each replica may use a server close to it, and passwords must not
 * be compared.
 */
const evaluationHashOf = (groups: readonly LoadedGroup[]): string =>
  LabelSet.of(
    groups.map((loaded) => {
      const sources = loaded.kind === 'prometheus' ? [loaded.source] : [...loaded.sources.values()];
      const names = sources.map(({ config }) => [config.name, config.uid, config.type]);
      return [groupKeyOf(loaded), contentOf(loaded.group) + JSON.stringify(names)];
    }),
  ).hash;
