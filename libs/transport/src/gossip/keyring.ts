/**
 * `--cluster.encrypt-key-file`: reads the encryption keys that all members of a cluster share.
 *
 * Why: docs/adr/0026-shared-keys.md
 */
import { AppError, type Logger } from '@tocsin/kernel';
import { FreshFiles } from '../fresh-files.ts';

/** One or more keys. The first one is used to encrypt, and all of them to decrypt. */
export type Keys = readonly Uint8Array[];

const KEY_BYTES: ReadonlySet<number> = new Set([16, 24, 32]);
/** The limit is low, because a message with an unknown key is tried with all of them. */
const KEYS_MAX = 8;

/**
 * Reads one base64 key per line. Empty lines and those that start with # are ignored. Throws AppError
 * `invalid`, which never contains a key.
 */
export function readKeys(text: string): Keys {
  const keys: Uint8Array[] = [];
  for (const [index, line] of text.split('\n').entries()) {
    const given = line.trim();
    if (given === '' || given.startsWith('#')) continue;
    const key = /^[A-Za-z0-9+/]+={0,2}$/.test(given) ? Buffer.from(given, 'base64') : Buffer.alloc(0);
    if (!KEY_BYTES.has(key.length))
      throw AppError.invalid(
        `line ${index + 1}: expected a key of 16, 24 or 32 bytes in base64 (openssl rand -base64 32), found ${key.length === 0 ? 'no base64' : `${key.length} bytes`}`,
      );
    keys.push(key);
  }
  if (keys.length === 0) throw AppError.invalid('contains no key; create one with openssl rand -base64 32');
  if (keys.length > KEYS_MAX)
    throw AppError.invalid(`contains ${keys.length} keys, at most ${KEYS_MAX} are allowed; remove old ones`);
  return keys;
}

/** Rejects with AppError `invalid` that names the setting and the file. */
export const openKeyring = (path: string, logger: Logger): Promise<FreshFiles<Keys>> =>
  FreshFiles.open({
    what: 'cluster key file',
    flag: '--cluster.encrypt-key-file',
    path,
    read: readKeys,
    logger,
  });
