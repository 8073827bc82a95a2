/**
 * Tables that declare the settings of data sources. The parser, its error messages and the reference page are
 * all derived from them.
 */
import { expandVariables, jsonOf, parseDuration, type JsonValue } from '@tocsin/settings';
import type { Field, VariableLookup } from '@tocsin/settings';

interface ValueOf {
  readonly string: string;
  /** http or https, without a slash at the end; '' if missing. */
  readonly url: string;
  /** In milliseconds. */
  readonly duration: number;
  /** A whole number, at least 1. */
  readonly count: number;
  readonly boolean: boolean;
  /** Names are in lower case. */
  readonly headers: readonly (readonly [name: string, value: string])[];
  /** Settings that the HTTP client validates; null if missing. */
  readonly section: Readonly<Record<string, JsonValue>> | null;
}
type SettingKind = keyof ValueOf;

type SourceSetting = {
  readonly [K in SettingKind]: {
    readonly kind: K;
    /** Name in the file. A dot separates levels: `tls.ca`. */
    readonly name: string;
    readonly default: ValueOf[K];
    readonly isRequired?: true;
    /** Format of a string. `pattern` is a regular expression. */
    readonly form?: { readonly pattern: string; readonly expected: string };
    readonly doc: string;
  };
}[SettingKind];

export type SourceSettings = Readonly<Record<string, SourceSetting>>;
export type SettingValues<T extends SourceSettings> = {
  readonly [K in keyof T]: ValueOf[T[K]['kind']];
};

/** Reads the settings of one data source, and reports errors with their position in the file. */
export function readSettings<T extends SourceSettings>(
  field: Field,
  table: T,
  variables: VariableLookup,
): SettingValues<T> {
  const names = Object.values(table).map(({ name }) => name);
  const given = new Map<string, Field>();
  gather(field, '', names, given);
  const read = (setting: SourceSetting): unknown => {
    const found = given.get(setting.name);
    if (found !== undefined) return valueOf(found, setting, variables) ?? setting.default;
    if (setting.isRequired === true) field.fail(`${setting.name} is missing: ${setting.doc}`);
    return setting.default;
  };
  return Object.fromEntries(
    Object.entries(table).map(([key, setting]) => [key, read(setting)]),
  ) as SettingValues<T>;
}

/** Collects fields by their dotted names. null counts as missing. */
function gather(field: Field, prefix: string, names: readonly string[], found: Map<string, Field>): void {
  for (const [key, value, at] of field.entries() ?? []) {
    const name = prefix + key;
    if (names.includes(name)) {
      if (!value.isNull) found.set(name, value);
    } else if (names.some((each) => each.startsWith(`${name}.`))) gather(value, `${name}.`, names, found);
    else {
      const known = names.flatMap((each) =>
        each.startsWith(prefix) ? (each.slice(prefix.length).split('.')[0] ?? '') : [],
      );
      const expected = [...new Set(known)].join(', ');
      field.errors.add(at, field.path, `unknown field ${JSON.stringify(key)}; expected one of ${expected}`);
    }
  }
}

function valueOf(field: Field, { form, kind }: SourceSetting, variables: VariableLookup): unknown {
  if (kind === 'boolean') return field.boolean();
  if (kind === 'headers') return headersOf(field, variables);
  if (kind === 'section') return sectionOf(field, variables);
  const text = textOf(field, variables);
  if (text === undefined) return undefined;
  if (kind === 'string')
    return form === undefined || new RegExp(form.pattern).test(text)
      ? text
      : field.fail(`expected ${form.expected}`);
  if (kind === 'duration') return field.parsed(() => parseDuration(text));
  if (kind === 'url')
    return HTTP_URL.test(text) ? text.replace(/\/+$/, '') : field.fail('expected an http or https URL');
  return COUNT.test(text)
    ? Number(text)
    : field.fail(`expected a whole number from 1, found ${field.describe()}`);
}

const HTTP_URL = /^https?:\/\/[^\s/?#]+[^\s?#]*(\?[^\s#]*)?$/;
const COUNT = /^[1-9]\d{0,14}$/;
const HEADER_NAME = /^[!#$%&'*+.^_`|~0-9a-z-]+$/;
const HEADER_VALUE = /^[\t\x20-\x7e\x80-\xff]*$/;

const textOf = (field: Field, variables: VariableLookup): string | undefined =>
  field.parsed((text) => expandVariables(text, variables));

const sectionOf = (field: Field, variables: VariableLookup): JsonValue =>
  Object.fromEntries(field.entries()?.map(([key, value]) => [key, jsonIn(value, variables)]) ?? []);

/** Numbers stay texts, because an ID may look like a number. */
function jsonIn(field: Field, variables: VariableLookup): JsonValue {
  const { node } = field;
  if (node.kind === 'map') return sectionOf(field, variables);
  if (node.kind === 'list') return field.items()?.map((item) => jsonIn(item, variables)) ?? [];
  const value = jsonOf(node);
  return value === null || typeof value === 'boolean' ? value : (textOf(field, variables) ?? null);
}

function headersOf(field: Field, variables: VariableLookup): ValueOf['headers'] | undefined {
  return field.entries()?.map(([key, value]) => {
    const name = key.toLowerCase();
    const text = textOf(value, variables) ?? '';
    if (!HEADER_NAME.test(name) || !HEADER_VALUE.test(text))
      value.fail(`${JSON.stringify(name)} is not a valid HTTP header`);
    return [name, text] as const;
  });
}
