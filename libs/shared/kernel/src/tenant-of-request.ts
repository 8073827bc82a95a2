/** Finds out which tenant a request is about. The headers are those of Mimir and Cortex, and of Grafana. */
import { impliedTenant } from './access/grants.ts';
import { AppError } from './errors.ts';
import type { HttpRequest } from './http.ts';
import { tenantNameError } from './tenant-name.ts';

/** The first one wins, because Grafana may add its own to every request. */
const HEADERS = ['X-Scope-OrgID', 'X-Grafana-Org-Id'] as const;

/** Throws AppError `invalid`, naming the header. Without one: the caller's only tenant, or the default tenant. */
export function tenantOfRequest(request: HttpRequest): string {
  const grants = request.identity?.grants;
  return namedTenant(request) ?? (grants === undefined ? '' : impliedTenant(grants));
}

/** Links and event streams cannot have headers, so the parameter `tenant` counts if there is none. */
export function namedTenant(request: HttpRequest): string | undefined {
  for (const header of HEADERS) {
    const name = request.headers[header.toLowerCase()]?.trim() ?? '';
    if (name !== '') return checked(header, name);
  }
  const name = request.query.findLast(([key]) => key === 'tenant')?.[1];
  return name === undefined || name === '' ? name : checked('tenant', name);
}

function checked(source: string, name: string): string {
  const error = tenantNameError(name);
  if (error !== undefined) throw AppError.invalid(`${source} ${error}`);
  return name;
}
