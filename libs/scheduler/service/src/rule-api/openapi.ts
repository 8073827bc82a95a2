/** Generates the OpenAPI document of the rule APIs from their routes. */
import { documentOf, getOwnership, getSchedulerEvents, getSchedulerStatus } from '@tocsin/api';
import { describeAccess } from '@tocsin/kernel';
import { errorStatuses } from './route.ts';
import type { ApiRoute } from './route.ts';

export function openApiDocument(routes: readonly ApiRoute[]): object {
  const own = documentOf([
    ...routes.flatMap(({ endpoint }) => endpoint ?? []),
    getSchedulerStatus,
    getOwnership,
    getSchedulerEvents,
  ]);
  const { components, paths } = own;
  for (const route of routes.filter(({ endpoint }) => endpoint === undefined))
    (paths[route.path] ??= {})[route.method.toLowerCase()] = {
      ...operationOf(route),
      ...describeAccess(route),
    };
  return {
    ...own,
    info: {
      title: 'Tocsin scheduler API',
      version: '1',
      description:
        "Rules: Grafana's provisioning and ruler APIs, the ruler API of Mimir, the import of Prometheus' rules, and below /api/v1/tocsin what only Tocsin has.",
    },
    servers: [{ url: '../..' }],
    components: {
      ...components,
      schemas: {
        ...components.schemas,
        Refusal: {
          type: 'object',
          description: 'The message names the field, what was found and what was expected.',
          properties: Object.fromEntries(
            ['status', 'errorType', 'error', 'message'].map((name) => [name, { type: 'string' }]),
          ),
          required: ['status', 'errorType', 'error', 'message'],
        },
      },
    },
  };
}

function operationOf({ body, headers = {}, id, path, query = {}, status, summary }: ApiRoute): object {
  const parameter = (place: 'path' | 'query' | 'header', name: string, description: string): object => ({
    name,
    in: place,
    description,
    ...(place === 'path' ? { required: true } : {}),
    schema: { type: 'string' },
  });
  const refusal = {
    description: 'The request was rejected; see the message.',
    content: { 'application/json': { schema: { $ref: '#/components/schemas/Refusal' } } },
  };
  return {
    operationId: id,
    summary,
    parameters: [
      ...[...path.matchAll(/\{(\w+)\}/g)].map(([, name = '']) => parameter('path', name, `The ${name}.`)),
      ...Object.entries(query).map(([name, text]) => parameter('query', name, text)),
      ...Object.entries(headers).map(([name, text]) => parameter('header', name, text)),
    ],
    ...(body === undefined
      ? {}
      : {
          requestBody: {
            description: body,
            required: true,
            content: { 'application/json': {}, 'application/yaml': {} },
          },
        }),
    responses: {
      [status]: { description: 'Done.' },
      ...Object.fromEntries([...new Set(errorStatuses)].map((each) => [each, refusal])),
    },
  };
}
