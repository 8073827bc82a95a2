/**
 * @module alertmanager-core/alertmanager
 *
 * Starts the core of an alertmanager with its features. The order matters: state is restored before the replica joins the cluster, and it
 * joins before any notification is sent. Stopping happens in the reverse order, so the last state is written
 * after the last notification.
 */
import { clusterMetrics, type ClusterView } from '@tocsin/cluster-core';
import { AppError, GroupCommitter, Lifecycle, messageOf, type Clock, type RpcHandler } from '@tocsin/kernel';
import type { EventSink, Tenant } from '@tocsin/model';
import { AlertRelabelling } from './alerts/alert-relabelling.ts';
import { ClusterClock } from './clocks/cluster-clock.ts';
import { ConfigurationLoader, type ConfigurationStatus } from './configuration/configuration-loader.ts';
import { ConfirmedChanges } from './replication/confirmed-changes.ts';
import { emitter } from './emit.ts';
import { every } from './every.ts';
import { AlertExchange, FETCHED_MS } from './replication/alert-exchange.ts';
import { FeatureMeter } from './metrics/feature-meter.ts';
import type { CoreFeature, ProcessReports } from './feature.ts';
import type { FeatureErrors } from './feature-errors.ts';
import { countsByGroup } from './groups/group-counts.ts';
import { ingestHandlers } from './alerts/ingest.ts';
import { AlertMemory } from './memory/alert-memory.ts';
import { alertmanagerMetrics as metrics } from './metrics/metrics.ts';
import { destinationMetrics } from './notification/destination-metrics.ts';
import { PEER_DELIVERIES_MS, untilPeersHaveSent } from './notification/peer-deliveries.ts';
import { ReceiversClient } from './notification/receivers-client.ts';
import { ReceiversDiscovery } from './notification/receivers-discovery.ts';
import type { AlertmanagerParts } from './parts.ts';
import type { PeerRequests } from './replication/peer-requests.ts';
import { ReplicaNames } from './replication/replica-names.ts';
import { ReplicatedRecords } from './replication/replicated-records.ts';
import { CHECK_MS } from './alerts/postponed-timeouts.ts';
import { Recovery } from './alerts/recovery.ts';
import { ReadinessGate } from './readiness-gate.ts';
import { reloads } from './configuration/reloads.ts';
import { boundedReads } from './configuration/secret-files.ts';
import { stateMetrics } from './metrics/state-metrics.ts';
import { Subscribers } from './subscribers.ts';
import { TenantAlertmanager } from './tenant.ts';
import { added, addedByKey } from './tenants/added-counts.ts';
import { StoredByTenant } from './tenants/stored-by-tenant.ts';
import { TenantFigures } from './tenants/tenant-figures.ts';
import { limitsOfFlags, type TenantLimits } from './tenants/tenant-limits.ts';
import { TenantMeters } from './tenants/tenant-meters.ts';
import { isTenantName, rowsOf, runsHere, Tenants } from './tenants/tenants.ts';

/**
 * A tenant that is added later waits this long before it decides anything, so that the cluster can send its
 * state.
 */
const LATE_TENANT_MS = 1_000;
const COMPARE_CLOCKS_MS = 1_000;

export interface AlertmanagerCore {
  /**
   * The parts that were passed in, except that reading secret files has a time limit, features have replaced some,
   * `clock` follows the majority of the replicas, and `receivers` includes those in DNS.
   */
  readonly parts: AlertmanagerParts;
  /** The clock of the machine, which may differ from `parts.clock`. */
  readonly systemClock: Clock;
  /** Handlers for alerts that arrive over gRPC. */
  readonly rpc: readonly RpcHandler[];
  /**
   * Reads the configuration again. Rejects with AppError `invalid` if it is invalid; the current one is then
   * kept.
   */
  reload(): Promise<void>;
  /** Loads only the configurations that `parts.edits` reports as changed. Never rejects. */
  reloadEdited(): Promise<void>;
  /** Whether the readiness gate is open, so that notifications may be sent. */
  readonly isReady: boolean;
  readonly tenants: Tenants;
  /**
   * Throws AppError: `not-found` for a tenant without a configuration, `unavailable` if it cannot run at the
   * moment.
   */
  tenantOf(name: Tenant): TenantAlertmanager;
  configurationStatus(tenant: Tenant): ConfigurationStatus;
  /** Checks configurations without using them. */
  readonly loader: Pick<ConfigurationLoader, 'judge'>;
  readonly receivers: Pick<ReceiversClient, 'probe' | 'states'>;
  /** The replicas whose alerts are still being fetched. */
  readonly awaitedPeers: () => readonly string[];
  /** Requests to the other replicas. */
  readonly peerRequests: PeerRequests;
  readonly replicaNames: ReplicaNames;
  /** Records that describe this cluster and no tenant. */
  readonly records: ReplicatedRecords;
  /** Steps that are added later run earlier. */
  readonly life: Pick<Lifecycle, 'isStopping' | 'onStop'>;
  readonly confirmedChanges: ConfirmedChanges;
  readonly featureErrors: FeatureErrors;
  /** Finishes notifications in progress, leaves the cluster, and writes the last state. */
  stop(): Promise<void>;
}

/**
 * Rejects with AppError `invalid` if the configuration is invalid, and with `unavailable` if the store cannot
 * be read or the address of the cluster port cannot be bound.
 */
export async function startCore<Feature extends CoreFeature>(
  given: AlertmanagerParts,
  featureErrors: FeatureErrors,
  featuresOf: (parts: AlertmanagerParts, life: AlertmanagerCore['life']) => readonly Feature[],
): Promise<{ readonly core: AlertmanagerCore; readonly features: readonly Feature[] }> {
  const { timers, random, logger, meter, settings, cluster } = given;
  const clock = new ClusterClock(given);
  const life = new Lifecycle({ clock, timers, logger });
  const bounded = { ...given, clock, readSecret: boundedReads(given) };
  const features = featuresOf(bounded, life);
  const parts = features.reduce<AlertmanagerParts>((all, each) => ({ ...all, ...each.parts }), {
    ...bounded,
    featureSettings: features.flatMap((each) => each.settings ?? []),
  });
  const { hosting, store } = parts;
  const subscribers = new Subscribers<ProcessReports>(featureErrors.add);
  for (const { name, on } of features) {
    subscribers.add(name, on);
    meter.add(metrics.featureErrors, 0, { feature: name });
  }
  const { report } = subscribers;
  meter.declare(destinationMetrics);
  const figures = new FeatureMeter(meter, settings.metricFeatures);
  const memory = parts.alertMemory ?? new AlertMemory(Infinity);
  const sink: EventSink = {
    emit: (event) => {
      parts.events.emit(event);
      report('decision', event);
    },
  };
  const emit = emitter({ clock, random, sink, replica: settings.replica });
  const relabelling = new AlertRelabelling(parts);
  await relabelling.load();
  const loader = new ConfigurationLoader(parts, emit);
  const configuration = await Promise.all(features.flatMap((each) => each.beforeLoad?.() ?? []))
    .then(() => loader.load())
    .catch(async (error: unknown) => {
      await life.stop();
      throw error;
    });

  life.onStop('close the store', 5_000, () => store.close());
  const committer = new GroupCommitter(store, { timers, random, logger, meter });
  life.onStop('write the last state', 10_000, () => committer.close(9_000));

  const receivers = new ReceiversClient(parts.receivers, parts);
  const discovery = parts.receiversDns && new ReceiversDiscovery(parts.receiversDns, receivers, parts);
  await discovery?.start();
  const gate = new ReadinessGate();
  const recovery = new Recovery(parts);
  const confirmedChanges = new ConfirmedChanges(parts);
  const meters = new TenantMeters(meter);
  const exchange = new AlertExchange({
    ...parts,
    systemClock: given.clock,
    hasOtherClock: (peer) => clock.differsFrom(peer),
    mode: settings.matcherMode,
    alertsOf: (name) => {
      const found = tenants.find(name);
      return found?.isHosted === true ? found.alerts : undefined;
    },
    tenants: () => tenants.all(),
    nameOf: (member) => replicaNames.replacer()(member),
  });
  const create = (name: Tenant, limits: TenantLimits): TenantAlertmanager => {
    const startAt = clock.mono() + (gate.isOpen ? LATE_TENANT_MS : settings.dispatchStartDelayMs);
    return new TenantAlertmanager({
      tenant: name,
      isHosted: runsHere(parts, name),
      parts: {
        ...parts,
        meter: meters.of(name),
        logger: name === '' ? logger : logger.with({ tenant: name }),
      },
      emit,
      features,
      featureErrors,
      figures: name === '' ? figures : new TenantFigures(name, meter, settings.metricFeatures),
      committer,
      onBroadcast: confirmedChanges.onBroadcast,
      exchange,
      receivers,
      gate,
      recoveryMs: recovery.leftMs,
      startAt: () => clock.wall() + Math.floor(startAt - clock.mono()),
      limits,
      memory,
      allTenants: () => tenants.all(),
      relabel: relabelling.apply,
    });
  };
  await hosting?.place(
    ['', ...((await parts.tenants?.list()) ?? []).map((file) => file.tenant)].filter(isTenantName),
  );
  const tenant = create('', limitsOfFlags(settings));
  // The store is read once, so that all tenants get their share of the memory from the same choice of alerts.
  const stored = new StoredByTenant(store);
  await tenant.restore(rowsOf(tenant, stored), configuration);
  // With several clusters, the default tenant may be replaced, and the records of this cluster must outlive it.
  const records =
    hosting === undefined ? tenant.records : new ReplicatedRecords({ ...parts, tenant: '', committer });
  if (hosting !== undefined) records.restore(await stored.of('').load('record', clock.wall()));
  const replicaNames: ReplicaNames = new ReplicaNames(records, parts);
  const onGone = (gone: TenantAlertmanager): void => {
    meters.forget(gone.tenant);
    report('tenant-removed', gone);
  };
  const tenants = new Tenants(tenant, configuration, { parts, emit, create, onGone });
  await tenants.load(stored);
  stored.clear();

  const tenantOf = (name: Tenant): TenantAlertmanager => {
    const found = tenants.of(name);
    if (life.isStopping) throw new AppError('unavailable', 'the alertmanager is stopping');
    return found;
  };
  const core: AlertmanagerCore = {
    parts: {
      ...parts,
      get receivers() {
        return receivers.links;
      },
    },
    systemClock: given.clock,
    rpc: ingestHandlers({
      tenantOf,
      configurationOf: (name) => tenants.configurationOf(name),
      hasTenants: tenants.areMany,
      timers,
      tracer: parts.tracer,
      logger,
      onBatch: (sender) => report('batch-received', { sender }),
    }),
    ...reloads({
      parts,
      loader,
      relabelling,
      tenants,
      onReloaded: (isFull) => report('reloaded', { isFull }),
    }),
    get isReady(): boolean {
      return gate.isOpen;
    },
    tenants,
    tenantOf,
    configurationStatus: (name) => tenants.statusOf(name) ?? loader.status,
    loader,
    receivers,
    awaitedPeers: () => exchange.awaitedPeers,
    peerRequests: exchange.requests,
    replicaNames,
    records,
    confirmedChanges,
    featureErrors,
    life,
    stop: async () => void (await life.stop()),
  };
  for (const feature of features) await feature.beforeJoin?.(core);
  life.onStop('write the alerts', 5_000, () => tenants.closeAlerts());

  let isOpening = false;
  const onView = (view: ClusterView): void => {
    clock.compare();
    exchange.onView(view);
    if (!life.isStopping) report('view-changed', view);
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
  await cluster.start({
    onEntries: (channel, entries, from) => {
      if (hosting !== undefined) records.onEntries(channel, entries);
      tenants.onEntries(channel, entries, from);
    },
    onView,
    onAcknowledged: (peer, entries) => {
      tenants.onAcknowledged(entries);
      confirmedChanges.onAcknowledged(peer, entries);
    },
    onAlerts: (peer, message) => exchange.onMessage(peer, message),
  });
  if (parts.isReplay !== true) exchange.start();
  onView(cluster.view());
  life.onStop('leave the cluster', 12_000, () => cluster.leave());
  life.onStop('wait for deliveries of peers', 2 * PEER_DELIVERIES_MS, () =>
    untilPeersHaveSent(cluster, parts),
  );
  life.onStop('stop exchanging alerts', 2 * FETCHED_MS, () => exchange.stop());
  life.onStop('close the links to the receivers', 1_000, () => Promise.resolve(receivers.close()));
  life.onStop('stop looking for receivers', 1_000, () => Promise.resolve(discovery?.stop()));
  life.onStop('finish notifications in flight', 15_000, () => tenants.stopDispatch());

  collectMetrics(parts, tenants, figures);
  life.onStop('stop maintenance', 1_000, maintenance(parts, tenants, records));
  if (parts.isReplay !== true) {
    recovery.start();
    life.onStop('stop watching for pauses', 1_000, () => Promise.resolve(recovery.stop()));
    const endTicking = every(timers, CHECK_MS, () => {
      for (const each of tenants.all()) each.alerts.timeouts.check();
    });
    life.onStop('stop postponing timeouts', 1_000, () => Promise.resolve(endTicking()));
    const endComparing = every(timers, COMPARE_CLOCKS_MS, () => {
      if (clock.compare()) exchange.onView(cluster.view());
    });
    life.onStop('stop comparing clocks', 1_000, () => Promise.resolve(endComparing()));
  }
  const endPublishing = replicaNames.start();
  life.onStop('stop publishing the name', 1_000, () => Promise.resolve(endPublishing()));
  for (const feature of features) await feature.afterStart?.(core);
  return { core, features };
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
    if (figures.hasGroupKeys) figures.alertsByGroup(addedByKey(all.map((each) => countsByGroup(each, now))));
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
      Math.max(0, ...all.map(({ alerts }) => alerts.writer.unwrittenForMs)) / 1000,
      {},
    );
  });
}

/** Starts the regular clean-up. Returns a function that stops it. */
function maintenance(
  parts: AlertmanagerParts,
  tenants: Tenants,
  records: ReplicatedRecords,
): () => Promise<void> {
  const { timers, store, clock, logger, meter, settings } = parts;
  const count = (of: 'Maintenance' | 'MaintenanceErrors'): void => {
    meter.add(stateMetrics[`nflog${of}`], 1, {});
    meter.add(stateMetrics[`silences${of}`], 1, {});
  };
  const run = async (): Promise<void> => {
    count('Maintenance');
    try {
      records.collectGarbage();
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
