/**
 * Reads settings that arrive as JSON, such as those of an integration, field by field. Errors name the field, the
 * value found and the value expected. Unknown fields are an error, so that no setting is ignored silently.
 */
import { AppError, parseJson } from '@tocsin/kernel';
import { isRecord, type JsonValue } from './document.ts';

export class JsonSettings {
  readonly path: string;
  readonly #fields: ReadonlyMap<string, JsonValue>;
  readonly #read = new Set<string>();

  private constructor(value: JsonValue, path: string) {
    if (!isRecord(value)) {
      throw AppError.invalid(
        `${path === '' ? 'settings' : path}: expected an object, found ${describe(value)}`,
      );
    }
    this.path = path;
    this.#fields = new Map(Object.entries(value));
  }

  /** Throws AppError `invalid`. */
  static parse(json: string): JsonSettings {
    const value = parseJson(json) as JsonValue | undefined;
    if (value === undefined) throw AppError.invalid('settings: expected a JSON object, found invalid JSON');
    return new JsonSettings(value, '');
  }

  /** Throws AppError `invalid` if the value is not an object. `path` is used in messages. */
  static of(value: JsonValue, path: string): JsonSettings {
    return new JsonSettings(value, path);
  }

  at(key: string): string {
    return this.path === '' ? key : `${this.path}.${key}`;
  }

  get keys(): readonly string[] {
    return [...this.#fields.keys()];
  }

  /** Returns undefined if the field is missing or null. */
  raw(key: string): JsonValue | undefined {
    this.#read.add(key);
    return this.#fields.get(key) ?? undefined;
  }

  /** Returns undefined if the field is missing, null or empty. */
  string(key: string): string | undefined {
    const value = this.raw(key);
    if (value === undefined || value === '') return undefined;
    return typeof value === 'string' ? value : this.#fail(key, 'a string', value);
  }

  boolean(key: string, ifAbsent: boolean): boolean {
    const value = this.raw(key);
    if (value === undefined) return ifAbsent;
    return typeof value === 'boolean' ? value : this.#fail(key, 'true or false', value);
  }

  strings(key: string): readonly string[] {
    const value = this.raw(key);
    if (value === undefined) return [];
    return Array.isArray(value) && value.every((each) => typeof each === 'string')
      ? value
      : this.#fail(key, 'a list of strings', value);
  }

  object(key: string): JsonSettings | undefined {
    const value = this.raw(key);
    return value === undefined ? undefined : new JsonSettings(value, this.at(key));
  }

  objects(key: string): readonly JsonSettings[] {
    const value = this.raw(key);
    if (value === undefined) return [];
    if (!Array.isArray(value)) return this.#fail(key, 'a list of objects', value);
    return (value as readonly JsonValue[]).map(
      (each, index) => new JsonSettings(each, `${this.at(key)}[${index}]`),
    );
  }

  /** Rejects unknown fields. Call this after reading all others. */
  refuseUnread(): void {
    const unknown = this.keys.filter((key) => !this.#read.has(key));
    if (unknown.length === 0) return;
    const names = unknown.map((key) => this.at(key)).join(', ');
    throw AppError.invalid(`unknown settings: ${names}; expected ${[...this.#read].join(', ')}`);
  }

  #fail(key: string, expected: string, found: JsonValue): never {
    throw AppError.invalid(`${this.at(key)}: expected ${expected}, found ${describe(found)}`);
  }
}

// Never shows the value of a string, because it may be secret.
function describe(value: JsonValue): string {
  if (Array.isArray(value)) return 'a list';
  if (value === null) return 'null';
  return typeof value === 'number' || typeof value === 'boolean' ? String(value) : `a ${typeof value}`;
}
