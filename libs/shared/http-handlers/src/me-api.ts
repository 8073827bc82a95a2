/** `GET /api/v2/tocsin/me` says who the caller is and what they may do. It needs no login. */
import type { Me } from '@tocsin/api';
import { plainMatcher } from '@tocsin/contracts';
import {
  grantsWith,
  RIGHTS_OF,
  scopeOf,
  unnamed,
  namedTenant,
  type Grant,
  type HttpRequest,
} from '@tocsin/kernel';

interface Deps {
  readonly parts: { readonly settings: { readonly isAdminApiEnabled?: boolean | undefined } };
  readonly tenantNameOf: (request: HttpRequest) => string;
  readonly tenantNames: () => readonly string[];
}

export function meOf({ parts, tenantNameOf, tenantNames }: Deps, request: HttpRequest): Me {
  const { canSignIn = false, grants: given, groups, method, name } = request.identity ?? unnamed('loopback');
  const isOpen = method === 'anonymous' && given === undefined;
  const role = isOpen && parts.settings.isAdminApiEnabled !== true ? 'responder' : 'admin';
  const grants =
    given ?? (['sender', role] as const).map((each): Grant => ({ role: each, tenants: 'all', matchers: [] }));
  const asked = tenantNameOf(request);
  const isNamed = tenantNames().length > 1 && namedTenant(request) !== undefined;
  // Without a security file, a proxy may keep tenants apart with a header. They must not learn of each other.
  const tenants =
    given === undefined
      ? [asked]
      : tenantNames().filter((each) => grantsWith(grants, 'view', each).length > 0);
  const tenant = isNamed || tenants.includes(asked) ? asked : (tenants[0] ?? asked);
  return { name, method, groups, isOpen, canSignIn, tenant, tenants, rights: rightsIn(tenant, grants) };
}

function rightsIn(tenant: string, grants: readonly Grant[]): Me['rights'] {
  return Object.fromEntries(
    RIGHTS_OF.admin.flatMap((right) => {
      const lists = scopeOf(grantsWith(grants, right, tenant)) ?? [[]];
      const plain = lists.map((list) => list.map(plainMatcher));
      return plain.length === 0 ? [] : [[right, plain] as const];
    }),
  );
}
