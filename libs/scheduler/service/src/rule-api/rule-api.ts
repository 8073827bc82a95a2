/**
 * @module scheduler-service/rule-api
 *
 * The APIs for reading, writing, exporting and restoring rules. All their routes are described in an OpenAPI
 * document, which is served, too.
 */
import {
  adminApiRefusal,
  AppError,
  encodedPath,
  guarded,
  NOT_LOADED_STATUS,
  REPORT,
  REPORT_REQUEST,
  requireOnlyReplica,
  Router,
} from '@tocsin/kernel';
import type { HttpRequest, HttpResponse, RouteFinder } from '@tocsin/kernel';
import { DocumentErrors } from '@tocsin/settings';
import { checkedEdits } from '../access/checked-edits.ts';
import { labelTestOf, visibleGroups } from '../access/visible-rules.ts';
import { ruleApiPolicy } from '../settings.ts';
import { singleRuleRoutes } from '../single-rules/routes.ts';
import { withinLimits } from '../tenants/tenant-limits.ts';
import { checkTenant } from './check-routing.ts';
import { dataSourceRoutes } from './data-source-api.ts';
import { dataSourceListRoutes } from './data-source-list-api.ts';
import { folderRoutes } from './folders-api.ts';
import { historyRoutes } from './history-api.ts';
import { openApiDocument } from './openapi.ts';
import { prometheusRoutes } from './prometheus-api.ts';
import { provisioningRoutes } from './provisioning-api.ts';
import { ApiCall, errorResponse, refusalOf, responseOf, TextAnswer } from './route.ts';
import type { Answer, ApiRoute, RuleApiDeps } from './route.ts';
import { listRoutes } from './rule-list.ts';
import { rulerRoutes } from './ruler-api.ts';
import { savedRuleWarnings, savingTo, writeKeyOf } from './saved-rules.ts';
import { trialRoutes } from './trial-api.ts';
import { versionRoutes } from './versions-api.ts';

const OPENAPI: ApiRoute = {
  method: 'GET',
  path: '/api/v1/openapi.json',
  right: 'any',
  id: 'getOpenApi',
  summary: 'This document',
  status: 200,
  answer: () => openApiDocument(ruleRoutes),
};

export const ruleRoutes: readonly ApiRoute[] = [
  OPENAPI,
  ...historyRoutes,
  ...provisioningRoutes,
  ...folderRoutes,
  ...rulerRoutes,
  ...listRoutes,
  ...prometheusRoutes,
  ...dataSourceRoutes,
  ...dataSourceListRoutes,
  ...singleRuleRoutes,
  ...versionRoutes,
  ...trialRoutes,
];

/** Names of groups may contain slashes if they are the end of the path. */
const router = new Router(
  ruleRoutes.map((route) => ({ ...route, path: route.path.replace(/\{group\}$/, '{group:.+}') })),
);

export const ruleRouteOf: RouteFinder = (request) =>
  router.find({ method: request.method, path: encodedPath(request) })?.route;

/** Returns undefined if there is no route with this path. */
export async function answerRuleApi(
  request: HttpRequest,
  deps: RuleApiDeps,
): Promise<HttpResponse | undefined> {
  // Grafana Alloy puts encoded slashes into the names of namespaces.
  const path = encodedPath(request);
  const match = router.find({ method: request.method, path });
  if (match === undefined) {
    const methods = router.methodsOf(path);
    if (methods.length === 0) return undefined;
    return { status: 405, headers: { allow: methods.join(', ') }, body: 'Method Not Allowed\n' };
  }
  const { route } = match;
  const parameters = Object.fromEntries(
    Object.entries(match.parameters).map(([name, text]) => [name, decodeURIComponent(text)]),
  );
  const answer = async (allowed: HttpRequest): Promise<HttpResponse> => {
    const isOpen = route.method === 'GET' && route.isQuery !== true;
    const refusal = isOpen ? undefined : adminApiRefusal(request, ruleApiPolicy(deps.settings));
    if (refusal !== undefined) throw new AppError('permission', refusal);
    await checkTenant(request.headers['x-scope-orgid']?.trim() ?? '', deps);
    if (route.isAuditedFirst === true && deps.unsharedRules !== undefined)
      requireOnlyReplica('rules', deps.unsharedRules.hasPeers(), request);
    const warnings = new DocumentErrors();
    const call = new ApiCall(allowed, parameters, deps.readDocument);
    const saved = new Set<string>();
    const result = await route.answer(call, { ...depsFor(allowed, saved, deps), warnings });
    const lines = warnings.list.map(({ message, path: at }) => (at === '' ? message : `${at}: ${message}`));
    const answered = withWarnings(route, result, [...lines, ...savedRuleWarnings(saved, deps)], deps);
    // A deletion also rewrites the other rules of its group.
    return route.method === 'DELETE'
      ? responseOf(route, answered)
      : ifLoaded(request, responseOf(route, answered), [...saved], deps);
  };
  try {
    return await guarded(route, request, answer, deps.settings.tenant);
  } catch (cause) {
    return refusalOf(cause, request);
  }
}

const WARNINGS_MAX = 100;

/** Returns `response`, unless this scheduler cannot load one of the `saved` keys. */
function ifLoaded(
  request: HttpRequest,
  response: HttpResponse,
  saved: readonly string[],
  { edited, ruleSet, settings }: RuleApiDeps,
): HttpResponse {
  const [first] = saved;
  if (first === undefined) return response;
  const { notLoaded } = ruleSet();
  const reasons = saved.flatMap((key) => notLoaded.get(key) ?? []).slice(0, WARNINGS_MAX);
  if (reasons.length > 0) {
    const message = `the change is stored, but this scheduler cannot load it; correct the rules, or repair the scheduler and reload it: ${reasons.join('; ')}`;
    return errorResponse(request, NOT_LOADED_STATUS, 'not_loaded', message);
  }
  if (request.headers[REPORT_REQUEST] === undefined) return response;
  const key = writeKeyOf(settings.tenant, edited.book.revisionOf(first));
  return { ...response, headers: { [REPORT.edited]: key, ...response.headers } };
}

/**
 * Adds `warnings` to the answer to a change, as Prometheus does for queries. Terraform and mimirtool ignore fields that
 * they do not know, so the warnings are logged, too.
 */
function withWarnings(
  { action, endpoint }: ApiRoute,
  answer: Answer,
  all: readonly string[],
  { logger }: RuleApiDeps,
): Answer {
  if (all.length === 0 || action !== 'rule.save') return answer;
  const warnings = all.slice(0, WARNINGS_MAX);
  logger.warn('Saved rules that probably do not do what was written; check them', {
    at: warnings.join('; '),
  });
  return endpoint !== undefined || answer instanceof TextAnswer ? answer : { ...answer, warnings };
}

function depsFor(request: HttpRequest, saved: Set<string>, deps: RuleApiDeps): RuleApiDeps {
  const isVisible = labelTestOf(request.scope, deps.settings.externalLabels);
  const limited = withinLimits(deps.edited, {
    ...deps.ruleLimits?.(),
    bytesMax: deps.editedBytesMax ?? Infinity,
    isLimitedByLabels: request.scope !== undefined,
  });
  return {
    ...deps,
    isVisible,
    edited: savingTo(saved, checkedEdits(limited, request), deps),
    groups: visibleGroups(deps.groups, isVisible),
  };
}
