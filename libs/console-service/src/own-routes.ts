/** The routes that the console service answers itself, and their OpenAPI document. */
import {
  describeAccess,
  SECURITY_SCHEMES,
  type HttpHandler,
  type HttpRequest,
  type Route,
} from '@tocsin/kernel';
import { json } from './answers.ts';
import { backendList, type Cluster } from './backends/cluster.ts';
import { BACKEND_PATHS, readBackend } from './backends/read-backend.ts';
import type { ConsoleParts } from './parts.ts';
import type { ClusterProxy } from './proxy/cluster-proxy.ts';
import { ruleRoutes } from './rules/routes.ts';

interface RouteContext {
  readonly parameters: Readonly<Record<string, string>>;
  readonly proxy: ClusterProxy;
  readonly clusters: readonly Cluster[];
  readonly parts: ConsoleParts;
}

export interface OwnRoute extends Route {
  readonly method: 'GET';
  readonly summary: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly answer: (request: HttpRequest, context: RouteContext) => ReturnType<HttpHandler>;
}

export const ownRoutes: readonly OwnRoute[] = [
  ...ruleRoutes,
  {
    method: 'GET',
    path: '/api/v2/tocsin/backends',
    right: 'view',
    scope: 'unrelated',
    summary: 'The alertmanagers and schedulers of this cluster, with their health and version',
    answer: (_, { clusters, parts, proxy }) => json(backendList(proxy.cluster, clusters, parts.version)),
  },
  {
    method: 'GET',
    path: '/api/v2/tocsin/backends/read',
    right: 'view',
    scope: 'checked',
    summary: 'The answer of one backend; further query parameters are passed on',
    query: { address: 'The address of the backend.', path: `One of ${BACKEND_PATHS.join(', ')}.` },
    answer: (request, { proxy }) => readBackend(request, proxy.cluster),
  },
  {
    method: 'GET',
    path: '/api/v2/tocsin/console/openapi.json',
    right: 'any',
    summary: 'This document',
    answer: (_, { parts }) =>
      json({
        openapi: '3.1.0',
        info: { title: 'Tocsin console service', version: parts.version },
        components: { securitySchemes: SECURITY_SCHEMES },
        paths: Object.fromEntries(
          ownRoutes.map((route) => [
            route.path,
            { get: { ...operationOf(route), ...describeAccess(route) } },
          ]),
        ),
      }),
  },
];

function operationOf({ path, query = {}, summary }: OwnRoute): object {
  const schema = { type: 'string' };
  return {
    summary,
    parameters: [
      ...[...path.matchAll(/\{(\w+)\}/g)].map(([, name]) => ({ name, in: 'path', required: true, schema })),
      ...Object.entries(query).map(([name, description]) => ({ name, in: 'query', description, schema })),
    ],
    responses: { default: { description: summary } },
  };
}
