/** A rule test runs any query and shows its result, so limited editors may only test on data of their tenant. */
import { AppError, grantsWith, type HttpRequest } from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';
import type { LoadedGroup, LoadedSource } from '../rules/rule-set.ts';

/** Throws AppError `permission`. */
export const requireTestableSources = (group: LoadedGroup, request: HttpRequest, tenant: Tenant): void =>
  requireOwnSources(
    group.kind === 'prometheus' ? [group.source] : [...group.sources.values()],
    request,
    tenant,
  );

/** Throws AppError `permission`. */
export function requireOwnSources(
  sources: readonly LoadedSource[],
  { identity }: HttpRequest,
  tenant: Tenant,
): void {
  if (identity?.grants === undefined) return;
  const grants = grantsWith(identity.grants, 'edit', tenant);
  if (grants.some(({ matchers, tenants }) => matchers.length === 0 && (tenants === 'all' || tenant === '')))
    return;
  const other = sources.find((source) => tenantOf(source) !== tenant);
  if (other === undefined) return;
  throw new AppError(
    'permission',
    `data source ${JSON.stringify(other.config.name)}: limited editors may only test rules and run queries on data sources that name their tenant in the header X-Scope-OrgID`,
  );
}

function tenantOf({ config }: LoadedSource): string | undefined {
  const headers = (config.own['headers'] ?? []) as readonly (readonly [name: string, value: string])[];
  return headers.find(([name]) => name.toLowerCase() === 'x-scope-orgid')?.[1];
}
