/** Cryptographic hashes in plain JavaScript, so that the simulator computes the same ones as production. */
import { hmac } from '@noble/hashes/hmac.js';
import { sha1 } from '@noble/hashes/legacy.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex } from '@noble/hashes/utils.js';
import { encodeUtf8 } from './utf8.ts';

export { bytesToHex, sha256 };

/** MD5 and SHA-1 are only for values that must be the same as in other programs, and never for security. */
export { md5 } from '@noble/hashes/legacy.js';
export const sha1Hex = (bytes: Uint8Array): string => bytesToHex(sha1(bytes));

/** A text stands for its UTF-8 bytes. */
type Hashed = string | Uint8Array;
const bytesOf = (data: Hashed): Uint8Array => (typeof data === 'string' ? encodeUtf8(data) : data);

/** SHA-256 of the parts, one after the other, as 64 lower-case hexadecimal digits. */
export const sha256Hex = (...parts: readonly Hashed[]): string =>
  bytesToHex(parts.reduce((hash, part) => hash.update(bytesOf(part)), sha256.create()).digest());

/** HMAC-SHA256 as 64 lower-case hexadecimal digits. */
export const hmacSha256 = (key: Hashed, text: string): string => bytesToHex(hmacSha256Bytes(key, text));

/** The same HMAC as 32 bytes, which can be the key of another one. */
export const hmacSha256Bytes = (key: Hashed, text: string): Uint8Array =>
  hmac(sha256, bytesOf(key), encodeUtf8(text));
