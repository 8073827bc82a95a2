/** Decides what a backend sees of a caller's request. */
import { encodedPath, type HttpRequest } from '@tocsin/kernel';

/**
 * Only these headers are passed on. A backend may trust others because they come from this machine, for example the
 * user header of an authenticating proxy.
 */
const FORWARDED =
  /^(?:accept|access-control-request-.*|authorization|content-(?:type|encoding)|if-.*|last-event-id|origin|sec-fetch-.*|trace(?:parent|state)|user-agent|x-disable-provenance|x-forwarded-(?:host|proto)|x-grafana-(?:alerting-.*|org-id)|x-scope-orgid)$/;

/**
 * Tocsin compares `Host` with `Origin` to refuse requests of other sites, so it needs the one that the browser sent.
 * Cookies hold sessions, which other programs must not get.
 */
export const forwardedHeaders = ({ headers }: HttpRequest, isTocsin: boolean): Record<string, string> =>
  Object.fromEntries(
    Object.entries(headers).filter(
      ([name]) => FORWARDED.test(name) || (isTocsin && (name === 'host' || name === 'cookie')),
    ),
  );

/** Returns the encoded path and query. */
export function targetOf(request: HttpRequest): string {
  const query = request.query.map((pair) => pair.map(encodeURIComponent).join('=')).join('&');
  return encodedPath(request) + (query === '' ? '' : `?${query}`);
}

/** A read of another path on behalf of the same caller. */
export const readOf = (
  request: HttpRequest,
  path: string,
  query: HttpRequest['query'] = [],
): HttpRequest => ({
  ...request,
  method: 'GET',
  path,
  query,
  headers: { ...request.headers, accept: 'application/json' },
  body: new Uint8Array(),
});
