/**
 * @module alertmanager-http/api/v2-routes
 *
 * API v2 as upstream answers it (docs/spec/alertmanager.md 7), and below `/api/v2/tocsin/` what only Tocsin
 * has.
 */
import { describeIntegrations, matchesAll } from '@tocsin/alerting';
import {
  adminApiPolicy,
  type AlertmanagerParts,
  type AlertmanagerSettings,
  type TenantAlertmanager,
} from '@tocsin/alertmanager-service';
import {
  AppError,
  BODY_BYTES,
  Router,
  adminApiRefusal,
  assert,
  callerKeyOf,
  guarded,
  type HttpRequest,
  type HttpResponse,
  type Route,
  type RouteMatch,
} from '@tocsin/kernel';
import { formatMillis, instantOf, type Decision } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import { auditPage } from '../access/audit-api.ts';
import { withHiddenInhibitors } from '../access/hidden-inhibitors.ts';
import { meOf } from '../access/me-api.ts';
import { ackRoutes } from '../acks/acks-api.ts';
import { decisionTest } from '../access/visible.ts';
import { explainWithPeers } from '../explain/explain-with-peers.ts';
import { preview } from '../explain/preview.ts';
import { getEpisodes } from '../episodes/episodes-api.ts';
import { LiveViews } from '../problems/live-views.ts';
import { ProblemFeed } from '../problems/problem-feed.ts';
import { dismissMember, getCluster } from '../cluster/cluster-api.ts';
import { whatIf } from '../whatif/whatif.ts';
import { getAlertCounts } from './alert-counts.ts';
import { getAlertPage } from './alert-pages.ts';
import { AlertReader } from './alert-reader.ts';
import { getAlerts, getGroups, postAlerts } from './alerts-api.ts';
import { eventStream, malformed, ok, okJson, text } from './answer.ts';
import { ValidationTurns, validateConfiguration } from './config-validate.ts';
import { deleteDeadLetter, getDeadLetters, replayDeadLetter } from './dead-letters-api.ts';
import type { Answer, HttpApiDeps } from './http-api.ts';
import { accepts, hasBody, mediaTypeOf } from './negotiation.ts';
import { openApiDocument } from './openapi/document.ts';
import { operations } from './openapi/operations.ts';
import { getNotifications } from './notifications-api.ts';
import { problemPage } from './problems-api.ts';
import { last, receiverMatchers } from './query.ts';
import { testReceivers } from './receiver-tests-api.ts';
import { getReceiversHealth } from './receivers-health.ts';
import { silenceRoutes } from './silences/routes.ts';
import { renderTemplate } from './template-preview.ts';
import { WatchView } from './watch-view.ts';
import type { WatchHub } from './watch.ts';

const ROOT = '/api/v2/';
const JSON_TYPE = 'application/json';
/** Maximum number of events per request. */
const EVENTS_MAX = 1_000;

export interface V2Route extends Route {
  readonly method: string;
  /** If false, a route of Tocsin that changes something is as open as those of upstream. */
  readonly isAdminApi?: boolean;
  readonly answer: (request: HttpRequest, tenant: TenantAlertmanager, silenceId: string) => Answer;
}

/** Each has its description in `openapi/operations.ts`, which also says what it consumes and produces. */
function v2Routes(deps: HttpApiDeps): readonly V2Route[] {
  const { parts, watches } = deps;
  const { clock, timers, meter, settings } = parts;
  const mode = settings.matcherMode;
  const reader = new AlertReader(mode);
  const turns = new ValidationTurns({ clock, timers, meter });
  const views = new LiveViews(parts);
  let document: string | undefined;
  const routes: readonly V2Route[] = [
    {
      method: 'GET',
      path: '/api/v2/status',
      right: 'view',
      scope: 'unrelated',
      answer: (_, tenant) => ok(status(deps, tenant)),
    },
    {
      method: 'GET',
      path: '/api/v2/receivers',
      right: 'view',
      scope: 'unrelated',
      answer: (request, tenant) => getReceivers(tenant, request, mode),
    },
    {
      method: 'GET',
      path: '/api/v2/alerts',
      right: 'view',
      scope: 'checked',
      answer: (request, tenant) => getAlerts(tenant, request, mode, clock.wall(), timers),
    },
    {
      method: 'POST',
      path: '/api/v2/alerts',
      right: 'send',
      // Only --web.max-body-bytes limits alerts.
      bodyBytesMax: Infinity,
      answer: (request, tenant) => postAlerts(tenant, reader, request, timers),
    },
    {
      method: 'GET',
      path: '/api/v2/alerts/groups',
      right: 'view',
      scope: 'checked',
      answer: (request, tenant) => getGroups(tenant, request, mode, clock.wall(), timers),
    },
    ...silenceRoutes(deps),
    ...ackRoutes(parts),
    {
      method: 'POST',
      path: '/api/v2/config/validate',
      right: 'edit',
      bodyBytesMax: BODY_BYTES.form,
      answer: (request) => validateConfiguration(turns, deps.judgeConfiguration, request),
    },
    {
      method: 'GET',
      path: '/api/v2/openapi.json',
      right: 'any',
      answer: () =>
        okJson((document ??= `${JSON.stringify(openApiDocument(settings.version.version, routes))}\n`)),
    },
    {
      method: 'GET',
      path: '/api/v2/tocsin/me',
      right: 'public',
      answer: (request) => ok(meOf(deps, request)),
    },
    {
      method: 'GET',
      path: '/api/v2/tocsin/audit',
      right: 'administer',
      isAdminApi: true,
      answer: async (request, { tenant }) => ok(await auditPage(request, tenant, clock.wall())),
    },
    {
      method: 'GET',
      path: '/api/v2/tocsin/alerts',
      right: 'view',
      scope: 'checked',
      answer: (request, tenant) => getAlertPage(tenant, request, mode, clock.wall(), timers),
    },
    {
      method: 'GET',
      path: '/api/v2/tocsin/alerts/counts',
      right: 'view',
      scope: 'checked',
      answer: (request, tenant) =>
        getAlertCounts(tenant, request, mode, clock.wall(), { timers, meter, views }),
    },
    {
      method: 'GET',
      path: '/api/v2/tocsin/watch',
      right: 'view',
      scope: 'checked',
      answer: (request, tenant) => watch(watches, views, tenant, request, parts),
    },
    {
      method: 'GET',
      path: '/api/v2/tocsin/events',
      right: 'view',
      scope: 'checked',
      answer: (request, tenant) => ok(events(deps, request, tenant)),
    },
    {
      method: 'GET',
      path: '/api/v2/tocsin/explain',
      right: 'view',
      scope: 'checked',
      answer: async (request, tenant) => ok(await explainWithPeers(deps, tenant, request)),
    },
    {
      method: 'GET',
      path: '/api/v2/tocsin/preview',
      right: 'view',
      scope: 'checked',
      answer: (request, tenant) => ok(withHiddenInhibitors(request.scope, preview(parts, tenant, request))),
    },
    {
      method: 'GET',
      path: '/api/v2/tocsin/cluster',
      right: 'view',
      scope: 'checked',
      answer: (request, tenant) => getCluster(deps, tenant, request),
    },
    {
      method: 'DELETE',
      path: '/api/v2/tocsin/cluster/missing',
      right: 'administer',
      action: 'member.dismiss',
      isAdminApi: false,
      answer: (request) => dismissMember(deps, request),
    },
    {
      method: 'POST',
      path: '/api/v2/tocsin/whatif',
      right: 'view',
      bodyBytesMax: BODY_BYTES.form,
      scope: 'checked',
      isAdminApi: false,
      answer: (request, tenant) => whatIf(deps, turns, tenant, request),
    },
    {
      method: 'GET',
      path: '/api/v2/tocsin/integrations',
      right: 'view',
      scope: 'unrelated',
      answer: () => ok(describeIntegrations()),
    },
    {
      method: 'GET',
      path: '/api/v2/tocsin/status',
      right: 'view',
      scope: 'unrelated',
      answer: (_, tenant) => ok(ownStatus(deps, tenant)),
    },
    {
      method: 'POST',
      path: '/api/v2/tocsin/receivers/test',
      right: 'edit',
      bodyBytesMax: BODY_BYTES.form,
      action: 'receiver.test',
      answer: (request, tenant) => testReceivers(deps, tenant, request),
    },
    {
      method: 'POST',
      path: '/api/v2/tocsin/templates/render',
      right: 'edit',
      bodyBytesMax: BODY_BYTES.form,
      answer: (request, tenant) => turns.take(() => Promise.resolve(renderTemplate(parts, tenant, request))),
    },
    {
      method: 'GET',
      path: '/api/v2/tocsin/episodes',
      right: 'view',
      scope: 'checked',
      answer: (request, tenant) => getEpisodes(deps, tenant, request),
    },
    {
      method: 'GET',
      path: '/api/v2/tocsin/problems',
      right: 'view',
      scope: 'checked',
      answer: async (request, tenant) => ok(await problemPage(views, tenant, request)),
    },
    {
      method: 'GET',
      path: '/api/v2/tocsin/receivers/health',
      right: 'view',
      scope: 'unrelated',
      answer: (request, tenant) => getReceiversHealth(deps, tenant, request),
    },
    {
      method: 'GET',
      path: '/api/v2/tocsin/notifications',
      right: 'view',
      scope: 'checked',
      answer: (request, tenant) => getNotifications(deps, tenant, request),
    },
    {
      method: 'GET',
      path: '/api/v2/tocsin/deadletters',
      right: 'view',
      scope: 'checked',
      answer: (request, tenant) => getDeadLetters(deps, tenant, request),
    },
    {
      method: 'DELETE',
      path: '/api/v2/tocsin/deadletters',
      right: 'respond',
      scope: 'checked',
      action: 'deadletter.drop',
      answer: (request, tenant) => deleteDeadLetter(deps, tenant, request),
    },
    {
      method: 'POST',
      path: '/api/v2/tocsin/deadletters/replay',
      right: 'respond',
      scope: 'checked',
      action: 'deadletter.replay',
      answer: (request, tenant) => replayDeadLetter(deps, tenant, request),
    },
  ];
  return routes;
}

/** A route with what its description says. */
interface Endpoint extends V2Route {
  readonly consumes: readonly string[];
  /** Media type of a successful answer. */
  readonly produces: string;
  /**
   * Upstream lets anybody post alerts and silences. Our own routes send messages or run what they are given.
   */
  readonly isAdminApi: boolean;
}

const UPSTREAM_PATHS: ReadonlySet<string> = new Set([
  'status',
  'receivers',
  'alerts',
  'alerts/groups',
  'silences',
  'silence/{silenceID}',
]);

function endpointOf(route: V2Route): Endpoint {
  const { method } = route;
  const path = route.path.slice(ROOT.length);
  const operation = operations[path]?.[method];
  assert(operation !== undefined, `${method} ${route.path} has no description`);
  const [produces = JSON_TYPE] = Object.keys(operation.responses['200']?.content ?? {});
  const isUpstream = UPSTREAM_PATHS.has(path);
  return {
    ...route,
    consumes: Object.keys(operation.requestBody?.content ?? { [JSON_TYPE]: {} }),
    produces,
    isAdminApi: route.isAdminApi ?? (method !== 'GET' && !isUpstream),
  };
}

export function v2Router(deps: HttpApiDeps): Router<Endpoint> {
  const endpoints = v2Routes(deps).map(endpointOf);
  const described = Object.values(operations).flatMap((methods) => Object.keys(methods));
  assert(endpoints.length === described.length, 'an operation of openapi/operations.ts has no route');
  return new Router(endpoints);
}

/** Answers requests below `/api/v2/`. `path` is the clean path of the request. */
export function v2Api(
  deps: HttpApiDeps,
  router: Router<Endpoint>,
): (request: HttpRequest, path: string) => Answer {
  return (request, path) => {
    // Relative, because the route prefix is not known here.
    if (request.path === '/api/v2') return { ...text(301, ''), headers: { Location: 'v2/' } };
    const { method } = request;
    const match = router.find({ method, path });
    if (match !== undefined)
      return guarded(
        match.route,
        request,
        (allowed) =>
          (match.route.isAdminApi ? refusedCaller(deps, allowed) : undefined) ??
          mediaTypeMistake(match.route, allowed) ??
          answered(deps, match, allowed),
        deps.tenantNameOf(request),
      );
    const allowed = [...router.methodsOf(path)].sort(compareUtf8).join(',');
    if (allowed === '') return malformed(404, 404, `path ${request.path} was not found`);
    return malformed(405, 405, `method ${method} is not allowed, but [${allowed}] are`, { Allow: allowed });
  };
}

export function refusedCaller({ parts }: HttpApiDeps, request: HttpRequest): HttpResponse | undefined {
  const refusal = adminApiRefusal(request, adminApiPolicy(parts.settings));
  return refusal === undefined ? undefined : malformed(403, 403, refusal);
}

function answered(
  deps: HttpApiDeps,
  { route, parameters }: RouteMatch<Endpoint>,
  request: HttpRequest,
): Answer {
  // These routes are open to people of other tenants, who must not learn whether this one exists.
  if (route.right === 'public' || route.right === 'any')
    return route.answer(request, deps.defaultTenant(), '');
  const silenceId = parameters['silenceID'] ?? parameters['id'] ?? '';
  return route.answer(request, deps.tenantOf(request), silenceId);
}

/**
 * Refuses requests with unsupported media types. Like upstream, it checks `Accept` only if there is no body.
 */
function mediaTypeMistake({ consumes, produces }: Endpoint, request: HttpRequest): HttpResponse | undefined {
  if (!hasBody(request)) {
    if (accepts(request.headers['accept'], produces)) return undefined;
    if (request.method === 'POST') return undefined;
    return malformed(406, 406, `unsupported media type requested, only [${produces}] are available`);
  }
  const type = mediaTypeOf(request);
  if (type === undefined) {
    const given = JSON.stringify(request.headers['content-type'] ?? '');
    return malformed(
      400,
      400,
      `parsing Content-Type header from ${given} failed, because mime: invalid media parameter`,
    );
  }
  if (consumes.includes(type)) return undefined;
  return malformed(
    415,
    415,
    `unsupported media type ${JSON.stringify(type)}, only [${consumes.join(' ')}] are allowed`,
  );
}

function getReceivers(
  tenant: TenantAlertmanager,
  request: HttpRequest,
  mode: AlertmanagerSettings['matcherMode'],
): HttpResponse {
  const matchers = receiverMatchers(request, mode);
  const found = tenant.configuration.receivers.filter(({ labels }) => matchesAll(matchers, labels));
  return ok(found.map(({ name, labels }) => ({ labels: Object.fromEntries(labels.pairs), name })));
}

/** Event ids are shorter; anything longer is cut before the lookup. */
const EVENT_ID_LENGTH_MAX = 256;

function watch(
  watches: WatchHub,
  views: LiveViews,
  tenant: TenantAlertmanager,
  request: HttpRequest,
  { clock, settings }: AlertmanagerParts,
): HttpResponse {
  const view = new WatchView(request, { clock, settings });
  const seen = request.headers['last-event-id'] ?? last(request, 'lastEventId') ?? '';
  const after = seen === '' ? undefined : seen.slice(0, EVENT_ID_LENGTH_MAX);
  const problems = view.wantsProblems ? new ProblemFeed(views, tenant, request) : undefined;
  return eventStream(watches.open(callerKeyOf(request), tenant, view, after, problems));
}

function status({ parts, startedAt }: HttpApiDeps, tenant: TenantAlertmanager): unknown {
  const { name } = parts.cluster;
  const view = parts.cluster.view();
  const isOn = view.status !== 'disabled';
  return {
    cluster: {
      ...(isOn ? { name } : {}),
      peers: view.members.map((member) => ({ address: member.address, name: member.name })),
      status: view.status,
    },
    config: { original: tenant.configuration.rendered },
    uptime: formatMillis(instantOf(startedAt)),
    versionInfo: parts.settings.version,
  };
}

/** Status that upstream's format has no fields for. */
function ownStatus(
  { parts, startedAt, isReady, configurationStatus }: HttpApiDeps,
  tenant: TenantAlertmanager,
): unknown {
  const { alerts, log, groupCount } = tenant;
  return {
    replica: parts.settings.replica,
    version: parts.settings.version.version,
    startedAt,
    isReady: isReady(),
    configuration: configurationStatus(tenant),
    counts: { alerts: alerts.size, groups: groupCount, silences: log.silences.size },
  };
}

function events({ parts }: HttpApiDeps, request: HttpRequest, tenant: TenantAlertmanager): unknown {
  const wanted = last(request, 'limit') ?? '100';
  const limit = Number(wanted);
  if (!Number.isInteger(limit) || limit < 1 || limit > EVENTS_MAX) {
    throw AppError.invalid(
      `limit: expected a whole number from 1 to ${EVENTS_MAX}, found ${JSON.stringify(wanted)}`,
    );
  }
  const type = last(request, 'type') as Decision['type'] | undefined;
  const fingerprint = last(request, 'fingerprint');
  const groupKey = last(request, 'group_key');
  const notificationId = last(request, 'notification_id');
  const afterId = last(request, 'after');
  return parts.events.query({
    limit,
    tenant: tenant.tenant,
    ...(request.scope === undefined ? {} : { isWanted: decisionTest(tenant, request.scope) }),
    ...(type === undefined ? {} : { type }),
    ...(fingerprint === undefined ? {} : { fingerprint }),
    ...(groupKey === undefined ? {} : { groupKey }),
    ...(notificationId === undefined ? {} : { notificationId }),
    ...(afterId === undefined ? {} : { afterId }),
  });
}
