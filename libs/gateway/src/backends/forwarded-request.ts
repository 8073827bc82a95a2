/** Decides what a backend sees of a caller's request. */
import { encodedPath, type HttpRequest } from '@tocsin/kernel';

/**
 * Only these headers are passed on. A backend may trust others because they come from this machine, for example the
 * user header of an authenticating proxy. A backend compares `Host` with `Origin` to refuse requests of other sites, so
 * it needs the one that the browser sent.
 */
const FORWARDED =
  /^(?:accept|access-control-request-.*|content-(?:type|encoding)|host|if-.*|last-event-id|origin|sec-fetch-.*|tocsin-replica-count|trace(?:parent|state)|user-agent|x-disable-provenance|x-forwarded-(?:host|proto)|x-grafana-(?:alerting-.*|org-id)|x-scope-orgid)$/;

export function forwardedHeaders({ headers, identity }: HttpRequest): Record<string, string> {
  // The signed identity replaces these credentials. Unlike them, it is of no use for another request.
  const isReplaced = identity?.grants !== undefined && /^(?:token|oidc|proxy)$/.test(identity.method);
  const isForwarded = (name: string): boolean =>
    name === 'authorization' || name === 'cookie' ? !isReplaced : FORWARDED.test(name);
  return Object.fromEntries(Object.entries(headers).filter(([name]) => isForwarded(name)));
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
