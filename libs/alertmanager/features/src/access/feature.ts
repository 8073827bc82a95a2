/** Tells callers who they are, and shows the audit trail. */
import { getAudit, getMe } from '@tocsin/api';
import { meOf } from '@tocsin/http-handlers';
import { handle } from '../http/handle.ts';
import { auditPage } from './audit-api.ts';
import type { Feature } from '../feature.ts';

export const access: Feature = {
  name: 'access',
  routes: (deps) => [
    handle(getMe, ({ request }) => meOf(deps, request)),
    handle(getAudit, (call) => auditPage(call, deps.parts.clock.wall())),
  ],
};
