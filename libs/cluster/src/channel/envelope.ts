/**
 * @module cluster/channel/envelope
 *
 * The encoding of messages between Tocsin replicas: `proto/tocsin/cluster/v1/cluster.proto`. It is written by
 * hand, like the memberlist codec, so that everything is limited and the engine needs no generated code.
 */
import { AppError } from '@tocsin/kernel';
import {
  decodeUtf8,
  flagField,
  isUtf8,
  listField,
  protoField,
  protoMessage,
  ProtoReader,
  ProtoWriter,
  uintField,
  viewField,
  type ProtoField,
} from '@tocsin/wire';

/** Key of the cluster messages that carry an envelope. */
export const OWN_CHANNEL = 'tocsin/1';

export interface Envelope {
  readonly from: string;
  readonly seq: number;
  readonly body: EnvelopeBody;
}

export type EnvelopeBody =
  | Hello
  | Heartbeat
  | Entries
  | Receipt
  | Claim
  | ClaimAnswer
  | ClaimBatch
  | { readonly type: 'stalled' }
  /** An encoded `AlertMessage`. The main thread decodes it. */
  | { readonly type: 'alerts'; readonly message: Uint8Array };

export interface Hello {
  readonly type: 'hello';
  readonly capabilities: readonly string[];
  readonly configurationHash: string;
  readonly wallMs: number;
  readonly monoMs: number;
  readonly isAnswer: boolean;
}

export interface Heartbeat {
  readonly type: 'heartbeat';
  readonly wallMs: number;
  readonly activity: Activity;
  readonly status?: ReplicaStatus;
  /** The longest recent gap between the heartbeats of a sender that is short of CPU; absent otherwise. */
  readonly gapMs?: number;
  /** See `PeerFacts.pausedMs`. */
  readonly pausedMs?: number;
  /** Only a sign of life: `activity` is empty, and the leases of the last list still count. */
  readonly isSign?: true;
}

/** What a replica is doing. A lease that is no longer listed has ended. */
export interface Activity {
  readonly leases: readonly LeaseReport[];
  /** Short IDs of notifications delivered recently. */
  readonly delivered: readonly string[];
}

export interface LeaseReport {
  readonly key: string;
  readonly hasFailed: boolean;
  readonly ageMs: number;
  /** For how long from now the receiver has asked not to be contacted (`Retry-After`). */
  readonly pauseMs: number;
}

/**
 * Replicas compare these values. Only when they agree do all replicas notify the same people about the same
 * alerts.
 */
export interface ReplicaStatus {
  readonly configurationHash: string;
  /** Number of firing alerts. */
  readonly alerts: number;
  /** Hash of their fingerprints; does not depend on their order. */
  readonly alertsHash: string;
  /** The minute since 1970 at whose start the alerts were counted. Older releases send 0, and '' for the hashes below. */
  readonly alertsMinute: number;
  /** These two have the same meaning as in `ClusterReport`. */
  readonly tenantsHash: string;
  readonly peersHash: string;
}

export interface Question {
  readonly key: string;
  /** Chosen by the sender and repeated in the answer. */
  readonly id: number;
}

export interface Answer {
  readonly id: number;
  readonly isHeld: boolean;
}

interface Claim extends Question {
  readonly type: 'claim';
}

interface ClaimAnswer extends Answer {
  readonly type: 'claim-answer';
}

interface ClaimBatch {
  readonly type: 'claims';
  readonly questions: readonly Question[];
  readonly answers: readonly Answer[];
}

interface Entries {
  readonly type: 'entries';
  readonly batches: readonly BlobBatch[];
}

export interface BlobBatch {
  readonly channel: string;
  /** Length-delimited entries. After decoding this is a view, not a copy. */
  readonly blob: Uint8Array;
}

interface Receipt {
  readonly type: 'receipt';
  readonly seqs: readonly number[];
}

const VERSION = 1;
const MAX_TEXT_BYTES = 1024;
const MAX_CAPABILITIES = 64;
const MAX_BATCHES = 4096;
/** Limit for the receipts, the questions and the answers of one envelope. */
export const MAX_LIST = 4096;
/** The sender lists at most this many in one heartbeat. */
export const MAX_LEASES = 4096;
export const MAX_DELIVERED = 4096;

/** Protobuf field numbers. */
const FIELDS: Readonly<Record<EnvelopeBody['type'], number>> = {
  hello: 4,
  heartbeat: 5,
  entries: 6,
  receipt: 7,
  claim: 8,
  'claim-answer': 9,
  stalled: 10,
  alerts: 11,
  claims: 12,
};

export function encodeEnvelope({ from, seq, body }: Envelope): Uint8Array {
  const writer = new ProtoWriter().int(1, VERSION).text(2, from).int(3, seq);
  const start = writer.open(FIELDS[body.type]);
  writeBody(writer, body);
  return writer.close(start).finish();
}

function writeBody(writer: ProtoWriter, body: EnvelopeBody): void {
  switch (body.type) {
    case 'hello':
      return writeHello(writer, body);
    case 'heartbeat':
      return writeHeartbeat(writer, body);
    case 'entries':
      return writeEntries(writer, body);
    case 'receipt':
      return writeReceipt(writer, body);
    case 'claim':
      return writeQuestion(writer, body);
    case 'claim-answer':
      return writeAnswer(writer, body);
    case 'claims':
      return writeClaims(writer, body);
    case 'stalled':
      return;
    case 'alerts':
      return void writer.raw(body.message);
  }
}

function writeQuestion(writer: ProtoWriter, { key, id }: Question): void {
  writer.text(1, key).int(2, id);
}

function writeAnswer(writer: ProtoWriter, { id, isHeld }: Answer): void {
  writer.int(1, id);
  if (isHeld) writer.bool(2, true);
}

function writeClaims(writer: ProtoWriter, { questions, answers }: ClaimBatch): void {
  for (const question of questions) {
    const start = writer.open(1);
    writeQuestion(writer, question);
    writer.close(start);
  }
  for (const answer of answers) {
    const start = writer.open(2);
    writeAnswer(writer, answer);
    writer.close(start);
  }
}

function writeHeartbeat(writer: ProtoWriter, heartbeat: Heartbeat): void {
  const { activity, gapMs, isSign, pausedMs, status, wallMs } = heartbeat;
  writer.int(1, Math.floor(wallMs));
  for (const { ageMs, hasFailed, key, pauseMs } of activity.leases) {
    const lease = writer.open(2);
    writer.text(1, key);
    if (hasFailed) writer.bool(2, true);
    writer.int(3, Math.floor(ageMs));
    if (pauseMs > 0) writer.int(4, Math.ceil(pauseMs));
    writer.close(lease);
  }
  for (const id of activity.delivered) writer.text(3, id);
  if (isSign === true) writer.bool(6, true);
  if (gapMs !== undefined) writer.int(5, Math.ceil(gapMs));
  if (pausedMs !== undefined) writer.int(7, Math.ceil(pausedMs));
  if (status !== undefined) {
    const start = writer.open(4);
    writer.text(1, status.configurationHash).int(2, status.alerts).text(3, status.alertsHash);
    writer.int(4, status.alertsMinute).text(5, status.tenantsHash).text(6, status.peersHash).close(start);
  }
}

function writeHello(writer: ProtoWriter, hello: Hello): void {
  for (const capability of hello.capabilities) writer.text(1, capability);
  if (hello.configurationHash !== '') writer.text(2, hello.configurationHash);
  writer.int(3, Math.floor(hello.wallMs)).int(4, Math.floor(hello.monoMs));
  if (hello.isAnswer) writer.bool(5, true);
}

function writeEntries(writer: ProtoWriter, { batches }: Entries): void {
  for (const { blob, channel } of batches) {
    const start = writer.open(1);
    writer.text(1, channel).bytes(2, blob).close(start);
  }
}

/** Sequence numbers are packed, as in proto3. */
function writeReceipt(writer: ProtoWriter, { seqs }: Receipt): void {
  const start = writer.open(1);
  for (const seq of seqs) writer.varint(seq);
  writer.close(start);
}

/** Returns undefined for an unknown version or body, which the caller ignores. Throws AppError `invalid`. */
export function decodeEnvelope(bytes: Uint8Array): Envelope | undefined {
  let version = 0;
  let from = '';
  let seq = 0;
  let body: EnvelopeBody | undefined;
  const fields = new ProtoReader('envelope', bytes);
  while (fields.next()) {
    if (fields.field === 1) version = fields.uint();
    else if (fields.field === 2) from = readText(fields, 'from');
    else if (fields.field === 3) seq = fields.uint();
    else if (fields.field === FIELDS.hello) body = { type: 'hello', ...fields.message(readHello) };
    else if (fields.field === FIELDS.heartbeat) body = fields.message(readHeartbeat);
    else if (fields.field === FIELDS.entries) body = { type: 'entries', ...fields.message(readEntries) };
    else if (fields.field === FIELDS.receipt) body = { type: 'receipt', ...fields.message(readReceipt) };
    else if (fields.field === FIELDS.claim) body = { type: 'claim', ...fields.message(readQuestion) };
    else if (fields.field === FIELDS['claim-answer'])
      body = { type: 'claim-answer', ...fields.message(readAnswer) };
    else if (fields.field === FIELDS.claims) body = { type: 'claims', ...fields.message(readClaims) };
    else if (fields.field === FIELDS.alerts) body = { type: 'alerts', message: fields.view() };
    else {
      if (fields.field === FIELDS.stalled) body = { type: 'stalled' };
      fields.skip();
    }
  }
  return version === VERSION && body !== undefined ? { from, seq, body } : undefined;
}

function readText(fields: ProtoReader, what: string): string {
  const bytes = fields.view();
  if (bytes.length > MAX_TEXT_BYTES)
    throw AppError.invalid(`envelope ${what}: ${bytes.length} bytes, at most ${MAX_TEXT_BYTES} are allowed`);
  if (!isUtf8(bytes)) throw AppError.invalid(`envelope ${what}: must be UTF-8`);
  return decodeUtf8(bytes);
}

const textField = (number: number, what: string): ProtoField<string> =>
  protoField(number, '', (fields) => readText(fields, what));

function checkCount(count: number, limit: number, what: string): void {
  if (count >= limit) throw AppError.invalid(`envelope: more than ${limit} ${what}`);
}

const limitedList = <T>(
  number: number,
  limit: number,
  what: string,
  read: (fields: ProtoReader) => T,
): ProtoField<readonly T[]> =>
  listField<T>(number, (fields, list) => {
    checkCount(list.length, limit, what);
    list.push(read(fields));
  });

const readHello = protoMessage({
  capabilities: limitedList(1, MAX_CAPABILITIES, 'capabilities', (fields) => readText(fields, 'capability')),
  configurationHash: textField(2, 'configuration hash'),
  wallMs: uintField(3),
  monoMs: uintField(4),
  isAnswer: flagField(5),
});

const readLease = protoMessage<LeaseReport>({
  key: textField(1, 'lease key'),
  hasFailed: flagField(2),
  ageMs: uintField(3),
  pauseMs: uintField(4),
});

const readStatus = protoMessage<ReplicaStatus>({
  configurationHash: textField(1, 'configuration hash'),
  alerts: uintField(2),
  alertsHash: textField(3, 'hash of the alerts'),
  alertsMinute: uintField(4),
  tenantsHash: textField(5, 'hash of the tenants'),
  peersHash: textField(6, 'hash of the peers'),
});

const readHeartbeatFields = protoMessage({
  wallMs: uintField(1),
  leases: limitedList(2, MAX_LEASES, 'leases', (fields) => fields.message(readLease)),
  delivered: limitedList(3, MAX_DELIVERED, 'delivered notifications', (fields) =>
    readText(fields, 'delivered notification'),
  ),
  status: protoField<ReplicaStatus | undefined>(4, undefined, (fields) => fields.message(readStatus)),
  gapMs: uintField(5),
  isSign: flagField(6),
  pausedMs: uintField(7),
});

function readHeartbeat(fields: ProtoReader): Heartbeat {
  const { wallMs, leases, delivered, status, gapMs, isSign, pausedMs } = readHeartbeatFields(fields);
  return {
    type: 'heartbeat',
    wallMs,
    activity: { leases, delivered },
    ...(status && { status }),
    ...(gapMs > 0 && { gapMs }),
    ...(pausedMs > 0 && { pausedMs }),
    ...(isSign && { isSign }),
  };
}

const readQuestion = protoMessage<Question>({ key: textField(1, 'claim key'), id: uintField(2) });
const readAnswer = protoMessage<Answer>({ id: uintField(1), isHeld: flagField(2) });
const readClaims = protoMessage({
  questions: limitedList(1, MAX_LIST, 'claims', (fields) => fields.message(readQuestion)),
  answers: limitedList(2, MAX_LIST, 'answers', (fields) => fields.message(readAnswer)),
});

const readBatch = protoMessage<BlobBatch>({ channel: textField(1, 'channel'), blob: viewField(2) });
const readEntries = protoMessage({
  batches: limitedList(1, MAX_BATCHES, 'batches', (fields) => fields.message(readBatch)),
});

const readReceipt = protoMessage({
  seqs: listField<number>(1, (fields, seqs) =>
    fields.packed((numbers) => {
      checkCount(seqs.length, MAX_LIST, 'receipts');
      seqs.push(numbers.uint());
    }),
  ),
});
