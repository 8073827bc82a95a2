import { isRecord } from '@tocsin/settings';

/**
 * Checks a value against the part of JSON Schema that the OpenAPI document uses. An unknown keyword is
 * reported as an error.
 */
type Json = Readonly<Record<string, unknown>>;

const KNOWN: ReadonlySet<string> = new Set([
  '$ref',
  'anyOf',
  'type',
  'description',
  'properties',
  'required',
  'additionalProperties',
  'propertyNames',
  'items',
  'minItems',
  'maxItems',
  'format',
  'enum',
  'const',
  'pattern',
  'default',
  'minimum',
  'maximum',
]);
const FORMATS: ReadonlyMap<string, RegExp> = new Map([
  ['date-time', /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/],
  ['uri', /^([A-Za-z][A-Za-z0-9+.-]*:|\/)\S*$/],
  ['uuid', /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/],
]);

/** Returns all errors with their paths. `components` are the schemas that `$ref` refers to. */
export function schemaErrors(schema: Json, value: unknown, components: Json, at = '$'): readonly string[] {
  const unknown = Object.keys(schema).filter((key) => !KNOWN.has(key));
  if (unknown.length > 0) return [`${at}: the schema uses ${unknown.join(', ')}`];
  if (typeof schema['$ref'] === 'string') {
    const target = components[schema['$ref'].replace('#/components/schemas/', '')];
    return isRecord(target)
      ? schemaErrors(target, value, components, at)
      : [`${at}: ${schema['$ref']} leads nowhere`];
  }
  if (Array.isArray(schema['anyOf'])) {
    const each = schema['anyOf'].map((one) => schemaErrors(one as Json, value, components, at));
    return each.some((errors) => errors.length === 0) ? [] : each.flat();
  }
  if ('const' in schema) return value === schema['const'] ? [] : [`${at}: expected another value`];
  switch (schema['type']) {
    case undefined:
      return [];
    case 'object':
      return isRecord(value) ? objectErrors(schema, value, components, at) : [`${at}: expected an object`];
    case 'array':
      return Array.isArray(value) ? arrayErrors(schema, value, components, at) : [`${at}: expected a list`];
    case 'string':
      return typeof value === 'string' ? stringErrors(schema, value, at) : [`${at}: expected a string`];
    case 'integer':
      return Number.isInteger(value)
        ? numberErrors(schema, value as number, at)
        : [`${at}: expected a whole number`];
    case 'number':
      return typeof value === 'number' ? numberErrors(schema, value, at) : [`${at}: expected a number`];
    case 'null':
      return value === null ? [] : [`${at}: expected null`];
    case 'boolean':
      return typeof value === 'boolean' ? [] : [`${at}: expected true or false`];
    default:
      return [`${at}: the schema has an unknown type`];
  }
}

function objectErrors(schema: Json, value: Json, components: Json, at: string): readonly string[] {
  const properties = isRecord(schema['properties']) ? schema['properties'] : {};
  const required = Array.isArray(schema['required']) ? (schema['required'] as string[]) : [];
  const rest = schema['additionalProperties'];
  return [
    ...required.filter((name) => !Object.hasOwn(value, name)).map((name) => `${at}.${name}: missing`),
    ...Object.entries(value).flatMap(([name, each]) => {
      const own = Object.hasOwn(properties, name) ? properties[name] : rest;
      return isRecord(own) ? schemaErrors(own, each, components, `${at}.${name}`) : [];
    }),
  ];
}

function arrayErrors(
  schema: Json,
  value: readonly unknown[],
  components: Json,
  at: string,
): readonly string[] {
  const { items, minItems = 0, maxItems = Infinity } = schema;
  return [
    ...(value.length < Number(minItems) ? [`${at}: fewer than ${String(minItems)} items`] : []),
    ...(value.length > Number(maxItems) ? [`${at}: more than ${String(maxItems)} items`] : []),
    ...(isRecord(items)
      ? value.flatMap((each, index) => schemaErrors(items, each, components, `${at}[${index}]`))
      : [`${at}: the schema has no items`]),
  ];
}

function stringErrors({ enum: words, pattern, format }: Json, value: string, at: string): readonly string[] {
  const rule = typeof format === 'string' ? FORMATS.get(format) : undefined;
  const isGood =
    (!Array.isArray(words) || words.includes(value)) &&
    (typeof pattern !== 'string' || new RegExp(pattern).test(value)) &&
    (rule === undefined || rule.test(value));
  return isGood ? [] : [`${at}: ${JSON.stringify(value)} does not fit`];
}

function numberErrors({ minimum, maximum }: Json, value: number, at: string): readonly string[] {
  const isGood =
    (typeof minimum !== 'number' || value >= minimum) && (typeof maximum !== 'number' || value <= maximum);
  return isGood ? [] : [`${at}: ${value} is out of bounds`];
}
