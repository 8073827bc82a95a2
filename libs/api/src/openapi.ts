/** Describes endpoints in OpenAPI 3.1. */
import { toJsonSchema } from '@valibot/to-json-schema';
import * as v from 'valibot';
import type { Endpoint } from './endpoint.ts';

export function jsonSchemaOf(schema: v.GenericSchema): ReturnType<typeof toJsonSchema> {
  const { $schema: _, ...rest } = toJsonSchema(schema, { target: 'draft-2020-12' });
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
    ...(body === undefined
      ? { 406: 'Accept allows none of the types offered.' }
      : { 415: 'The body is of another media type.' }),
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
