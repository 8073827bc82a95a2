/**
 * @module contracts/nflog-codec
 *
 * Reads and writes notification log entries in the format of Alertmanager (`nflogpb.MeshEntry`,
 * tests/conformance/spec/gossip.md 4.1). A decoded entry keeps its original bytes, so that fields of newer peers are still
 * there when it is passed on.
 */
import { AppError } from '@tocsin/kernel';
import type { AlertHash } from '@tocsin/model';
import { compareUtf8, decodeUtf8, encodeUtf8 } from '@tocsin/wire';
import { decodeProto, encodeProto, joinDelimited } from './protobuf.ts';
import { MeshEntrySchema, type Entry as ProtoLogEntry } from './gen/upstream-nflog.gen.ts';
import type { ReplicatedEntry } from './channel-entry.ts';
import { protoTimeOf, readInstant, replicatedEntry, splitEntries } from './entry-codec.ts';
import { nflogKey, type NflogEntry } from './nflog-entry.ts';
import type { ReceiverDataValue } from './receivers.ts';

/** Encodes the known fields of an entry. Unknown fields are lost. */
export function encodeNflogEntry(entry: Omit<NflogEntry, 'bytes'>): Uint8Array {
  const { groupName, integration, index } = entry.receiver;
  return encodeProto(MeshEntrySchema, {
    entry: {
      groupKey: encodeUtf8(entry.groupKey),
      receiver: { groupName, integration, idx: index },
      timestamp: protoTimeOf(entry.at),
      firingAlerts: entry.firing.map(numberOf),
      resolvedAlerts: entry.resolved.map(numberOf),
      receiverData: Object.fromEntries(
        [...entry.receiverData].sort(byKey).map(([key, value]) => [key, { value: choiceOf(value) }]),
      ),
    },
    expiresAt: protoTimeOf(entry.expiresAt),
  });
}

function choiceOf(value: ReceiverDataValue): ProtoLogEntry['receiverData'][string]['value'] {
  if (typeof value === 'string') return { case: 'strVal', value };
  return typeof value === 'bigint' ? { case: 'intVal', value } : { case: 'doubleVal', value };
}

const byKey = ([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number => compareUtf8(a, b);
const numberOf = (hash: AlertHash): bigint => BigInt(`0x${hash}`);
const hashOf = (number: bigint): AlertHash => number.toString(16).padStart(16, '0');

/** Reads one `MeshEntry` without its length prefix. Throws AppError `invalid`. */
export function decodeNflogEntry(bytes: Uint8Array): NflogEntry {
  const { groupKey, receiver, at, expiresAt, entry } = decodeHead(bytes);
  const receiverData = new Map<string, ReceiverDataValue>();
  for (const [key, { value }] of Object.entries(entry.receiverData).sort(byKey))
    if (value.case !== undefined) receiverData.set(key, value.value);
  const [firing, resolved] = [entry.firingAlerts.map(hashOf), entry.resolvedAlerts.map(hashOf)];
  return { groupKey, receiver, at, firing, resolved, receiverData, expiresAt, bytes };
}

type Head = Pick<NflogEntry, 'groupKey' | 'receiver' | 'at' | 'expiresAt' | 'bytes'>;

/** Converts only what is needed to replicate an entry, because its hashes are the expensive part. */
function decodeHead(bytes: Uint8Array): Head & { readonly entry: ProtoLogEntry } {
  const { entry, expiresAt } = decodeProto(MeshEntrySchema, bytes);
  if (entry === undefined) throw AppError.invalid('notification log entry: expected an entry, found none');
  if (entry.receiver === undefined)
    throw AppError.invalid('notification log entry: expected a receiver, found none');
  const { groupName, integration, idx } = entry.receiver;
  return {
    groupKey: decodeUtf8(entry.groupKey),
    receiver: { groupName, integration, index: idx },
    at: readInstant('notification log entry: timestamp', entry.timestamp),
    expiresAt: readInstant('notification log entry: expires_at', expiresAt),
    bytes,
    entry,
  };
}

/** The entry in the form that the cluster and the state store use. */
export const replicatedNflogEntry = (entry: Head): ReplicatedEntry =>
  replicatedEntry(nflogKey(entry.groupKey, entry.receiver), entry.at, entry.expiresAt, entry.bytes);

/** Splits gossip, a full state or a snapshot file into entries. Throws AppError `invalid` if any entry is invalid. */
export const splitNflog = (blob: Uint8Array): ReplicatedEntry[] =>
  splitEntries('notification log', blob).map((bytes) => replicatedNflogEntry(decodeHead(bytes)));

/** Encodes a snapshot file, or a gossip update when there is only one entry. */
export const encodeNflogBlob = (entries: Iterable<Pick<NflogEntry, 'bytes'>>): Uint8Array =>
  joinDelimited([...entries].map((entry) => entry.bytes));
