/**
 * The reverse proxy for one cluster. It decides whether a request goes to any, to one or to all replicas. With cells,
 * these are the replicas of the tenant's cell. Only a reload goes to all cells, because each has every routing.
 */
import { cleanPath } from '@tocsin/http-handlers';
import { AppError, guarded, type HttpRequest, type HttpResponse, type Seams } from '@tocsin/kernel';
import { failure, withRetryAfter } from '../answers.ts';
import { backendsOf, type Cluster } from '../backends/cluster.ts';
import { AlertFanOut } from './alert-fan-out.ts';
import { ALERTS, forwardedRouteOf } from './forwarded-route.ts';
import { isAboutReplica, isQuery, isReading, kindOf } from './paths.ts';
import { readFromAny } from './read.ts';
import { stickyFirst } from './sticky-cookie.ts';
import { writeToAll, writeToOne } from './write.ts';

export const NO_SCHEDULERS: HttpResponse = failure(
  501,
  'this cluster has no schedulers; name them with --scheduler.url of the gateway',
);

/** The tenants of a cell that does not answer soon fail over to another one. */
const RETRY_AFTER_SECONDS = '5';

export class ClusterProxy {
  readonly cluster: Cluster;
  readonly alerts: AlertFanOut;
  readonly #seams: Seams;

  constructor(cluster: Cluster, seams: Seams) {
    this.cluster = cluster;
    this.alerts = new AlertFanOut(cluster, seams);
    this.#seams = seams;
  }

  async forward(request: HttpRequest): Promise<HttpResponse> {
    const response = await this.#route(request);
    const mayFailOver =
      response.status === 503 && this.cluster.alertmanager.backends.some(({ cell }) => cell);
    return mayFailOver ? withRetryAfter(response, RETRY_AFTER_SECONDS) : response;
  }

  async #route(request: HttpRequest): Promise<HttpResponse> {
    // Such a path could leave the route prefix of a backend.
    if (/\/\.\.(?:\/|$)/.test(request.path)) return failure(400, 'expected a path without ".."');
    const path = cleanPath(request.path);
    if (forwardedRouteOf(request) === ALERTS) return this.#postAlerts({ ...request, path });
    if (request.method === 'POST' && path === '/-/reload')
      return writeToAll(backendsOf(this.cluster), request);
    const pool = this.cluster[kindOf(path)];
    if (pool.backends.length === 0) return NO_SCHEDULERS;
    const backends = stickyFirst(
      isAboutReplica(path) ? pool.ranked(request) : pool.balanced(request),
      request,
    );
    return isReading(request) || isQuery(path)
      ? readFromAny(backends, request)
      : writeToOne(backends, request, this.#seams);
  }

  /** The alertmanagers check the tenant and the labels. A refusal here has the same format as theirs. */
  async #postAlerts(request: HttpRequest): Promise<HttpResponse> {
    try {
      return await guarded(ALERTS, request, () => this.alerts.post(request));
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      if (error.code !== 'unauthenticated') return failure(403, error.message);
      const refusal = failure(401, error.message);
      return { ...refusal, headers: { ...refusal.headers, 'WWW-Authenticate': 'Bearer' } };
    }
  }
}
