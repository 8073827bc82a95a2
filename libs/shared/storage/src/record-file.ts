/**
 * @module storage/record-file
 *
 * The format of `tocsin.journal` and `tocsin.state`: a header of eight bytes, followed by records.
 *
 *   header   "tocsin", 0, version (2)
 *   record   length u32 · CRC-32 of the payload u32 · payload
 *   payload  operation u8 · kind u8 · number of rows u32 · rows
 *   row      tenant · key · seconds i64 · nanos u32 · [expiry in ms i64 · bytes]
 *
 * Numbers are little-endian. Texts and byte fields start with their length (u32). The part in brackets is
 * missing when rows are removed. A record holds the rows of one call and is valid as a whole or not at all.
 *
 * Damaged content never makes reading fail. A torn record at the end was never acknowledged: it is left
 * over from a crash. A damaged record before the end is skipped, and all others are read.
 */
import { crc32 } from 'node:zlib';
import { AppError } from '@tocsin/kernel';
import type { StateKind, StateRow } from '@tocsin/kernel';
import { isWellFormed } from '@tocsin/wire';
import { decodeKeyText, encodeKeyText } from './key-text.ts';
import { contentOf } from './rows.ts';
import type { RowId, RowVersion, StoredKind } from './rows.ts';

export type Operation =
  | { readonly does: 'merge'; readonly kind: StoredKind; readonly rows: readonly StateRow[] }
  | { readonly does: 'remove'; readonly kind: StoredKind; readonly rows: readonly (RowId & RowVersion)[] };

interface RecordFileContent {
  readonly operations: readonly Operation[];
  /** Up to here the file is valid, and new records can be appended here. */
  readonly validBytes: number;
  /** The file ends with a record that was not completely written. */
  readonly isTorn: boolean;
  /**
   * The number of places that could not be read, because they are damaged or written by a newer release.
   */
  readonly unreadable: number;
}

export const recordFileHeader: Buffer = Buffer.from('tocsin\0\u0002', 'latin1');
/** Builds before the first release wrote version 1, with rows that this build would misread. */
export const headerOfEarlierBuilds: Buffer = Buffer.from('tocsin\0\u0001', 'latin1');

/** The maximum size of one record. A greater length in a file means that the file is damaged. */
const recordBytesMax: number = 512 * 1024 * 1024;

const frameBytes = 8;
/** The size of operation, kind and number of rows. */
const payloadBytesMin = 6;

// These numbers are part of the file format and must never change.
const operationCodes = { merge: 1, remove: 2 } as const;
const kindCodes: Readonly<Record<StateKind, number>> = {
  nflog: 1,
  silence: 2,
  alert: 3,
  group: 4,
  'rule-instance': 5,
  replica: 6,
  'rule-history': 7,
  'unsent-resolve': 8,
  'dead-letter': 9,
  record: 10,
  epoch: 11,
};
const kindOfCode = new Map(Object.entries(kindCodes).map(([kind, code]) => [code, kind as StateKind]));
const codeOf = (kind: StoredKind): number =>
  kind in kindCodes ? kindCodes[kind as StateKind] : Number(kind.replace('kind ', ''));

/** The size of a row whose texts are empty: two lengths, seconds and nanos. */
const rowBytesMin = 4 + 4 + 12;
const wholeRowBytesMin = rowBytesMin + 8 + 4;

/** Throws AppError `limit` when the rows are too many for one record. */
export function encodeRecord(operation: Operation): Buffer {
  const isMerge = operation.does === 'merge';
  const parts = operation.rows.map((row) => ({
    row,
    tenant: keyField(row.tenant),
    key: keyField(row.key),
    bytes: isMerge && isWhole(row) ? contentOf(row) : undefined,
  }));
  const fixed = isMerge ? wholeRowBytesMin : rowBytesMin;
  const length = parts.reduce(
    (sum, { tenant, key, bytes }) =>
      sum + fixed + Buffer.byteLength(tenant) + Buffer.byteLength(key) + Buffer.byteLength(bytes ?? ''),
    payloadBytesMin,
  );
  if (length > recordBytesMax) {
    throw new AppError(
      'limit',
      `state rows: ${length} bytes in one call, expected at most ${recordBytesMax}`,
    );
  }
  const record = Buffer.allocUnsafe(frameBytes + length);
  let at = record.writeUInt8(operationCodes[operation.does], frameBytes);
  at = record.writeUInt8(codeOf(operation.kind), at);
  at = record.writeUInt32LE(operation.rows.length, at);
  const put = (field: Uint8Array | string): void => {
    if (typeof field !== 'string') record.set(field, at + 4);
    const size = typeof field === 'string' ? record.write(field, at + 4) : field.length;
    at = record.writeUInt32LE(size, at) + size;
  };
  for (const { row, tenant, key, bytes } of parts) {
    put(tenant);
    put(key);
    at = writeInt64(record, row.seconds, at);
    at = record.writeUInt32LE(row.nanos, at);
    if (bytes === undefined || !isWhole(row)) continue;
    at = writeInt64(record, row.expiresAtMs, at);
    put(bytes);
  }
  record.writeUInt32LE(length, 0);
  record.writeUInt32LE(crc32(record.subarray(frameBytes)), 4);
  return record;
}

/** Texts are written straight into the record, because a buffer for each costs more than all the rest. */
const keyField = (text: string): Uint8Array | string => (isWellFormed(text) ? text : encodeKeyText(text));

/** Writes a safe integer without BigInt, which would allocate memory for every row. */
function writeInt64(into: Buffer, value: number, at: number): number {
  into.writeInt32LE(Math.floor(value / 0x1_0000_0000), into.writeUInt32LE(value >>> 0, at));
  return at + 8;
}

/** Checks the header. An empty file passes, because it was created and not yet written to. */
export const isRecordFile = (file: Buffer): boolean =>
  recordFileHeader.subarray(0, file.length).equals(file.subarray(0, recordFileHeader.length));

/**
 * Reads the records that start at or after `from` and before `until`. For a whole file, call this only when
 * `isRecordFile` is true.
 */
export function readRecordFile(
  file: Buffer,
  from: number = recordFileHeader.length,
  until: number = file.length,
): RecordFileContent {
  const operations: Operation[] = [];
  let unreadable = 0;
  let at = from;
  if (file.length < at) return { operations, validBytes: 0, isTorn: file.length > 0, unreadable };
  while (at < until) {
    const found = nextIntact(file, at);
    if (found === undefined) return { operations, validBytes: at, isTorn: true, unreadable };
    const operation = decodePayload(found.payload);
    if (found.at > at || operation === undefined) unreadable++;
    if (operation !== undefined) operations.push(operation);
    at = found.at + frameBytes + found.payload.length;
  }
  return { operations, validBytes: at, isTorn: false, unreadable };
}

/** Returns the size that the first record of `part` claims to have, with its frame. */
export const firstRecordBytes = (part: Buffer): number =>
  part.length < frameBytes ? frameBytes : frameBytes + part.readUInt32LE(0);

/** Returns where the intact records at the start of `part` end; 0 if the first one is damaged or cut off. */
export function intactBytes(part: Buffer): number {
  let at = 0;
  for (let payload = payloadAt(part, at); payload !== undefined; payload = payloadAt(part, at))
    at += frameBytes + payload.length;
  return at;
}

/** Returns undefined if no intact record starts at this position. */
function payloadAt(file: Buffer, at: number): Buffer | undefined {
  if (at + frameBytes > file.length) return undefined;
  const length = file.readUInt32LE(at);
  if (length < payloadBytesMin || at + frameBytes + length > file.length) return undefined;
  const payload = file.subarray(at + frameBytes, at + frameBytes + length);
  return crc32(payload) === file.readUInt32LE(at + 4) ? payload : undefined;
}

interface FoundRecord {
  readonly at: number;
  readonly payload: Buffer;
}

/**
 * Finds the first intact record at or after `from`. A damaged length does not say where the next record
 * starts, so every position is tried.
 */
function nextIntact(file: Buffer, from: number): FoundRecord | undefined {
  for (let at = from; at + frameBytes + payloadBytesMin <= file.length; at++) {
    const payload = payloadAt(file, at);
    if (payload !== undefined) return { at, payload };
  }
  return undefined;
}

/** Undefined for an operation that only a newer release knows. */
function decodePayload(payload: Buffer): Operation | undefined {
  const reader = new Reader(payload);
  const code = reader.uint8();
  const kindCode = reader.uint8();
  const kind = kindOfCode.get(kindCode) ?? (`kind ${kindCode}` as const);
  const count = reader.uint32();
  const times = <T>(read: () => T): readonly T[] => Array.from({ length: count }, read);
  try {
    if (code === operationCodes.merge) return { does: 'merge', kind, rows: times(() => reader.row()) };
    if (code === operationCodes.remove) return { does: 'remove', kind, rows: times(() => reader.named()) };
  } catch (cause) {
    if (!(cause instanceof RangeError)) throw cause;
  }
  return undefined;
}

class Reader {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  uint8(): number {
    return this.#bytes.readUInt8(this.#take(1));
  }

  uint32(): number {
    return this.#bytes.readUInt32LE(this.#take(4));
  }

  int64(): number {
    return Number(this.#bytes.readBigInt64LE(this.#take(8)));
  }

  sized(): Buffer {
    const length = this.uint32();
    const start = this.#take(length);
    return this.#bytes.subarray(start, start + length);
  }

  named(): RowId & RowVersion {
    return {
      tenant: decodeKeyText(this.sized()),
      key: decodeKeyText(this.sized()),
      seconds: this.int64(),
      nanos: this.uint32(),
    };
  }

  row(): StateRow {
    const { tenant, key, seconds, nanos } = this.named();
    // The bytes are copied, because a view would keep the whole file in memory.
    return { tenant, key, seconds, nanos, expiresAtMs: this.int64(), bytes: new Uint8Array(this.sized()) };
  }

  #take(length: number): number {
    const start = this.#at;
    this.#at += length;
    return start;
  }
}

const isWhole = (row: StateRow | (RowId & RowVersion)): row is StateRow => 'bytes' in row;
