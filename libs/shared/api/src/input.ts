/** Checks values against schemas, and words what is wrong. */
import {
  INPUT_LIMITS,
  requireInputLimits,
  unexpected,
  type AppError,
  type HttpRequest,
} from '@tocsin/kernel';
import * as v from 'valibot';
import type { Endpoint, Input, TypeOf } from './endpoint.ts';

interface Sent {
  readonly query: HttpRequest['query'];
  readonly inPath?: Readonly<Record<string, string>>;
  /** The parsed JSON. */
  readonly body?: unknown;
}

/**
 * Unknown parameters are ignored, and of a repeated one that is not a list the last counts. Throws AppError `invalid`
 * with the field, its value and what was expected.
 */
export function readInput<E extends Endpoint>(endpoint: E, { query, inPath = {}, body }: Sent): Input<E> {
  const { parameters = v.object({}), body: bodySchema } = endpoint as Endpoint;
  const given = Object.entries(parameters.entries).map(([name, schema]) => {
    const written = query.filter(([key]) => key === name).map(([, value]) => value);
    return [name, inPath[name] ?? parameterOf(schema, written)];
  });
  return {
    ...readFields(parameters, Object.fromEntries(given)),
    ...(bodySchema && { body: readFields(bodySchema, body) }),
  } as Input<E>;
}

/** Converts the texts of a query. What cannot be converted stays a text, so that the error shows it as it was sent. */
function parameterOf(schema: v.GenericSchema, written: readonly string[]): unknown {
  const { expected, isCommaList, type } = unwrapped(schema);
  const last = written.at(-1);
  if (last === undefined || (type === 'string' && expected === undefined)) return last;
  if (type === 'array')
    return isCommaList ? [...new Set(written.flatMap((text) => text.split(',')))].filter(Boolean) : written;
  if (last === '') return undefined;
  if (type === 'boolean')
    return isTrueWord(last) || (!/^(?:false|0|no|n|off|f|disabled)$/i.test(last) && last);
  return /^\d+$/.test(last) && v.is(schema, Number(last)) ? Number(last) : last;
}

/** Alertmanager reads these words in a query as true, and all others as false. */
export const isTrueWord = (text: string): boolean =>
  /^(?:true|1|yes|ok|y|on|selected|checked|t|enabled)$/i.test(text);

/**
 * Reads an object, in which `null` counts as absent. `INPUT_LIMITS` apply to each text and list whose schema has no
 * `maxLength`. Throws like `readInput`.
 */
export function readFields<S extends v.GenericSchema>(schema: S, value: unknown): TypeOf<S> {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw unexpected('body', 'an object', value);
  const fields = Object.fromEntries(Object.entries(value).filter(([, each]) => each !== null));
  const result = v.safeParse(schema, fields, { abortEarly: true });
  if (!result.success) throw errorOf(schema, result.issues[0]);
  requireInputLimits(fields, (path) => declaredLimit(schema, path));
  return result.output as TypeOf<S>;
}

/** What the schemas of valibot say about their parts. */
interface Shape {
  readonly type: string;
  readonly wrapped?: Shape;
  readonly entries?: Readonly<Record<string, Shape>>;
  readonly item?: Shape;
  readonly value?: Shape;
  readonly options?: readonly (Shape | string)[];
  readonly pipe?: readonly Shape[];
  readonly requirement?: unknown;
  /** `configurationPart` adds this. */
  readonly isConfiguration?: boolean;
  /** `parameters.ts` adds these two. */
  readonly isCommaList?: boolean;
  readonly expected?: string;
}

const unwrapped = (shape: Shape): Shape => (shape.wrapped ? unwrapped(shape.wrapped) : shape);

function declaredLimit(given: Shape, [name, ...rest]: readonly string[]): number | undefined {
  const shape = unwrapped(given);
  if (shape.isConfiguration === true) return INPUT_LIMITS.longCharacters;
  if (name === undefined) return maxLengthOf(shape);
  const part = shape.entries?.[name] ?? shape.item ?? shape.value;
  return part && declaredLimit(part, rest);
}

const maxLengthOf = ({ pipe = [], requirement, type }: Shape): number | undefined =>
  type === 'max_length' ? (requirement as number) : pipe.map(maxLengthOf).find((max) => max !== undefined);

/** Words an issue that valibot has found in a value of the schema `root`. */
export function errorOf(root: Shape, issue: v.BaseIssue<unknown>): AppError {
  const { input, kind, path = [], requirement, type } = issue;
  let shape = unwrapped(root);
  const names: string[] = [];
  const field = (): string => names.join('.') || 'body';
  for (const name of path.map(({ key }) => String(key))) {
    const { entries, item, value } = shape;
    if (entries !== undefined && !Object.hasOwn(entries, name))
      return unexpected(field(), `only the fields ${Object.keys(entries).join(', ')}`, name);
    names.push(name);
    shape = unwrapped(entries?.[name] ?? item ?? value ?? shape);
  }
  if (type === 'max_length' || type === 'min_length') {
    const limit = `${type === 'max_length' ? 'at most' : 'at least'} ${String(requirement)}`;
    const unit = typeof input === 'string' ? 'character' : 'item';
    return unexpected(field(), `${limit} ${unit}${requirement === 1 ? '' : 's'}`, (input as string).length);
  }
  if (type === 'integer') return unexpected(field(), 'a whole number', input);
  return unexpected(
    field(),
    kind === 'schema' || type === 'regex' ? wordsFor(shape) : (issue.expected ?? type),
    input,
  );
}

function wordsFor({ expected, item, options = [], type }: Shape): string {
  if (expected !== undefined) return expected;
  if (type === 'picklist') return `one of ${(options as readonly string[]).join(', ')}`;
  if (type === 'array') return item?.type === 'string' ? 'a list of strings' : 'a list';
  if (type === 'boolean') return 'true or false';
  if (type === 'string' || type === 'number') return `a ${type}`;
  return (
    options.map((each) => (typeof each === 'string' ? each : wordsFor(each))).join(' or ') || 'an object'
  );
}
