/**
 * Decodes `AlertBatch` by hand, as the only one of our messages. Every alertmanager reads every alert again and
 * again, and with the generic decoder, intake over gRPC took a third more CPU time.
 *
 * A tag is the number of a field times eight, plus its wire type. So a field with another wire type is skipped as
 * unknown, as in Go. Bytes that are not UTF-8 become U+FFFD, so that one alert cannot spoil its batch.
 */
import { AppError, messageOf } from '@tocsin/kernel';
import { BinaryReader, endOfField } from './protobuf.ts';
import type { Label, Timestamp } from './common.ts';

export interface WireAlert {
  readonly labels: readonly Label[];
  readonly annotations: readonly Label[];
  readonly startsAt?: Timestamp | undefined;
  readonly endsAt?: Timestamp | undefined;
  readonly generatorUrl: string;
  readonly traceparent: string;
}

export interface AlertBatch {
  readonly number: number;
  readonly tenant: string;
  readonly alerts: readonly WireAlert[];
  readonly sender: string;
  readonly traceparent: string;
  readonly sentAt?: Timestamp | undefined;
  readonly isBehind?: boolean;
}

const VARINT = 0;
const DELIMITED = 2;

/** Throws AppError `invalid`. */
export function decodeAlertBatch(bytes: Uint8Array): AlertBatch {
  try {
    return new BatchReader(bytes).batch();
  } catch (error) {
    throw AppError.invalid(`tocsin.alertmanager.v1.AlertBatch: ${messageOf(error)}`);
  }
}

class BatchReader extends BinaryReader {
  /** Data from sockets is a `Buffer` of Node.js, which decodes text faster. */
  readonly #bytes: Uint8Array & { readonly utf8Slice?: (start: number, end: number) => string };

  constructor(bytes: Uint8Array) {
    super(bytes);
    this.#bytes = bytes;
  }

  batch(): AlertBatch {
    let [number, tenant, sender, traceparent, isBehind] = [0, '', '', '', false];
    let sentAt: Timestamp | undefined;
    const alerts: WireAlert[] = [];
    const end = this.len;
    while (this.#isBefore(end)) {
      const tag = this.uint32();
      if (tag === 1 * 8 + VARINT) number = this.#integer();
      else if (tag === 2 * 8 + DELIMITED) tenant = this.#text(end);
      else if (tag === 3 * 8 + DELIMITED) alerts.push(this.#alert(endOfField(this, end)));
      else if (tag === 4 * 8 + DELIMITED) sender = this.#text(end);
      else if (tag === 5 * 8 + DELIMITED) traceparent = this.#text(end);
      else if (tag === 6 * 8 + DELIMITED) sentAt = this.#time(endOfField(this, end));
      else if (tag === 7 * 8 + VARINT) isBehind = this.bool();
      else this.#skipField(tag);
    }
    return { number, tenant, alerts, sender, traceparent, sentAt, isBehind };
  }

  #alert(end: number): WireAlert {
    const labels: Label[] = [];
    const annotations: Label[] = [];
    let startsAt: Timestamp | undefined;
    let endsAt: Timestamp | undefined;
    let generatorUrl = '';
    let traceparent = '';
    while (this.#isBefore(end)) {
      const tag = this.uint32();
      if (tag === 1 * 8 + DELIMITED) labels.push(this.#label(endOfField(this, end)));
      else if (tag === 2 * 8 + DELIMITED) annotations.push(this.#label(endOfField(this, end)));
      else if (tag === 3 * 8 + DELIMITED) startsAt = this.#time(endOfField(this, end));
      else if (tag === 4 * 8 + DELIMITED) endsAt = this.#time(endOfField(this, end));
      else if (tag === 5 * 8 + DELIMITED) generatorUrl = this.#text(end);
      else if (tag === 6 * 8 + DELIMITED) traceparent = this.#text(end);
      else this.#skipField(tag);
    }
    return { labels, annotations, startsAt, endsAt, generatorUrl, traceparent };
  }

  #label(end: number): Label {
    let name = '';
    let value = '';
    while (this.#isBefore(end)) {
      const tag = this.uint32();
      if (tag === 1 * 8 + DELIMITED) name = this.#text(end);
      else if (tag === 2 * 8 + DELIMITED) value = this.#text(end);
      else this.#skipField(tag);
    }
    return { name, value };
  }

  #time(end: number): Timestamp {
    let seconds = 0;
    let nanos = 0;
    while (this.#isBefore(end)) {
      const tag = this.uint32();
      if (tag === 1 * 8 + VARINT) seconds = this.#integer();
      else if (tag === 2 * 8 + VARINT) nanos = this.int32();
      else this.#skipField(tag);
    }
    return { seconds, nanos };
  }

  #text(limit: number): string {
    if (this.#bytes.utf8Slice === undefined) return this.string();
    const end = endOfField(this, limit);
    const text = this.#bytes.utf8Slice(this.pos, end);
    this.pos = end;
    return text;
  }

  #integer(): number {
    // A number of up to five bytes below 2^32 needs no bigint, which is slow.
    const start = this.pos;
    const small = this.uint32();
    if (this.pos - start < 5 || (this.#bytes[start + 4] ?? 0) < 0x10) return small;
    this.pos = start;
    const value = Number(this.int64());
    if (Number.isSafeInteger(value)) return value;
    throw new Error(`byte ${start}: expected a number within ±2^53, found ${value}`);
  }

  #isBefore(end: number): boolean {
    if (this.pos > end) throw new Error(`byte ${end}: expected the rest of a field, found the end`);
    return this.pos < end;
  }

  #skipField(tag: number): void {
    if (tag < 8) throw new Error(`byte ${this.pos}: expected a field number above 0`);
    this.skip(tag & 7, tag >>> 3);
  }
}
