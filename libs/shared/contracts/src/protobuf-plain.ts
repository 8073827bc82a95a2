/**
 * Converts between the messages of @bufbuild/protobuf and the plain objects that our code passes around.
 *
 * A plain object has no `$typeName`, its 64-bit integers are numbers, and its bytes are copies. A map is a Map,
 * an enum value is its name in lower case (`configuration-unknown`), and a message that is nothing but a `oneof`
 * of a string, an int64 and a double is that string, bigint or number.
 */
import {
  create,
  ScalarType,
  toBinary,
  type DescEnum,
  type DescField,
  type DescMessage,
  type DescOneof,
  type Message,
  type MessageShape,
} from '@bufbuild/protobuf';
import { AppError } from '@tocsin/kernel';
import { decodeProto, type ProtoLimits } from './protobuf.ts';

/** These two types do not describe maps and enums. */
export type Plain<T> = T extends bigint
  ? number
  : T extends Uint8Array | string | number | boolean | undefined
    ? T
    : { readonly [K in keyof T as Exclude<K, '$typeName' | '$unknown'>]: PlainField<T[K]> };
type PlainField<T> = T extends readonly (infer Item)[] ? readonly Plain<Item>[] : Plain<T>;

export type PlainInit<T> = T extends bigint
  ? number
  : T extends Uint8Array | string | number | boolean | undefined
    ? T
    : T extends readonly (infer Item)[]
      ? readonly PlainInit<Item>[]
      : { readonly [K in keyof T]?: PlainInit<T[K]> | undefined };

/** Integers are cut to whole numbers within the range of their field. */
export const encodePlain = <Schema extends DescMessage>(
  schema: Schema,
  plain: PlainInit<MessageShape<Schema>>,
): Uint8Array => toBinary(schema, converterOf(schema).toProto(plain) as MessageShape<Schema>);

/** Throws AppError `invalid`. */
export const decodePlain = <Schema extends DescMessage>(
  schema: Schema,
  bytes: Uint8Array,
  limits?: ProtoLimits,
): Plain<MessageShape<Schema>> =>
  converterOf(schema).toPlain(decodeProto(schema, bytes, limits)) as Plain<MessageShape<Schema>>;

/** The schema says what the values are, so each converter names the types of its own parameters. */
interface Converter {
  toProto(this: void, plain: unknown): unknown;
  toPlain(this: void, proto: unknown): unknown;
}

type Fields = Record<string, unknown>;
interface Choice {
  readonly case: string | undefined;
  readonly value?: unknown;
}

const converters = new Map<DescMessage, Converter>();

function converterOf(schema: DescMessage): Converter {
  let converter = converters.get(schema);
  if (converter === undefined) {
    const [first, second] = schema.members;
    const isUnion = first?.kind === 'oneof' && second === undefined;
    converters.set(schema, (converter = isUnion ? unionConverter(first) : messageConverter(schema)));
  }
  return converter;
}

function messageConverter(schema: DescMessage): Converter {
  const empty: Message & Fields = create(schema);
  const members = schema.members.map((member) => ({
    name: member.localName,
    absent: empty[member.localName],
    ...(member.kind === 'oneof' ? oneofConverter(member) : fieldConverter(member)),
  }));
  return {
    toProto(plain: Fields) {
      const proto: Fields = { $typeName: schema.typeName };
      for (const { name, absent, toProto } of members) {
        const value = plain[name];
        proto[name] = value === undefined ? absent : toProto(value);
      }
      return proto;
    },
    toPlain(proto: Fields) {
      const plain: Fields = {};
      for (const { name, toPlain } of members) {
        const value = proto[name];
        plain[name] = value === undefined ? undefined : toPlain(value);
      }
      return plain;
    },
  };
}

function unionConverter({ localName, fields, parent }: DescOneof): Converter {
  const caseOf = (type: ScalarType): string | undefined =>
    fields.find(({ scalar }) => scalar === type)?.localName;
  const cases: Fields = {
    string: caseOf(ScalarType.STRING),
    bigint: caseOf(ScalarType.INT64),
    number: caseOf(ScalarType.DOUBLE),
  };
  return {
    toProto: (value) => ({ $typeName: parent.typeName, [localName]: { case: cases[typeof value], value } }),
    toPlain: (proto: Record<string, Choice>) => proto[localName]?.value ?? '',
  };
}

function oneofConverter({ fields }: DescOneof): Converter {
  const cases = new Map<unknown, Converter>(fields.map((field) => [field.localName, fieldConverter(field)]));
  return {
    toProto: (plain: Choice) => ({ case: plain.case, value: cases.get(plain.case)?.toProto(plain.value) }),
    toPlain: (proto: Choice) => ({ case: proto.case, value: cases.get(proto.case)?.toPlain(proto.value) }),
  };
}

function fieldConverter(field: DescField): Converter {
  const { toProto, toPlain } = valueConverter(field);
  if (field.fieldKind === 'list')
    return {
      toProto: (items: readonly unknown[]) => items.map(toProto),
      toPlain: (items: readonly unknown[]) => items.map(toPlain),
    };
  if (field.fieldKind === 'map')
    return {
      toProto: (map: ReadonlyMap<string, unknown>) =>
        Object.fromEntries([...map].map(([key, value]) => [key, toProto(value)])),
      toPlain: (map: Fields) => new Map(Object.entries(map).map(([key, value]) => [key, toPlain(value)])),
    };
  return { toProto, toPlain };
}

const same = (value: unknown): unknown => value;

const RANGES: ReadonlyMap<ScalarType, readonly [number, number]> = new Map([
  [ScalarType.INT32, [-(2 ** 31), 2 ** 31 - 1]],
  [ScalarType.UINT32, [0, 2 ** 32 - 1]],
  [ScalarType.INT64, [Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER]],
  [ScalarType.UINT64, [0, Number.MAX_SAFE_INTEGER]],
]);

function valueConverter(field: DescField): Converter {
  if (field.message !== undefined) return converterOf(field.message);
  if (field.enum !== undefined) return enumConverter(field.enum);
  if (field.scalar === ScalarType.BYTES)
    return { toProto: same, toPlain: (bytes: Uint8Array) => new Uint8Array(bytes) };
  const range = RANGES.get(field.scalar);
  if (range === undefined) return { toProto: same, toPlain: same };
  const [min, max] = range;
  return {
    toProto: (value: number) => Math.min(max, Math.max(min, Math.trunc(value) || 0)),
    toPlain(value: bigint | number) {
      const number = Number(value);
      if (Number.isSafeInteger(number)) return number;
      const where = `${field.parent.typeName}.${field.name}`;
      throw AppError.invalid(`${where}: expected a number within ±2^53, found ${value}`);
    },
  };
}

/** The values must be numbered from 0 on. An unknown one is read as the first. */
function enumConverter({ name, values }: DescEnum): Converter {
  const names = values.map((value) =>
    value.name.replace(`${name.toUpperCase()}_`, '').toLowerCase().replaceAll('_', '-'),
  );
  return {
    toProto: (plain: string) => names.indexOf(plain),
    toPlain: (number: number) => names[number] ?? names[0],
  };
}
