/**
 * @module scheduler-service/tenants
 *
 * Serves many tenants in one process. Each tenant is a complete scheduler, so nothing in a scheduler can mix up the
 * rules, data sources, state or history of two. This file starts and stops them, and passes each request to one. The
 * other files of this folder divide what they have to share: connections, stores and metrics.
 */
import { getSchedulerStatus, type ShownScheduler } from '@tocsin/api';
import { AppError, combinedEdits, guarded, hasEverywhere, messageOf } from '@tocsin/kernel';
import { namedTenant, tenantNameError, tenantOfRequest } from '@tocsin/kernel';
import type { HttpRequest, HttpResponse, LocalCopy, RuleStore, SharedEdits, Timers } from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';
import type { AlertmanagerDirectory } from '../alertmanagers/alertmanager-link.ts';
import { reloadMetrics } from '../metrics.ts';
import type { SchedulerDirectory } from '../ownership/peer-schedulers.ts';
import { DEFAULT_TENANT_ALIAS } from '../rule-api/check-routing.ts';
import { refusalOf } from '../rule-api/route.ts';
import type { ConfigurationSource } from '../rules/rule-set.ts';
import { schedulerRouteOf } from '../scheduler-http.ts';
import { startScheduler, type Scheduler, type SchedulerParts } from '../scheduler.ts';
import { FairQueries } from './fair-queries.ts';
import { sharedProbes } from './shared-probes.ts';
import { SharedState, withSharedRevisions } from './shared-reads.ts';
import { sharedTimers } from './shared-timers.ts';
import { readRuleLimits, type RuleLimits } from './tenant-limits.ts';
import { alertmanagersOfTenants } from './tenant-links.ts';
import { TenantMeters } from './tenant-meters.ts';
import { tenantStatuses } from './tenant-statuses.ts';
import { followTenantsHandler, schedulersOfTenants } from './tenant-streams.ts';
import { timeSlicer } from './time-slices.ts';

export interface TenantList {
  /** The names were not checked yet. */
  readonly tenants: ReadonlyMap<Tenant, ConfigurationSource>;
  /** The errors of files that belong to no known tenant. */
  readonly errors: readonly string[];
  readonly limits?: { readonly file: string; readonly text: string } | undefined;
}

interface TenantSource {
  /** Rejects with AppError if the folder or the limits cannot be read. */
  readonly list: () => Promise<TenantList>;
  /** Like `SchedulerParts.ruleCopy`. */
  readonly ruleCopyOf?: ((tenant: Tenant) => LocalCopy) | undefined;
  /** Numbers of Grafana organisations whose rules are not evaluated. */
  readonly disabledOrgs: readonly string[];
}

interface TenantsScheduler extends Scheduler {
  /** Throws AppError `invalid` if the request has a malformed name. */
  tenantOf(request: HttpRequest): Tenant;
}

/** Returns the number of the Grafana organisation that a tenant stands for, if its name is one. */
const orgIdOfTenant = (tenant: Tenant): number | undefined =>
  /^[1-9]\d{0,14}$/.test(tenant) ? Number(tenant) : undefined;

/**
 * `parts` are those of the default tenant. Rejects like `startScheduler`, and if the tenants cannot be listed. Errors
 * of a single tenant do not prevent the start.
 */
export async function startTenants(parts: SchedulerParts, source: TenantSource): Promise<TenantsScheduler> {
  const tenants = new Tenants(parts, source);
  await tenants.start();
  const follow = (tenant: Tenant): Scheduler['rpc'][number] | undefined => tenants.running(tenant)?.rpc[0];
  return {
    http: (request) => tenants.answer(request),
    tenantOf: (request) => tenants.tenantOf(request),
    edits: {
      get appliedRevision(): number {
        return tenants.edits.appliedRevision;
      },
      catchUp: () => tenants.edits.catchUp(),
    },
    notLoaded: () => tenants.notLoaded(),
    status: (isProbing) => tenants.default.status(isProbing),
    rpc: [...tenants.default.rpc, ...(parts.sharing ? [followTenantsHandler(follow, parts.timers)] : [])],
    ready: tenants.ready,
    reload: () => tenants.reload({ withDefault: true }),
    stop: (budgetMs) => tenants.stop(budgetMs),
  };
}

interface Known {
  configuration: ConfigurationSource;
  /** Undefined as long as its data sources have never been valid. */
  scheduler?: Scheduler;
  error?: string;
}

/** Maximum number of tenants whose errors are in one message. All are logged. */
const ERRORS_SHOWN_MAX = 20;

/** Errors that belong to no tenant are counted under this name, which no tenant can have. */
const NO_TENANT = '/';

class Tenants {
  default!: Scheduler;
  ready!: Promise<void>;
  edits: SharedEdits = combinedEdits([]);
  readonly #parts: SchedulerParts;
  readonly #source: TenantSource;
  readonly #known = new Map<Tenant, Known>();
  readonly #meters: TenantMeters;
  readonly #queries: FairQueries;
  readonly #shareProbe = sharedProbes();
  readonly #checkTimers: Timers;
  readonly #state: SharedState;
  readonly #ruleStore: RuleStore;
  readonly #alertmanagers: AlertmanagerDirectory;
  readonly #schedulersOf: ((tenant: Tenant) => SchedulerDirectory) | undefined;
  #limitsOf: (tenant: Tenant) => RuleLimits = () => ({});
  #isReady = false;
  #isStopped = false;
  #reloading: Promise<unknown> = Promise.resolve();

  constructor(parts: SchedulerParts, source: TenantSource) {
    this.#parts = parts;
    this.#source = source;
    this.#meters = new TenantMeters(parts.meter);
    this.#queries = new FairQueries(parts);
    this.#checkTimers = sharedTimers(parts);
    this.#state = new SharedState(parts.store, parts.timers);
    this.#ruleStore = withSharedRevisions(parts.ruleStore, parts.timers);
    this.#alertmanagers = alertmanagersOfTenants(parts.alertmanagers);
    this.#schedulersOf = parts.sharing && schedulersOfTenants(parts.sharing.schedulers);
  }

  async start(): Promise<void> {
    const parts = this.#parts;
    const list = await this.#list();
    this.default = await startScheduler({
      ...parts,
      meter: this.#meters.of(''),
      acquireConnection: this.#queries.of(''),
      waitForTimeSlice: timeSlicer(parts.timers),
      errorsOfTenants: () => this.#errors(),
    });
    await this.#apply(list);
    this.ready = Promise.all(this.#all().map(({ ready }) => ready)).then(() => void (this.#isReady = true));
  }

  running(tenant: Tenant): Scheduler | undefined {
    return tenant === '' ? this.default : this.#known.get(tenant)?.scheduler;
  }

  notLoaded(): readonly string[] {
    return this.#all().flatMap(({ notLoaded }) => notLoaded());
  }

  tenantOf(request: HttpRequest): Tenant {
    const tenant = tenantOfRequest(request);
    return tenant === DEFAULT_TENANT_ALIAS && !this.#known.has(tenant) ? '' : tenant;
  }

  async answer(request: HttpRequest): Promise<HttpResponse> {
    const route = schedulerRouteOf(request);
    if (route === undefined || route.right === 'public') {
      const isStarting = request.path === '/-/ready' && !this.#isReady;
      return isStarting
        ? text(503, 'Tocsin scheduler is not ready: alert instances are being restored.\n')
        : this.default.http(request);
    }
    try {
      if (request.path === '/-/reload' && isForAllTenants(request)) return await this.#answerReload(request);
      const tenant = this.tenantOf(request);
      const scheduler = this.running(tenant);
      if (scheduler !== undefined) {
        const answer = await scheduler.http(request);
        return request.path === getSchedulerStatus.path
          ? await this.#withOtherTenants(answer, request)
          : answer;
      }
      // The guard comes first, so that only callers with a role in a tenant learn whether it exists.
      return await guarded(route, request, () => Promise.reject(this.#refusalOf(tenant)), tenant);
    } catch (cause) {
      return refusalOf(cause, request);
    }
  }

  /** Reloads run one after the other. Rejects with AppError, which lists the errors of all tenants. */
  reload({ withDefault }: { readonly withDefault: boolean }): Promise<void> {
    const reload = async (): Promise<void> => {
      if (this.#isStopped) return;
      const errors: string[] = [];
      const note = (cause: unknown): void => void errors.push(messageOf(cause));
      if (withDefault) await this.default.reload().catch(note);
      const list = await this.#list().catch((cause: unknown) => {
        this.#report([messageOf(cause)]);
        note(cause);
      });
      if (list !== undefined) errors.push(...(await this.#apply(list)));
      if (errors.length > 0) throw errorOf(errors);
    };
    const done = this.#reloading.then(reload);
    this.#reloading = done.catch(() => undefined);
    return done;
  }

  async stop(budgetMs: number | undefined): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#all().map((scheduler) => scheduler.stop(budgetMs)));
    this.#state.clear();
  }

  #all(): readonly Scheduler[] {
    return [this.default, ...[...this.#known.values()].flatMap(({ scheduler }) => scheduler ?? [])];
  }

  /** Adds the other tenants to the status of one, or says why they are left out. */
  async #withOtherTenants(own: HttpResponse, request: HttpRequest): Promise<HttpResponse> {
    if (own.status !== 200 || typeof own.body !== 'string') return own;
    const status = JSON.parse(own.body) as ShownScheduler;
    const adding = (more: Partial<ShownScheduler>): HttpResponse => ({
      ...own,
      body: JSON.stringify({ ...status, ...more }),
    });
    if (!hasEverywhere(request.identity?.grants, 'view')) return adding({ omittedTenants: 'rights' });
    if (this.tenantOf(request) !== '') return adding({ omittedTenants: 'selection' });
    return adding({ tenants: await tenantStatuses([...this.#known], this.#parts.clock) });
  }

  /** The viewers of the default tenant read this, so it names no tenant. */
  #errors(): readonly string[] {
    const failed = this.#meters.tenantsWith(reloadMetrics.successful, 0);
    const count = failed.filter((tenant) => this.#known.has(tenant)).length;
    const errors = [
      ...(count > 0 ? [`the files of ${count} ${count === 1 ? 'tenant' : 'tenants'} are invalid`] : []),
      ...(failed.includes(NO_TENANT) ? ['the folder, a file in it or the limits cannot be read'] : []),
    ];
    return errors.map((error) => `--tenants.path: ${error}; see the log of the scheduler`);
  }

  #refusalOf(tenant: Tenant): AppError {
    const known = this.#known.get(tenant);
    const shown = `tenant ${JSON.stringify(tenant)}`;
    if (known === undefined)
      return new AppError(
        'not-found',
        `${shown} is unknown; add its file to --tenants.path of the scheduler`,
      );
    const why = known.error === undefined ? 'is starting' : `has no valid configuration: ${known.error}`;
    return new AppError('unavailable', `${shown} ${why}`);
  }

  /** The default tenant checks the request, records it, and reloads its own files. */
  async #answerReload(request: HttpRequest): Promise<HttpResponse> {
    const own = await this.default.http(request);
    if (own.status !== 200 && own.status !== 500) return own;
    return this.reload({ withDefault: false }).then(
      () => own,
      (cause: unknown) =>
        text(
          500,
          `${typeof own.body === 'string' ? own.body : ''}failed to reload config: ${messageOf(cause)}\n`,
        ),
    );
  }

  async #list(): Promise<TenantList> {
    const list = await this.#source.list();
    if (list.limits === undefined) return list;
    try {
      this.#limitsOf = readRuleLimits(this.#parts.readDocument(list.limits.text));
    } catch (cause) {
      throw AppError.invalid(`${list.limits.file}: ${messageOf(cause)}`);
    }
    return list;
  }

  /** Tenants are loaded side by side, so that they wait for an unreachable database together. Returns their errors. */
  async #apply({ errors, tenants }: TenantList): Promise<readonly string[]> {
    const ofNobody = [...errors];
    this.#state.clear();
    const removed = [...this.#known.keys()].filter((tenant) => !tenants.has(tenant));
    const loads = [...tenants].flatMap(([tenant, configuration]) => {
      const error = tenantNameError(tenant);
      if (error === undefined) return [this.#load(tenant, configuration)];
      ofNobody.push(`--tenants.path: tenant ${error}`);
      return [];
    });
    const [ofTenants] = await Promise.all([Promise.all(loads), ...removed.map((each) => this.#remove(each))]);
    this.edits = combinedEdits(this.#all().map(({ edits }) => edits));
    this.#report(ofNobody);
    return [...ofNobody, ...ofTenants.flat()];
  }

  #report(errors: readonly string[]): void {
    this.#meters.of(NO_TENANT).set(reloadMetrics.successful, errors.length > 0 ? 0 : 1, {});
    for (const err of errors)
      this.#parts.logger.error('Cannot load the files of tenants; fix them and reload', { err });
  }

  async #load(tenant: Tenant, configuration: ConfigurationSource): Promise<readonly string[]> {
    const known: Known = this.#known.get(tenant) ?? { configuration };
    known.configuration = configuration;
    this.#known.set(tenant, known);
    try {
      if (known.scheduler !== undefined) await known.scheduler.reload();
      else await this.#startTenant(known, this.#partsOf(tenant, known));
      return [];
    } catch (cause) {
      return [`tenant ${tenant}: ${messageOf(cause)}`];
    }
  }

  async #startTenant(known: Known, parts: SchedulerParts): Promise<void> {
    try {
      known.scheduler = await startScheduler(parts);
    } catch (cause) {
      known.error = messageOf(cause);
      parts.meter.set(reloadMetrics.successful, 0, {});
      parts.logger.error('Cannot start a tenant, so its rules are not evaluated; fix its files and reload', {
        err: known.error,
      });
      throw cause;
    }
    if (this.#isStopped) await known.scheduler.stop();
  }

  async #remove(tenant: Tenant): Promise<void> {
    const scheduler = this.running(tenant);
    this.#known.delete(tenant);
    await scheduler?.stop();
    this.#meters.forget(tenant);
    this.#parts.logger.info('Removed a tenant; its rules are no longer evaluated', { tenant });
  }

  #partsOf(tenant: Tenant, known: Known): SchedulerParts {
    const { logger, settings, sharing } = this.#parts;
    const orgId = orgIdOfTenant(tenant) ?? settings.orgId;
    const isEvaluating = settings.isEvaluating && !this.#source.disabledOrgs.includes(tenant);
    const schedulers = this.#schedulersOf?.(tenant);
    return {
      ...this.#parts,
      settings: { ...settings, tenant, orgId, isEvaluating, isOneOfMany: true },
      logger: logger.with({ tenant }),
      meter: this.#meters.of(tenant),
      acquireConnection: this.#queries.of(tenant),
      shareProbe: this.#shareProbe,
      checkTimers: this.#checkTimers,
      waitForTimeSlice: timeSlicer(this.#parts.timers),
      store: this.#state.of(tenant),
      ruleStore: this.#ruleStore,
      ruleCopy: this.#source.ruleCopyOf?.(tenant),
      alertmanagers: this.#alertmanagers,
      configuration: { load: () => known.configuration.load() },
      ruleLimits: () => this.#limitsOf(tenant),
      ...(sharing && schedulers && { sharing: { ...sharing, schedulers, keyPrefix: `${tenant}/` } }),
    };
  }
}

/** Anybody else only reloads one tenant, and only reads its errors. */
const isForAllTenants = (request: HttpRequest): boolean =>
  namedTenant(request) === undefined && hasEverywhere(request.identity?.grants, 'administer');

function errorOf(errors: readonly string[]): AppError {
  const more = errors.length - ERRORS_SHOWN_MAX;
  return AppError.invalid(
    [...errors.slice(0, ERRORS_SHOWN_MAX), ...(more > 0 ? [`and ${more} more`] : [])].join('\n'),
  );
}

const text = (status: number, body: string): HttpResponse => ({
  status,
  headers: { 'content-type': 'text/plain; charset=utf-8' },
  body,
});
