/**
 * Says what the proxy requires of a request that it passes on. Only the backends know the right and the limit of each
 * of their routes. So the proxy allows the largest body that the caller's role can need, and knows just the route for
 * alerts, which have capacity of their own and are copied to every replica.
 */
import { cleanPath } from '@tocsin/http-handlers';
import { BODY_BYTES, hasRight, type HttpRequest, type RouteAccess } from '@tocsin/kernel';
import { isReading } from './paths.ts';

export const ALERTS: RouteAccess = { right: 'send', scope: 'checked', bodyBytesMax: Infinity };

/** The largest comes first. */
const BY_RIGHT = [
  { right: 'edit', bodyBytesMax: BODY_BYTES.document },
  { right: 'respond', bodyBytesMax: BODY_BYTES.list },
  { right: 'view', bodyBytesMax: BODY_BYTES.form },
] as const;

/** Returns undefined if anybody may send the request, with a small body. */
export function forwardedRouteOf(request: HttpRequest): RouteAccess | undefined {
  if (request.method === 'POST' && cleanPath(request.path) === '/api/v2/alerts') return ALERTS;
  return isReading(request) ? undefined : BY_RIGHT.find(({ right }) => hasRight(request.identity, right));
}
