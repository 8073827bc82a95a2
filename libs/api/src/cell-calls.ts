/** Checks what another cell sends. Unknown fields are allowed, because cells may run different releases. */
import { AppError, messageOf } from '@tocsin/kernel';
import * as v from 'valibot';
import { readFields } from './input.ts';
import { count, flag, number, text, textMap, texts } from './schemas.ts';

type Schemas = ReadonlyMap<string, v.GenericSchema>;
let schemas: Schemas | undefined;

/** The keys are the methods that have an input, and the calls of the method `bridge`. */
function createSchemas(): Schemas {
  const move = v.object({ from: text, to: text, step: text });
  const placed = {
    tenant: text,
    placement: v.object({ cell: text, version: count, move: v.optional(move) }),
  };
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
    waitedMs: v.optional(count),
    query: v.array(v.pipe(texts, v.minLength(2))),
    headers: textMap,
    identity: v.optional(
      v.object({ name: text, method: text, groups: texts, grants: v.optional(v.array(grant)) }),
    ),
  });
  const receiver = v.object({ groupName: text, integration: text, index: count });
  const message = v.object({ groupKey: text, receiver, at: number, expiresAt: number });
  const handed = v.object({ copy: text, messages: v.array(message), encodedAt: v.optional(number) });
  const part = v.picklist(['entries', 'alerts']);
  const bridge = (input: v.ObjectEntries): v.GenericSchema => v.object({ input: v.object(input) });
  const calls = {
    compare: bridge({ part, sums: v.array(number), from: count }),
    fetch: bridge({ part, keys: texts }),
    timers: bridge({ from: count }),
    ends: bridge({ fingerprints: texts }),
    lease: bridge({ key: text, isClaim: flag }),
    report: bridge({ isReadingTable: flag, isForced: v.optional(flag) }),
  };
  return new Map<string, v.GenericSchema>([
    ['request', v.object({ ...placed, value: request })],
    ['posted-alerts', v.object({ ...placed, value: request })],
    ['batch', v.object(placed)],
    ['hand-back', v.object({ ...placed, value: v.array(handed) })],
    ['stand-in row', handed],
    ['placements', count],
    ['read-body', text],
    ['close-body', text],
    [
      'bridge',
      v.object({ ...placed, cell: text, time: v.optional(number), call: v.picklist(Object.keys(calls)) }),
    ],
    ...Object.entries(calls).map(([call, schema]) => [`bridge ${call}`, schema] as const),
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
  const check = (name: string): void => {
    const schema = (schemas ??= createSchemas()).get(name);
    if (schema !== undefined) readFields(v.object({ input: schema }), { input });
  };
  check(method);
  if (method === 'bridge') check(`bridge ${(input as { readonly call: string }).call}`);
  return input;
}
