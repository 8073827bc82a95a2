/** Decides what a backend sees of a caller's request. */
import { encodedPath, type HttpRequest } from '@tocsin/kernel';
import { decodeBase64, decodeUtf8 } from '@tocsin/wire';

/**
 * Only these headers are passed on. A backend may trust others because they come from this machine, for example the
 * user header of an authenticating proxy.
 */
const FORWARDED =
  /^(?:accept|access-control-request-.*|content-(?:type|encoding)|if-.*|last-event-id|origin|sec-fetch-.*|trace(?:parent|state)|user-agent|x-disable-provenance|x-forwarded-(?:host|proto)|x-grafana-(?:alerting-.*|org-id)|x-scope-orgid)$/;

/** Tocsin compares `Host` with `Origin` to refuse requests of other sites, so it needs the one that the browser sent. */
export function forwardedHeaders(request: HttpRequest, isTocsin: boolean): Record<string, string> {
  const { headers, identity } = request;
  // The signed identity replaces these credentials. Unlike them, it is of no use for another request.
  const isReplaced = identity?.grants !== undefined && /^(?:token|oidc|proxy)$/.test(identity.method);
  const isForwarded = (name: string): boolean => {
    if (name === 'authorization') return isTocsin ? !isReplaced : isForOtherPrograms(request);
    if (name === 'cookie') return isTocsin && !isReplaced;
    return FORWARDED.test(name) || (isTocsin && name === 'host');
  };
  return Object.fromEntries(Object.entries(headers).filter(([name]) => isForwarded(name)));
}

/**
 * A Prometheus Alertmanager may need a password, and a gateway in front of it a token of its own. With a security file,
 * every bearer token is one for Tocsin. Without one, Tocsin's tokens are recognised by their beginning.
 */
function isForOtherPrograms({ headers, identity }: HttpRequest): boolean {
  const [scheme = '', value = ''] = (headers['authorization'] ?? '').split(/ +/);
  if (identity?.method === 'token') return false;
  if (scheme.toLowerCase() !== 'basic') return identity?.grants === undefined && !value.startsWith('tocsin_');
  try {
    return !decodeUtf8(decodeBase64(value, 'standard')).includes(':tocsin_');
  } catch {
    return false;
  }
}

/** Returns the encoded path and query. */
export function targetOf(request: HttpRequest): string {
  const query = request.query.map((pair) => pair.map(encodeURIComponent).join('=')).join('&');
  return encodedPath(request) + (query === '' ? '' : `?${query}`);
}

/** A read of another path on behalf of the same caller. With `Origin`, a backend would let other sites read the answer. */
export function readOf(request: HttpRequest, path: string, query: HttpRequest['query'] = []): HttpRequest {
  const { origin: _, ...headers } = request.headers;
  return {
    ...request,
    method: 'GET',
    path,
    query,
    headers: { ...headers, accept: 'application/json' },
    body: new Uint8Array(),
  };
}
