/** Describes endpoints in OpenAPI 3.1. */
import {
  describeAccess,
  ERROR_MEDIA_TYPE,
  errorSchema,
  OWN_API_ROOT,
  SECURITY_SCHEMES,
} from '@tocsin/kernel';
import { toJsonSchema } from '@valibot/to-json-schema';
import * as v from 'valibot';
import type { Endpoint } from './endpoint.ts';

export function jsonSchemaOf(schema: v.GenericSchema): ReturnType<typeof toJsonSchema> {
  const { $schema: _, ...rest } = toJsonSchema(schema, {
    target: 'draft-2020-12',
    // A custom schema describes itself in its metadata.
    overrideSchema: ({ valibotSchema }) => (valibotSchema.type === 'custom' ? {} : undefined),
  });
  return rest;
}

const json = (schema: v.GenericSchema): object => ({ 'application/json': { schema: jsonSchemaOf(schema) } });

/** Those parameters are in the query that `path` does not name. */
export function parametersOf(fields: v.ObjectEntries, path = '') {
  const { properties = {}, required = [] } = jsonSchemaOf(v.object(fields));
  return Object.entries(properties).map(([name, property]) => {
    const { description, ...schema } = property as { readonly description?: string };
    const place = path.includes(`{${name}}`) ? 'path' : 'query';
    return { name, in: place, description, required: required.includes(name), schema };
  });
}

/** Returns an operation. Its errors have only descriptions, because the document gives them all one schema. */
export function operationOf(endpoint: Endpoint): { readonly responses: Readonly<Record<string, object>> } {
  const { body, description, id, output, path, produces, summary } = endpoint;
  const parameters = parametersOf(endpoint.parameters?.entries ?? {}, path);
  const canBeWrong = body !== undefined || parameters.some((each) => each.in === 'query');
  const errors = {
    ...(canBeWrong && { 400: 'The request is invalid.' }),
    ...(endpoint.method !== 'POST' &&
      body === undefined && { 406: 'Accept allows none of the types offered.' }),
    ...(body !== undefined && { 415: 'The body is of another media type.' }),
    ...endpoint.errors,
  };
  const operation = {
    operationId: id,
    tags: ['tocsin'],
    summary,
    description,
    parameters,
    requestBody: body && { required: true, content: json(body) },
    responses: {
      200: {
        description: 'Done.',
        content: produces ? { [produces]: { schema: { type: 'string' } } } : output && json(output),
      },
      ...Object.fromEntries(Object.entries(errors).map(([status, text]) => [status, { description: text }])),
    },
  };
  return operation;
}

/** Returns a document without `info`, for the scheduler and the gateway. */
export function documentOf(endpoints: readonly Endpoint[]) {
  const paths: Record<string, Record<string, object>> = {};
  const content = { [ERROR_MEDIA_TYPE]: { schema: { $ref: '#/components/schemas/Error' } } };
  for (const endpoint of endpoints) {
    const operation = operationOf(endpoint);
    (paths[fullPathOf(endpoint)] ??= {})[endpoint.method.toLowerCase()] = {
      ...operation,
      ...describeAccess(endpoint),
      responses: { 200: operation.responses[200], default: { description: 'An error.', content } },
    };
  }
  const components = { securitySchemes: SECURITY_SCHEMES, schemas: { Error: errorSchema() } };
  return { openapi: '3.1.0', paths, components };
}

export const fullPathOf = ({ path }: Pick<Endpoint, 'path'>): string =>
  path.startsWith('/') ? path : OWN_API_ROOT + path;
