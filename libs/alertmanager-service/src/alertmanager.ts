/**
 * @module alertmanager-service/alertmanager
 *
 * Starts an alertmanager. The order matters: state is restored before the replica joins the cluster, and it
 * joins before any notification is sent. Stopping happens in the reverse order, so the last state is written
 * after the last notification.
 */
import { Nflog, compileMatcher, type ContactPoint } from '@tocsin/alerting';
import { clusterMetrics, type ClusterView } from '@tocsin/cluster';
import {
  AppError,
  Lifecycle,
  groupCommitter,
  messageOf,
  runInOrder,
  uuidV4,
  type RpcHandler,
  type Timers,
} from '@tocsin/kernel';
import type { EventSink, Tenant } from '@tocsin/model';
import { AlertRelabelling } from './alert-relabelling.ts';
import { ClusterClock } from './clocks/cluster-clock.ts';
import { ClusterCheck } from './cluster-check/cluster-check.ts';
import { MissingMembers } from './cluster-check/missing-members.ts';
import { ConfigurationLoader, type ConfigurationStatus } from './configuration-loader.ts';
import { ConfirmedChanges } from './confirmed-changes.ts';
import { ContactPoints } from './contact-points/contact-points.ts';
import { deadLetterMetrics } from './dead-letters/dead-letter-metrics.ts';
import { emitter } from './emit.ts';
import { Ledger } from './ledger/ledger.ts';
import type { PeerRequests } from './peer-requests.ts';
import { AlertExchange } from './exchange/alert-exchange.ts';
import { FeatureMeter } from './feature-meter.ts';
import { ingestHandlers } from './ingest.ts';
import { MAINTAIN_SILENCES_MS } from './managed-silences/managed-silences.ts';
import { MeasuredSilences } from './measured-silences.ts';
import { AlertMemory } from './memory/alert-memory.ts';
import { alertmanagerMetrics as metrics } from './metrics.ts';
import { destinationMetrics } from './notification/destination-metrics.ts';
import { ReceiversClient } from './notification/receivers-client.ts';
import { ReceiversDiscovery } from './notification/receivers-discovery.ts';
import type { AlertmanagerParts } from './parts.ts';
import { TIMEOUTS_TICK_MS } from './postponed-timeouts.ts';
import { EventRecorder } from './recorder/event-recorder.ts';
import { Observer, noObserver } from './recorder/observer.ts';
import { recorderMetrics } from './recorder/recorder-metrics.ts';
import { ReplicatedLog } from './replicated-log.ts';
import { StoredRouting } from './routing/stored-routing.ts';
import { boundedReads } from './secret-files.ts';
import { stateMetrics } from './state-metrics.ts';
import { TenantAlertmanager } from './tenant.ts';
import { added, addedByKey } from './tenants/added-counts.ts';
import { StoredByTenant } from './tenants/stored-by-tenant.ts';
import { TenantFigures } from './tenants/tenant-figures.ts';
import { limitsOfFlags, type TenantLimits } from './tenants/tenant-limits.ts';
import { TenantMeters } from './tenants/tenant-meters.ts';
import { Tenants } from './tenants/tenants.ts';

/**
 * A tenant that is added later waits this long before it decides anything, so that the cluster can send its
 * state.
 */
const LATE_TENANT_MS = 1_000;
const SILENCE_REMINDERS_MS = 60_000;
const COMPARE_CLOCKS_MS = 1_000;

export interface Alertmanager {
  /**
   * The parts that were passed in, except that reading secret files has a time limit, stored routings replace files,
   * `clock` follows the majority of the replicas, and `receivers` includes those in DNS.
   */
  readonly parts: AlertmanagerParts;
  /** Handlers for alerts that arrive over gRPC. */
  readonly rpc: readonly RpcHandler[];
  /**
   * Reads the configuration again. Rejects with AppError `invalid` if it is invalid; the current one is then
   * kept.
   */
  reload(): Promise<void>;
  /** Whether the readiness gate is open, so that notifications may be sent. */
  readonly isReady: boolean;
  /** Whether there can be other tenants than the default one. */
  readonly hasTenants: boolean;
  /** The names of all configured tenants, the default one first. */
  readonly tenantNames: () => readonly Tenant[];
  /**
   * Throws AppError: `not-found` for a tenant without a configuration, `unavailable` if it cannot run at the
   * moment.
   */
  tenantOf(name: Tenant): TenantAlertmanager;
  /** Returns undefined if the tenant is not running. */
  readonly findTenant: (name: Tenant) => TenantAlertmanager | undefined;
  configurationStatus(tenant: TenantAlertmanager): ConfigurationStatus;
  /** Checks the text of a configuration as `reload` does, without using it. */
  readonly judgeConfiguration: ConfigurationLoader['judge'];
  /** Contact points that can be edited through the API. Undefined if there is no store for them. */
  readonly contactPoints: ContactPoints | undefined;
  /** Rejects with AppError `invalid` if the configuration would be invalid with these contact points. */
  readonly checkContactPoints: (points: readonly ContactPoint[]) => Promise<void>;
  /** The routing of tenants that the API owns. Undefined if files own all of them. */
  readonly routing: StoredRouting | undefined;
  /** The file of a tenant, or undefined if the tenant is unknown. */
  readonly configurationPath: (name: Tenant) => string | undefined;
  readonly ledger: Ledger;
  /** Requests to the other replicas. */
  readonly peerRequests: PeerRequests;
  readonly clusterCheck: ClusterCheck;
  readonly confirmedChanges: ConfirmedChanges;
  /** Finishes notifications in progress, leaves the cluster, and writes the last state. */
  stop(): Promise<void>;
}

/**
 * Rejects with AppError `invalid` if the configuration is invalid, and with `unavailable` if the store cannot
 * be read or the address of the cluster port cannot be bound.
 */
export async function startAlertmanager(given: AlertmanagerParts): Promise<Alertmanager> {
  const contactPoints = given.contactPoints && new ContactPoints(given, given.contactPoints);
  const routing = given.routing && new StoredRouting(given, given.routing, contactPoints);
  const clock = new ClusterClock(given);
  const parts = { ...given, ...routing?.sources, clock, readSecret: boundedReads(given) };
  const { timers, random, logger, meter, settings, store, cluster } = parts;
  meter.declare(recorderMetrics);
  meter.declare(deadLetterMetrics);
  meter.declare(destinationMetrics);
  const figures = new FeatureMeter(meter, settings.metricFeatures);
  const life = new Lifecycle({ clock, timers, logger });
  const memory = parts.alertMemory ?? new AlertMemory(Infinity);
  const ledger = new Ledger({
    ...parts,
    store: parts.ledger,
    replica: settings.replica,
    hasMessages: settings.isStoringMessages !== false,
    alertLimitBytes: memory.limitBytes,
  });
  const sink: EventSink = {
    emit: (event) => {
      parts.events.emit(event);
      ledger.decided(event);
    },
  };
  const emit = emitter({ clock, random, sink, replica: settings.replica });
  const recorder = parts.recorder && new EventRecorder({ ...parts, ports: parts.recorder });
  const observer =
    recorder === undefined ? noObserver : new Observer(recorder, () => uuidV4(random), recorder.sha256Hex);
  const relabelling = new AlertRelabelling(parts);
  await relabelling.load();
  const loader = new ConfigurationLoader(parts, emit, recorder, contactPoints);
  const stopFollowing = async (): Promise<void> => {
    await Promise.all([contactPoints?.stop(), routing?.stop()]);
  };
  life.onStop('stop following edits', 1_000, stopFollowing);
  const configuration = await Promise.all([contactPoints?.start(), routing?.start()])
    .then(() => loader.load())
    .catch(async (error: unknown) => {
      await stopFollowing();
      throw error;
    });
  recorder?.apply(configuration.eventRecorder);

  life.onStop('close the event recorder', 12_000, async () => {
    observer.stopping();
    await recorder?.stop();
  });
  life.onStop('close the store', 5_000, () => store.close());
  const committer = groupCommitter(store, { timers, random, logger, meter });
  life.onStop('write the last state', 10_000, () => committer.close(9_000));

  ledger.start();
  life.onStop('write the last sent notifications', 5_000, () => ledger.stop(4_000));
  const receivers = new ReceiversClient(parts.receivers, parts);
  const discovery = parts.receiversDns && new ReceiversDiscovery(parts.receiversDns, receivers, parts);
  await discovery?.start();
  const gate = newReadinessGate();
  const confirmedChanges = new ConfirmedChanges(parts);
  const meters = new TenantMeters(meter);
  const exchange = new AlertExchange({
    ...parts,
    systemClock: given.clock,
    mode: settings.matcherMode,
    alertsOf: (name) => tenants.find(name)?.alerts,
    tenants: () => tenants.all(),
  });
  const create = (name: Tenant, limits: TenantLimits): TenantAlertmanager => {
    const own = {
      ...parts,
      onBroadcast: confirmedChanges.onBroadcast,
      meter: meters.of(name),
      logger: name === '' ? logger : logger.with({ tenant: name }),
    };
    // Alertmanager's event records have no field for the tenant, so only the default tenant is recorded.
    const ownObserver = name === '' ? observer : noObserver;
    const startAt = clock.mono() + (gate.isOpen ? LATE_TENANT_MS : settings.dispatchStartDelayMs);
    const { retentionMs } = settings;
    const silences = new MeasuredSilences(compileMatcher, { ...own, retentionMs });
    const log = new ReplicatedLog(new Nflog(), silences, {
      ...own,
      tenant: name,
      emit,
      observer: ownObserver,
      committer,
      isLoggingSilences: settings.isLoggingSilences,
    });
    return new TenantAlertmanager({
      tenant: name,
      parts: own,
      emit,
      observer: ownObserver,
      figures: name === '' ? figures : new TenantFigures(name, meter, settings.metricFeatures),
      committer,
      log,
      exchange,
      receivers,
      ledger,
      gate: gate.opened,
      isGateOpen: () => gate.isOpen,
      startAt: () => clock.wall() + Math.floor(startAt - clock.mono()),
      clockDispute: () => clock.dispute,
      limits,
      memory,
      allTenants: () => tenants.all(),
      relabel: relabelling.apply,
    });
  };
  const tenant = create('', limitsOfFlags(settings));
  // The store is read once, so that all tenants get their share of the memory from the same choice of alerts.
  const stored = new StoredByTenant(store);
  await tenant.restore(stored.of(''), configuration);
  const onGone = (gone: TenantAlertmanager): void => {
    meters.forget(gone.tenant);
    parts.onTenantGone?.(gone);
  };
  const tenants = new Tenants(tenant, { parts, emit, create, onGone });
  await tenants.load(stored);
  stored.clear();
  life.onStop('write the alerts', 5_000, () => tenants.closeAlerts());

  const compareClocks = (): void => {
    const wasDisputed = clock.dispute !== undefined;
    const stepMs = clock.compare();
    if (stepMs === 0 && (wasDisputed || clock.dispute === undefined)) return;
    for (const each of tenants.all()) each.alerts.onClockChange(stepMs, !gate.isOpen);
  };
  let isOpening = false;
  const onView = (view: ClusterView): void => {
    compareClocks();
    exchange.onView(view);
    if (!life.isStopping) missingMembers.onView(view);
    if (view.status === 'settling' || isOpening) return;
    isOpening = true;
    void exchange
      .catchUp()
      .then(() => tenants.release())
      .then(() => {
        gate.open();
        emit('', { type: 'gate-opened' });
      });
  };
  const missingMembers = new MissingMembers(tenant.records, clock);
  const clusterCheck = new ClusterCheck({
    parts,
    systemClock: given.clock,
    tenants: () =>
      tenants.names.map((name) => ({
        name,
        status: tenants.statusOf(name) ?? loader.status,
        running: tenants.find(name),
      })),
    unappliedSilences: () => [...tenants.all()].flatMap(({ log }) => log.unappliedSilences()),
    receivers: () => [...tenants.all()].flatMap((each) => each.configuration.receivers),
    configurationHash: () => loader.status.hash,
    missingMembers,
    awaitedPeers: () => exchange.awaitedPeers,
    receiversClient: receivers,
  });
  await clusterCheck.findDatabasePeers();
  await cluster.start({
    onEntries: tenants.onEntries,
    onView,
    onAcknowledged: (peer, entries) => {
      tenants.onAcknowledged(entries);
      confirmedChanges.onAcknowledged(peer, entries);
    },
    onAlerts: (peer, message) => exchange.onMessage(peer, message),
  });
  exchange.start();
  onView(cluster.view());
  life.onStop('leave the cluster', 12_000, () => cluster.leave());
  life.onStop('stop exchanging alerts', 1_000, () => Promise.resolve(exchange.stop()));
  life.onStop('close the links to the receivers', 1_000, () => Promise.resolve(receivers.close()));
  life.onStop('stop looking for receivers', 1_000, () => Promise.resolve(discovery?.stop()));
  life.onStop('finish notifications in flight', 15_000, () => tenants.stopDispatch());

  const tenantOf = (name: Tenant): TenantAlertmanager => {
    const found = tenants.of(name);
    if (life.isStopping) throw new AppError('unavailable', 'the alertmanager is stopping');
    return found;
  };
  collectMetrics(parts, tenants, figures);
  life.onStop('stop maintenance', 1_000, maintenance(parts, tenants));
  const endReminders = every(timers, SILENCE_REMINDERS_MS, () => {
    for (const each of tenants.all()) each.remindOfSilences();
  });
  life.onStop('stop reminding of silences', 1_000, () => Promise.resolve(endReminders()));
  const endManaging = every(timers, MAINTAIN_SILENCES_MS, () => {
    if (gate.isOpen) for (const each of tenants.all()) void each.managedSilences.maintain();
  });
  life.onStop('stop managing silences', 1_000, () => Promise.resolve(endManaging()));
  // The tick waits in line with the alerts that were received, so it is late whenever they are.
  const endTicking = every(timers, TIMEOUTS_TICK_MS, () =>
    runInOrder(timers, 'intake', 0, () => {
      for (const each of tenants.all()) each.alerts.timeouts.tick();
    }),
  );
  life.onStop('stop postponing timeouts', 1_000, () => Promise.resolve(endTicking()));
  const endComparing = every(timers, COMPARE_CLOCKS_MS, compareClocks);
  life.onStop('stop comparing clocks', 1_000, () => Promise.resolve(endComparing()));
  const stopChecking = clusterCheck.start();
  life.onStop('stop checking the cluster', 1_000, () => Promise.resolve(stopChecking()));

  observer.started(settings.version);

  const reloadDefault = async (): Promise<readonly string[]> => {
    const next = await loader.load();
    recorder?.apply(next.eventRecorder);
    tenant.reload(next);
    logger.info('Completed loading of configuration file');
    return next.problems;
  };
  // An invalid file does not keep the others from being loaded. All errors are reported at the end.
  const reloadAll = async (): Promise<void> => {
    const done = await Promise.allSettled([reloadDefault(), tenants.load(), relabelling.load()]);
    clusterCheck.announceStatus();
    void routing?.importFiles();
    const mistakes = done.flatMap((each) =>
      each.status === 'fulfilled' ? (each.value ?? []) : [messageOf(each.reason)],
    );
    if (mistakes.length > 0) throw AppError.invalid(mistakes.join('\n'));
  };
  let isFullReloadDue = false;
  const reloadDue = serialised(async () => {
    const changed = routing?.takeChanged() ?? [];
    const isFull = isFullReloadDue;
    isFullReloadDue = false;
    // A stored routing must take effect even if a full reload fails because of the files of others.
    for (const name of changed) {
      if (name !== '') await tenants.update(name, routing?.sourceOf(name));
      else if (!isFull) await reloadDefault().catch(() => undefined);
    }
    if (isFull) await reloadAll();
    else clusterCheck.announceStatus();
  });
  const reload = (): Promise<void> => {
    isFullReloadDue = true;
    return reloadDue();
  };
  contactPoints?.follow(reload);
  await routing?.follow({
    // The code that loads a configuration reports its errors.
    reloadChanged: () => reloadDue().catch(() => undefined),
    runningTenants: () => [...tenants.all()].map((each) => each.tenant),
    checkLimits: (name, text) => tenants.checkLimits(name, text),
  });
  return {
    parts: {
      ...parts,
      get receivers() {
        return receivers.links;
      },
    },
    rpc: ingestHandlers({
      tenantOf,
      hasTenants: tenants.areMany,
      timers,
      tracer: parts.tracer,
      logger,
      onBatch: (sender) => clusterCheck.onAlertsFrom(sender),
    }),
    reload,
    get isReady(): boolean {
      return gate.isOpen;
    },
    hasTenants: tenants.areMany,
    tenantNames: () => tenants.names,
    tenantOf,
    findTenant: (name) => tenants.find(name),
    configurationStatus: ({ tenant: name }) => tenants.statusOf(name) ?? loader.status,
    judgeConfiguration: (text, seams) => loader.judge(text, seams),
    contactPoints,
    checkContactPoints: (points) => loader.checkContactPoints(points),
    routing,
    configurationPath: (name) =>
      name === '' ? (settings.configurationPath ?? '--config.file') : tenants.pathOf(name),
    clusterCheck,
    confirmedChanges,
    ledger,
    peerRequests: exchange.requests,
    stop: async () => {
      await life.stop();
    },
  };
}

function collectMetrics(parts: AlertmanagerParts, tenants: Tenants, figures: FeatureMeter): void {
  const { meter, clock, cluster, settings } = parts;
  meter.set(clusterMetrics.enabled, cluster.view().status === 'disabled' ? 0 : 1, {});
  const { version, revision, branch, goVersion } = settings.version;
  meter.set(stateMetrics.alertsPerAlertLimit, settings.alertsPerAlertname ?? 0, {});
  meter.set(metrics.buildInfo, 1, { version, revision, branch, goversion: goVersion });
  meter.onCollect(() => {
    const now = clock.wall();
    const all = [...tenants.all()];
    if (figures.hasGroupKeys)
      figures.alertsByGroup(addedByKey(all.map((each) => each.alertCountsByGroup(now))));
    else figures.alerts(added(all.map(({ alerts }) => alerts.countByState(now))));
    if (parts.alertMemory !== undefined) {
      meter.set(stateMetrics.alertsMemory, parts.alertMemory.usedBytes, {});
      meter.set(stateMetrics.alertsMemoryLimit, parts.alertMemory.limitBytes, {});
    }
    const silences = added(all.map(({ log }) => log.silences.counts(now)));
    for (const [state, count] of Object.entries(silences)) meter.set(metrics.silences, count, { state });
    meter.set(
      metrics.groups,
      all.reduce((sum, { groupCount }) => sum + groupCount, 0),
      {},
    );
    meter.set(
      stateMetrics.alertsUnwritten,
      Math.max(...all.map(({ alerts }) => alerts.unwrittenForMs)) / 1000,
      {},
    );
  });
}

/** Starts the regular clean-up. Returns a function that stops it. */
function maintenance(parts: AlertmanagerParts, tenants: Tenants): () => Promise<void> {
  const { timers, store, clock, logger, meter, settings } = parts;
  const count = (of: 'Maintenance' | 'MaintenanceErrors'): void => {
    meter.add(stateMetrics[`nflog${of}`], 1, {});
    meter.add(stateMetrics[`silences${of}`], 1, {});
  };
  const run = async (): Promise<void> => {
    count('Maintenance');
    try {
      await tenants.collectGarbage();
      for (const kind of ['nflog', 'silence', 'alert', 'group', 'replica', 'dead-letter', 'record'] as const)
        await store.collectGarbage(kind, clock.wall());
    } catch (error) {
      count('MaintenanceErrors');
      logger.warn('Maintenance of the store failed; trying again at the next interval', {
        err: messageOf(error),
      });
    }
  };
  const cancel = every(
    timers,
    Math.min(settings.maintenanceIntervalMs, settings.alertsGcIntervalMs),
    () => void run(),
  );
  return () => Promise.resolve(cancel());
}

function every(timers: Timers, ms: number, run: () => void): () => void {
  let cancel = timers.after(ms, tick);
  function tick(): void {
    cancel = timers.after(ms, tick);
    run();
  }
  return () => cancel();
}

interface ReadinessGate {
  readonly opened: Promise<void>;
  readonly isOpen: boolean;
  open(): void;
}

function newReadinessGate(): ReadinessGate {
  let isOpen = false;
  let release = (): void => undefined;
  const opened = new Promise<void>((resolve) => (release = resolve));
  return {
    opened,
    get isOpen(): boolean {
      return isOpen;
    },
    open: () => {
      isOpen = true;
      release();
    },
  };
}

/** Allows one run at a time. Calls during a run share the next one. */
function serialised(run: () => Promise<void>): () => Promise<void> {
  let current: Promise<void> | undefined;
  let next: Promise<void> | undefined;
  return () => {
    if (current === undefined) return (current = run().finally(() => (current = undefined)));
    return (next ??= current
      .catch(() => undefined)
      .then(() => {
        next = undefined;
        return (current = run().finally(() => (current = undefined)));
      }));
  };
}
