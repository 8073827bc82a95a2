/** Functions that the codecs for the notification log and for silences share. */
import { AppError } from '@tocsin/kernel';
import { zeroInstant, type Instant } from '@tocsin/model';
import { splitDelimited } from './protobuf.ts';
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
  for (const entry of splitDelimited(what, blob)) {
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

/** google.protobuf.Timestamp */
interface ProtoTime {
  readonly seconds: bigint;
  readonly nanos: number;
}

export const protoTimeOf = ({ seconds, nanos }: Instant): ProtoTime => ({ seconds: BigInt(seconds), nanos });

/** Throws AppError `invalid`, which begins with `field`. */
export function readInstant(field: string, time: ProtoTime | undefined): Instant {
  if (time === undefined) return zeroInstant;
  const [seconds, nanos] = [Number(time.seconds), time.nanos];
  if (Math.abs(seconds) > TIMESTAMP_MAX_SECONDS)
    throw AppError.invalid(
      `${field}: expected seconds within ±${TIMESTAMP_MAX_SECONDS}, found ${time.seconds}`,
    );
  if (nanos < 0 || nanos > 999_999_999)
    throw AppError.invalid(`${field}: expected nanos from 0 to 999999999, found ${nanos}`);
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
