/**
 * Parses http and https URLs as far as sending and following redirects requires. Services cannot use the URL
 * class of the platform. The transport checks the rest when it connects.
 */
import { AppError } from '@tocsin/kernel';
import { uriEscape } from './form.ts';

export interface HttpUrl {
  readonly scheme: 'http' | 'https';
  /** Percent-encoded; '' if missing. */
  readonly userinfo: string;
  /** In lower case, with the port if there is one. */
  readonly host: string;
  /** Includes the query but not the fragment. Begins with `/`. */
  readonly path: string;
}

const ABSOLUTE = /^(https?):\/\/(?:([^/?#@]*)@)?([^/?#@]+)([^#]*)/i;

/** Throws AppError `invalid`. The message does not contain the URL, which may be secret. */
export function parseHttpUrl(text: string): HttpUrl {
  const match = ABSOLUTE.exec(text);
  const [, scheme = '', userinfo = '', host = '', rest = ''] = match ?? [];
  if (match === null || /[\u0000-\u0020\u007f]/.test(text)) {
    throw AppError.invalid('invalid URL: expected http://host or https://host without spaces');
  }
  return {
    scheme: scheme.toLowerCase() as HttpUrl['scheme'],
    userinfo,
    host: host.toLowerCase(),
    path: rest.startsWith('/') ? rest : `/${rest}`,
  };
}

/** Returns the URL to connect to, without user and password. */
export const formatHttpUrl = (url: HttpUrl): string => `${url.scheme}://${url.host}${url.path}`;

/** Resolves a `Location` header. Throws like `parseHttpUrl`. */
export function resolveLocation(base: HttpUrl, location: string): HttpUrl {
  if (/^[a-z][a-z0-9+.-]*:/i.test(location)) return parseHttpUrl(location);
  if (location.startsWith('//')) return parseHttpUrl(`${base.scheme}:${location}`);
  const [reference = ''] = location.split('#');
  const [basePath = '/'] = base.path.split('?');
  const mark = reference.indexOf('?');
  const [path, query] = mark < 0 ? [reference, ''] : [reference.slice(0, mark), reference.slice(mark)];
  if (path === '') return query === '' ? base : { ...base, path: `${basePath}${query}` };
  const merged = path.startsWith('/') ? path : basePath.slice(0, basePath.lastIndexOf('/') + 1) + path;
  return { ...base, path: `${removeDots(merged)}${query}` };
}

function removeDots(path: string): string {
  const kept: string[] = [];
  const segments = path.split('/').slice(1);
  for (const [index, segment] of segments.entries()) {
    const isLast = index === segments.length - 1;
    if (segment === '..') kept.pop();
    else if (segment !== '.') kept.push(segment);
    if (isLast && (segment === '.' || segment === '..')) kept.push('');
  }
  return `/${kept.join('/')}`;
}

/** Returns the decoded user and password, or undefined if the URL has none. */
export function credentialsOf(
  url: HttpUrl,
): { readonly username: string; readonly password: string } | undefined {
  if (url.userinfo === '') return undefined;
  const colon = url.userinfo.indexOf(':');
  const [username, password] =
    colon < 0 ? [url.userinfo, ''] : [url.userinfo.slice(0, colon), url.userinfo.slice(colon + 1)];
  return { username: decodePart(username), password: decodePart(password) };
}

/** Undoes percent-encoding, unless it is invalid. */
export function decodePart(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** Paths can be appended to the result. */
export const withSlash = (url: string): string => (url.endsWith('/') ? url : `${url}/`);

/** Escapes everything except slashes. */
export const escapePath = (path: string): string => path.split('/').map(uriEscape).join('/');
