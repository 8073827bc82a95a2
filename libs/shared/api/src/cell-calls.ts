/** Checks what another cell sends. Unknown fields are allowed, because cells may run different releases. */
import { AppError, messageOf } from '@tocsin/kernel';
import * as v from 'valibot';
import { readFields } from './input.ts';
import { count, text, textMap, texts } from './schemas.ts';

type Schemas = ReadonlyMap<string, v.GenericSchema>;
let schemas: Schemas | undefined;

/** The keys are the methods that have an input. */
function createSchemas(): Schemas {
  const placed = { tenant: text, epoch: count };
  const matcher = v.object({ name: text, type: v.picklist(['=', '!=', '=~', '!~']), value: text });
  const grant = v.object({
    role: v.picklist(['sender', 'viewer', 'responder', 'editor', 'admin']),
    tenants: v.union([texts, v.picklist(['all'])]),
    matchers: v.array(matcher),
  });
  const request = v.object({
    method: text,
    path: text,
    rawUrl: v.optional(text),
    address: v.optional(text),
    query: v.array(v.pipe(texts, v.minLength(2))),
    headers: textMap,
    identity: v.optional(
      v.object({ name: text, method: text, groups: texts, grants: v.optional(v.array(grant)) }),
    ),
  });
  return new Map<string, v.GenericSchema>([
    ['request', v.object({ ...placed, value: request })],
    ['posted-alerts', v.object({ ...placed, value: request })],
    ['batch', v.object(placed)],
    ['read-body', text],
    ['close-body', text],
  ]);
}

/** Returns the parsed input of a method. Throws AppError `invalid` with the field, its value and what was expected. */
export function readCellInput(method: string, json: string): unknown {
  let input: unknown;
  try {
    input = JSON.parse(json);
  } catch (error) {
    throw AppError.invalid(`input: expected JSON: ${messageOf(error)}`);
  }
  const schema = (schemas ??= createSchemas()).get(method);
  if (schema !== undefined) readFields(v.object({ input: schema }), { input });
  return input;
}
