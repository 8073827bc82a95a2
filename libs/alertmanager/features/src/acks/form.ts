/** Reads the form and the cookie of the page behind a signed link. */
import type { Pair } from '@tocsin/http-handlers';

/** Maximum number of form fields. Further ones are ignored. */
const FIELDS_MAX = 100;

/** Parses `application/x-www-form-urlencoded`. Returns undefined if an escape sequence is invalid. */
export function readForm(text: string): readonly Pair[] | undefined {
  const pairs: Pair[] = [];
  for (const part of text.split('&', FIELDS_MAX)) {
    if (part === '') continue;
    const equals = part.indexOf('=');
    try {
      pairs.push([
        decode(equals < 0 ? part : part.slice(0, equals)),
        decode(equals < 0 ? '' : part.slice(equals + 1)),
      ]);
    } catch {
      return undefined;
    }
  }
  return pairs;
}

const decode = (text: string): string => decodeURIComponent(text.replaceAll('+', ' '));

/** The value of a cookie; '' when it is missing or was not written by `encode`. */
export function cookieOf(header: string | undefined, name: string): string {
  for (const part of (header ?? '').split(';')) {
    const [key = '', value = ''] = part.trim().split('=', 2);
    if (key !== name) continue;
    try {
      return decodeURIComponent(value);
    } catch {
      return '';
    }
  }
  return '';
}
