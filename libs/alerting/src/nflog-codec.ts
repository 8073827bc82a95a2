/**
 * @module alerting/nflog-codec
 *
 * Reads and writes notification log entries in the format of Alertmanager (`nflogpb.MeshEntry`,
 * docs/spec/gossip.md 4.1). A decoded entry keeps its original bytes, so that fields of newer peers are still
 * there when it is passed on.
 */
import { AppError } from '@tocsin/kernel';
import { zeroInstant, type AlertHash, type Instant, type ReceiverRef } from '@tocsin/model';
import { compareUtf8, joinDelimited, ProtoReader, ProtoWriter } from '@tocsin/wire';
import type { ReplicatedEntry } from './channel-entry.ts';
import { readInstant, replicatedEntry, splitEntries, writeInstant } from './entry-codec.ts';
import { nflogKey, type NflogEntry, type ReceiverDataValue } from './nflog-entry.ts';

/** Encodes the known fields of an entry. Unknown fields are lost. */
export function encodeNflogEntry(entry: Omit<NflogEntry, 'bytes'>): Uint8Array {
  const writer = new ProtoWriter();
  const start = writer.open(1);
  if (entry.groupKey !== '') writer.text(1, entry.groupKey);
  writeReceiver(writer, entry.receiver);
  writeInstant(writer, 5, entry.at);
  if (entry.firing.length > 0) writer.packedHashes(6, entry.firing);
  if (entry.resolved.length > 0) writer.packedHashes(7, entry.resolved);
  for (const [key, value] of [...entry.receiverData].sort(([a], [b]) => compareUtf8(a, b)))
    writeDataPair(writer, key, value);
  writer.close(start);
  writeInstant(writer, 2, entry.expiresAt);
  return writer.finish();
}

function writeReceiver(writer: ProtoWriter, { groupName, index, integration }: ReceiverRef): void {
  const start = writer.open(2);
  if (groupName !== '') writer.text(1, groupName);
  if (integration !== '') writer.text(2, integration);
  if (index !== 0) writer.int(3, index);
  writer.close(start);
}

function writeDataPair(writer: ProtoWriter, key: string, value: ReceiverDataValue): void {
  const pair = writer.open(8);
  if (key !== '') writer.text(1, key);
  const wrapped = writer.open(2);
  if (typeof value === 'string') writer.text(1, value);
  else if (typeof value === 'bigint') writer.int64(2, value);
  else writer.double(3, value);
  writer.close(wrapped);
  writer.close(pair);
}

/** Reads one `MeshEntry` without its length prefix. Throws AppError `invalid`. */
export function decodeNflogEntry(bytes: Uint8Array): NflogEntry {
  const mesh = new ProtoReader('notification log entry', bytes);
  let entry: EntryFields | undefined;
  let expiresAt: Instant = zeroInstant;
  while (mesh.next()) {
    if (mesh.field === 1) entry = mesh.message((fields) => readEntry(fields, entry ?? emptyFields()));
    else if (mesh.field === 2) expiresAt = readInstant(mesh);
    else mesh.skip();
  }
  if (entry === undefined) throw AppError.invalid('notification log entry: expected an entry, found none');
  const { receiver, ...fields } = entry;
  if (receiver === undefined)
    throw AppError.invalid('notification log entry: expected a receiver, found none');
  return { ...fields, receiver, expiresAt, bytes };
}

interface EntryFields {
  groupKey: string;
  receiver: ReceiverRef | undefined;
  at: Instant;
  readonly firing: AlertHash[];
  readonly resolved: AlertHash[];
  readonly receiverData: Map<string, ReceiverDataValue>;
}

const emptyFields = (): EntryFields => ({
  groupKey: '',
  receiver: undefined,
  at: zeroInstant,
  firing: [],
  resolved: [],
  receiverData: new Map(),
});

function readEntry(fields: ProtoReader, into: EntryFields): EntryFields {
  while (fields.next()) {
    if (fields.field === 1) into.groupKey = fields.text();
    else if (fields.field === 2) into.receiver = fields.message(readReceiver);
    else if (fields.field === 5) into.at = readInstant(fields);
    else if (fields.field === 6) fields.packed((hashes) => into.firing.push(hashes.hash()));
    else if (fields.field === 7) fields.packed((hashes) => into.resolved.push(hashes.hash()));
    else if (fields.field === 8) fields.message(() => readDataPair(fields, into.receiverData));
    else fields.skip();
  }
  return into;
}

function readReceiver(fields: ProtoReader): ReceiverRef {
  let [groupName, integration, index] = ['', '', 0];
  while (fields.next()) {
    if (fields.field === 1) groupName = fields.string();
    else if (fields.field === 2) integration = fields.string();
    else if (fields.field === 3) index = fields.uint32();
    else fields.skip();
  }
  return { groupName, integration, index };
}

function readDataPair(fields: ProtoReader, into: Map<string, ReceiverDataValue>): void {
  let key = '';
  let value: ReceiverDataValue | undefined;
  while (fields.next()) {
    if (fields.field === 1) key = fields.string();
    else if (fields.field === 2) value = fields.message(readDataValue);
    else fields.skip();
  }
  if (value !== undefined) into.set(key, value);
}

function readDataValue(fields: ProtoReader): ReceiverDataValue | undefined {
  let value: ReceiverDataValue | undefined;
  while (fields.next()) {
    if (fields.field === 1) value = fields.string();
    else if (fields.field === 2) value = fields.int64();
    else if (fields.field === 3) value = fields.double();
    else fields.skip();
  }
  return value;
}

/** The entry in the form that the cluster and the state store use. */
export const replicatedNflogEntry = (entry: NflogEntry): ReplicatedEntry =>
  replicatedEntry(nflogKey(entry.groupKey, entry.receiver), entry.at, entry.expiresAt, entry.bytes);

/** Splits gossip, a full state or a snapshot file into entries. Throws AppError `invalid` if any entry is invalid. */
export const splitNflog = (blob: Uint8Array): ReplicatedEntry[] =>
  splitEntries('notification log', blob).map((bytes) => replicatedNflogEntry(decodeNflogEntry(bytes)));

/** Encodes a snapshot file, or a gossip update when there is only one entry. */
export const encodeNflogBlob = (entries: Iterable<Pick<NflogEntry, 'bytes'>>): Uint8Array =>
  joinDelimited([...entries].map((entry) => entry.bytes));
