/** The encoding of replicated records: `Record` in `proto/tocsin/cluster/v1/cluster.proto`. */
import { AppError } from '@tocsin/kernel';
import type { Instant } from '@tocsin/model';
import { decodeUtf8, ProtoReader, ProtoWriter } from '@tocsin/wire';
import type { ReplicatedEntry } from './channel-entry.ts';
import { readInstant, replicatedEntry, splitEntries, writeInstant } from './entry-codec.ts';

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
  const writer = new ProtoWriter().text(1, record.kind).text(2, record.key).text(3, record.json);
  writeInstant(writer, 4, record.updatedAt);
  writeInstant(writer, 5, record.expiresAt);
  return entryOf(record, writer.finish());
}

/** Throws AppError `invalid`. */
export function decodeRecordEntry(bytes: Uint8Array): ReplicatedRecord {
  let [kind, key, json] = ['', '', ''];
  let updatedAt: Instant | undefined;
  let expiresAt: Instant | undefined;
  const fields = new ProtoReader('record', bytes);
  while (fields.next()) {
    if (fields.field === 1) kind = decodeUtf8(fields.view());
    else if (fields.field === 2) key = decodeUtf8(fields.view());
    else if (fields.field === 3) json = decodeUtf8(fields.view());
    else if (fields.field === 4) updatedAt = readInstant(fields);
    else if (fields.field === 5) expiresAt = readInstant(fields);
    else fields.skip();
  }
  if (kind === '' || updatedAt === undefined || expiresAt === undefined)
    throw AppError.invalid('record: kind, updated_at and expires_at are required');
  return { kind, key, json, updatedAt, expiresAt };
}

/** Splits length-delimited records. Throws AppError `invalid` if any of them is invalid. */
export const splitRecords = (blob: Uint8Array): ReplicatedEntry[] =>
  splitEntries('records', blob).map((bytes) => entryOf(decodeRecordEntry(bytes), bytes));

const entryOf = ({ kind, key, updatedAt, expiresAt }: ReplicatedRecord, bytes: Uint8Array): ReplicatedEntry =>
  replicatedEntry(`${kind}/${key}`, updatedAt, expiresAt, bytes);
