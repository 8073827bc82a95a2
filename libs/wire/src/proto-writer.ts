/**
 * Writes protobuf messages. `proto-reader.ts` reads them. All messages that Tocsin sends or stores use this
 * writer: gossip, the notification log, silences, and the generated encoders of `libs/contracts`.
 *
 * Each method writes a field, even if it has its default value. The buffer is reused for the next message,
 * because allocating one is slower than filling it.
 */
import { hex32At } from './hash64.ts';
import { writeUtf8 } from './utf8.ts';

// Every JavaScript runtime has this class, but the type definitions for platform-independent libs do not
// contain it.
declare const TextEncoder: new () => {
  readonly encodeInto: (text: string, into: Uint8Array) => { readonly written: number };
};
const encoder = new TextEncoder();

const VARINT = 0;
const FIXED64 = 1;
const DELIMITED = 2;
const TWO_32 = 4_294_967_296;
/** For texts up to this length, a loop is faster than `TextEncoder`. */
const SHORT_TEXT = 32;
const FIRST_BYTES = 64 * 1024;
/** A larger buffer is released, so that a single huge message does not occupy memory forever. */
const REUSED_BYTES_MAX = 1024 * 1024;
const NO_BYTES: Uint8Array = new Uint8Array(0);

const eightBytes = new Uint8Array(8);
const eightBytesView = new DataView(eightBytes.buffer);

/** The buffer for the next writer. Undefined while another one uses it. */
let reusable: Uint8Array | undefined;

export class ProtoWriter {
  #bytes: Uint8Array;
  #at = 0;

  constructor() {
    this.#bytes = reusable ?? new Uint8Array(FIRST_BYTES);
    reusable = undefined;
  }

  /** Returns a copy of the message. The writer must not be used afterwards. */
  finish(): Uint8Array {
    const message = this.#bytes.slice(0, this.#at);
    if (this.#bytes.length <= REUSED_BYTES_MAX) reusable = this.#bytes;
    this.#bytes = NO_BYTES;
    return message;
  }

  /** Writes an integer from -2^53 to 2^53. */
  int(field: number, value: number): this {
    this.#tag(field, VARINT);
    if (value >= 0) return this.varint(value);
    const high = Math.floor(value / TWO_32);
    return this.#halves(value - high * TWO_32, high >>> 0);
  }

  bool(field: number, value: boolean): this {
    return this.int(field, value ? 1 : 0);
  }

  /** Writes any 64-bit integer. */
  int64(field: number, value: bigint): this {
    this.#tag(field, VARINT);
    return this.#halves(Number(BigInt.asUintN(32, value)), Number(BigInt.asUintN(32, value >> 32n)));
  }

  double(field: number, value: number): this {
    this.#tag(field, FIXED64);
    eightBytesView.setFloat64(0, value, true);
    return this.raw(eightBytes);
  }

  /** Writes eight bytes unchanged, for example a specific NaN. */
  fixed64(field: number, value: bigint): this {
    this.#tag(field, FIXED64);
    eightBytesView.setBigUint64(0, value, true);
    return this.raw(eightBytes);
  }

  text(field: number, value: string): this {
    this.#tag(field, DELIMITED);
    // UTF-8 needs at most three bytes for each UTF-16 unit.
    this.#reserve(3 * value.length + 5);
    const lengthBytes = varintLength(value.length);
    const start = this.#at + lengthBytes;
    const end =
      value.length <= SHORT_TEXT
        ? writeUtf8(value, this.#bytes, start)
        : start + encoder.encodeInto(value, this.#bytes.subarray(start)).written;
    // The reserved space for the length is right for ASCII. Other texts may need another byte.
    const more = varintLength(end - start) - lengthBytes;
    if (more > 0) this.#bytes.copyWithin(start + more, start, end);
    this.varint(end - start);
    this.#at = end + more;
    return this;
  }

  bytes(field: number, value: Uint8Array): this {
    this.#tag(field, DELIMITED);
    return this.delimited(value);
  }

  /** Begins a nested message. Write its fields, and then call `close` with the returned number. */
  open(field: number): number {
    this.#tag(field, DELIMITED);
    this.#reserve(1);
    // Most nested messages are so short that one byte is enough for their length.
    return ++this.#at;
  }

  close(start: number): this {
    const length = this.#at - start;
    if (length < 0x80) {
      this.#bytes[start - 1] = length;
      return this;
    }
    const more = varintLength(length) - 1;
    this.#reserve(more);
    this.#bytes.copyWithin(start + more, start, this.#at);
    const end = this.#at + more;
    this.#at = start - 1;
    this.varint(length);
    this.#at = end;
    return this;
  }

  /** Writes a `repeated uint64` field from 64-bit numbers with 16 hex digits each. */
  packedHashes(field: number, hashes: readonly string[]): this {
    const start = this.open(field);
    for (const hash of hashes) this.#halves(hex32At(hash, 8), hex32At(hash, 0));
    return this.close(start);
  }

  /**
   * Writes bytes preceded by their length, without a field number. Snapshot files and gossip messages consist
   * of such entries.
   */
  delimited(value: Uint8Array): this {
    return this.varint(value.length).raw(value);
  }

  /** Writes fields that are already encoded. */
  raw(value: Uint8Array): this {
    this.#reserve(value.length);
    this.#bytes.set(value, this.#at);
    this.#at += value.length;
    return this;
  }

  /** Writes an integer from 0 to 2^53, without a field number. */
  varint(value: number): this {
    this.#reserve(10);
    const bytes = this.#bytes;
    let rest = value;
    // Bit operations only support 32 bits.
    while (rest >= 0x8000_0000) {
      bytes[this.#at++] = (rest % 128) | 0x80;
      rest = Math.floor(rest / 128);
    }
    while (rest > 0x7f) {
      bytes[this.#at++] = (rest & 0x7f) | 0x80;
      rest >>>= 7;
    }
    bytes[this.#at++] = rest;
    return this;
  }

  #tag(field: number, wireType: number): void {
    const tag = (field << 3) | wireType;
    if (tag > 0x7f) this.varint(tag);
    else {
      this.#reserve(1);
      this.#bytes[this.#at++] = tag;
    }
  }

  /** Writes a 64-bit number, given as two unsigned halves. */
  #halves(low: number, high: number): this {
    this.#reserve(10);
    let rest = low;
    let top = high;
    while (top > 0) {
      this.#bytes[this.#at++] = (rest & 0x7f) | 0x80;
      rest = ((rest >>> 7) | (top << 25)) >>> 0;
      top >>>= 7;
    }
    return this.varint(rest);
  }

  #reserve(length: number): void {
    const needed = this.#at + length;
    if (needed <= this.#bytes.length) return;
    const grown = new Uint8Array(Math.max(needed, 2 * this.#bytes.length));
    grown.set(this.#bytes.subarray(0, this.#at));
    this.#bytes = grown;
  }
}

/** Returns the length of a number as varint. */
export function varintLength(value: number): number {
  let length = 1;
  for (let rest = value; rest >= 0x80; rest = Math.floor(rest / 128)) length++;
  return length;
}

/** Concatenates messages, each preceded by its length, as in snapshot files and gossip messages. */
export function joinDelimited(messages: Iterable<Uint8Array>): Uint8Array {
  const writer = new ProtoWriter();
  for (const message of messages) writer.delimited(message);
  return writer.finish();
}
