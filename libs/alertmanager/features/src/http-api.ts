/**
 * @module alertmanager-features/http-api
 *
 * All HTTP requests to an alertmanager: API v2 (`http/v2-routes.ts`), health, reload and Grafana's paths
 * (`http/other-routes.ts`), and the console (`@tocsin/http-handlers`). Paths come without the route prefix.
 */
import {
  consoleHandler,
  redirectToGrafana,
  cleanPath,
  text,
  fromMimirLayout,
  pathBeforeBody,
  type ConsoleFiles,
  type Answer,
} from '@tocsin/http-handlers';
import {
  AppError,
  messageOf,
  inErrorForm,
  isOwnApi,
  requireOwnOrigin,
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  type Route,
  type RouteFinder,
} from '@tocsin/kernel';
import { sharePatternBudget } from '@tocsin/model';
import type { Feature, RouteDeps } from './feature.ts';
import { Malformed, refusalOf, refused } from './http/answer.ts';
import { corsHeaders, isCorsRequest, isOpenToOtherOrigins, preflightOf } from './http/cors.ts';
import { otherApi, otherRouter } from './http/other-routes.ts';
import { v2Api, v2Router } from './http/v2-routes.ts';

export function httpApi(
  deps: RouteDeps,
  features: readonly Feature[],
  consoleFiles: ConsoleFiles,
): { readonly http: HttpHandler; readonly routeOf: RouteFinder } {
  const routers = {
    v2: v2Router(
      deps,
      features.flatMap((each) => each.routes?.(deps) ?? []),
    ),
    other: otherRouter(
      deps,
      features.flatMap((each) => each.otherRoutes?.(deps) ?? []),
    ),
  };
  const v2 = v2Api(deps, routers.v2);
  const other = otherApi(deps, routers.other);
  const failed = (request: HttpRequest, error: unknown): HttpResponse => {
    if (error instanceof Malformed) return error.response;
    if (error instanceof AppError) return refusalOf(error);
    deps.parts.logger.error('A request failed; please report this', {
      path: request.path,
      err: messageOf(error),
    });
    return refused(500, 'internal error');
  };
  // Most answers are ready immediately. Wrapping each in a promise would make a small POST 10 % slower.
  const safely = (request: HttpRequest, answer: () => Answer): Answer => {
    try {
      const given = answer();
      return given instanceof Promise ? given.catch((error: unknown) => failed(request, error)) : given;
    } catch (error) {
      return failed(request, error);
    }
  };
  const failedOwn = (request: HttpRequest, thrown: unknown): HttpResponse => {
    const error = thrown instanceof Malformed ? (thrown.own ?? thrown) : thrown;
    return inErrorForm(failed(request, error), error instanceof AppError ? error.facts : {});
  };
  const ownApi = (request: HttpRequest, path: string): Answer => {
    try {
      const given = v2(request, path);
      return given instanceof Promise
        ? given.then(inErrorForm, (error: unknown) => failedOwn(request, error))
        : inErrorForm(given);
    } catch (error) {
      return failedOwn(request, error);
    }
  };
  const api = (request: HttpRequest, path: string): Answer =>
    isOwnApi(path) ? ownApi(request, path) : safely(request, () => v2(request, path));
  const findRoute = (method: string, path: string): Route | undefined => {
    const target = { method, path: cleanPath(path) };
    return (routers.v2.find(target) ?? routers.other.find(target))?.route;
  };
  const intercept = features.find((each) => each.intercept !== undefined)?.intercept;
  const intercepted = (locally: HttpHandler): HttpHandler => {
    if (intercept === undefined) return locally;
    return async (request) => {
      try {
        return await intercept(request, findRoute(request.method, request.path), locally);
      } catch (error) {
        return (isOwnApi(cleanPath(request.path)) ? failedOwn : failed)(request, error);
      }
    };
  };
  const page = consoleHandler({
    files: consoleFiles,
    api: intercepted((request) => api(request, request.path)),
    timers: deps.parts.timers,
    random: deps.parts.random,
  });
  const respond = (request: HttpRequest): Answer => {
    const path = cleanPath(request.path);
    if (path.startsWith('/api/v2/') || path === '/api/v2') {
      // With a security file, pages of other origins may read nothing.
      if (request.identity?.grants !== undefined || !isOpenToOtherOrigins(path)) return api(request, path);
      const preflight = preflightOf(request);
      if (preflight !== undefined) return preflight;
      const answer = api(request, path);
      return isCorsRequest(request) ? withCorsHeaders(answer) : answer;
    }
    return safely(
      request,
      () =>
        other(request, path) ??
        page(request) ??
        redirectToGrafana(request, deps.parts.settings.grafanaUrl) ??
        notFound,
    );
  };
  const routeOf: RouteFinder = (request) => findRoute(request.method, pathBeforeBody(request));
  const http = intercepted((request) => sharePatternBudget(() => respond(request)));
  // A browser sends some POST requests without asking first, so it is not enough to grant no preflight request.
  const ofOwnOrigin: HttpHandler = (request) => {
    // With a security file, this was checked for all paths when the request arrived.
    if (request.identity?.grants !== undefined) return http(request);
    const path = cleanPath(request.path);
    try {
      if (!isOpenToOtherOrigins(path)) requireOwnOrigin(request, deps.parts.settings.externalUrl);
    } catch (error) {
      return (isOwnApi(path) ? failedOwn : failed)(request, error);
    }
    return http(request);
  };
  return { http: (request) => ofOwnOrigin(fromMimirLayout(request)), routeOf };
}

const notFound = text(404, '404 page not found\n', { 'X-Content-Type-Options': 'nosniff' });

async function withCorsHeaders(answer: Answer): Promise<HttpResponse> {
  const response = await answer;
  return { ...response, headers: { ...response.headers, ...corsHeaders } };
}
