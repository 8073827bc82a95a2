/**
 * @module alertmanager-core/notification/notification-id
 *
 * An ID for a notification that is the same on every replica that decides on the basis of the same log.
 * Outcomes and the `Idempotency-Key` header use it.
 */
import { nflogKey, type NflogEntry } from '@tocsin/contracts';
import type { AlertHash, ReceiverRef, Tenant } from '@tocsin/model';
import { hex32At, sha256Hex, utf8Length, writeUtf8, xxh64Hex } from '@tocsin/wire';

interface NotificationIdParts {
  readonly tenant: Tenant;
  readonly groupKey: string;
  readonly receiver: ReceiverRef;
  /** The log entry on which the decision was based. */
  readonly entry: Pick<NflogEntry, 'at'> | undefined;
  readonly firing: Iterable<AlertHash>;
  readonly resolved: Iterable<AlertHash>;
}

/** Returns 64 lower-case hexadecimal digits. The order of the hashes does not matter. */
export function notificationId(parts: NotificationIdParts): string {
  const head = lengthPrefixed([
    parts.tenant,
    parts.groupKey,
    parts.receiver.groupName,
    parts.receiver.integration,
    String(parts.receiver.index),
    String(parts.entry?.at.seconds ?? 0),
    String(parts.entry?.at.nanos ?? 0),
  ]);
  const lists = [[...parts.firing], [...parts.resolved]].flatMap((hashes) => [
    lengthPrefixed([String(hashes.length)]),
    sortedAndPrefixed(hashes),
  ]);
  return sha256Hex(head, ...lists);
}

/**
 * Identifies the lease that a replica holds while it sends: 16 hexadecimal digits for tenant, group and
 * integration. The alerts are not part of it, because replicas that received them in another order must not
 * send for the same group at the same time.
 */
export function leaseKey(tenant: Tenant, groupKey: string, receiver: ReceiverRef): string {
  const text = `${tenant}\0${nflogKey(groupKey, receiver)}`;
  // UTF-8 needs at most three bytes for each UTF-16 unit.
  const bytes = 3 * text.length <= scratch.length ? scratch : new Uint8Array(utf8Length(text));
  return xxh64Hex(bytes, writeUtf8(text, bytes, 0));
}
const scratch = new Uint8Array(4096);

/** The group key of the message that resends a dead letter whose alerts have ended. */
export const resendKey = (letterId: string): string => `resend:${letterId}`;

// Each field has its length in front. Otherwise moving a character from one field to the next would keep the ID.
function lengthPrefixed(fields: readonly string[]): Uint8Array {
  let size = 0;
  for (const field of fields) size += 4 + utf8Length(field);
  const bytes = new Uint8Array(size);
  let at = 0;
  for (const field of fields) {
    const end = writeUtf8(field, bytes, at + 4);
    // A DataView would move the bytes out of the heap, which costs more than the hash.
    for (let byte = 0; byte < 4; byte++) bytes[at + byte] = (end - at - 4) >>> (24 - 8 * byte);
    at = end;
  }
  return bytes;
}

/** The index of the upper half of a 64-bit number in this machine's memory. */
const UPPER = new Uint32Array(BigUint64Array.of(1n).buffer)[0] === 1 ? 1 : 0;
const HASH_CHARS = 16;

/** Returns `lengthPrefixed` of the sorted hashes. They are sorted as numbers, which is several times faster. */
function sortedAndPrefixed(hashes: readonly AlertHash[]): Uint8Array {
  if (hashes.length <= 1) return lengthPrefixed(hashes);
  const halves = new Uint32Array(2 * hashes.length);
  for (const [index, hash] of hashes.entries()) {
    halves[2 * index + UPPER] = hex32At(hash, 0);
    halves[2 * index + 1 - UPPER] = hex32At(hash, 8);
  }
  new BigUint64Array(halves.buffer).sort();
  const bytes = new Uint8Array((4 + HASH_CHARS) * hashes.length);
  for (let index = 0, at = 0; index < hashes.length; index++, at += 4 + HASH_CHARS) {
    bytes[at + 3] = HASH_CHARS;
    writeHex32(halves[2 * index + UPPER] ?? 0, bytes, at + 4);
    writeHex32(halves[2 * index + 1 - UPPER] ?? 0, bytes, at + 12);
  }
  return bytes;
}

function writeHex32(value: number, into: Uint8Array, at: number): void {
  for (let digit = 0; digit < 8; digit++)
    into[at + digit] = '0123456789abcdef'.charCodeAt((value >>> (28 - 4 * digit)) & 15);
}
