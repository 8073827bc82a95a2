/**
 * The page behind `.AckURL`. It needs no login, because the signed token is the permission. Chat programs and mail
 * scanners open links, so only the button of the page acknowledges.
 */
import type { TenantAlertmanager } from '@tocsin/alertmanager-core';
import { ackDetails, readFields } from '@tocsin/api';
import { encode, queryOf, last, NEVER_KEPT } from '@tocsin/http-handlers';
import {
  AppError,
  authorOf,
  isLimitedCaller,
  orAppError,
  type HttpRequest,
  type HttpResponse,
} from '@tocsin/kernel';
import { bodyText } from '@tocsin/wire';
import type { HttpApiDeps, OtherRoute } from '../http/route.ts';
import type { LinkTarget } from './ack-links.ts';
import { detailsOf, foreignMembersOf, problemKeyOf, shownAck } from './acks-api.ts';
import { cookieOf, readForm } from './form.ts';
import { linkPage, refusalPage } from './link-page.ts';
import { acksOf, ackStates } from './tenant-acks.ts';

export const ACK_LINK_PATH = '/ack/{token}';
const NAME_COOKIE = 'tocsin_ack_name';
const A_YEAR_SECONDS = 365 * 24 * 3_600;

export const ackLinkRoutes = (deps: HttpApiDeps): readonly OtherRoute[] => [
  {
    method: ['GET', 'HEAD'],
    path: ACK_LINK_PATH,
    right: 'public',
    answer: (request, { token = '' }) => show(deps, request, token),
  },
  {
    method: 'POST',
    path: ACK_LINK_PATH,
    right: 'public',
    action: 'ack.create',
    answer: (request, { token = '' }) => acknowledge(deps, request, token),
  },
];

type Opened =
  | Extract<LinkTarget, string>
  | 'starting'
  | { readonly tenant: TenantAlertmanager; readonly alerts: Exclude<LinkTarget, string> };

function open(deps: HttpApiDeps, request: HttpRequest, token: string): Opened {
  // A replica that has just started may not know the secret or the alerts yet.
  if (!deps.core.isReady) return 'starting';
  const tenant = tenantOfLink(deps, request);
  if (tenant === undefined) return 'invalid';
  const alerts = ackStates.of(tenant).links.targetOf(token, () => tenant.dispatcher.groups);
  return typeof alerts === 'string' ? alerts : { tenant, alerts };
}

/** Only the link chooses the tenant, even for a user who is signed in. Strangers do not learn which tenants exist. */
function tenantOfLink({ tenantOf }: HttpApiDeps, request: HttpRequest): TenantAlertmanager | undefined {
  const { method, path, body } = request;
  const headers = { 'x-scope-orgid': last(request, 'tenant') ?? '' };
  const tenant = orAppError(() => tenantOf({ method, path, body, query: [], headers }));
  return tenant instanceof AppError ? undefined : tenant;
}

function show(deps: HttpApiDeps, request: HttpRequest, token: string): HttpResponse {
  const opened = open(deps, request, token);
  if (typeof opened === 'string') return refusalPage(opened);
  const { alerts, tenant } = opened;
  const problem = alerts[0] && problemKeyOf(tenant, alerts[0]);
  return linkPage({
    alerts,
    ack: acksOf(tenant).holding(alerts.map((alert) => ({ alert, isResolved: false }))),
    name: request.identity?.name || cookieOf(request.headers['cookie'], NAME_COOKIE),
    story: `../${problem === undefined ? '' : `problems/${problem}`}${queryOf(request.query)}`,
    hasForeignMembers: foreignMembersOf(deps.parts).length > 0,
    now: deps.parts.clock.wall(),
  });
}

async function acknowledge(deps: HttpApiDeps, request: HttpRequest, token: string): Promise<HttpResponse> {
  const opened = open(deps, request, token);
  if (typeof opened === 'string') return refusalPage(opened);
  const { alerts, tenant } = opened;
  const details = detailsOf(readFields(ackDetails, Object.fromEntries(readForm(bodyText(request)) ?? [])));
  const author = authorOf(request.identity, details.createdBy);
  const createdBy = author.createdBy || 'somebody with the link';
  const ack = await acksOf(tenant).create(alerts, {
    ...details,
    ...author,
    createdBy,
    isByLink: true,
    isLimited: isLimitedCaller(request),
  });
  request.audit?.({ tenant: tenant.tenant, object: ack.id, after: shownAck(tenant, ack, alerts) });
  const cookie = `${NAME_COOKIE}=${encode(details.createdBy)}; Max-Age=${A_YEAR_SECONDS}; HttpOnly; SameSite=Lax`;
  // After a redirect, reloading the page does not acknowledge again.
  const headers = { Location: token + queryOf(request.query), 'Set-Cookie': cookie, ...NEVER_KEPT };
  return { status: 303, headers, body: '' };
}
