/** Terraform and mimirtool compare what they read with what they wrote, so editors get some secrets back. */
import { maskedSettings, type ContactPoint } from '@tocsin/alerting';
import { grantsWith, scopeOf, type HttpRequest } from '@tocsin/kernel';
import { requireAdminApi } from '../http/route.ts';
import { type RoutingDeps } from './routing-request.ts';

/** `action` is like `configuration.read`. */
export function recordSecretsRead(
  deps: RoutingDeps,
  request: HttpRequest,
  action: string,
  object: string,
): void {
  request.trail?.record(request, { tenant: deps.tenantNameOf(request), action, object, result: 'done' });
}

function mayEdit(deps: RoutingDeps, request: HttpRequest): boolean {
  const { grants, method } = request.identity ?? {};
  if (grants === undefined) return method !== 'anonymous' || deps.parts.settings.isAdminApiEnabled === true;
  return scopeOf(grantsWith(grants, 'edit', deps.tenantNameOf(request))) === undefined;
}

const hasUrl = (point: ContactPoint): boolean =>
  JSON.stringify(maskedSettings(point)) !== JSON.stringify(maskedSettings(point, { areUrlsShown: false }));

/**
 * Tells whether the caller gets the URLs of these stored contact points, and records it if so. Throws AppError
 * `permission` for an unknown host name, because with masks Terraform would plan the same change forever.
 */
export function revealUrls(
  deps: RoutingDeps,
  request: HttpRequest,
  points: readonly ContactPoint[],
): boolean {
  const uids = points.filter(hasUrl).map(({ uid }) => uid);
  if (uids.length === 0 || !mayEdit(deps, request)) return false;
  requireAdminApi(deps, request);
  recordSecretsRead(deps, request, 'contact-point.read', uids.join(', '));
  return true;
}
