/** Functions that the codecs for the notification log and for silences share. */
import { AppError } from '@tocsin/kernel';
import type { Instant } from '@tocsin/model';
import { ProtoReader, type ProtoWriter } from '@tocsin/wire';
import type { ReplicatedEntry } from './channel-entry.ts';

/** Size limit for data from a peer, a snapshot file or a database row. */
const BLOB_MAX_BYTES = 268_435_456;
/** Size limit for a single entry. A group with 100,000 alerts needs 1 MB. */
const ENTRY_MAX_BYTES = 16_777_216;
const BLOB_MAX_ENTRIES = 2_000_000;
/** Largest distance from 1970 that JavaScript dates support. */
const TIMESTAMP_MAX_SECONDS = 8_640_000_000_000;

/** Returns a copy of each entry. Throws AppError `invalid` if any entry is invalid. */
export function splitEntries(what: string, blob: Uint8Array): Uint8Array[] {
  if (blob.length > BLOB_MAX_BYTES)
    throw AppError.invalid(`${what}: ${blob.length} bytes are more than the limit of ${BLOB_MAX_BYTES}`);
  const entries: Uint8Array[] = [];
  for (const entry of ProtoReader.delimited(what, blob)) {
    if (entries.length >= BLOB_MAX_ENTRIES)
      throw AppError.invalid(`${what}: more entries than the limit of ${BLOB_MAX_ENTRIES}`);
    if (entry.length > ENTRY_MAX_BYTES)
      throw AppError.invalid(
        `${what}: an entry of ${entry.length} bytes, at most ${ENTRY_MAX_BYTES} are allowed`,
      );
    entries.push(new Uint8Array(entry));
  }
  return entries;
}

export function writeInstant(writer: ProtoWriter, field: number, { nanos, seconds }: Instant): void {
  const start = writer.open(field);
  if (seconds !== 0) writer.int(1, seconds);
  if (nanos !== 0) writer.int(2, nanos);
  writer.close(start);
}

export const readInstant = (reader: ProtoReader): Instant => reader.message(readTimestamp);

function readTimestamp(fields: ProtoReader): Instant {
  let seconds = 0;
  let nanos = 0;
  while (fields.next()) {
    if (fields.field === 1) seconds = fields.int();
    else if (fields.field === 2) nanos = fields.int();
    else fields.skip();
  }
  if (Math.abs(seconds) > TIMESTAMP_MAX_SECONDS)
    throw fields.fail(`seconds within ±${TIMESTAMP_MAX_SECONDS}`, String(seconds));
  if (nanos < 0 || nanos > 999_999_999) throw fields.fail('nanos from 0 to 999999999', String(nanos));
  return { seconds, nanos, offsetMinutes: 0 };
}

/** Returns an entry in the form that the cluster and the state store use. */
export const replicatedEntry = (
  key: string,
  at: Instant,
  expiresAt: Instant,
  bytes: Uint8Array,
): ReplicatedEntry => ({
  key,
  seconds: at.seconds,
  nanos: at.nanos,
  expirySeconds: expiresAt.seconds,
  expiryNanos: expiresAt.nanos,
  bytes,
});
