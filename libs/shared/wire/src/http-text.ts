/** Decodes the body and the user name of an HTTP request. */
import type { HttpRequest } from '@tocsin/kernel';
import { decodeBase64 } from './base64.ts';
import { decodeUtf8 } from './utf8.ts';

export const bodyText = (request: HttpRequest): string => request.text?.() ?? decodeUtf8(request.body);

/** Returns the name of the caller, or an empty text. Without a login, it is the user of HTTP basic authentication. */
export function userOf({ headers, identity }: Pick<HttpRequest, 'headers' | 'identity'>): string {
  if (identity !== undefined && (identity.name !== '' || identity.grants !== undefined)) return identity.name;
  const [, encoded] = /^Basic (\S+)$/i.exec(headers['authorization'] ?? '') ?? [];
  if (encoded === undefined) return '';
  return decodeUtf8(decodeBase64(encoded, 'standard')).split(':')[0] ?? '';
}
