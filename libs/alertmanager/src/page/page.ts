/**
 * @module alertmanager/page/page
 *
 * The web pages for alerts, silences and status. They are rendered here and work without scripts. They read
 * the same data as API v2 and change silences with the same functions. Only `markup` puts data into HTML.
 */
import type { TenantAlertmanager } from '@tocsin/alertmanager-core';
import {
  AppError,
  BODY_BYTES,
  guarded,
  messageOf,
  nextSlice,
  Router,
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  type Route,
  type RouteAccess,
} from '@tocsin/kernel';
import { bodyText } from '@tocsin/wire';
import { visibleAlert } from '../access/visible.ts';
import { otherMethod, refusalOf } from '../http/answer.ts';
import { statusOf } from '../api-v2/live-alerts.ts';
import { explain } from '../explain/explain.ts';
import { withReplicaNames } from '../explain/with-replica-names.ts';
import { listAlerts } from './alert-listing.ts';
import { readAlertQuery } from './alert-query.ts';
import { alertMain } from './alert-view.ts';
import { alertsMain, nameOf } from './alerts-view.ts';
import { assets } from './assets.ts';
import { grafanaLinks } from './grafana-links.ts';
import { answerPage, messagePage, seeOther, type Notices, type Page } from './layout.ts';
import { encode, queryOf, readForm, rootFrom, type Pair } from './links.ts';
import type { Names } from './parts-of-pages.ts';
import { isFromOwnPage } from './same-origin.ts';
import { silencePages } from './silence-pages.ts';
import { statusMain } from './status-view.ts';
import type { PageDeps, Visit, Visitor } from './visit.ts';

interface PageRoute extends Route {
  readonly answer: (request: HttpRequest, id: string) => Promise<HttpResponse> | HttpResponse;
}

/** Maximum size of a posted form. */
const FORM_BYTES_MAX = 256 * 1024;

export const pageRouter = (deps: PageDeps): Router<PageRoute> => new Router(pageRoutes(deps));

/** Undefined when there is no page with this path. */
export function pageHandler(
  router: Router<PageRoute>,
): (request: HttpRequest) => Promise<HttpResponse> | HttpResponse | undefined {
  return (request) => {
    const match = router.find(request);
    if (match !== undefined) return match.route.answer(request, match.parameters['id'] ?? '');
    const methods = router.methodsOf(request.path);
    return methods.length === 0 ? undefined : otherMethod(request.method, methods);
  };
}

const SILENCE = '/silences/{id:[0-9a-fA-F]{8}(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}}';

function pageRoutes(deps: PageDeps): readonly PageRoute[] {
  const silences = silencePages(deps);
  const route = (
    method: PageRoute['method'],
    path: string,
    access: RouteAccess,
    visitor: Visitor,
  ): PageRoute => ({
    method,
    path,
    ...access,
    answer: (request, id) =>
      admitted(deps, access, request, (allowed) => visited(deps, visitor, allowed, id)),
  });
  const get = (path: string, visitor: Visitor): PageRoute =>
    route(['GET', 'HEAD'], path, { right: 'view', scope: 'checked' }, visitor);
  const post = (path: string, action: string, visitor: Visitor): PageRoute =>
    route(
      'POST',
      path,
      { right: 'respond', scope: 'checked', action, bodyBytesMax: BODY_BYTES.form },
      visitor,
    );
  return [
    get('/', (visit) => alertsPage(deps, visit)),
    get('/alerts', (visit) => alertsPage(deps, visit)),
    get('/alerts/{id:[0-9a-f]{16}}', (visit, fingerprint) => alertPage(deps, visit, fingerprint)),
    get('/silences', silences.list),
    get('/silences/new', silences.blank),
    post('/silences/new', 'silence.save', silences.create),
    get(SILENCE, silences.one),
    get(`${SILENCE}/edit`, silences.edit),
    post(`${SILENCE}/edit`, 'silence.save', silences.change),
    post(`${SILENCE}/extend`, 'silence.extend', silences.extend),
    post(`${SILENCE}/expire`, 'silence.expire', silences.expire),
    get('/status', (visit) => statusPage(deps, visit)),
    // These only redirect. People follow them from messages, and sign in where they arrive.
    ...grafanaLinks.map(([path, target]): PageRoute => ({
      method: ['GET', 'HEAD'],
      path,
      right: 'public',
      answer: (request, id) => seeOther(rootFrom(request.path) + target(request, id)),
    })),
    ...assets.map(({ path, answer }) => ({
      method: ['GET', 'HEAD'],
      path,
      right: 'public' as const,
      answer,
    })),
  ];
}

/** Shows a refusal as a page, and sends people who are not signed in to the OpenID provider. */
async function admitted(
  deps: PageDeps,
  access: RouteAccess,
  given: HttpRequest,
  answer: HttpHandler,
): Promise<HttpResponse> {
  // Links and forms of these pages would lose the parameter, and then change another tenant than they show.
  const request = { ...given, query: given.query.filter(([name]) => name !== 'tenant') };
  try {
    return await guarded(access, request, answer, deps.tenantNameOf(request));
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    const { identity, method, path, query } = request;
    const root = rootFrom(path);
    if (error.code === 'unauthenticated' && identity?.canSignIn === true && method === 'GET')
      return seeOther(`${root}../auth/sign-in?next=${encode(`plain${path}${queryOf(query)}`)}`);
    return answerPage(
      messagePage(root, 'Request refused', error.message),
      noticesOf(deps, undefined),
      refusalOf(error).status,
    );
  }
}

async function visited(
  deps: PageDeps,
  visitor: Visitor,
  request: HttpRequest,
  argument: string,
): Promise<HttpResponse> {
  const root = rootFrom(request.path);
  let tenant: TenantAlertmanager | undefined;
  const show = (page: Page, status?: number): HttpResponse =>
    answerPage(page, noticesOf(deps, tenant), status);
  try {
    tenant = deps.tenantOf(request);
    const fields = request.method === 'POST' ? postedFields(request, deps.parts.settings.externalUrl) : [];
    const visit: Visit = {
      request,
      tenant,
      now: deps.parts.clock.wall(),
      root,
      fields,
      breathe: () => nextSlice(deps.parts.timers, 'history'),
      show,
    };
    return await visitor(visit, argument);
  } catch (error) {
    if (error instanceof RefusedForm)
      return show(messagePage(root, error.title, error.message), error.status);
    if (error instanceof AppError) {
      return show(messagePage(root, 'Request refused', error.message), refusalOf(error).status);
    }
    deps.parts.logger.error('A page failed; please report this', {
      path: request.path,
      err: messageOf(error),
    });
    return show(
      messagePage(root, 'Internal error', 'This page could not be created. See the log for details.'),
      500,
    );
  }
}

const noticesOf = ({ core }: PageDeps, tenant: TenantAlertmanager | undefined): Notices => ({
  isConfigurationRefused:
    tenant !== undefined && !core.configurationStatus(tenant.tenant).lastReload.isSuccessful,
  isSettling: !core.isReady,
});

class RefusedForm extends Error {
  override readonly name = 'RefusedForm';
  readonly status: number;
  readonly title: string;

  constructor(status: number, title: string, message: string) {
    super(message);
    this.status = status;
    this.title = title;
  }
}

function postedFields(request: HttpRequest, externalUrl: string): readonly Pair[] {
  if (!isFromOwnPage(request, externalUrl)) {
    throw new RefusedForm(
      403,
      'Request from another site',
      'Only forms of this site are accepted, and the headers of this request do not show that it comes from there. ' +
        'Behind a proxy, set --web.external-url, or let it keep the Host header; programs use the API.',
    );
  }
  const type = request.headers['content-type'] ?? '';
  if (!/^\s*application\/x-www-form-urlencoded\s*(;|$)/i.test(type)) {
    throw new RefusedForm(
      415,
      'Not a form',
      `content-type: expected application/x-www-form-urlencoded, found ${JSON.stringify(type)}`,
    );
  }
  if (request.body.length > FORM_BYTES_MAX)
    throw new RefusedForm(413, 'Too long', `form larger than ${FORM_BYTES_MAX} bytes`);
  const fields = readForm(bodyText(request));
  if (fields === undefined) throw new RefusedForm(400, 'Not a form', 'the form has a broken escape');
  return fields;
}

async function alertsPage({ parts }: PageDeps, visit: Visit): Promise<HttpResponse> {
  const { request, tenant, now, root, breathe, show } = visit;
  const read = readAlertQuery(request, parts.settings.matcherMode);
  const listing = await listAlerts(tenant, read.query, now, breathe);
  const receivers = tenant.configuration.receivers.map(({ name }) => name);
  const main = alertsMain({ read, listing, receivers, names: namesOf(visit), now });
  return show({ title: 'Alerts', place: 'alerts', root, main }, read.error === undefined ? 200 : 400);
}

const namesOf = ({ request, tenant }: Visit): Names => ({
  silence: (id) => tenant.log.silences.get(id)?.comment,
  alert: (fingerprint) => {
    const alert = visibleAlert(tenant, request.scope, fingerprint);
    return alert === undefined ? undefined : nameOf(alert.labels);
  },
});

async function alertPage(deps: PageDeps, visit: Visit, fingerprint: string): Promise<HttpResponse> {
  const { request, tenant, now, root, show } = visit;
  const alert = visibleAlert(tenant, request.scope, fingerprint);
  if (alert === undefined) {
    const why = 'This replica does not have this alert: it has ended, or was never received.';
    return show(messagePage(root, 'No such alert', why), 404);
  }
  const groups = tenant.dispatcher.groups.filter((group) => group.alerts.has(fingerprint));
  const isMuted = groups.length > 0 && groups.every(({ mutedBy }) => mutedBy.length > 0);
  const mutedBy = isMuted ? [...new Set(groups.flatMap((group) => group.mutedBy))] : [];
  const explanation = withReplicaNames(
    await explain(deps, { input: { fingerprint, labels: [], filter: [] }, request, tenant }),
    deps.core.replicaNames,
  );
  const status = statusOf(tenant, alert, mutedBy, now);
  const main = alertMain({ alert, status, groups, explanation, names: namesOf(visit), now });
  return show({ title: alert.labels.get('alertname') ?? 'Alert', place: 'alerts', root, main });
}

function statusPage({ parts, startedAt, core }: PageDeps, visit: Visit): HttpResponse {
  const { tenant, now, root, show } = visit;
  const named = core.replicaNames.replacer();
  const view = parts.cluster.view();
  const main = statusMain({
    version: parts.settings.version,
    startedAt,
    isReady: core.isReady,
    cluster: { ...view, members: view.members.map((member) => ({ ...member, name: named(member.name) })) },
    name: named(parts.cluster.name),
    loading: core.configurationStatus(tenant.tenant),
    warnings: tenant.configuration.warnings,
    configuration: tenant.configuration.rendered,
    held: { alerts: tenant.alerts.size, groups: tenant.groupCount, silences: tenant.log.silences.size },
    now,
  });
  return show({ title: 'Status', place: 'status', root, main });
}
