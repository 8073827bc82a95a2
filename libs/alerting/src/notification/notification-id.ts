/**
 * @module alerting/notification/notification-id
 *
 * An ID for a notification that is the same on every replica that decides on the basis of the same log.
 * Outcomes and the `Idempotency-Key` header use it.
 */
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex } from '@noble/hashes/utils.js';
import type { AlertHash, ReceiverRef, Tenant } from '@tocsin/model';
import { utf8Length, writeUtf8, xxh64Hex } from '@tocsin/wire';
import { nflogKey, type NflogEntry } from '../nflog-entry.ts';

interface NotificationIdParts {
  readonly tenant: Tenant;
  readonly groupKey: string;
  readonly receiver: ReceiverRef;
  /** The log entry on which the decision was based. */
  readonly entry: Pick<NflogEntry, 'at'> | undefined;
  readonly firing: Iterable<AlertHash>;
  readonly resolved: Iterable<AlertHash>;
}

/** Hashes are ASCII, so this is the order of `compareUtf8`, only faster. */
const compareHashes = (left: AlertHash, right: AlertHash): number =>
  left < right ? -1 : left > right ? 1 : 0;

/** Returns 64 lower-case hexadecimal digits. The order of the hashes does not matter. */
export function notificationId(parts: NotificationIdParts): string {
  const firing = [...parts.firing].sort(compareHashes);
  const resolved = [...parts.resolved].sort(compareHashes);
  return bytesToHex(
    sha256(
      lengthPrefixed([
        parts.tenant,
        parts.groupKey,
        parts.receiver.groupName,
        parts.receiver.integration,
        String(parts.receiver.index),
        String(parts.entry?.at.seconds ?? 0),
        String(parts.entry?.at.nanos ?? 0),
        String(firing.length),
        ...firing,
        String(resolved.length),
        ...resolved,
      ]),
    ),
  );
}

/**
 * Identifies the lease that a replica holds while it sends: 16 hexadecimal digits for tenant, group and
 * integration. The alerts are not part of it, because replicas that received them in another order must not
 * send for the same group at the same time.
 */
export function leaseKey(tenant: Tenant, groupKey: string, receiver: ReceiverRef): string {
  const text = `${tenant}\0${nflogKey(groupKey, receiver)}`;
  const bytes = new Uint8Array(utf8Length(text));
  writeUtf8(text, bytes, 0);
  return xxh64Hex(bytes);
}

// Each field has its length in front. Otherwise moving a character from one field to the next would keep the ID.
function lengthPrefixed(fields: readonly string[]): Uint8Array {
  let size = 0;
  for (const field of fields) size += 4 + utf8Length(field);
  const bytes = new Uint8Array(size);
  const view = new DataView(bytes.buffer);
  let at = 0;
  for (const field of fields) {
    const end = writeUtf8(field, bytes, at + 4);
    view.setUint32(at, end - at - 4);
    at = end;
  }
  return bytes;
}
