/**
 * @module alertmanager-features/http/v2-routes
 *
 * Checks and answers requests below `/api/v2/`: those that upstream has, too (tests/conformance/spec/alertmanager.md 7), and below
 * `/api/v2/tocsin/` those that only Tocsin has. The features declare the routes.
 */
import { text, type Answer } from '@tocsin/http-handlers';
import { Router, guarded, type HttpRequest, type HttpResponse, type RouteMatch } from '@tocsin/kernel';
import { compareUtf8 } from '@tocsin/wire';
import { malformed, okJson } from './answer.ts';
import { accepts, hasBody, mediaTypeOf } from './negotiation.ts';
import { openApiDocument } from './openapi/document.ts';
import { isAboutCells, refusedCaller, type HttpApiDeps, type V2Route } from './route.ts';

const ROOT = '/api/v2/';
const JSON_TYPE = 'application/json';
/** A route with its defaults. */
interface DescribedRoute extends V2Route {
  readonly consumes: readonly string[];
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

const describedRoute = (route: V2Route): DescribedRoute => ({
  consumes: [JSON_TYPE],
  produces: JSON_TYPE,
  isAdminApi: route.method !== 'GET' && !UPSTREAM_PATHS.has(route.path.slice(ROOT.length)),
  ...route,
});

export function v2Router({ parts }: HttpApiDeps, given: readonly V2Route[]): Router<DescribedRoute> {
  let document: string | undefined;
  const routes: readonly V2Route[] = [
    ...given,
    {
      method: 'GET',
      path: '/api/v2/openapi.json',
      right: 'any',
      answer: () =>
        okJson((document ??= `${JSON.stringify(openApiDocument(parts.settings.version.version, routes))}\n`)),
    },
  ];
  return new Router(routes.map(describedRoute));
}

/** Answers requests below `/api/v2/`. `path` is the clean path of the request. */
export function v2Api(
  deps: HttpApiDeps,
  router: Router<DescribedRoute>,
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
          mediaTypeError(match.route, allowed) ??
          answered(deps, match, allowed),
        deps.tenantNameOf(request),
      );
    const allowed = [...router.methodsOf(path)].sort(compareUtf8).join(',');
    if (allowed === '') return malformed(404, 404, `path ${request.path} was not found`);
    return malformed(405, 405, `method ${method} is not allowed, but [${allowed}] are`, { Allow: allowed });
  };
}

function answered(
  deps: HttpApiDeps,
  { route, parameters }: RouteMatch<DescribedRoute>,
  request: HttpRequest,
): Answer {
  // These routes are open to people of other tenants, who must not learn whether this one exists.
  if (route.right === 'public' || route.right === 'any' || isAboutCells(route.path))
    return route.answer(request, deps.core.tenantOf(''), parameters);
  return route.answer(request, deps.tenantOf(request), parameters);
}

/**
 * Refuses requests with unsupported media types. Like upstream, it checks `Accept` only if there is no body.
 */
function mediaTypeError(
  { consumes, produces }: DescribedRoute,
  request: HttpRequest,
): HttpResponse | undefined {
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
