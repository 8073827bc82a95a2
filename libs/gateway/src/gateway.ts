/**
 * @module gateway/gateway
 *
 * One address in front of all alertmanagers and schedulers. The service keeps no state besides the health of its
 * backends, so any number of replicas can run. The first cluster is served at the root, and every cluster below
 * `/clusters/NAME/`. The route prefix, the login and `/metrics` are added by the app.
 */
import { fromMimirLayout, last, tracedHttp } from '@tocsin/http-handlers';
import type { HttpHandler, HttpRequest, HttpResponse, MonoMs, RouteFinder } from '@tocsin/kernel';
import { failure } from './answers.ts';
import { backendsOf, clustersOf, type Cluster } from './backends/cluster.ts';
import { clusterHttp } from './cluster-http.ts';
import { consoleMetrics } from './metrics.ts';
import type { GatewayParts } from './parts.ts';
import { ClusterProxy } from './proxy/cluster-proxy.ts';
import { forwardedRouteOf } from './proxy/forwarded-route.ts';

export interface Gateway {
  readonly http: HttpHandler;
  readonly routeOf: RouteFinder;
  /** Sends a request of the service itself to each reachable backend, in all clusters. Never rejects. */
  askBackends(request: HttpRequest, onAnswer: (response: HttpResponse) => void): Promise<void>;
  /** Finishes posting the alerts that were accepted, which takes 10 seconds at most, and ends the health checks. */
  stop(): Promise<void>;
}

/** Backends that are busy with many alerts miss some health checks. That must not cut them off from further alerts. */
const READY_FOR_MS = 60_000;
const ASK_TIMEOUT_MS = 3_000;
const IN_CLUSTER = /^\/clusters\/([^/]+)(.*)$/s;
const SIGN_IN = /^\/auth\/[\w-]+$/;

/** Resolves when each backend was checked once, healthy or not. Rejects with AppError `invalid` for an invalid URL. */
export async function startGateway(parts: GatewayParts): Promise<Gateway> {
  parts.meter.declare(consoleMetrics);
  const clusters = clustersOf(parts);
  const pools = clusters.flatMap(({ alertmanager, scheduler }) => [alertmanager, scheduler]);
  await Promise.all(pools.map((pool) => pool.start()));
  const proxies = clusters.map((cluster) => new ClusterProxy(cluster, parts));
  const handlers = new Map(
    proxies.map((proxy) => [
      proxy.cluster.name,
      tracedHttp(clusterHttp(proxy, clusters, parts), parts.tracer),
    ]),
  );
  return {
    http(request) {
      if (request.path === '/-/healthy') return text(200, 'OK');
      if (request.path === '/-/ready') return readiness(clusters, parts.clock.mono());
      const [, name = clusters[0]?.name ?? '', path = request.path] = IN_CLUSTER.exec(request.path) ?? [];
      const handler = handlers.get(name);
      if (handler === undefined)
        return failure(404, `there is no cluster ${JSON.stringify(name.slice(0, 64))}`);
      if (path === '') return redirect(`${name}/`);
      if (path !== request.path && SIGN_IN.test(path)) return toSignIn(name, path, request);
      return handler({ ...request, path });
    },
    routeOf(request) {
      const path = IN_CLUSTER.exec(request.path)?.[2] ?? request.path;
      return forwardedRouteOf(fromMimirLayout({ ...request, path }));
    },
    async askBackends(request, onAnswer) {
      const backends = clusters.flatMap(backendsOf).filter(({ isReachable }) => isReachable);
      await Promise.allSettled(
        backends.map((backend) =>
          backend.send(request, 'repeatable', ASK_TIMEOUT_MS).response.then(onAnswer),
        ),
      );
    },
    async stop() {
      await Promise.all(proxies.map(({ alerts }) => alerts.drain()));
      for (const pool of pools) pool.stop();
    },
  };
}

/** One session is valid for all clusters. After signing in, people return to the cluster that they came from. */
function toSignIn(cluster: string, path: string, request: HttpRequest): HttpResponse {
  const next = `clusters/${cluster}/${last(request, 'next') ?? ''}`;
  return redirect(`../../..${path}?next=${encodeURIComponent(next)}`);
}

const redirect = (location: string): HttpResponse => ({
  status: 307,
  headers: { Location: location },
  body: '',
});

const readiness = (clusters: readonly Cluster[], now: MonoMs): HttpResponse =>
  clusters.flatMap(backendsOf).some(({ answeredAt }) => now - answeredAt < READY_FOR_MS)
    ? text(200, 'OK')
    : text(503, 'no alertmanager and no scheduler is reachable\n');

const text = (status: number, body: string): HttpResponse => ({
  status,
  headers: { 'Content-Type': 'text/plain; charset=utf-8' },
  body,
});
