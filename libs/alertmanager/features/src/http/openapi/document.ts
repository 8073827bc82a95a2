/** `/api/v2/openapi.json`. Upstream does not serve a description of its API. */
import { jsonSchemaOf, operationOf, shownAlert, shownSilence, validationRequest } from '@tocsin/api';
import {
  assert,
  describeAccess,
  ERROR_MEDIA_TYPE,
  errorSchema,
  isOwnApi,
  SECURITY_SCHEMES,
} from '@tocsin/kernel';
import type { V2Route } from '../route.ts';
import { ref } from './building-blocks.ts';
import { operations, type Operation } from './operations.ts';
import { schemas } from './schemas.ts';

type Described = Pick<Operation, 'responses'>;

/** The errors of our own endpoints have one form, whichever the description of an operation names. */
function withOwnErrors(operation: Described): Described {
  const content = { [ERROR_MEDIA_TYPE]: { schema: ref('Error') } };
  const responses = Object.entries(operation.responses).map(
    ([status, response]) => [status, Number(status) < 400 ? response : { ...response, content }] as const,
  );
  return { ...operation, responses: Object.fromEntries(responses) };
}

export function openApiDocument(version: string, routes: readonly V2Route[]): object {
  const paths: Record<string, Record<string, object>> = {};
  for (const route of routes) {
    const path = route.path.slice('/api/v2/'.length);
    const operation = route.endpoint ? operationOf(route.endpoint) : operations[path]?.[route.method];
    assert(operation !== undefined, `${route.method} ${route.path} has no description`);
    (paths[`/${path}`] ??= {})[route.method.toLowerCase()] = {
      ...(isOwnApi(route.path) ? withOwnErrors(operation) : operation),
      ...describeAccess(route),
    };
  }
  return {
    openapi: '3.1.0',
    info: {
      title: 'Tocsin alertmanager API',
      version: version === '' ? 'unknown' : version,
      description:
        'API v2 of Prometheus Alertmanager, and below /tocsin what only Tocsin has. Unknown query parameters are ignored; of a repeated one that stands for one value the last counts. The words true, 1, yes, on, t, y, ok, selected, checked and enabled are true in any case, and other words are false. Below /tocsin, only false, 0, no, off, f, n and disabled are false, and other words are refused. Where the server has several tenants, the header X-Scope-OrgID (or X-Grafana-Org-Id) says whose alerts, silences and configuration are meant; without it they are those of the default tenant. With a security file, `security` lists the roles that may call an operation; others get 401 or 403.',
      license: { name: 'Apache-2.0', identifier: 'Apache-2.0' },
    },
    // Relative to where this document is served, so that a route prefix needs no mention.
    servers: [{ url: '../v2' }],
    paths,
    components: {
      securitySchemes: SECURITY_SCHEMES,
      schemas: {
        ...schemas,
        Error: errorSchema(),
        ValidationRequest: jsonSchemaOf(validationRequest),
        Alert: jsonSchemaOf(shownAlert),
        Silence: jsonSchemaOf(shownSilence),
        RefusalOrMalformed: {
          anyOf: [{ $ref: '#/components/schemas/Refusal' }, { $ref: '#/components/schemas/Malformed' }],
        },
      },
    },
  };
}
