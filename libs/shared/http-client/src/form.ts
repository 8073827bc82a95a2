/** Encodes fields of a form or a query like Go. */
import { compareUtf8 } from '@tocsin/wire';

export const formatForm = (fields: readonly (readonly [name: string, value: string])[]): string =>
  fields
    .toSorted(([a], [b]) => compareUtf8(a, b))
    .map(([name, value]) => `${formEscape(name)}=${formEscape(value)}`)
    .join('&');

export const formEscape = (text: string): string => uriEscape(text).replaceAll('%20', '+');

/** Escapes everything except letters, digits and `-_.~`. */
export const uriEscape = (text: string): string =>
  // encodeURIComponent throws on lone surrogates.
  encodeURIComponent(text.replace(/\p{Surrogate}/gu, '\ufffd')).replace(
    /[!'()*]/g,
    (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`,
  );
