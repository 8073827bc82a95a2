/**
 * Reading secrets is a right of its own. Callers without it get masks, and cannot send a secret, a file or a variable to
 * a new destination, where they could read it after all.
 *
 * Why: docs/design/security.md
 */
import { maskedSettings, type ContactPoint } from '@tocsin/alertmanager-config';
import { AppError, grantsWith, type HttpRequest } from '@tocsin/kernel';
import {
  newDestinations,
  type ChangedConfiguration,
  type NewDestination,
} from './secrets/new-destinations.ts';
import { requireAdminApi, type HttpApiDeps } from '../http/route.ts';

type Deps = Pick<HttpApiDeps, 'parts' | 'tenantNameOf'>;

/** Without a security file there are no roles, and everybody who may use the admin APIs is an admin. */
export function mayReadSecrets({ parts, tenantNameOf }: Deps, request: HttpRequest): boolean {
  const { grants, method } = request.identity ?? {};
  if (grants === undefined) return method !== 'anonymous' || parts.settings.isAdminApiEnabled === true;
  return grantsWith(grants, 'edit', tenantNameOf(request)).some(
    ({ matchers, readsSecrets, role }) =>
      matchers.length === 0 && (role === 'admin' || readsSecrets === true),
  );
}

const REFUSALS_SHOWN_MAX = 10;

/**
 * Throws AppError `invalid` if the change sends something to a new destination. Those who may read secrets may do that
 * with the `allowed` sources. A mask is never among them, since nobody expects a secret to follow a changed address.
 */
export function requireKnownDestinations(
  deps: Deps,
  request: HttpRequest,
  change: ChangedConfiguration,
  allowed: readonly Exclude<NewDestination['source'], 'secret'>[] = ['file', 'variable', 'identity'],
): void {
  const lifted = new Set<string>(mayReadSecrets(deps, request) ? allowed : []);
  const refused = newDestinations(change, deps.parts.environment).filter(({ source }) => !lifted.has(source));
  if (refused.length === 0) return;
  const lines = refused.slice(0, REFUSALS_SHOWN_MAX).map(({ message }) => message);
  if (refused.some(({ source }) => allowed.some((each) => each === source)))
    lines.push('admins, and editors with read_secrets in the security file, may choose new destinations');
  throw AppError.invalid(lines.join('\n'));
}

/** `action` is like `configuration.read`. */
export function recordSecretsRead(deps: Deps, request: HttpRequest, action: string, object: string): void {
  request.trail?.record(request, { tenant: deps.tenantNameOf(request), action, object, result: 'done' });
}

const hasUrl = (point: ContactPoint): boolean =>
  JSON.stringify(maskedSettings(point)) !== JSON.stringify(maskedSettings(point, { areUrlsShown: false }));

/**
 * Tells whether the caller gets the URLs of these stored contact points, and records it if so. Throws AppError
 * `permission` for an unknown host name, because with masks Terraform would plan the same change forever.
 */
export function revealUrls(deps: Deps, request: HttpRequest, points: readonly ContactPoint[]): boolean {
  const uids = points.filter(hasUrl).map(({ uid }) => uid);
  if (uids.length === 0 || !mayReadSecrets(deps, request)) return false;
  requireAdminApi(deps, request);
  recordSecretsRead(deps, request, 'contact-point.read', uids.join(', '));
  return true;
}
