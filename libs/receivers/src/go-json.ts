/**
 * Writes JSON exactly like Go's encoding/json, because receivers may compare bytes (tests/conformance/spec/integrations.md
 * 1.3).
 */
import { AppError } from '@tocsin/kernel';
import { LabelSet } from '@tocsin/model';
import { quoteJson } from '@tocsin/templates';
import { compareUtf8 } from '@tocsin/wire';

/** JSON text that is inserted unchanged. */
export class JsonText {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/**
 * Members of an object are written in their original order, like those of a Go struct, and undefined ones are
 * left out. Maps are sorted by key.
 */
export type GoJson =
  | string
  | number
  | bigint
  | boolean
  | null
  | undefined
  | JsonText
  | LabelSet
  | readonly GoJson[]
  | ReadonlyMap<string, GoJson>
  | { readonly [name: string]: GoJson };

/** Like `omitempty` in Go. */
export const omitEmpty = (text: string): string | undefined => (text === '' ? undefined : text);
export const omitEmptyList = (list: readonly GoJson[]): GoJson => (list.length === 0 ? undefined : list);

/**
 * Returns compact JSON without a final newline. Throws AppError `invalid` for values that JSON cannot
 * represent.
 */
export function goJson(value: GoJson): string {
  if (typeof value === 'string') return goJsonString(value);
  if (typeof value === 'number') return goJsonNumber(value);
  if (value === null || typeof value !== 'object') return String(value ?? null);
  if (value instanceof JsonText) return value.text;
  if (value instanceof LabelSet) return goJsonLabels(value);
  if (Array.isArray(value)) return `[${(value as readonly GoJson[]).map(goJson).join(',')}]`;
  const members =
    value instanceof Map
      ? [...(value as ReadonlyMap<string, GoJson>)].sort(([a], [b]) => compareUtf8(a, b))
      : Object.entries(value as { readonly [name: string]: GoJson });
  const texts = members.flatMap(([name, each]) =>
    each === undefined ? [] : [`${goJsonString(name)}:${goJson(each)}`],
  );
  return `{${texts.join(',')}}`;
}

function goJsonNumber(value: number): string {
  if (Number.isFinite(value)) return Object.is(value, -0) ? '-0' : String(value);
  const name = Number.isNaN(value) ? 'NaN' : value > 0 ? '+Inf' : '-Inf';
  throw AppError.invalid(`json: unsupported value: ${name}`);
}

/** Matches texts that need no escaping, which are most. */
const PLAIN = /^[ !#-%'-;=?-[\]-\u2027\u202a-\ud7ff\ue000-\uffff]*$/;

export const goJsonString = (text: string): string => (PLAIN.test(text) ? `"${text}"` : quoteJson(text));

/**
 * Characters that Go writes differently from the cached JSON of a label set: HTML special characters and lone
 * surrogates.
 */
const NOT_GO = /[<>&\u2028\u2029]|\\ud/;

/** Names are written in byte order, which label sets already have. */
export function goJsonLabels(labels: LabelSet): string {
  if (!NOT_GO.test(labels.json)) return labels.json;
  const members = labels.pairs.map(([name, value]) => `${goJsonString(name)}:${goJsonString(value)}`);
  return `{${members.join(',')}}`;
}
