/**
 * Converts texts to UTF-8 and back with `TextEncoder` and `TextDecoder`, which are ten times as fast as a
 * loop over characters. Lone surrogates and invalid bytes are replaced with U+FFFD (one for each maximal
 * invalid subpart, as specified by WHATWG).
 */

// Every JavaScript runtime has these classes, but the type definitions for platform-independent libs do not
// contain them.
declare const TextEncoder: new () => { readonly encode: (text: string) => Uint8Array };
declare const TextDecoder: new (
  label: 'utf-8',
  options: { readonly ignoreBOM: true; readonly fatal?: true },
) => { readonly decode: (bytes: Uint8Array) => string };

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
const strictDecoder = new TextDecoder('utf-8', { ignoreBOM: true, fatal: true });

const NOT_ASCII = /[\u0080-\uffff]/;
/** From this length on, a regular expression is faster than a loop. */
const LONG_TEXT = 128;

/** Returns the number of bytes that `text` has as UTF-8. */
export function utf8Length(text: string): number {
  if (text.length >= LONG_TEXT && !NOT_ASCII.test(text)) return text.length;
  let length = 0;
  for (let index = 0; index < text.length; index++) {
    const unit = text.charCodeAt(index);
    if (unit < 0x80) length += 1;
    else if (unit < 0x800) length += 2;
    else if (unit >= 0xd800 && unit < 0xdc00 && isLowSurrogate(text.charCodeAt(index + 1))) {
      length += 4;
      index++;
    } else length += 3;
  }
  return length;
}

export const encodeUtf8 = (text: string): Uint8Array => encoder.encode(text);

/** Writes `text` at `offset` and returns its end. The buffer must have space for `utf8Length(text)` bytes. */
export function writeUtf8(text: string, into: Uint8Array, offset: number): number {
  let at = offset;
  for (let index = 0; index < text.length; index++) {
    let code = text.charCodeAt(index);
    if (code < 0x80) {
      into[at++] = code;
      continue;
    }
    if (code < 0x800) {
      into[at++] = 0xc0 | (code >> 6);
      into[at++] = 0x80 | (code & 0x3f);
      continue;
    }
    if (code >= 0xd800 && code < 0xe000) {
      const next = text.charCodeAt(index + 1);
      if (code < 0xdc00 && isLowSurrogate(next)) {
        code = 0x10000 + ((code - 0xd800) << 10) + (next - 0xdc00);
        index++;
        into[at++] = 0xf0 | (code >> 18);
        into[at++] = 0x80 | ((code >> 12) & 0x3f);
        into[at++] = 0x80 | ((code >> 6) & 0x3f);
        into[at++] = 0x80 | (code & 0x3f);
        continue;
      }
      code = 0xfffd;
    }
    into[at++] = 0xe0 | (code >> 12);
    into[at++] = 0x80 | ((code >> 6) & 0x3f);
    into[at++] = 0x80 | (code & 0x3f);
  }
  return at;
}

export const decodeUtf8 = (bytes: Uint8Array, start = 0, end: number = bytes.length): string =>
  decoder.decode(start === 0 && end === bytes.length ? bytes : bytes.subarray(start, end));

/** Tells whether the bytes are valid UTF-8, without surrogates and overlong forms. */
export function isUtf8(bytes: Uint8Array): boolean {
  try {
    strictDecoder.decode(bytes);
    return true;
  } catch {
    return false;
  }
}

const SURROGATE = /[\ud800-\udfff]/;

/**
 * Tells whether the text contains no lone surrogates, so that it does not change when it is encoded as UTF-8.
 */
export function isWellFormed(text: string): boolean {
  // Most texts contain no surrogates at all, and a regular expression detects that quickly.
  if (!SURROGATE.test(text)) return true;
  for (let index = 0; index < text.length; index++) {
    const unit = text.charCodeAt(index);
    if (unit < 0xd800 || unit >= 0xe000) continue;
    if (unit >= 0xdc00 || !isLowSurrogate(text.charCodeAt(index + 1))) return false;
    index++;
  }
  return true;
}

/**
 * Compares texts by their UTF-8 bytes, as all peers do. JavaScript's `<` compares UTF-16 units, which sorts
 * U+FFFD after U+1F600 and would lead to a different group key.
 */
export function compareUtf8(left: string, right: string): number {
  const shorter = Math.min(left.length, right.length);
  for (let index = 0; index < shorter; index++) {
    const a = left.charCodeAt(index);
    const b = right.charCodeAt(index);
    if (a !== b) return codeOrder(a) - codeOrder(b);
  }
  return left.length - right.length;
}

// Surrogates represent code points that are greater than all other UTF-16 units.
const codeOrder = (unit: number): number => (unit >= 0xd800 && unit < 0xe000 ? unit + 0x10000 : unit);
const isLowSurrogate = (unit: number): boolean => unit >= 0xdc00 && unit < 0xe000;
