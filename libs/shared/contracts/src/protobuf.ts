/**
 * Encodes and decodes the messages of `proto/` with @bufbuild/protobuf.
 *
 * The library trusts its input too much for a port that may be open to strangers. It reads a known field
 * whatever its wire type, lets a field run over the end of its message, and makes an object of every two bytes
 * of a list. So `decodeProto` first walks over the bytes, without keeping anything, and refuses such input.
 */
import {
  create,
  fromBinary,
  mergeFromBinary,
  ScalarType,
  toBinary,
  type DescField,
  type DescMessage,
  type Message,
  type MessageInitShape,
  type MessageShape,
} from '@bufbuild/protobuf';
import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { AppError, messageOf } from '@tocsin/kernel';
import { NO_BYTES } from '@tocsin/wire';

export { BinaryReader, BinaryWriter };

export interface ProtoLimits {
  /** Counts the items of all lists and maps of a message together with its unknown fields. */
  readonly itemsMax?: number;
  readonly textBytesMax?: number;
}

/** Labels and hashes take eight bytes or more each, and the largest messages have 16 MiB. */
const ITEMS_MAX = 2 * 1024 * 1024;

/** `unknownFields` are appended to the message. */
export const createProto = <Schema extends DescMessage>(
  schema: Schema,
  fields: MessageInitShape<Schema>,
  unknownFields: Uint8Array,
): MessageShape<Schema> => mergeFromBinary(schema, create(schema, fields), unknownFields);

export const encodeProto = <Schema extends DescMessage>(
  schema: Schema,
  fields: MessageInitShape<Schema>,
): Uint8Array => toBinary(schema, create(schema, fields));

/** Bytes in the result share their memory with `bytes`. Throws AppError `invalid`. */
export function decodeProto<Schema extends DescMessage>(
  schema: Schema,
  bytes: Uint8Array,
  { itemsMax = ITEMS_MAX, textBytesMax = Infinity }: ProtoLimits = {},
): MessageShape<Schema> {
  try {
    const walk = { reader: new BinaryReader(bytes), items: 0, itemsMax, textBytesMax };
    checkMessage(walk, layoutOf(schema), bytes.length);
    return fromBinary(schema, bytes);
  } catch (error) {
    throw AppError.invalid(`${schema.typeName}: ${messageOf(error)}`);
  }
}

/** Returns the encoded fields of a decoded message that its schema lacks. */
export function unknownFieldsOf({ $unknown }: Message): Uint8Array {
  if ($unknown === undefined) return NO_BYTES;
  const writer = new BinaryWriter();
  for (const { no, wireType, data } of $unknown) writer.tag(no, wireType).raw(data);
  return writer.finish();
}

interface Walk extends Required<ProtoLimits> {
  readonly reader: BinaryReader;
  items: number;
}

interface FieldLayout {
  readonly name: string;
  readonly wireType: WireType;
  readonly isRepeated: boolean;
  readonly isText: boolean;
  readonly nested: Layout | undefined;
}

/** The index is the number of the field. No message contains itself, so the depth is limited. */
type Layout = readonly (FieldLayout | undefined)[];

const layouts = new Map<DescMessage, Layout>();

function layoutOf(schema: DescMessage): Layout {
  const known = layouts.get(schema);
  if (known !== undefined) return known;
  const layout: FieldLayout[] = [];
  for (const field of schema.fields) {
    const value = valueLayout(field, field.fieldKind === 'list');
    if (field.fieldKind === 'map') {
      const key = valueLayout({ name: field.name, scalar: field.mapKey, message: undefined }, false);
      const nested = [undefined, key, value];
      layout[field.number] = { ...key, wireType: WireType.LengthDelimited, isRepeated: true, nested };
    } else layout[field.number] = value;
  }
  layouts.set(schema, layout);
  return layout;
}

function valueLayout(
  { name, scalar, message }: Pick<DescField, 'name' | 'scalar' | 'message'>,
  isRepeated: boolean,
): FieldLayout {
  const isText = scalar === ScalarType.STRING;
  let wireType = WireType.Varint;
  if (isText || scalar === ScalarType.BYTES || message !== undefined) wireType = WireType.LengthDelimited;
  else if (scalar === ScalarType.DOUBLE || scalar === ScalarType.FIXED64) wireType = WireType.Bit64;
  return { name, wireType, isRepeated, isText, nested: message && layoutOf(message) };
}

function checkMessage(walk: Walk, layout: Layout, end: number): void {
  const { reader } = walk;
  while (reader.pos < end) {
    const [number, wireType] = reader.tag();
    const field = layout[number];
    const isPacked = field?.isRepeated === true && field.wireType === WireType.Varint;
    if (field === undefined || field.isRepeated) countItem(walk);
    if (isPacked && wireType === WireType.LengthDelimited) checkPacked(walk, endOfField(reader, end));
    else if (field !== undefined && wireType !== field.wireType)
      throw fault(reader, `wire type ${field.wireType} for ${field.name}`, wireType);
    else if (wireType === WireType.LengthDelimited) checkDelimited(walk, field, endOfField(reader, end));
    else if (wireType === WireType.Varint) reader.bool();
    else if (wireType === WireType.Bit64 || wireType === WireType.Bit32) reader.skip(wireType);
    else throw fault(reader, 'wire type 0, 1, 2 or 5', wireType);
  }
  if (reader.pos > end) throw fault(reader, 'the rest of a number', 'the end');
}

function checkDelimited(walk: Walk, field: FieldLayout | undefined, end: number): void {
  const { reader, textBytesMax } = walk;
  if (field?.nested !== undefined) checkMessage(walk, field.nested, end);
  else if (field?.isText === true && end - reader.pos > textBytesMax)
    throw fault(reader, `at most ${textBytesMax} bytes in ${field.name}`, end - reader.pos);
  reader.pos = end;
}

function checkPacked(walk: Walk, end: number): void {
  for (walk.items--; walk.reader.pos < end; countItem(walk)) walk.reader.bool();
  if (walk.reader.pos > end) throw fault(walk.reader, 'the rest of a number', 'the end');
}

function countItem(walk: Walk): void {
  if (++walk.items > walk.itemsMax)
    throw fault(walk.reader, `at most ${walk.itemsMax} items in lists`, 'more');
}

/** Reads a length, and returns where the bytes end that it announces. They must end by `limit`. */
export function endOfField(reader: BinaryReader, limit: number): number {
  const length = reader.uint32();
  if (length > limit - reader.pos) throw fault(reader, `a length of at most ${limit - reader.pos}`, length);
  return reader.pos + length;
}

const fault = (reader: BinaryReader, expected: string, found: string | number): Error =>
  new Error(`byte ${reader.pos}: expected ${expected}, found ${found}`);

/** Concatenates messages, each preceded by its length, as in snapshot files and gossip messages. */
export function joinDelimited(messages: Iterable<Uint8Array>): Uint8Array {
  const writer = new BinaryWriter();
  for (const message of messages) writer.bytes(message);
  return writer.finish();
}

/** Reverses `joinDelimited`, without copying. Throws AppError `invalid`, which begins with `what`. */
export function* splitDelimited(what: string, blob: Uint8Array): Generator<Uint8Array> {
  const reader = new BinaryReader(blob);
  while (reader.pos < blob.length) {
    let end: number;
    try {
      end = endOfField(reader, blob.length);
    } catch (error) {
      throw AppError.invalid(`${what}: ${messageOf(error)}`);
    }
    yield blob.subarray(reader.pos, end);
    reader.pos = end;
  }
}
