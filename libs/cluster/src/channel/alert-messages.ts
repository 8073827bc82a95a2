/**
 * @module cluster/channel/alert-messages
 *
 * The messages in which replicas exchange alerts (`AlertMessage` in `cluster.proto`). This module does not
 * interpret the alerts themselves. Everything is limited, since the cluster port may be open to strangers.
 */
import { AppError } from '@tocsin/kernel';
import {
  decodeUtf8,
  isUtf8,
  listField,
  protoField,
  protoMessage,
  ProtoReader,
  ProtoWriter,
  uintField,
  type ProtoField,
} from '@tocsin/wire';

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
      readonly type: 'held';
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

/** Protobuf field numbers. */
const FIELDS: Readonly<Record<AlertMessageBody['type'], number>> = {
  held: 2,
  'ask-ranges': 3,
  'ask-records': 4,
  'ask-copies': 5,
  copies: 6,
  checksums: 7,
  request: 8,
  response: 9,
};

export function encodeAlertMessage({ body, time }: AlertMessage): Uint8Array {
  const writer = new ProtoWriter().int(1, Math.max(0, Math.floor(time)));
  const start = writer.open(FIELDS[body.type]);
  writeBody(writer, body);
  return writer.close(start).finish();
}

function writeBody(writer: ProtoWriter, body: AlertMessageBody): void {
  switch (body.type) {
    case 'held':
      return writeHeld(writer, body);
    case 'ask-ranges':
      return void writer.int(1, body.id).bytes(2, Uint8Array.from(body.ranges));
    case 'ask-records':
    case 'ask-copies': {
      const { fingerprints, id, tenant } = body;
      const packed = new Uint8Array(fingerprints.length * FINGERPRINT_BYTES);
      fingerprints.forEach((each, index) => writeFingerprint(each, packed, index * FINGERPRINT_BYTES));
      return void writer.int(1, id).text(2, tenant).bytes(3, packed);
    }
    case 'copies':
      writer.int(1, body.answerTo).int(2, body.answered).text(3, body.tenant);
      for (const alert of body.alerts) writer.bytes(4, alert);
      return;
    case 'checksums': {
      const sums = new DataView(new ArrayBuffer(4 * body.sums.length));
      body.sums.forEach((sum, index) => sums.setUint32(4 * index, sum));
      return void writer.int(1, body.round).bytes(2, new Uint8Array(sums.buffer));
    }
    case 'request':
      return void writer.int(1, body.id).text(2, body.tenant).text(3, body.request);
    case 'response':
      return void writer.int(1, body.answerTo).text(2, body.text);
  }
}

function writeHeld(
  writer: ProtoWriter,
  { answerTo, answered, tenants }: Extract<AlertMessageBody, { readonly type: 'held' }>,
): void {
  writer.int(1, answerTo).int(2, answered);
  for (const { records, tenant } of tenants) {
    const packed = new Uint8Array(records.length * RECORD_BYTES);
    const view = new DataView(packed.buffer);
    records.forEach(({ digest, fingerprint, isOver, leftMs }, index) => {
      const at = index * RECORD_BYTES;
      writeFingerprint(fingerprint, packed, at);
      view.setUint32(at + 8, (digest | (isOver ? IS_OVER : 0)) >>> 0);
      view.setUint32(at + 12, Math.min(MAX_UINT32, Math.max(0, Math.ceil(leftMs))));
    });
    const start = writer.open(3);
    writer.text(1, tenant).bytes(2, packed).close(start);
  }
}

/** Returns undefined for a type of message that this replica does not know. Throws AppError `invalid`. */
export function decodeAlertMessage(bytes: Uint8Array): AlertMessage | undefined {
  let time = 0;
  let body: AlertMessageBody | undefined;
  const fields = new ProtoReader('alert message', bytes);
  while (fields.next()) {
    if (fields.field === 1) time = fields.uint();
    else if (fields.field === FIELDS.held) body = fields.message(readHeld);
    else if (fields.field === FIELDS['ask-ranges'])
      body = { type: 'ask-ranges', ...fields.message(readAskRanges) };
    else if (fields.field === FIELDS['ask-records'])
      body = { type: 'ask-records', ...fields.message(readAsk) };
    else if (fields.field === FIELDS['ask-copies']) body = { type: 'ask-copies', ...fields.message(readAsk) };
    else if (fields.field === FIELDS.copies) body = { type: 'copies', ...fields.message(readCopies) };
    else if (fields.field === FIELDS.checksums)
      body = { type: 'checksums', ...fields.message(readChecksums) };
    else if (fields.field === FIELDS.request) body = { type: 'request', ...fields.message(readRequest) };
    else if (fields.field === FIELDS.response) body = { type: 'response', ...fields.message(readResponse) };
    else fields.skip();
  }
  return body && { time, body };
}

function readHeld(fields: ProtoReader): AlertMessageBody {
  let answerTo = 0;
  let answered = 0;
  let count = 0;
  const tenants: TenantRecords[] = [];
  while (fields.next()) {
    if (fields.field === 1) answerTo = fields.uint();
    else if (fields.field === 2) answered = fields.uint();
    else if (fields.field === 3) {
      const records = fields.message(readRecords);
      count += records.records.length;
      checkCount(tenants.push(records), MAX_TENANTS, 'tenants');
      checkCount(count, MAX_RECORDS_READ, 'records');
    } else fields.skip();
  }
  return { type: 'held', answerTo, answered, tenants };
}

const textField = (number: number, bytesMax: number, what: string): ProtoField<string> =>
  protoField(number, '', (fields) => textOf(fields.view(), bytesMax, what));
const tenantField = (number: number): ProtoField<string> => textField(number, MAX_TENANT_BYTES, 'tenant');

const readRecords = protoMessage<TenantRecords>({
  tenant: tenantField(1),
  records: listField<AlertRecord>(2, (fields, records) => {
    const packed = pieces(fields.view(), RECORD_BYTES, MAX_RECORDS_READ, 'records');
    const view = new DataView(packed.buffer, packed.byteOffset, packed.length);
    for (let at = 0; at < packed.length; at += RECORD_BYTES) {
      const digest = view.getUint32(at + 8);
      records.push({
        fingerprint: readFingerprint(packed, at),
        digest: digest & ~IS_OVER,
        isOver: digest >= IS_OVER,
        leftMs: view.getUint32(at + 12),
      });
    }
  }),
});

const readAskRanges = protoMessage({
  id: uintField(1),
  ranges: protoField<number[]>(2, [], (fields) => [...pieces(fields.view(), 1, ALERT_RANGES, 'ranges')]),
});

const readAsk = protoMessage({
  id: uintField(1),
  tenant: tenantField(2),
  fingerprints: listField<string>(3, (fields, fingerprints) => {
    const packed = pieces(fields.view(), FINGERPRINT_BYTES, MAX_ALERT_RECORDS, 'fingerprints');
    for (let at = 0; at < packed.length; at += FINGERPRINT_BYTES)
      fingerprints.push(readFingerprint(packed, at));
  }),
});

const readCopies = protoMessage({
  answerTo: uintField(1),
  answered: uintField(2),
  tenant: tenantField(3),
  alerts: listField<Uint8Array>(4, (fields, alerts) =>
    checkCount(alerts.push(fields.view()), MAX_ALERT_RECORDS, 'alerts'),
  ),
});

const readChecksums = protoMessage({
  round: uintField(1),
  sums: listField<number>(2, (fields, sums) => {
    const packed = pieces(fields.view(), 4, ALERT_RANGES, 'checksums');
    const view = new DataView(packed.buffer, packed.byteOffset, packed.length);
    for (let at = 0; at < packed.length; at += 4) sums.push(view.getUint32(at));
  }),
});

const readRequest = protoMessage({
  id: uintField(1),
  tenant: tenantField(2),
  request: textField(3, MAX_REQUEST_BYTES, 'request'),
});
const readResponse = protoMessage({
  answerTo: uintField(1),
  text: textField(2, MAX_RESPONSE_BYTES, 'response'),
});

function pieces(bytes: Uint8Array, size: number, limit: number, what: string): Uint8Array {
  if (bytes.length % size !== 0)
    throw AppError.invalid(`alert message: ${bytes.length} bytes of ${what}, expected a multiple of ${size}`);
  checkCount(bytes.length / size, limit, what);
  return bytes;
}

function checkCount(count: number, limit: number, what: string): void {
  if (count > limit) throw AppError.invalid(`alert message: more than ${limit} ${what}`);
}

function textOf(bytes: Uint8Array, bytesMax: number, what: string): string {
  if (bytes.length > bytesMax || !isUtf8(bytes))
    throw AppError.invalid(
      `alert message: ${what} of ${bytes.length} bytes; expected UTF-8, at most ${bytesMax}`,
    );
  return decodeUtf8(bytes);
}

const HEX: readonly string[] = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));

function readFingerprint(bytes: Uint8Array, at: number): string {
  let text = '';
  for (let index = at; index < at + FINGERPRINT_BYTES; index++) text += HEX[bytes[index] ?? 0] ?? '';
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
