/**
 * Truncates texts to the limits of receivers in the same way as Alertmanager (tests/conformance/spec/integrations.md 1.4).
 */
import { decodeUtf8, encodeUtf8 } from '@tocsin/wire';

const MARK = '…';
const MARK_BYTES = 3;

/** Returns at most `max` code points. If the text was cut, the last one is `…`. */
export function truncateCodePoints(text: string, max: number): string {
  // A text never has more code points than UTF-16 units.
  if (text.length <= max) return text;
  const points = Array.from(text.slice(0, 2 * (max + 1)));
  if (points.length <= max) return text;
  return max <= MARK_BYTES ? points.slice(0, max).join('') : `${points.slice(0, max - 1).join('')}${MARK}`;
}

/**
 * Returns at most `max` bytes of UTF-8 and never cuts a code point in half. If the text was cut, it ends with
 * `…`.
 */
export function truncateBytes(text: string, max: number): string {
  const whole = cutBytes(text, max);
  if (whole === text) return text;
  return max < MARK_BYTES ? '.'.repeat(max) : `${cutBytes(whole, max - MARK_BYTES)}${MARK}`;
}

/** Returns at most `max` bytes of UTF-8 and never cuts a code point in half. */
export function cutBytes(text: string, max: number): string {
  if (text.length * 3 <= max) return text;
  const bytes = encodeUtf8(text);
  if (bytes.length <= max) return text;
  let end = max;
  while (((bytes[end] ?? 0) & 0xc0) === 0x80) end--;
  return decodeUtf8(bytes.subarray(0, end));
}
