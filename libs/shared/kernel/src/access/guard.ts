/**
 * @module kernel/access/guard
 *
 * Stands between a route and its handler. It checks the right that the route declares, tells the handler which alerts
 * the caller may see, and records changes and refusals.
 *
 * Only a handler knows which parts of its answer belong to which alert, so the guard cannot filter for it. It refuses
 * callers who are limited by labels unless the route declares a `scope`. A forgotten declaration therefore locks
 * somebody out, but reveals nothing.
 *
 * Why: docs/design/security.md
 */
import { AppError, messageOf } from '../errors.ts';
import type { AuditedChange, HttpHandler, HttpRequest, HttpResponse } from '../http.ts';
import { isSignedIn, type Grant, type Identity, type RequiredRight, type Right } from '../identity.ts';
import { templateOf, type RouteAccess } from '../router.ts';
import type { AuditEntry } from './audit-trail.ts';
import { grantsWith, namedTenants, rolesWith, scopeOf } from './grants.ts';
import { formatScope, type LabelScope } from './label-scope.ts';

/**
 * Calls `answer` if the caller may use the route in `tenant`. Routes that belong to no tenant leave that out.
 * Throws or rejects with AppError `unauthenticated`, `permission` or `unavailable`, or with what `answer` throws.
 */
export function guarded(
  route: RouteAccess & { readonly path?: string },
  request: HttpRequest,
  answer: HttpHandler,
  tenant?: string,
): ReturnType<HttpHandler> {
  if (route.path !== undefined) request.onRoute?.(templateOf(route.path));
  const isRecorded = route.action !== undefined && request.trail !== undefined;
  return isRecorded || request.identity?.grants !== undefined
    ? checked(route, request, answer, tenant)
    : answer(request);
}

/** Tells whether a caller has a right in any tenant and for any labels. If not, `guarded` refuses the caller. */
export function hasRight(identity: Identity | undefined, right: RequiredRight): boolean {
  const grants = identity?.grants;
  if (grants === undefined || right === 'public') return true;
  return (right === 'any' ? grants : grantsWith(grants, right)).length > 0;
}

type Outcome = Pick<AuditEntry, 'result' | 'reason'>;

async function checked(
  route: RouteAccess,
  request: HttpRequest,
  answer: HttpHandler,
  tenant: string | undefined,
): Promise<HttpResponse> {
  const { identity, method, path, trail } = request;
  const about = { tenant: tenant ?? '', action: route.action ?? 'request', object: `${method} ${path}` };
  let isDescribed = false;
  const audit = ({ failure, isRepeated, ...change }: AuditedChange): void => {
    isDescribed = true;
    if (isRepeated === true) return;
    const outcome: Outcome =
      failure === undefined ? { result: 'done' } : { result: 'failed', reason: failure };
    trail?.record(request, { ...about, ...change, ...outcome });
  };
  const finish = (outcome: Outcome): void => {
    if (outcome.result === 'done' && isDescribed) return;
    if (outcome.result === 'refused' || route.action !== undefined)
      trail?.record(request, { ...about, ...outcome });
  };
  try {
    const scope = identity === undefined ? undefined : allowedScope(route, identity, tenant);
    if (route.isAuditedFirst === true) await trail?.recordFirst(request, { ...about, result: 'started' });
    const response = await answer({ ...request, scope, audit });
    finish(outcomeOf(route, response.status));
    return response;
  } catch (error) {
    finish(outcomeOfError(route, error));
    throw error;
  }
}

/** Anyone can make a public route fail, so that counts as a refusal, whose records are limited. */
const isPublicChange = ({ action, right }: RouteAccess): boolean =>
  right === 'public' && action !== undefined;

function outcomeOf(route: RouteAccess, status: number): Outcome {
  if (status < 400) return { result: 'done' };
  const isRefusal = status === 401 || status === 403 || isPublicChange(route);
  return { result: isRefusal ? 'refused' : 'failed', reason: `HTTP status ${status}` };
}

/** Other messages than those of refusals are left out, because they may quote a secret from the request. */
function outcomeOfError(route: RouteAccess, error: unknown): Outcome {
  const code = error instanceof AppError ? error.code : 'error';
  if (code === 'permission' || code === 'unauthenticated')
    return { result: 'refused', reason: messageOf(error) };
  return { result: isPublicChange(route) ? 'refused' : 'failed', reason: code };
}

function allowedScope(route: RouteAccess, identity: Identity, tenant: string | undefined): LabelScope {
  const { right } = route;
  const { grants } = identity;
  if (grants === undefined || right === 'public' || (right === 'any' && grants.length > 0)) return undefined;
  const fitting = right === 'any' ? [] : grantsWith(grants, right, tenant);
  if (fitting.length === 0) {
    if (isSignedIn(identity))
      throw new AppError('permission', `${identity.name} ${lack(grants, right, tenant)}`);
    throw new AppError('unauthenticated', 'sign in, or send a token in the header "Authorization: Bearer"');
  }
  const scope = scopeOf(fitting);
  if (scope === undefined || route.scope !== undefined) return scope;
  throw new AppError(
    'permission',
    `this needs a role for all alerts; yours is limited to ${formatScope(scope)}`,
  );
}

function lack(grants: readonly Grant[], right: Right | 'any', tenant = ''): string {
  if (right === 'any' || grants.length === 0) return 'has no role; ask for a grant in the security file';
  const others = namedTenants(grantsWith(grants, right));
  if (others.length === 0) return `may not do this; it needs the role ${rolesWith(right).join(' or ')}`;
  const allowed = others.map(tenantWords).join(' and ');
  return `may do this in ${allowed}, but not in ${tenantWords(tenant)}; the header X-Scope-OrgID selects the tenant`;
}

const tenantWords = (name: string): string => (name === '' ? 'the default tenant' : `tenant ${name}`);
