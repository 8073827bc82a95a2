/** Base64 for URLs (RFC 4648, section 5) without padding. Cursors are written in it. */
import { AppError, orAppError } from '@tocsin/kernel';
import { decodeBase64, encodeBase64 } from '@tocsin/wire';

export const encodeBase64Url = (bytes: Uint8Array): string => encodeBase64(bytes, 'url').replace(/=+$/, '');

/** Returns undefined for text that the encoder cannot have written. */
export function decodeBase64Url(text: string): Uint8Array | undefined {
  const bytes = orAppError(() => decodeBase64(text.padEnd(4 * Math.ceil(text.length / 4), '='), 'url'));
  return bytes instanceof AppError || encodeBase64Url(bytes) !== text ? undefined : bytes;
}
