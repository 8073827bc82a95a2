/** The encoding of replicated records: `Record` in `proto/tocsin/cluster/v1/cluster.proto`. */
import { AppError } from '@tocsin/kernel';
import type { Instant } from '@tocsin/model';
import { decodeProto, encodeProto } from './protobuf.ts';
import { RecordSchema } from './gen/cluster.gen.ts';
import type { ReplicatedEntry } from './channel-entry.ts';
import { protoTimeOf, readInstant, replicatedEntry, splitEntries } from './entry-codec.ts';

/** One version of a piece of state that only Tocsin replicas know. */
export interface ReplicatedRecord {
  /** The kind names the feature that owns the record. It contains no slash. */
  readonly kind: string;
  readonly key: string;
  /** The value is empty if the record was deleted. */
  readonly json: string;
  readonly updatedAt: Instant;
  readonly expiresAt: Instant;
}

export function encodeRecordEntry(record: ReplicatedRecord): ReplicatedEntry {
  const { kind, key, json } = record;
  const [updatedAt, expiresAt] = [protoTimeOf(record.updatedAt), protoTimeOf(record.expiresAt)];
  return entryOf(record, encodeProto(RecordSchema, { kind, key, json, updatedAt, expiresAt }));
}

/** Throws AppError `invalid`. */
export function decodeRecordEntry(bytes: Uint8Array): ReplicatedRecord {
  const { kind, key, json, updatedAt, expiresAt } = decodeProto(RecordSchema, bytes);
  if (kind === '' || updatedAt === undefined || expiresAt === undefined)
    throw AppError.invalid('record: kind, updated_at and expires_at are required');
  return {
    kind,
    key,
    json,
    updatedAt: readInstant('record: updated_at', updatedAt),
    expiresAt: readInstant('record: expires_at', expiresAt),
  };
}

/** Splits length-delimited records. Throws AppError `invalid` if any of them is invalid. */
export const splitRecords = (blob: Uint8Array): ReplicatedEntry[] =>
  splitEntries('records', blob).map((bytes) => entryOf(decodeRecordEntry(bytes), bytes));

const entryOf = ({ kind, key, updatedAt, expiresAt }: ReplicatedRecord, bytes: Uint8Array): ReplicatedEntry =>
  replicatedEntry(`${kind}/${key}`, updatedAt, expiresAt, bytes);
