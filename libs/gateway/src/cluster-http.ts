/** All requests for one cluster: the console, the routes that the gateway answers itself, and the proxy. */
import { fullPathOf, getMe } from '@tocsin/api';
import { cleanPath, consoleHandler, fromMimirLayout, meOf } from '@tocsin/http-handlers';
import {
  guarded,
  Router,
  withTimeout,
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
} from '@tocsin/kernel';
import { failure, json, textOf } from './answers.ts';
import type { Cluster } from './backends/cluster.ts';
import { readOf } from './backends/forwarded-request.ts';
import { ownRoutes } from './own-routes.ts';
import type { GatewayParts } from './parts.ts';
import type { ClusterProxy } from './proxy/cluster-proxy.ts';

const NOT_PAGES = /^\/(?:api|mimir|alertmanager|prometheus|auth|-)\//;
/** The page opens without its data after this time, which is long enough to get past a hung replica. */
const FIRST_DATA_MS = 4_000;

const router = new Router(ownRoutes);

/** People must be able to sign in to find out that all alertmanagers are unreachable. */
function signInOffer(request: HttpRequest, { alertmanager }: Cluster): HttpResponse | undefined {
  const { identity, method, path } = request;
  if (method !== 'GET' || path !== fullPathOf(getMe) || identity?.grants?.length !== 0) return undefined;
  if (alertmanager.ranked(request)[0]?.isReachable === true) return undefined;
  return json(meOf({ parts: { settings: {} }, tenantNameOf: () => '', tenantNames: () => [''] }, request));
}

export function clusterHttp(
  proxy: ClusterProxy,
  clusters: readonly Cluster[],
  parts: GatewayParts,
): HttpHandler {
  const api = async (request: HttpRequest): Promise<HttpResponse> => {
    const match = router.find(request);
    if (match === undefined) return signInOffer(request, proxy.cluster) ?? proxy.forward(request);
    const { parameters, route } = match;
    return guarded(route, request, () => route.answer({ clusters, parts, proxy, request }, parameters));
  };
  const page = consoleHandler({
    files: parts.files,
    timers: parts.timers,
    random: parts.random,
    hasBackends: true,
    hasRules: () => proxy.cluster.scheduler.backends.length > 0,
    api: (request) =>
      withTimeout(
        parts.timers,
        FIRST_DATA_MS,
        'the backend',
        api(readOf(request, request.path, request.query)),
      ).then(
        (response) => ({ ...response, body: textOf(response) }),
        () => failure(503, 'the browser requests this again'),
      ),
  });
  return (request) =>
    (NOT_PAGES.test(cleanPath(request.path)) ? undefined : page(request)) ?? api(fromMimirLayout(request));
}
