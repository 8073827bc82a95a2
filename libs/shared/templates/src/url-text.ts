/** Percent encoding like Go's net/url. */
import { AppError } from '@tocsin/kernel';
import { goQuote } from '@tocsin/model';
import { compareUtf8, decodeUtf8, encodeUtf8 } from '@tocsin/wire';

const UNRESERVED = /[A-Za-z0-9\-_.~]/;
const PATH_CHARACTER = /[A-Za-z0-9\-_.~$&+=:@]/;

/** Like `url.QueryEscape`: a space becomes `+`, and hexadecimal digits are upper case. */
export const queryEscape = (text: string): string => escapeAllBut(UNRESERVED, text).replaceAll('%20', '+');

/** Like `url.PathEscape`, for one segment of a path. */
export const pathEscape = (text: string): string => escapeAllBut(PATH_CHARACTER, text);

function escapeAllBut(allowed: RegExp, text: string): string {
  let escaped = '';
  for (const byte of encodeUtf8(text)) {
    const character = String.fromCharCode(byte);
    if (byte < 0x80 && allowed.test(character)) escaped += character;
    else escaped += `%${byte.toString(16).toUpperCase().padStart(2, '0')}`;
  }
  return escaped;
}

/** Like `url.QueryUnescape`. Throws `AppError` (invalid) for a `%` without two hexadecimal digits. */
export function queryUnescape(text: string): string {
  const source = encodeUtf8(text);
  const bytes = new Uint8Array(source.length);
  let length = 0;
  for (let at = 0; at < source.length; at++) {
    const byte = source[at] ?? 0;
    if (byte === 0x25) {
      const digits = decodeUtf8(source, at + 1, Math.min(at + 3, source.length));
      if (!/^[0-9a-fA-F]{2}$/.test(digits)) {
        throw AppError.invalid(`invalid URL escape ${goQuote(`%${digits}`)}`);
      }
      bytes[length++] = Number.parseInt(digits, 16);
      at += 2;
    } else bytes[length++] = byte === 0x2b ? 0x20 : byte;
  }
  return decodeUtf8(bytes, 0, length);
}

/** A URL split around its query. */
interface SplitUrl {
  readonly before: string;
  readonly query: string;
  readonly after: string;
}

function splitUrl(url: string): SplitUrl {
  const hash = url.indexOf('#');
  const [rest, after] = hash < 0 ? [url, ''] : [url.slice(0, hash), url.slice(hash)];
  const mark = rest.indexOf('?');
  return mark < 0
    ? { before: rest, query: '', after }
    : { before: rest.slice(0, mark), query: rest.slice(mark + 1), after };
}

type Parameter = readonly [name: string, value: string];

/** The parameters in the query of a URL. Throws the same errors as `queryUnescape`. */
export function queryOf(url: string): readonly Parameter[] {
  const parts = splitUrl(url)
    .query.split('&')
    .filter((part) => part !== '');
  return parts.map((part) => {
    const equals = part.indexOf('=');
    const [name, value] = equals < 0 ? [part, ''] : [part.slice(0, equals), part.slice(equals + 1)];
    return [queryUnescape(name), queryUnescape(value)];
  });
}

/**
 * Adds `path` and `parameters` to a URL. They replace parameters with the same names, and all are sorted by name,
 * like `url.Values` in Go. Throws the same errors as `queryUnescape`.
 */
export function extendUrl(url: string, path: string, parameters: readonly Parameter[]): string {
  const replaced = new Set(parameters.map(([name]) => name));
  const all = [...queryOf(url).filter(([name]) => !replaced.has(name)), ...parameters].sort((a, b) =>
    compareUtf8(a[0], b[0]),
  );
  const { before, after } = splitUrl(url);
  const base = path === '' ? before : before.replace(/\/+$/, '') + path;
  const query = all.map(([name, value]) => `${queryEscape(name)}=${queryEscape(value)}`).join('&');
  return `${base}${query === '' ? '' : `?${query}`}${after}`;
}
