/**
 * @module scheduler-service/scheduler-http
 *
 * The HTTP API. It answers questions about rules and alerts like Prometheus, so that existing tools and
 * Grafana's list of rules work with a scheduler. It also has the usual three paths below `/-/`.
 */
import { getOwnership, getSchedulerStatus } from '@tocsin/api';
import { adminApiRefusal, AppError, guarded, messageOf, Router } from '@tocsin/kernel';
import type { HttpHandler, HttpRequest, HttpResponse, Route, RouteFinder, RouteMatch } from '@tocsin/kernel';
import { labelTestOf, visibleGroups } from './access/visible-rules.ts';
import {
  alertingStatusJson,
  alertmanagersJson,
  externalAlertmanagersJson,
} from './alertmanagers/alertmanagers-json.ts';
import type { ShownAlertmanagers } from './alertmanagers/alertmanagers-json.ts';
import { refusalOf } from './rule-api/route.ts';
import { ruleRouteOf } from './rule-api/rule-api.ts';
import type { ShownGroup } from './rules/group-runner.ts';
import type { ShownRule } from './rules/rule-runner.ts';
import { alertsJson, rulesJson } from './rules-json.ts';
import { parseRulesQuery, selectRules } from './rules-query.ts';
import { shownStatus, type SchedulerStatus } from './scheduler-status.ts';
import { ruleApiPolicy, tenantParameter, type SchedulerSettings } from './settings.ts';

interface HttpSource {
  readonly isReady: boolean;
  readonly groups: readonly ShownGroup[];
  /** Which scheduler evaluates which groups, as JSON. */
  ownership(): AsyncIterable<string>;
  /** Asks the alertmanagers whether they would accept alerts, which takes up to two seconds. */
  status(): Promise<SchedulerStatus>;
  readonly alertmanagers: ShownAlertmanagers;
  /** Returns undefined for unknown paths. */
  ruleApi(request: HttpRequest): Promise<HttpResponse | undefined>;
  readonly settings: SchedulerSettings;
  /** Rejects with AppError, which lists all errors. */
  reload(): Promise<void>;
}

interface HttpRoute extends Route {
  readonly answer: (
    request: HttpRequest,
    source: HttpSource,
    parameters: RouteMatch<Route>['parameters'],
  ) => Promise<HttpResponse> | HttpResponse;
}

const GET = ['GET', 'HEAD'] as const;
const READING = { method: GET, right: 'view', scope: 'unrelated' } as const;

export const httpRoutes: readonly HttpRoute[] = [
  // Mimir has the prefix.
  ...['', '/prometheus'].flatMap((prefix): readonly HttpRoute[] => [
    { method: GET, path: `${prefix}/api/v1/rules`, right: 'view', scope: 'checked', answer: rules },
    {
      method: GET,
      path: `${prefix}/api/v1/alerts`,
      right: 'view',
      scope: 'checked',
      answer: (request, source) => json(200, alertsJson(groupsFor(request, source))),
    },
  ]),
  {
    ...READING,
    path: '/api/v1/alertmanagers',
    answer: (_, { alertmanagers }) => json(200, alertmanagersJson(alertmanagers)),
  },
  {
    ...READING,
    path: '/api/v1/ngalert',
    answer: (_, { alertmanagers }) => json(200, alertingStatusJson(alertmanagers)),
  },
  {
    ...READING,
    path: '/api/v1/ngalert/alertmanagers',
    answer: (_, { alertmanagers }) => json(200, externalAlertmanagersJson(alertmanagers)),
  },
  { ...getOwnership, method: GET, answer: (_, source) => json(200, source.ownership()) },
  {
    ...getSchedulerStatus,
    method: GET,
    answer: async (request, source) =>
      json(
        200,
        JSON.stringify(
          shownStatus(await source.status(), groupsFor(request, source), request.scope !== undefined),
        ),
      ),
  },
  {
    method: GET,
    path: '/-/healthy',
    right: 'public',
    answer: () => text(200, 'Tocsin scheduler is healthy.\n'),
  },
  { method: GET, path: '/-/ready', right: 'public', answer: ready },
  { method: ['POST', 'PUT'], path: '/-/reload', right: 'administer', action: 'reload', answer: reload },
  {
    ...READING,
    path: '/alerting/grafana/{uid:[\\w-]+}/view',
    answer: ruleHistory,
  },
];

const router = new Router(httpRoutes);

export const schedulerRouteOf: RouteFinder = (request) => router.find(request)?.route ?? ruleRouteOf(request);

export function schedulerHttp(source: HttpSource): HttpHandler {
  return async (request) => {
    const match = router.find(request);
    if (match !== undefined)
      return answered(match, request, source).catch((cause: unknown) => refusalOf(cause, request));
    const methods = router.methodsOf(request.path);
    if (methods.length === 0) return (await source.ruleApi(request)) ?? text(404, '404 page not found\n');
    return {
      ...text(405, 'Method Not Allowed\n'),
      headers: { 'content-type': TEXT, allow: methods.join(', ') },
    };
  };
}

const answered = async (
  { parameters, route }: RouteMatch<HttpRoute>,
  request: HttpRequest,
  source: HttpSource,
): Promise<HttpResponse> =>
  guarded(route, request, (allowed) => route.answer(allowed, source, parameters), source.settings.tenant);

const groupsFor = ({ scope }: HttpRequest, { groups, settings }: HttpSource): readonly ShownGroup[] =>
  visibleGroups(groups, labelTestOf(scope, settings.externalLabels));

/** Alerts of Grafana rules contain this URL, like in Grafana. Here it leads to the history of the rule. */
function ruleHistory(
  _request: HttpRequest,
  { settings }: HttpSource,
  { uid = '' }: RouteMatch<Route>['parameters'],
): HttpResponse {
  // Relative, because a proxy may have added a prefix.
  return {
    ...text(302, ''),
    headers: { location: `../../../api/v1/rules/history?ruleUID=${uid}${tenantParameter(settings)}` },
  };
}

function rules(request: HttpRequest, source: HttpSource): HttpResponse {
  try {
    const query = parseRulesQuery(request);
    const view = { alertsOf: query.isWithoutAlerts ? undefined : (rule: ShownRule) => rule.alerts() };
    return json(200, rulesJson(selectRules(groupsFor(request, source), query), view));
  } catch (cause) {
    if (!(cause instanceof AppError) || cause.code !== 'invalid') throw cause;
    return json(400, JSON.stringify({ status: 'error', errorType: 'bad_data', error: cause.message }));
  }
}

function ready(_: HttpRequest, { isReady }: HttpSource): HttpResponse {
  if (isReady) return text(200, 'Tocsin scheduler is ready.\n');
  return text(503, 'Tocsin scheduler is not ready: alert instances are being restored.\n');
}

/** The answer lists all errors. */
async function reload(request: HttpRequest, source: HttpSource): Promise<HttpResponse> {
  const refusal = adminApiRefusal(request, ruleApiPolicy(source.settings));
  if (refusal !== undefined) return text(403, `${refusal}\n`);
  try {
    await source.reload();
    return text(200, '');
  } catch (cause) {
    if (!(cause instanceof AppError)) throw cause;
    return text(500, `failed to reload config: ${messageOf(cause)}\n`);
  }
}

const TEXT = 'text/plain; charset=utf-8';
const text = (status: number, body: string): HttpResponse => ({
  status,
  headers: { 'content-type': TEXT },
  body,
});
const json = (status: number, body: HttpResponse['body']): HttpResponse => ({
  status,
  headers: { 'content-type': 'application/json' },
  body,
});
