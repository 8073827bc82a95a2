/**
 * Go values in templates. Simple values are represented by JavaScript values:
 *
 *   string = string · number = float64 · bigint = int · boolean = bool
 *   null = a nil interface · undefined = no value at all (a zero reflect.Value)
 *
 * Everything else is a `GoObject` with an explicit type. Templates can only access the fields, keys and methods of
 * that type, which are entries of a `Map`. A name from a template is never used to look up a JavaScript property.
 */
import { compareUtf8 } from '@tocsin/wire';
import type { Budget } from './limits.ts';

type Kind =
  | 'bool'
  | 'int'
  | 'uint'
  | 'float'
  | 'complex'
  | 'string'
  | 'slice'
  | 'map'
  | 'struct'
  | 'func'
  | 'interface';

export interface GoType {
  /** The name that Go prints, such as `[]string` or `template.KV`. */
  readonly name: string;
  readonly kind: Kind;
  /** Element type of slices and maps. */
  readonly elem?: GoType;
  /** The unnamed type to and from which a named slice or map can be assigned. */
  readonly underlying?: GoType;
  readonly methods?: ReadonlyMap<string, Method>;
  /** The `String` method in Go, which determines how the value is printed. */
  readonly text?: (self: GoObject) => string;
  /** Returns JSON text that replaces the default form in `encoding/json`. */
  readonly json?: (self: GoObject) => string;
  /** Returns the JSON name of a struct field. By default, that is the name of the field. */
  readonly jsonName?: (field: string) => string;
  /** Fields that are left out of JSON if they are empty. */
  readonly omitEmpty?: ReadonlySet<string>;
}

/** What a function can use in addition to its arguments. */
export interface CallContext {
  /** Milliseconds since the epoch. Used by `now` and `since`. */
  readonly now: number;
  readonly budget: Budget;
  /** Renders a definition or a given text as plain text. Definitions in the calling text are not available. */
  readonly render: (source: { readonly name: string } | { readonly text: string }, dot: Value) => string;
}

export interface Signature {
  readonly params: readonly GoType[];
  /** Element type of a final `...T` parameter. */
  readonly variadic?: GoType;
  /** The function processes each character separately, so each text unit costs one step. */
  readonly isSlow?: boolean;
  /** The cost of a call, if it is more than one step. */
  readonly steps?: number;
  /** The work does not depend on the size of the receiver and the arguments. */
  readonly isLookup?: boolean;
}

export interface GoFunction extends Signature {
  /** The arguments have been checked against the signature. Throws `AppError`. */
  call(args: readonly Value[], context: CallContext): Value;
}

/** Builds a table in which templates look up names. Unlike an object, it has no inherited entries. */
export const tableOf = <T>(entries: Readonly<Record<string, T>>): ReadonlyMap<string, T> =>
  new Map(Object.entries(entries));

/** A function with one parameter of type string. */
export const textFunction = (make: (text: string) => Value): GoFunction => ({
  params: [STRING],
  call: ([text]) => make(textOf(text) ?? ''),
});

export interface Method extends Signature {
  call(self: GoObject, args: readonly Value[], context: CallContext): Value;
}

export type Value = undefined | null | string | number | bigint | boolean | GoObject;

export abstract class GoObject {
  readonly type: GoType;

  constructor(type: GoType) {
    this.type = type;
  }

  /** The steps that a function needs to go through this value once, without the values in it. */
  get steps(): number {
    return 0;
  }
}

/** Any integer that is not a plain `int`, such as durations, months and bytes. */
export class GoInt extends GoObject {
  readonly value: bigint;

  constructor(type: GoType, value: bigint) {
    super(type);
    this.value = value;
  }
}

/** A string with a named type, such as text that is trusted to be HTML. */
export class GoText extends GoObject {
  readonly value: string;

  constructor(type: GoType, value: string) {
    super(type);
    this.value = value;
  }
}

export class GoComplex extends GoObject {
  readonly real: number;
  readonly imaginary: number;

  constructor(real: number, imaginary: number) {
    super(COMPLEX);
    this.real = real;
    this.imaginary = imaginary;
  }
}

export class GoList extends GoObject {
  readonly items: readonly Value[];

  constructor(type: GoType, items: readonly Value[]) {
    super(type);
    this.items = items;
  }

  override get steps(): number {
    return this.items.length;
  }
}

/** A list that holds only some of its elements. `len` counts all of them. */
export class PartialList extends GoList {
  /** The numbers of missing elements, by their status. */
  readonly omitted: ReadonlyMap<string, number>;

  constructor(type: GoType, items: readonly Value[], omitted: ReadonlyMap<string, number>) {
    super(type, items);
    this.omitted = omitted;
  }

  get length(): number {
    return [...this.omitted.values()].reduce((sum, count) => sum + count, this.items.length);
  }
}

/** A map with string keys. */
export class GoMap extends GoObject {
  readonly entries: ReadonlyMap<string, Value>;
  #keys: readonly string[] | undefined;

  constructor(type: GoType, entries: ReadonlyMap<string, Value>) {
    super(type);
    this.entries = entries;
  }

  override get steps(): number {
    return this.entries.size * 3;
  }

  /** Sorted by bytes, which is the order of `range` and of printing. */
  get keys(): readonly string[] {
    return (this.#keys ??= [...this.entries.keys()].sort(compareUtf8));
  }
}

/** The fields are in the order of declaration. */
export class GoStruct extends GoObject {
  readonly fields: ReadonlyMap<string, Value>;

  constructor(type: GoType, fields: ReadonlyMap<string, Value>) {
    super(type);
    this.fields = fields;
  }
}

export class GoFunc extends GoObject {
  readonly target: GoFunction;

  constructor(target: GoFunction) {
    super(FUNC);
    this.target = target;
  }
}

export const STRING: GoType = { name: 'string', kind: 'string' };
export const INT: GoType = { name: 'int', kind: 'int' };
export const INT64: GoType = { name: 'int64', kind: 'int' };
export const UINT8: GoType = { name: 'uint8', kind: 'uint' };
export const UINT64: GoType = { name: 'uint64', kind: 'uint' };
const FLOAT: GoType = { name: 'float64', kind: 'float' };
export const BOOL: GoType = { name: 'bool', kind: 'bool' };
const COMPLEX: GoType = { name: 'complex128', kind: 'complex' };
const FUNC: GoType = { name: 'func(...interface {}) interface {}', kind: 'func' };
export const ANY: GoType = { name: 'interface {}', kind: 'interface' };
/** Parameter type of the built-in functions. It accepts everything, even no value. */
export const REFLECTED: GoType = { name: 'reflect.Value', kind: 'interface' };
export const LIST_OF_ANY: GoType = { name: '[]interface {}', kind: 'slice', elem: ANY };
export const LIST_OF_STRING: GoType = { name: '[]string', kind: 'slice', elem: STRING };
export const BYTES: GoType = { name: '[]uint8', kind: 'slice', elem: UINT8 };
export const MAP_OF_ANY: GoType = { name: 'map[string]interface {}', kind: 'map', elem: ANY };
export const MAP_OF_STRING: GoType = { name: 'map[string]string', kind: 'map', elem: STRING };
export const MAP_OF_FLOAT: GoType = { name: 'map[string]float64', kind: 'map', elem: FLOAT };
export const HTML: GoType = { name: 'template.HTML', kind: 'string' };
export const URL_TEXT: GoType = { name: 'template.URL', kind: 'string' };

/** The dynamic type. Undefined for nil and for no value. */
export function typeOf(value: Value): GoType | undefined {
  switch (typeof value) {
    case 'string':
      return STRING;
    case 'number':
      return FLOAT;
    case 'bigint':
      return INT;
    case 'boolean':
      return BOOL;
    default:
      return value instanceof GoObject ? value.type : undefined;
  }
}

export const typeName = (value: Value): string => typeOf(value)?.name ?? '<nil>';

/** As in Go, a value is true if it is not empty, zero or nil. */
export function isTrue(value: Value): boolean {
  if (value === undefined || value === null) return false;
  if (typeof value !== 'object')
    return typeof value === 'bigint' ? value !== 0n : value !== 0 && value !== '' && value !== false;
  if (value instanceof GoList) return value.items.length > 0;
  if (value instanceof GoMap) return value.entries.size > 0;
  if (value instanceof GoInt) return value.value !== 0n;
  if (value instanceof GoText) return value.value !== '';
  if (value instanceof GoComplex) return value.real !== 0 || value.imaginary !== 0;
  return true;
}

/** The text of a plain or named string. */
export function textOf(value: Value): string | undefined {
  if (typeof value === 'string') return value;
  return value instanceof GoText ? value.value : undefined;
}

/** The number of a plain or named integer. */
export function intOf(value: Value): bigint | undefined {
  if (typeof value === 'bigint') return value;
  return value instanceof GoInt ? value.value : undefined;
}

/** The result for a missing key in a map with elements of this type. */
export function zeroOf(type: GoType): Value {
  switch (type.kind) {
    case 'string':
      return type === STRING ? '' : new GoText(type, '');
    case 'float':
      return 0;
    case 'int':
    case 'uint':
      return type === INT ? 0n : new GoInt(type, 0n);
    case 'bool':
      return false;
    case 'complex':
      return new GoComplex(0, 0);
    case 'slice':
      return new GoList(type, []);
    case 'map':
      return new GoMap(type, new Map());
    case 'struct':
    case 'func':
    case 'interface':
      return null;
  }
}

export const isAssignable = (from: GoType, to: GoType): boolean =>
  from === to ||
  to === ANY ||
  to === REFLECTED ||
  from.underlying === to ||
  (to.underlying === from && to.underlying !== undefined);

export const canBeNil = (type: GoType): boolean =>
  type.kind === 'interface' || type.kind === 'slice' || type.kind === 'map' || type.kind === 'func';

export const listOfStrings = (items: readonly string[]): GoList => new GoList(LIST_OF_STRING, items);
export const listOf = (items: readonly Value[]): GoList => new GoList(LIST_OF_ANY, items);
