/** Writes values as JSON like Go's encoding/json, with sorted keys and escaped HTML characters. */
import { AppError } from '@tocsin/kernel';
import { encodeBase64, isWellFormed } from '@tocsin/wire';
import { formatFloat } from './go-float.ts';
import { MAX_VALUE_DEPTH, type Budget } from './limits.ts';
import {
  BYTES,
  GoInt,
  GoList,
  GoMap,
  GoObject,
  GoStruct,
  intOf,
  textOf,
  typeName,
  type Value,
} from './values.ts';

/** Throws `AppError`: `invalid` for values that JSON cannot represent (NaN, functions), or `limit`. */
export function toJson(value: Value, budget: Budget): string {
  const writer = new Writer(budget);
  writer.value(value, 0);
  return writer.finish();
}

const STEPS_PER_VALUE = 4;

export const unicodeEscape = (character: string): string =>
  `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;

/** Escapes the characters of a JSON text that have a meaning in HTML. */
export const escapeJson = (json: string): string => json.replaceAll(/[<>&\u2028\u2029]/g, unicodeEscape);

/** Returns the text as a JSON string. */
export function quoteJson(text: string): string {
  // Encoding as UTF-8 replaces a lone surrogate with U+FFFD. JSON.stringify would escape it instead.
  const whole = isWellFormed(text) ? text : text.replaceAll(/\p{Surrogate}/gu, '\ufffd');
  return escapeJson(JSON.stringify(whole));
}

/** Adds line breaks and indentation to a JSON text, like Go's `json.Indent`. */
export function indentJson(json: string, indent: string, budget: Budget): string {
  let depth = 0;
  return json.replaceAll(/"(?:[^"\\]|\\.)*"|\{\}|\[\]|[{}[\],:]/g, (token) => {
    budget.spendText((depth + 1) * indent.length);
    switch (token) {
      case '{':
      case '[':
        return `${token}\n${indent.repeat(++depth)}`;
      case '}':
      case ']':
        return `\n${indent.repeat(--depth)}${token}`;
      case ',':
        return `,\n${indent.repeat(depth)}`;
      case ':':
        return ': ';
      default:
        return token;
    }
  });
}

class Writer {
  readonly #budget: Budget;
  readonly #parts: string[] = [];
  #length = 0;

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  finish(): string {
    return this.#parts.join('');
  }

  value(value: Value, depth: number): void {
    if (depth > MAX_VALUE_DEPTH)
      throw new AppError('limit', `value is nested deeper than ${MAX_VALUE_DEPTH} levels`);
    this.#budget.spend(STEPS_PER_VALUE + (value instanceof GoObject && value.type.json ? value.steps : 0));
    const text = textOf(value);
    if (text !== undefined) this.#write(quoteJson(text));
    else if (value === undefined || value === null) this.#write('null');
    else if (typeof value === 'boolean') this.#write(String(value));
    else if (typeof value === 'number') this.#write(numberText(value));
    else if (value instanceof GoObject && value.type.json !== undefined) this.#write(value.type.json(value));
    else if (typeof value === 'bigint' || value instanceof GoInt) this.#write(String(intOf(value)));
    else if (value instanceof GoList) this.#list(value, depth);
    else if (value instanceof GoMap) this.#map(value, depth);
    else if (value instanceof GoStruct) this.#struct(value, depth);
    else throw AppError.invalid(`json: unsupported type: ${typeName(value)}`);
  }

  #list(list: GoList, depth: number): void {
    if (list.type === BYTES) {
      this.#write(
        quoteJson(
          encodeBase64(
            Uint8Array.from(list.items, (item) => Number(intOf(item) ?? 0n)),
            'standard',
          ),
        ),
      );
      return;
    }
    this.#write('[');
    for (const [index, item] of list.items.entries()) {
      if (index > 0) this.#write(',');
      this.value(item, depth + 1);
    }
    this.#write(']');
  }

  #map(map: GoMap, depth: number): void {
    this.#write('{');
    for (const [index, key] of map.keys.entries()) {
      this.#write(`${index > 0 ? ',' : ''}${quoteJson(key)}:`);
      this.value(map.entries.get(key), depth + 1);
    }
    this.#write('}');
  }

  #struct(struct: GoStruct, depth: number): void {
    this.#write('{');
    let isFirst = true;
    for (const [name, field] of struct.fields) {
      if (struct.type.omitEmpty?.has(name) === true && isEmpty(field)) continue;
      this.#write(`${isFirst ? '' : ','}${quoteJson(struct.type.jsonName?.(name) ?? name)}:`);
      isFirst = false;
      this.value(field, depth + 1);
    }
    this.#write('}');
  }

  #write(text: string): void {
    this.#length += text.length;
    if (this.#length > this.#budget.limits.maxOutput) this.#budget.spendText(this.#length);
    this.#budget.spend(text.length >> 3);
    this.#parts.push(text);
  }
}

function isEmpty(value: Value): boolean {
  if (value instanceof GoList) return value.items.length === 0;
  if (value instanceof GoMap) return value.entries.size === 0;
  return (
    value === undefined || value === null || value === '' || value === 0 || value === 0n || value === false
  );
}

// JavaScript and Go use the exponential form for the same numbers, but differ for minus zero.
function numberText(value: number): string {
  if (!Number.isFinite(value)) throw AppError.invalid(`json: unsupported value: ${formatFloat(value, 'g')}`);
  return Object.is(value, -0) ? '-0' : String(value);
}
