/** `GET /api/v2/tocsin/audit` lists who changed what, newest first. */
import type { getAudit } from '@tocsin/api';
import { hasEverywhere, namedTenant, type AuditPage, type HttpRequest, type WallMs } from '@tocsin/kernel';
import type { Call } from '../http/handle.ts';
import { timeOf } from '../http/query.ts';

const DAY_MS = 24 * 3_600_000;

export async function auditPage(
  { input, request, tenant }: Call<typeof getAudit>,
  now: WallMs,
): Promise<AuditPage> {
  const query = {
    tenant: isAboutAllTenants(request) ? undefined : tenant.tenant,
    caller: input.caller,
    action: input.action,
    object: input.object,
    result: input.result,
    from: timeOf('from', input.from) ?? 0,
    // The clocks of other replicas may be ahead.
    to: timeOf('to', input.to) ?? now + DAY_MS,
    beforeId: input.before,
    limit: input.limit,
  };
  return (await request.trail?.query(query)) ?? { records: [], next: null, isComplete: false };
}

const isAboutAllTenants = (request: HttpRequest): boolean =>
  namedTenant(request) === undefined && hasEverywhere(request.identity?.grants, 'administer');
