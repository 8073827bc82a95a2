/**
 * @module alertmanager-core/tenants/tenants
 *
 * All tenants of an alertmanager: the default one, and those with a configuration in the folder
 * `--tenants.path`. They share only the process, the cluster, the store and the receivers.
 *
 * Invariants
 *  - An invalid configuration changes nothing. The tenant keeps its current one, and others are not affected.
 *  - If the folder or the file with limits cannot be read, nothing changes.
 *  - Of a tenant that runs in another cluster, only the text of its last valid configuration is kept.
 *  - A tenant gets the entries of its channels before it decides anything.
 */
import type { ChannelEntry, ClusterHandlers, EntryStamp } from '@tocsin/cluster-core';
import { AppError, delay, messageOf, tenantNameError, type StateStore } from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';
import { utf8Length } from '@tocsin/wire';
import {
  checkedConfiguration,
  withRunning,
  type CheckedConfiguration,
} from '../configuration/checked-configuration.ts';
import { BROKEN_PART, type ConfigurationStatus } from '../configuration/configuration-loader.ts';
import type { Emit } from '../emit.ts';
import type { AlertmanagerParts } from '../parts.ts';
import { tenantOfChannel } from '../replication/replicated-log.ts';
import type { TenantAlertmanager } from '../tenant.ts';
import { writtenText, type WrittenConfiguration } from '../configuration/written-configuration.ts';
import { StoredByTenant } from './stored-by-tenant.ts';
import { limitsOfFlags, readTenantLimits, type TenantLimits } from './tenant-limits.ts';
import { tenantMetrics as metrics } from './tenant-metrics.ts';
import type { TenantFile, TenantSource } from './tenant-source.ts';

/** Limit for tenants in addition to the default one. */
const tenantsMax = 10_000;

export const isTenantName = (name: string): boolean => name === '' || tenantNameError(name) === undefined;

export const runsHere = ({ hosting }: AlertmanagerParts, name: Tenant): boolean =>
  hosting?.runs(name) ?? true;

/** Returns the rows that a new tenant is restored from. */
export const rowsOf = (
  { isHosted, parts, tenant }: TenantAlertmanager,
  stored: StoredByTenant,
): Pick<StateStore, 'load'> =>
  isHosted ? (parts.hosting?.rowsOf(tenant) ?? stored.of(tenant)) : { load: () => Promise.resolve([]) };

interface Known {
  /** Absent if the tenant has not had a valid configuration yet, or runs in another cluster. */
  running?: TenantAlertmanager;
  /** The text of the running configuration. */
  text?: string;
  /** The last valid configuration. It is only kept if there are several clusters. */
  written?: WrittenConfiguration;
  hasTemplates?: boolean;
  /** The parts of it that cannot be used. */
  brokenParts?: readonly string[];
  status: ConfigurationStatus;
  /** Where the configuration comes from. */
  path: string;
}

interface Deps {
  readonly parts: AlertmanagerParts;
  readonly emit: Emit;
  /** Creates a tenant without any state. */
  readonly create: (tenant: Tenant, limits: TenantLimits) => TenantAlertmanager;
  /** Called when a tenant was removed, so that other data about it can be deleted. */
  readonly onGone: (tenant: TenantAlertmanager) => void;
}

export class Tenants {
  readonly #deps: Deps;
  #default: TenantAlertmanager;
  #defaultConfiguration: CheckedConfiguration;
  /** The last change of each tenant that is being loaded, started or stopped. */
  readonly #changing = new Map<Tenant, Promise<unknown>>();
  readonly #known = new Map<Tenant, Known>();
  /** Tenants that were removed or stopped, and are still finishing their work. */
  readonly #leaving = new Map<Tenant, Promise<void>>();
  /** The limits as of the last reload. */
  #limitsOf: (tenant: Tenant) => TenantLimits;
  #isStopping = false;
  #isReleased = false;

  constructor(byDefault: TenantAlertmanager, configuration: CheckedConfiguration, deps: Deps) {
    this.#defaultConfiguration = configuration;
    this.#default = byDefault;
    this.#deps = deps;
    this.#limitsOf = () => limitsOfFlags(deps.parts.settings);
    if (deps.parts.tenants === undefined) return;
    deps.parts.meter.declare(metrics);
    deps.parts.meter.onCollect(() => this.#measure());
  }

  /** Whether there can be other tenants than the default one. */
  get areMany(): boolean {
    return this.#deps.parts.tenants !== undefined;
  }

  get names(): readonly Tenant[] {
    return ['', ...this.#known.keys()];
  }

  /** Whether the tenant is configured, even if it does not run here. */
  has(name: Tenant): boolean {
    return name === '' || this.#known.has(name);
  }

  /** Whether the tenant has a valid configuration, even if it does not run here. */
  canRun(name: Tenant): boolean {
    return name === '' || this.#known.get(name)?.text !== undefined;
  }

  /**
   * Throws AppError: `not-found` for a tenant that is not configured, `unavailable` for one that cannot run. The
   * default tenant is returned even if it is not hosted, because requests about the replica name no tenant.
   */
  of(name: Tenant): TenantAlertmanager {
    if (name === '') return this.#default;
    const known = this.#known.get(name);
    if (known?.running !== undefined) return known.running;
    const shown = `tenant ${JSON.stringify(name)}`;
    if (known?.written !== undefined) throw new AppError('unavailable', `${shown} does not run in this cell`);
    if (known !== undefined)
      throw new AppError(
        'unavailable',
        `${shown} has no valid configuration: ${known.status.lastReload.error}`,
      );
    throw new AppError(
      'not-found',
      this.areMany
        ? `${shown} is not configured: expected ${name}.yml in the folder of --tenants.path, or no X-Scope-OrgID (X-Grafana-Org-Id) for the default tenant`
        : `${shown} is not configured: expected the default tenant, the empty string; others need --tenants.path`,
    );
  }

  /** Returns undefined if the tenant is not running. */
  find(name: Tenant): TenantAlertmanager | undefined {
    const found = name === '' ? this.#default : this.#known.get(name)?.running;
    return found?.isStarted === true ? found : undefined;
  }

  *all(): IterableIterator<TenantAlertmanager> {
    if (this.#default.isStarted) yield this.#default;
    for (const { running } of this.#known.values()) if (running?.isStarted === true) yield running;
  }

  /** This also works for a tenant that runs in another cluster. Rejects like `of`. */
  async configurationOf(name: Tenant): Promise<CheckedConfiguration> {
    const { running, written } = this.#known.get(name) ?? {};
    return running === undefined && written !== undefined
      ? this.#check(written)
      : this.of(name).configuration;
  }

  reloadDefault(configuration: CheckedConfiguration): Promise<void> {
    this.#defaultConfiguration = configuration;
    return this.#inTurn('', () => Promise.resolve(this.#default.reload(configuration)));
  }

  /** Starts or stops a tenant as `Hosting.runs` says. Resolves when that is done. Never rejects. */
  async settle(name: Tenant): Promise<void> {
    if (!this.#changing.has(name) && this.#isSettled(name)) return;
    await this.#inTurn(name, () => this.#settle(name)).catch((error: unknown) =>
      this.#deps.parts.logger.error('Cannot start a tenant in this cell; trying again', {
        tenant: name,
        err: messageOf(error),
      }),
    );
  }

  /** Resolves when a stopped tenant has finished sending, and the store has all its rows. Never rejects. */
  async whenWritten(name: Tenant): Promise<void> {
    await this.#leaving.get(name);
  }

  #isSettled(name: Tenant): boolean {
    const runs = runsHere(this.#deps.parts, name);
    if (name === '') return this.#default.isStarted && this.#default.isHosted === runs;
    const known = this.#known.get(name);
    return known?.written === undefined || (known.running !== undefined) === runs;
  }

  async #settle(name: Tenant): Promise<void> {
    if (this.#isStopping || this.#isSettled(name)) return;
    const { create, parts } = this.#deps;
    const stored = new StoredByTenant(parts.store);
    if (name === '') {
      this.#stop(name, this.#default);
      // Other code relies on a default tenant, so the new one does not wait until the old one has finished.
      this.#default = create(name, this.#default.limits);
      return this.#restore(this.#default, this.#defaultConfiguration, stored);
    }
    const known = this.#known.get(name);
    if (known?.written === undefined) return;
    this.#stop(name, known.running);
    delete known.running;
    if (runsHere(parts, name))
      await this.#run(name, known, await this.#check(known.written), this.#limitsOf(name), stored);
  }

  #inTurn<T>(name: Tenant, change: () => Promise<T>): Promise<T> {
    const result = this.#changing.get(name)?.then(change) ?? change();
    const done: Promise<unknown> = result
      .catch(() => undefined)
      .then(() => this.#changing.get(name) === done && this.#changing.delete(name));
    this.#changing.set(name, done);
    return result;
  }

  /** Returns undefined for a tenant without its own configuration. */
  statusOf(name: Tenant): ConfigurationStatus | undefined {
    return this.#known.get(name)?.status;
  }

  /**
   * Reads limits and configurations, and adds, changes or removes tenants accordingly. Rejects with AppError
   * if the limits or the folder cannot be read. Returns the errors of single tenants.
   */
  async load(
    stored: StoredByTenant = new StoredByTenant(this.#deps.parts.store),
  ): Promise<readonly string[]> {
    const { parts } = this.#deps;
    const source = parts.tenants;
    if (source === undefined) return [];
    const limitsOf = await this.#limits(source);
    const files = await source.list();
    this.#limitsOf = limitsOf;
    await parts.hosting?.place(files.map(({ tenant }) => tenant).filter(isTenantName));
    const errors: string[] = [];
    const kept = new Set<Tenant>();
    for (const file of files) {
      if (this.#isStopping) return errors;
      const refusal = this.#refusalOf(file, kept);
      if (refusal === undefined) {
        kept.add(file.tenant);
        const found = await this.#inTurn(file.tenant, () =>
          this.#take(file, limitsOf(file.tenant), stored),
        ).catch((error: unknown) => [messageOf(error)]);
        errors.push(...found.map((each) => `tenant ${file.tenant}: ${each}`));
      } else {
        parts.logger.error('Ignoring the configuration of a tenant', { file: file.path, err: refusal });
        errors.push(`${file.path}: ${refusal}`);
      }
      // Reading a configuration may take long, so other work gets a turn.
      await delay(parts.timers, 0);
    }
    for (const name of [...this.#known.keys()]) if (!kept.has(name)) this.#remove(name);
    return errors;
  }

  /** Adds, changes or removes one tenant, without reading anything else. An error is logged and in its status. */
  async update(name: Tenant, file: TenantFile | undefined): Promise<void> {
    if (this.#isStopping || !this.areMany) return;
    if (file === undefined) return this.#known.has(name) ? this.#remove(name) : undefined;
    const { hosting, store } = this.#deps.parts;
    await hosting?.place([name]);
    await this.#inTurn(name, () => this.#take(file, this.#limitsOf(name), new StoredByTenant(store))).catch(
      () => undefined,
    );
  }

  /** Throws AppError `limit` if a configuration with this text would be refused. */
  checkLimits(name: Tenant, text: string): void {
    checkSize(text, name === '' ? this.#default.limits : this.#limitsOf(name));
    if (name !== '' && !this.#known.has(name) && this.#known.size >= tenantsMax)
      throw new AppError('limit', `there are ${tenantsMax} tenants already`);
  }

  /** Returns the file of a tenant other than the default one, or undefined if the tenant is unknown. */
  pathOf(name: Tenant): string | undefined {
    return this.#known.get(name)?.path;
  }

  onEntries: ClusterHandlers['onEntries'] = (
    channel: string,
    entries: readonly ChannelEntry[],
    from?: string,
  ): void => {
    const name = tenantOfChannel(channel);
    const tenant = name === '' ? this.#default : this.#known.get(name ?? '')?.running;
    // The cluster keeps the entries, and passes them on again when the tenant starts.
    if (tenant?.isHosted === false) return;
    if (tenant?.log.onEntries(channel, entries, from) === true) return;
    if (tenant?.records.onEntries(channel, entries) === true) return;
    this.#deps.parts.logger.debug('Got entries of an unknown tenant', { channel });
  };

  /** A peer has merged entries of this replica. */
  onAcknowledged(entries: readonly EntryStamp[]): void {
    for (const { log } of this.all()) log.onAcknowledged(entries);
  }

  /** To be called when the log of the peers was merged. Notifications may start when it resolves. */
  async release(): Promise<void> {
    this.#isReleased = true;
    await Promise.all([...this.all()].map((tenant) => tenant.release()));
  }

  /** Cleans up all tenants, and rejects afterwards if one of them failed. */
  async collectGarbage(): Promise<void> {
    const failures: unknown[] = [];
    for (const tenant of this.all())
      await tenant.collectGarbage().catch((error: unknown) => failures.push(error));
    if (failures.length > 0) throw failures[0];
  }

  async closeAlerts(): Promise<void> {
    await Promise.all([...this.all()].map((tenant) => tenant.alerts.close()));
  }

  async stopDispatch(): Promise<void> {
    this.#isStopping = true;
    await Promise.all([...[...this.all()].map((tenant) => tenant.stopDispatch()), ...this.#leaving.values()]);
  }

  async #limits(source: TenantSource): Promise<(tenant: Tenant) => TenantLimits> {
    const { settings, readDocument } = this.#deps.parts;
    const otherwise = limitsOfFlags(settings);
    if (source.readLimits === undefined) return () => otherwise;
    const text = await source.readLimits();
    try {
      return readTenantLimits(readDocument(text), otherwise);
    } catch (error) {
      if (error instanceof AppError) throw AppError.invalid(`--tenants.limits-file: ${error.message}`);
      throw error;
    }
  }

  #refusalOf({ tenant }: TenantFile, kept: ReadonlySet<Tenant>): string | undefined {
    const error = tenantNameError(tenant);
    if (error !== undefined) return `the name of the file is the tenant's, ${error}`;
    if (kept.has(tenant)) return `tenant ${tenant} has another file already; expected one`;
    return kept.size < tenantsMax ? undefined : `there are ${tenantsMax} tenants already`;
  }

  /**
   * Returns the parts of the configuration that cannot be used. Rejects if the tenant could not use any of it. The
   * error is then in its status.
   */
  async #take(file: TenantFile, limits: TenantLimits, stored: StoredByTenant): Promise<readonly string[]> {
    const { clock, emit, logger, meter } = { ...this.#deps, ...this.#deps.parts };
    const { tenant } = file;
    const known: Known = this.#known.get(tenant) ?? {
      status: { hash: 0, loadedAt: 0, lastReload: { at: 0, isSuccessful: false, error: 'not loaded yet' } },
      path: '',
    };
    known.path = file.path;
    this.#known.set(tenant, known);
    if (known.running !== undefined) known.running.limits = limits;
    const at = clock.wall();
    try {
      const written = await file.read();
      const text = writtenText(written);
      checkSize(text, limits);
      if (!isSame(known, text)) {
        const usable = withRunning(written, known.running?.configuration);
        const configuration = await this.#check(usable);
        await this.#run(tenant, known, configuration, limits, stored);
        known.text = text;
        known.brokenParts = configuration.brokenParts;
        known.hasTemplates = configuration.templates.length > 0;
        if (this.#deps.parts.hosting !== undefined) known.written = usable;
        const { hash } = configuration;
        known.status = { ...known.status, hash, loadedAt: at };
        emit(tenant, { type: 'configuration-loaded', hash: hash.toString(16) });
        for (const warning of configuration.warnings) logger.warn(warning, { tenant });
        for (const part of configuration.brokenParts) logger.error(BROKEN_PART, { tenant, err: part });
      }
      const brokenParts = known.brokenParts ?? [];
      const isSuccessful = brokenParts.length === 0;
      known.status = { ...known.status, lastReload: { at, isSuccessful, error: brokenParts.join('\n') } };
      meter.set(metrics.reloadSuccessful, isSuccessful ? 1 : 0, { tenant });
      return brokenParts;
    } catch (error) {
      const why = messageOf(error);
      known.status = { ...known.status, lastReload: { at, isSuccessful: false, error: why } };
      meter.set(metrics.reloadSuccessful, 0, { tenant });
      logger.error(
        known.text === undefined
          ? 'Tenant has no valid configuration; refusing its alerts'
          : 'Invalid tenant configuration; keeping the current one',
        { tenant, file: file.path, err: why },
      );
      emit(tenant, { type: 'configuration-refused', error: why });
      throw error;
    }
  }

  async #check(written: WrittenConfiguration): Promise<CheckedConfiguration> {
    const { parts } = this.#deps;
    const source = parts.tenants;
    if (source === undefined) throw new AppError('precondition', 'tenants are off');
    const { matcherMode: mode, retentionMs } = parts.settings;
    const seams = { ...parts, readTemplates: source.readTemplates };
    const configuration = await checkedConfiguration(
      written,
      { mode, folder: source.folder, retentionMs, environment: parts.environment },
      seams,
    );
    const ofProcess = (['tracing', 'eventRecorder'] as const).filter(
      (section) => configuration[section] !== undefined,
    );
    return {
      ...configuration,
      warnings: [
        ...configuration.warnings,
        ...ofProcess.map(
          (section) =>
            `${section === 'tracing' ? section : 'event_recorder'}: concerns the process; it has an effect in --config.file only`,
        ),
      ],
    };
  }

  async #run(
    tenant: Tenant,
    known: Known,
    configuration: CheckedConfiguration,
    limits: TenantLimits,
    stored: StoredByTenant,
  ): Promise<void> {
    if (known.running !== undefined) return known.running.reload(configuration);
    const leaving = this.#leaving.get(tenant);
    await leaving;
    if (!runsHere(this.#deps.parts, tenant) || this.#known.get(tenant) !== known) return;
    // The state was read before the previous instance of this tenant had written everything.
    const state = leaving === undefined ? stored : new StoredByTenant(this.#deps.parts.store);
    const created = this.#deps.create(tenant, limits);
    // Set before the state is restored, so that entries from the cluster find the tenant.
    known.running = created;
    try {
      await this.#restore(created, configuration, state);
    } catch (error) {
      delete known.running;
      this.#deps.onGone(created);
      throw error;
    }
  }

  async #restore(
    created: TenantAlertmanager,
    configuration: CheckedConfiguration,
    stored: StoredByTenant,
  ): Promise<void> {
    await created.restore(rowsOf(created, stored), configuration);
    if (this.#isReleased) this.#releaseLate(created);
  }

  /** Waits a moment first, so that peers can send what they know about the tenant. */
  #releaseLate(created: TenantAlertmanager): void {
    const { timers, clock } = this.#deps.parts;
    timers.after(Math.max(0, created.startAt - clock.wall()), () => void created.release());
  }

  #remove(name: Tenant): void {
    const { logger, meter } = this.#deps.parts;
    const running = this.#known.get(name)?.running;
    this.#known.delete(name);
    meter.remove(metrics.reloadSuccessful, { tenant: name });
    logger.warn(
      'Removed a tenant, because its configuration no longer exists. Its state is kept until it expires',
      {
        tenant: name,
      },
    );
    this.#stop(name, running);
  }

  #stop(name: Tenant, running: TenantAlertmanager | undefined): void {
    const { parts } = this.#deps;
    if (running === undefined) return;
    for (const gauge of [metrics.alerts, metrics.groups, metrics.silences])
      parts.meter.remove(gauge, { tenant: name });
    this.#deps.onGone(running);
    const left: Promise<void> = Promise.all([running.leave(), this.#leaving.get(name)])
      .catch((error: unknown) => parts.logger.warn('Removing a tenant failed', { err: messageOf(error) }))
      .then(() => void (this.#leaving.get(name) === left && this.#leaving.delete(name)));
    this.#leaving.set(name, left);
  }

  #measure(): void {
    const { meter } = this.#deps.parts;
    for (const [tenant, { running }] of this.#known) {
      if (running === undefined) continue;
      meter.set(metrics.alerts, running.alerts.size, { tenant });
      meter.set(metrics.groups, running.groupCount, { tenant });
      meter.set(metrics.silences, running.log.silences.size, { tenant });
    }
  }
}

function checkSize(text: string, { configurationBytes: limit }: TenantLimits): void {
  const size = utf8Length(text);
  if (limit > 0 && size > limit)
    throw new AppError(
      'limit',
      `configuration of ${size} bytes (limit: alertmanager_max_config_size_bytes, ${limit})`,
    );
}

/** Templates are in other files, which may have changed. */
const isSame = (known: Known, text: string): boolean => known.text === text && known.hasTemplates !== true;
