/** The schemas and responses that all descriptions of operations are made of. */

export const ref = (name: string): object => ({ $ref: `#/components/schemas/${name}` });
export const listOf = (items: object): object => ({ type: 'array', items });

export const text: object = { type: 'string' };
export const time: object = { type: 'string', format: 'date-time' };
export const flag: object = { type: 'boolean' };
export const count: object = { type: 'integer', minimum: 0 };
export const texts: object = { type: 'object', additionalProperties: text };

/** All properties are required unless they are listed as optional. */
export function object(
  properties: Readonly<Record<string, object>>,
  optional: readonly string[] = [],
  description?: string,
): object {
  return {
    type: 'object',
    ...(description === undefined ? {} : { description }),
    properties,
    required: Object.keys(properties).filter((name) => !optional.includes(name)),
  };
}

export const json = (schema: object): object => ({ 'application/json': { schema } });
export const good = (description: string, schema: object): object => ({
  description,
  content: json(schema),
});
export const nothing = (description: string): object => ({ description });

export const refused: object = good('Refused; the text says which field and why.', ref('Refusal'));
export const malformed: object = good('The body does not fit the schema.', ref('Malformed'));
/** The error is an object if the body cannot be parsed, and a string if it was refused. */
export const badBody: object = {
  description: 'The body cannot be parsed, or was refused.',
  content: json({ $ref: '#/components/schemas/RefusalOrMalformed' }),
};
export const badType: object = good('The body is of another media type.', ref('Malformed'));
export const notAcceptable: object = good('Accept allows none of the types offered.', ref('Malformed'));
