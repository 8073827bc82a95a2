/**
 * @module cluster-core/channel/alert-messages
 *
 * The messages in which replicas exchange alerts (`AlertMessage` in `cluster.proto`). This module does not
 * interpret the alerts themselves. Everything is limited, since the cluster port may be open to strangers.
 */
import { AlertMessageSchema, decodePlain, encodePlain } from '@tocsin/contracts';
import type { Plain, PlainInit, ProtoAlertMessage } from '@tocsin/contracts';
import { AppError } from '@tocsin/kernel';
import { utf8Length } from '@tocsin/wire';

/** A range is all alerts whose fingerprints start with the same byte. */
export const ALERT_RANGES = 256;
/** Limits a message to 128 KB. A range with more alerts is still sent in one message. */
export const MAX_ALERT_RECORDS = 8_192;
/** More than one range of a tenant can hold, even with the highest allowed number of alerts. */
const MAX_RECORDS_READ = 65_536;
const MAX_TENANTS = 10_001;
const MAX_TENANT_BYTES = 1024;
const MAX_REQUEST_BYTES = 64 * 1024;
const MAX_RESPONSE_BYTES = 1024 * 1024;
const FINGERPRINT_BYTES = 8;
const RECORD_BYTES = 16;
const IS_OVER = 0x8000_0000;
const MAX_UINT32 = 0xffff_ffff;

/** One alert that the sender has, in 16 bytes. */
export interface AlertRecord {
  /** 16 hexadecimal digits. */
  readonly fingerprint: string;
  /** 31 bits of the hash of everything but the labels. */
  readonly digest: number;
  /** A client has reported the alert as resolved. */
  readonly isOver: boolean;
  /** Time until the alert ends by itself; 0 when it has ended. */
  readonly leftMs: number;
}

export interface TenantRecords {
  readonly tenant: string;
  readonly records: readonly AlertRecord[];
}

/**
 * The replica that asks numbers its questions. `answerTo` is the number of the question, or 0 if nobody
 * asked.
 */
export type AlertMessageBody =
  | {
      readonly type: 'kept';
      readonly answerTo: number;
      /** How many of the requested ranges or alerts this answers, counted from the first. */
      readonly answered: number;
      readonly tenants: readonly TenantRecords[];
    }
  | { readonly type: 'ask-ranges'; readonly id: number; readonly ranges: readonly number[] }
  /** `ask-records` is answered with a record for each alert, `ask-copies` with the alerts. */
  | {
      readonly type: 'ask-records' | 'ask-copies';
      readonly id: number;
      readonly tenant: string;
      readonly fingerprints: readonly string[];
    }
  | {
      readonly type: 'copies';
      readonly answerTo: number;
      readonly tenant: string;
      /** As in `held`. Alerts that the sender no longer has are missing. */
      readonly answered: number;
      readonly alerts: readonly Uint8Array[];
    }
  | { readonly type: 'checksums'; readonly round: number; readonly sums: readonly number[] }
  /** A request to the API of the other replica. `request` is JSON. */
  | { readonly type: 'request'; readonly id: number; readonly tenant: string; readonly request: string }
  | { readonly type: 'response'; readonly answerTo: number; readonly text: string };

export interface AlertMessage {
  /** The sender's value of the clock by which replicas order changes. */
  readonly time: number;
  readonly body: AlertMessageBody;
}

export const encodeAlertMessage = ({ body, time }: AlertMessage): Uint8Array =>
  encodePlain(AlertMessageSchema, { timeMs: time, body: choiceOf(body) });

function choiceOf(body: AlertMessageBody): PlainInit<ProtoAlertMessage['body']> {
  switch (body.type) {
    case 'kept': {
      const tenants = body.tenants.map(({ tenant, records }) => ({ tenant, records: packRecords(records) }));
      return { case: 'kept', value: { ...body, tenants } };
    }
    case 'ask-ranges':
      return { case: 'askRanges', value: { id: body.id, ranges: Uint8Array.from(body.ranges) } };
    case 'ask-records':
    case 'ask-copies': {
      const fingerprints = new Uint8Array(body.fingerprints.length * FINGERPRINT_BYTES);
      body.fingerprints.forEach((each, index) =>
        writeFingerprint(each, fingerprints, index * FINGERPRINT_BYTES),
      );
      return {
        case: body.type === 'ask-records' ? 'askRecords' : 'askCopies',
        value: { ...body, fingerprints },
      };
    }
    case 'copies':
      return { case: 'copies', value: body };
    case 'checksums': {
      const sums = new DataView(new ArrayBuffer(4 * body.sums.length));
      body.sums.forEach((sum, index) => sums.setUint32(4 * index, sum));
      return { case: 'checksums', value: { round: body.round, sums: new Uint8Array(sums.buffer) } };
    }
    case 'request':
      return { case: 'request', value: body };
    case 'response':
      return { case: 'response', value: { answerTo: body.answerTo, json: body.text } };
  }
}

function packRecords(records: readonly AlertRecord[]): Uint8Array {
  const packed = new Uint8Array(records.length * RECORD_BYTES);
  const view = new DataView(packed.buffer);
  records.forEach(({ digest, fingerprint, isOver, leftMs }, index) => {
    const at = index * RECORD_BYTES;
    writeFingerprint(fingerprint, packed, at);
    view.setUint32(at + 8, (digest | (isOver ? IS_OVER : 0)) >>> 0);
    view.setUint32(at + 12, Math.min(MAX_UINT32, Math.max(0, Math.ceil(leftMs))));
  });
  return packed;
}

/** Returns undefined for a type of message that this replica does not know. Throws AppError `invalid`. */
export function decodeAlertMessage(bytes: Uint8Array): AlertMessage | undefined {
  const limits = { itemsMax: MAX_TENANTS, textBytesMax: MAX_RESPONSE_BYTES };
  const { timeMs, body: choice } = decodePlain(AlertMessageSchema, bytes, limits);
  if (choice.case === undefined) return undefined;
  const body = bodyOf(choice);
  for (const part of body.type === 'kept' ? body.tenants : [body])
    if ('tenant' in part) checkCount(utf8Length(part.tenant), MAX_TENANT_BYTES, 'bytes in a tenant');
  return { time: timeMs, body };
}

function bodyOf(choice: Extract<Plain<ProtoAlertMessage['body']>, { case: string }>): AlertMessageBody {
  switch (choice.case) {
    case 'kept': {
      const bytes = choice.value.tenants.reduce((sum, { records }) => sum + records.length, 0);
      checkCount(bytes / RECORD_BYTES, MAX_RECORDS_READ, 'records');
      const tenants = choice.value.tenants.map(({ tenant, records }) => ({
        tenant,
        records: unpack(records, RECORD_BYTES, MAX_RECORDS_READ, 'records', readRecord),
      }));
      return { type: 'kept', ...choice.value, tenants };
    }
    case 'askRanges': {
      const ranges = unpack(choice.value.ranges, 1, ALERT_RANGES, 'ranges', (view, at) => view.getUint8(at));
      return { type: 'ask-ranges', id: choice.value.id, ranges };
    }
    case 'askRecords':
    case 'askCopies': {
      const { id, tenant, fingerprints: packed } = choice.value;
      const fingerprints = unpack(
        packed,
        FINGERPRINT_BYTES,
        MAX_ALERT_RECORDS,
        'fingerprints',
        readFingerprint,
      );
      return { type: choice.case === 'askRecords' ? 'ask-records' : 'ask-copies', id, tenant, fingerprints };
    }
    case 'copies':
      checkCount(choice.value.alerts.length, MAX_ALERT_RECORDS, 'alerts');
      return { type: 'copies', ...choice.value };
    case 'checksums': {
      const sums = unpack(choice.value.sums, 4, ALERT_RANGES, 'checksums', (view, at) => view.getUint32(at));
      return { type: 'checksums', round: choice.value.round, sums };
    }
    case 'request':
      checkCount(utf8Length(choice.value.request), MAX_REQUEST_BYTES, 'bytes in a request');
      return { type: 'request', ...choice.value };
    case 'response':
      return { type: 'response', answerTo: choice.value.answerTo, text: choice.value.json };
  }
}

function readRecord(view: DataView, at: number): AlertRecord {
  const digest = view.getUint32(at + 8);
  return {
    fingerprint: readFingerprint(view, at),
    digest: digest & ~IS_OVER,
    isOver: digest >= IS_OVER,
    leftMs: view.getUint32(at + 12),
  };
}

/** Reads at most `limit` items of `size` bytes each. */
function unpack<T>(
  bytes: Uint8Array,
  size: number,
  limit: number,
  what: string,
  read: (view: DataView, at: number) => T,
): T[] {
  if (bytes.length % size !== 0)
    throw AppError.invalid(`alert message: ${bytes.length} bytes of ${what}, expected a multiple of ${size}`);
  checkCount(bytes.length / size, limit, what);
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  return Array.from({ length: bytes.length / size }, (_, index) => read(view, index * size));
}

function checkCount(count: number, limit: number, what: string): void {
  if (count > limit) throw AppError.invalid(`alert message: more than ${limit} ${what}`);
}

const HEX: readonly string[] = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));

function readFingerprint(view: DataView, at: number): string {
  let text = '';
  for (let index = at; index < at + FINGERPRINT_BYTES; index++) text += HEX[view.getUint8(index)] ?? '';
  return text;
}

function writeFingerprint(fingerprint: string, bytes: Uint8Array, at: number): void {
  for (let index = 0; index < FINGERPRINT_BYTES; index++)
    bytes[at + index] = (digitOf(fingerprint, 2 * index) << 4) | digitOf(fingerprint, 2 * index + 1);
}

/** Value of a lower-case hexadecimal digit. */
function digitOf(text: string, index: number): number {
  const code = text.charCodeAt(index);
  return code < 0x3a ? code - 0x30 : code - 0x57;
}
