/**
 * Checks rights on behalf of a backend that does not read the caller's identity: a Prometheus Alertmanager, or an older
 * release. Such a backend cannot limit a caller by labels, and may take the console service for a local program.
 */
import {
  AppError,
  guarded,
  tenantOfRequest,
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  type RouteAccess,
} from '@tocsin/kernel';
import { isReading } from '../proxy/paths.ts';

const SILENCES = /^\/api\/v2\/(?:silences|silence\/[\w-]+)$/;
const ADMINISTER: RouteAccess = { right: 'administer', action: 'request.forward' };

function accessOf(request: HttpRequest): RouteAccess {
  const { method, path } = request;
  if (isReading(request)) return { right: 'view' };
  if (path === '/api/v2/alerts') return { right: 'send' };
  if (!SILENCES.test(path)) return ADMINISTER;
  return { right: 'respond', action: method === 'DELETE' ? 'silence.expire' : 'silence.write' };
}

/** Rejects with AppError `unauthenticated` or `permission`, or as `send` does. */
export async function guardedForPlain(request: HttpRequest, send: HttpHandler): Promise<HttpResponse> {
  const access = accessOf(request);
  if (access === ADMINISTER && request.identity?.method === 'anonymous')
    throw new AppError('permission', 'this needs a login, because the backend cannot tell who is calling');
  // Some of these backends ignore the tenant header and some do not, so the caller needs the right in both tenants.
  return guarded(
    { right: access.right },
    request,
    () => guarded(access, request, send, tenantOfRequest(request)),
    '',
  );
}
