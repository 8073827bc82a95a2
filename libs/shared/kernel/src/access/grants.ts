/** Decides what a caller may do. Grants add up, and what none of them allows is refused. */
import type { Grant, Right, Role } from '../identity.ts';
import type { LabelScope } from './label-scope.ts';

export const RIGHTS_OF: Readonly<Record<Role, readonly Right[]>> = {
  sender: ['send'],
  viewer: ['view'],
  responder: ['view', 'respond'],
  editor: ['view', 'respond', 'edit'],
  admin: ['send', 'view', 'respond', 'edit', 'administer'],
};

export const ROLES = Object.keys(RIGHTS_OF) as readonly Role[];

export const rolesWith = (right: Right | 'any'): readonly Role[] =>
  ROLES.filter((role) => right === 'any' || RIGHTS_OF[role].includes(right));

const covers = ({ tenants }: Grant, tenant: string): boolean => tenants === 'all' || tenants.includes(tenant);

/** Returns the grants that give a right in a tenant, or in any tenant if that is undefined. */
export const grantsWith = (grants: readonly Grant[], right: Right, tenant?: string): readonly Grant[] =>
  grants.filter(
    (grant) => RIGHTS_OF[grant.role].includes(right) && (tenant === undefined || covers(grant, tenant)),
  );

/** One grant without matchers lifts the limits of the others. */
export const scopeOf = (grants: readonly Grant[]): LabelScope =>
  grants.some(({ matchers }) => matchers.length === 0) ? undefined : grants.map(({ matchers }) => matchers);

/** Returns the tenants that the grants list by name. */
export const namedTenants = (grants: readonly Grant[]): readonly string[] => [
  ...new Set(grants.flatMap(({ tenants }) => (tenants === 'all' ? [] : tenants))),
];

/** The tenant of a request that names none is the only one of the caller, or else the default tenant. */
export function impliedTenant(grants: readonly Grant[]): string {
  const own = grants.filter(({ isForEveryone }) => isForEveryone !== true);
  const [only = '', second] = namedTenants(own);
  return second !== undefined || own.some((grant) => covers(grant, '')) ? '' : only;
}

/** Tells whether a caller has a right for all alerts of all tenants. Without a security file, everybody has. */
export const hasEverywhere = (grants: readonly Grant[] | undefined, right: Right): boolean =>
  grants === undefined ||
  grantsWith(grants, right).some(({ matchers, tenants }) => tenants === 'all' && matchers.length === 0);
