/** The schemas and responses that all descriptions of operations are made of. */
import type { Content, ResponseDoc, Schema } from './types.ts';

export const ref = (name: string): Schema => ({ $ref: `#/components/schemas/${name}` });
export const listOf = (items: Schema): Schema => ({ type: 'array', items });

export const text: Schema = { type: 'string' };
export const time: Schema = { type: 'string', format: 'date-time' };
export const flag: Schema = { type: 'boolean' };
export const count: Schema = { type: 'integer', minimum: 0 };
export const texts: Schema = { type: 'object', additionalProperties: text };

/** All properties are required unless they are listed as optional. */
export function object(
  properties: Readonly<Record<string, Schema>>,
  optional: readonly string[] = [],
  description?: string,
): Schema {
  return {
    type: 'object',
    ...(description === undefined ? {} : { description }),
    properties,
    required: Object.keys(properties).filter((name) => !optional.includes(name)),
  };
}

export const json = (schema: Schema): Content => ({ 'application/json': { schema } });
export const good = (description: string, schema: Schema): ResponseDoc => ({
  description,
  content: json(schema),
});
export const nothing = (description: string): ResponseDoc => ({ description });

export const refused: ResponseDoc = good('Refused; the text says which field and why.', ref('Refusal'));
export const malformed: ResponseDoc = good('The body does not fit the schema.', ref('Malformed'));
/** The error is an object if the body cannot be parsed, and a string if it was refused. */
export const badBody: ResponseDoc = {
  description: 'The body cannot be parsed, or was refused.',
  content: json({ $ref: '#/components/schemas/RefusalOrMalformed' }),
};
export const badType: ResponseDoc = good('The body is of another media type.', ref('Malformed'));
export const notAcceptable: ResponseDoc = good('Accept allows none of the types offered.', ref('Malformed'));
