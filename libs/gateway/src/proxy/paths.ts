/** Decides from its path which service a request is for. */
import type { HttpRequest, HttpResponse } from '@tocsin/kernel';
import type { BackendKind } from '../backends/backend-url.ts';

const SCHEDULER_PATHS: readonly RegExp[] = [
  /^\/api\/v1\/(?:rules?|alerts|alertmanagers|ngalert|tocsin|openapi\.json)(?:\/|$)/,
  /^\/api\/v1\/provisioning\/(?:alert-rules|folder)(?:\/|$)/,
  /^\/api\/(?:ruler|prometheus|prom|convert)\//,
  /^\/api\/(?:datasources|folders|search)(?:\/|$)/,
  /^\/mimir\/api\/v1\/rules(?:\/|$)/,
  /^\/prometheus\//,
];

export const kindOf = (path: string): BackendKind =>
  SCHEDULER_PATHS.some((pattern) => pattern.test(path)) ? 'scheduler' : 'alertmanager';

/** Tells whether the answer describes one replica, so that consecutive requests should reach the same one. */
export const isAboutReplica = (path: string): boolean =>
  /^\/api\/v[12]\/tocsin\/(?:events|cluster|status|configuration|deadletters|audit)(?:\/|$)/.test(path);

export const isReading = ({ method }: HttpRequest): boolean =>
  method === 'GET' || method === 'HEAD' || method === 'OPTIONS';

/** Grafana sends queries with POST, but any replica may answer them, also after another one has failed. */
export const isQuery = (path: string): boolean => path.startsWith('/prometheus/api/v1/');

/** Tells whether a scheduler has done nothing, because another one evaluates the group. */
export const isForOtherReplica = ({ path }: HttpRequest, { status }: HttpResponse): boolean =>
  status === 409 && /^\/api\/v1\/tocsin\/(?:evaluate|alert-chart|rules\/[^/]+\/chart)$/.test(path);
