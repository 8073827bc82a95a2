/**
 * @module alertmanager-core/tenant
 *
 * Everything that belongs to one tenant: its configuration, alerts, groups, silences and notification log. An
 * invalid configuration or a reached limit of one tenant never affects another one.
 */
import type { ChannelEntry } from '@tocsin/cluster-core';
import type { NflogEntry } from '@tocsin/contracts';
import { AppError, type GroupCommitter, type StateStore, type WallMs } from '@tocsin/kernel';
import { isHeartbeat, type Alert, type Fingerprint, type Tenant } from '@tocsin/model';
import { Inhibitor } from './muting/inhibit.ts';
import { Nflog } from './notification/nflog.ts';
import { compileMatcher } from './silences/silence-change.ts';
import { alertEvents } from './alerts/alert-events.ts';
import type { AlertRelabelling } from './alerts/alert-relabelling.ts';
import { versionWhenOver } from './alerts/alert-state.ts';
import { AlertStore } from './alerts/alert-store.ts';
import { AlertnameLimit } from './alerts/alertname-limit.ts';
import { Senders } from './alerts/senders.ts';
import type { CheckedConfiguration } from './configuration/checked-configuration.ts';
import type { Dispatcher } from './groups/dispatcher.ts';
import { GroupSchedules } from './groups/group-schedules.ts';
import { TenantHooks, type Hooks } from './hooks.ts';
import { IntakeFigures } from './alerts/intake-figures.ts';
import { MeasuredSilences } from './muting/measured-silences.ts';
import { MemoryAccount, type AlertMemory } from './memory/alert-memory.ts';
import {
  addedUsage,
  requireSilenceMemory,
  type RequireMemory,
  type SilenceUsage,
} from './memory/silence-memory.ts';
import { Destinations } from './notification/destinations.ts';
import { forgottenRecords } from './notification/forgotten-alerts.ts';
import { RequestedFlushes } from './notification/requested-flushes.ts';
import type { AlertmanagerParts } from './parts.ts';
import { ReadinessGate } from './readiness-gate.ts';
import { RefusedAlerts } from './alerts/refused-alerts.ts';
import { ReplicatedLog } from './replication/replicated-log.ts';
import { ReplicatedRecords } from './replication/replicated-records.ts';
import { releaseRestored, restoreTenant } from './restore-tenant.ts';
import { RunningConfiguration, type LastingState, type SharedDeps } from './running-configuration.ts';
import { SettingsReader } from './configuration/secret-files.ts';
import { groupsMax } from './settings.ts';
import type { FeatureErrors } from './feature-errors.ts';
import { Stay } from './tenants/stay.ts';
import type { TenantLimits } from './tenants/tenant-limits.ts';
import { limitCounter, type CountedLimit } from './tenants/limit-counter.ts';

export interface TenantFeature {
  readonly name: string;
  /** Runs once for each tenant, before its state is restored. */
  readonly start?: (tenant: TenantAlertmanager) => Hooks;
}

interface Deps extends SharedDeps {
  readonly isHosted: boolean;
  readonly features: readonly TenantFeature[];
  readonly featureErrors: FeatureErrors;
  readonly committer: GroupCommitter;
  /** Called for each silence or record that is sent to the cluster. */
  readonly onBroadcast: (channel: string, entry: ChannelEntry) => void;
  /** See `Recovery`. */
  readonly recoveryMs: () => number;
  readonly limits: TenantLimits;
  readonly memory: AlertMemory;
  readonly allTenants: () => Iterable<TenantAlertmanager>;
  readonly relabel: AlertRelabelling['apply'];
}

export class TenantAlertmanager {
  readonly tenant: Tenant;
  /** The default tenant exists even where it does not run. It then is empty, and sends nothing. */
  readonly isHosted: boolean;
  /** Logger and meter add the name of the tenant. */
  readonly parts: AlertmanagerParts &
    Pick<Deps, 'committer' | 'emit' | 'featureErrors' | 'onBroadcast' | 'tenant'>;
  readonly hooks: TenantHooks;
  readonly log: ReplicatedLog;
  readonly records: ReplicatedRecords;
  readonly alerts: AlertStore;
  readonly senders: Senders;
  readonly refusedAlerts: RefusedAlerts;
  readonly destinations: Destinations;
  /** Each of these sets gets the fingerprints of the alerts that are received, also of those that are only sent again. */
  readonly receivedSets: Set<Set<Fingerprint>> = new Set();
  /** May change at runtime. Alerts already held are kept, even above a new limit. */
  limits: TenantLimits;
  /** To be called when something was refused because of the limit. */
  readonly countLimit: (limit: CountedLimit) => void;
  readonly #deps: Deps;
  readonly #state: LastingState;
  readonly #memory: MemoryAccount;
  readonly #intake: IntakeFigures;
  #running: RunningConfiguration | undefined;
  #released: Promise<void> | undefined;

  constructor(deps: Deps) {
    const { committer, emit, featureErrors, onBroadcast, tenant } = deps;
    const parts = { ...deps.parts, committer, emit, featureErrors, onBroadcast, tenant };
    const { settings } = parts;
    const hooks = new TenantHooks(featureErrors.add);
    const schedules = new GroupSchedules(deps);
    const stay = new Stay(parts.hosting, deps.isHosted);
    this.#deps = deps;
    this.tenant = tenant;
    this.isHosted = deps.isHosted;
    this.parts = parts;
    this.limits = deps.limits;
    this.hooks = hooks;
    const silences = new MeasuredSilences(compileMatcher, { ...parts, ...settings });
    this.log = new ReplicatedLog(new Nflog(settings.nflogEntriesMax), silences, {
      ...parts,
      ...settings,
      report: hooks.report,
    });
    this.records = new ReplicatedRecords(parts);
    this.log.forgotten = forgottenRecords(this.records);
    this.senders = new Senders(this.records, parts, () => this.isGateOpen);
    this.#intake = new IntakeFigures(parts);
    this.refusedAlerts = new RefusedAlerts(tenant, parts);
    this.destinations = new Destinations({ ...parts, capacity: () => deps.receivers.free });
    this.#memory = new MemoryAccount(deps.memory);
    this.alerts = new AlertStore({
      ...parts,
      report: hooks.report,
      limit: new AlertnameLimit({ ...deps, logger: parts.logger, limit: settings.alertsPerAlertname ?? 0 }),
      capacity: { max: () => this.limits.alerts || Infinity, onFull: () => this.countLimit('alerts') },
      memory: this.#memory,
      groupCount: () => Math.max(this.groupCount, Math.min(schedules.former.size, this.alerts.size)),
      logBytes: () => this.log.nflog.memoryBytes,
      onMemoryFull: () => this.countLimit('memory'),
      mode: settings.matcherMode,
      resolveTimeoutMs: () => this.configuration.resolveTimeoutMs,
      isHeartbeat: (labels) => isHeartbeat(labels, this.configuration.watchdogs),
      mayMissRepeats: () => parts.hosting?.mayMissRepeats() === true,
      recoveryMs: deps.recoveryMs,
      stay,
      isClustered: parts.cluster.view().status !== 'disabled',
      refused: this.refusedAlerts,
      senders: this.senders,
      relabel: deps.relabel,
      changeTime: () => deps.exchange.changeTime(),
      onChange: (alert) => deps.exchange.announce(tenant, alert),
      onAlert: (alert) => this.#onAlert(alert),
    });
    const { alerts, destinations, log, records } = this;
    this.#state = {
      ...deps,
      alerts,
      destinations,
      hooks,
      log,
      records,
      schedules,
      settingsReader: new SettingsReader(parts),
      requestedFlushes: new RequestedFlushes(parts.timers),
      ownEntries: new WeakSet(),
      stay,
      // A tenant may arrive at any time, and must not flush before its groups have all their alerts.
      gate: parts.hosting === undefined ? deps.gate : new ReadinessGate(),
      groupsMax: () => this.limits.groups || groupsMax,
      onGroupsFull: () => this.countLimit('groups'),
    };
    log.onPeerNotified((entry) => alerts.restored.onPeerResolved(entry.resolved, entry.at));
    this.countLimit = limitCounter(this.#state);
    hooks.add('events', () => alertEvents(tenant, emit));
    for (const { name, start } of deps.features) hooks.add(name, () => start?.(this) ?? {});
  }

  /** Throws AppError `unavailable` until the state is restored. So do the getters that depend on it. */
  get running(): RunningConfiguration {
    if (this.#running === undefined)
      throw new AppError('unavailable', 'the alertmanager is starting: its state is being restored');
    return this.#running;
  }

  get isStarted(): boolean {
    return this.#running !== undefined;
  }

  get configuration(): CheckedConfiguration {
    return this.running.configuration;
  }

  get dispatcher(): Dispatcher {
    return this.running.dispatcher;
  }

  get groupCount(): number {
    return this.#running?.dispatcher.groupCount ?? 0;
  }

  /** Whether notifications may be sent, which means that the log of the peers was merged. */
  get isGateOpen(): boolean {
    return this.#state.gate.isOpen;
  }

  /** No group flushes before this time. */
  get startAt(): WallMs {
    return this.#deps.startAt();
  }

  get silenceUsage(): SilenceUsage {
    return addedUsage([{ silences: this.log.silences.memoryBytes }, ...this.hooks.memoryUsage()]);
  }

  readonly requireMemory: RequireMemory = (wish) =>
    requireSilenceMemory(this.#deps.memory.limitBytes, this.#deps.allTenants(), this.silenceUsage, wish);

  isOwnEntry(entry: NflogEntry): boolean {
    return this.#state.ownEntries.has(entry);
  }

  /** Restores the state before any notification is sent. */
  async restore(store: Pick<StateStore, 'load'>, configuration: CheckedConfiguration): Promise<void> {
    const inhibitor = new Inhibitor(configuration.inhibitRules);
    await restoreTenant(this.#state, store, {
      memory: this.#deps.memory,
      account: this.#memory,
      resolveTimeoutMs: configuration.resolveTimeoutMs,
      onAlert: (alert) => this.#intake.toInhibitor(inhibitor, alert),
      onRestored: () => this.#run(configuration, inhibitor),
    });
  }

  /**
   * Passes restored alerts to their groups, after the log of the peers was merged. This takes several turns.
   * Notifications may start when it resolves. Further calls have no effect.
   */
  release(): Promise<void> {
    return (this.#released ??= this.#release());
  }

  async #release(): Promise<void> {
    const { gate, stay } = this.#state;
    await releaseRestored(
      this.#state,
      (restored) => this.running.entriesOfRestored(restored),
      (alert) => this.#intake.toInhibitor(this.running.inhibitor, alert),
    );
    // A stopped dispatcher lacks groups, which features would take for ended ones.
    if (stay.isOver) return;
    this.hooks.report('regrouped', { groups: this.dispatcher.groups });
    if (gate !== this.#deps.gate) void this.#deps.gate.opened.then(() => gate.open());
  }

  /** Alerts, silences and the log are kept. Groups are created again and keep their schedules. */
  reload(configuration: CheckedConfiguration): void {
    this.#state.schedules.handOver(this.dispatcher, () => {
      void this.#state.stay.track(this.running.end('the configuration was reloaded'));
      const inhibitor = new Inhibitor(configuration.inhibitRules);
      this.#run(configuration, inhibitor);
      // The inhibitor gets all alerts before the dispatcher gets any. Otherwise an inhibited alert could be notified.
      for (const alert of this.alerts.alerts()) this.#intake.toInhibitor(inhibitor, alert);
      for (const alert of this.alerts.dispatchable()) this.#intake.toDispatcher(this.dispatcher, alert);
    });
    if (this.isGateOpen) this.hooks.report('regrouped', { groups: this.dispatcher.groups });
  }

  #run(configuration: CheckedConfiguration, inhibitor: Inhibitor): void {
    this.#running = new RunningConfiguration(this.#state, configuration, inhibitor);
    this.hooks.report('configured', { configuration });
  }

  #onAlert(alert: Alert): void {
    const { inhibitor, dispatcher } = this.running;
    this.#intake.toInhibitor(inhibitor, alert);
    this.#intake.toDispatcher(dispatcher, alert);
    if (this.receivedSets.size > 0) for (const set of this.receivedSets) set.add(alert.labels.fingerprint);
  }

  /** Removes ended alerts, silences and log entries from memory and store. */
  async collectGarbage(): Promise<void> {
    const { dispatcher, inhibitor } = this.running;
    const { clock, store, tenant } = this.parts;
    this.log.collectGarbage();
    this.records.collectGarbage();
    const now = clock.wall();
    inhibitor.gc(now);
    // If a group still has to notify of an alert, the alert must survive a restart, too.
    // Until the gate opens, restored alerts may not have joined their groups yet.
    const alerts = this.alerts.collectGarbage(
      (fingerprint) => !this.isGateOpen || dispatcher.groupsOf(fingerprint).length > 0,
    );
    this.hooks.report('alerts-deleted', { alerts, now });
    const rows = alerts.map((alert) => {
      const { seconds, nanos } = versionWhenOver(alert);
      this.log.silences.forget(alert.labels.fingerprint);
      return { tenant, key: alert.labels.fingerprint, seconds, nanos };
    });
    await store.remove('alert', rows);
    await this.hooks.collectGarbage();
  }

  /** Ends all waits. Waits for attempts in progress, so that deliveries are logged. */
  async stopDispatch(): Promise<void> {
    await this.#running?.end('the alertmanager is stopping, or no longer runs this tenant');
  }

  /** Stops the tenant while the process goes on. With several clusters, it resolves when the store has all its rows. */
  async leave(): Promise<void> {
    await Promise.all([this.#state.stay.end(), this.stopDispatch(), this.alerts.close()]);
    if (this.parts.hosting === undefined) return;
    // The last flushes may have changed alerts.
    await this.alerts.writer.close();
    await this.parts.committer.flush();
  }
}
