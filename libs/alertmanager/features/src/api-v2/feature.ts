/** API v2 as upstream answers it (tests/conformance/spec/alertmanager.md 7), and Tocsin's other views of alerts and events. */
import { matchesAll } from '@tocsin/alertmanager-config';
import type { TenantAlertmanager } from '@tocsin/alertmanager-core';
import {
  getAlertCounts,
  getAlertPage,
  getConfiguration,
  getEvents,
  getIntegrations,
  getOwnStatus,
  getWatch,
  type Output,
} from '@tocsin/api';
import { BODY_BYTES, callerKeyOf, type HttpRequest, type HttpResponse } from '@tocsin/kernel';
import { iso, type Decision } from '@tocsin/model';
import { describeIntegrations } from '@tocsin/receivers';
import { decisionTest } from '../common/visible.ts';
import type { Feature } from '../feature.ts';
import { eventStream, ok } from '../http/answer.ts';
import { handle, handleAsText, type Call } from '../http/handle.ts';
import { receiverMatchers } from '../http/query.ts';
import type { HttpApiDeps, V2Route } from '../http/route.ts';
import type { LiveViews, ProblemFeed } from '../problems/index.ts';
import { alertCounts } from './alert-counts.ts';
import { alertPage } from './alert-pages.ts';
import { AlertReader } from './alert-reader.ts';
import { getAlerts, getGroups, postAlerts } from './alerts-api.ts';
import { validateConfiguration } from './config-validate.ts';
import { silenceRoutes } from './silences-api.ts';
import { WatchView } from './watch-view.ts';
import type { WatchHub } from './watch.ts';

interface Deps {
  readonly views: LiveViews;
  readonly watches: WatchHub;
  readonly problemFeedOf: (tenant: TenantAlertmanager, request: HttpRequest) => ProblemFeed;
}

export const apiV2 = (own: Deps): Feature => ({
  name: 'api-v2',
  parts: { events: own.watches.events },
  on: { 'tenant-removed': (tenant) => own.watches.endOf(tenant) },
  routes: (deps) => routes(deps, own),
});

function routes(deps: HttpApiDeps, own: Deps): readonly V2Route[] {
  const { timers, settings } = deps.parts;
  const reader = new AlertReader(settings.matcherMode);
  return [
    {
      method: 'GET',
      path: '/api/v2/status',
      right: 'view',
      scope: 'unrelated',
      answer: (_, tenant) => ok(status(deps, tenant)),
    },
    {
      method: 'GET',
      path: '/api/v2/receivers',
      right: 'view',
      scope: 'unrelated',
      answer: getReceivers,
    },
    {
      method: 'GET',
      path: '/api/v2/alerts',
      right: 'view',
      scope: 'checked',
      answer: getAlerts,
    },
    {
      method: 'POST',
      path: '/api/v2/alerts',
      right: 'send',
      bodyBytesMax: BODY_BYTES.alerts,
      answer: (request, tenant) => postAlerts(tenant, reader, request, timers),
    },
    {
      method: 'GET',
      path: '/api/v2/alerts/groups',
      right: 'view',
      scope: 'checked',
      answer: getGroups,
    },
    {
      method: 'POST',
      path: '/api/v2/config/validate',
      right: 'edit',
      bodyBytesMax: BODY_BYTES.form,
      consumes: ['application/yaml', 'application/x-yaml', 'text/yaml', 'text/plain', 'application/json'],
      answer: (request) => validateConfiguration(deps, request),
    },
    ...silenceRoutes(deps),
    handleAsText(getAlertPage, alertPage),
    handle(getAlertCounts, (call) => alertCounts(own.views, call)),
    handleAsText(getWatch, (call) => watch(own, call)),
    handle(getEvents, events),
    handle(getIntegrations, describeIntegrations),
    handle(getOwnStatus, ({ tenant }) => ownStatus(deps, tenant)),
    handle(getConfiguration, ({ tenant: { configuration, tenant } }) => ({
      replica: deps.core.replicaNames.replacer()(settings.replica),
      yaml: configuration.rendered,
      warnings: configuration.warnings,
      ...deps.core.configurationStatus(tenant),
    })),
  ];
}

function getReceivers(request: HttpRequest, tenant: TenantAlertmanager): HttpResponse {
  const matchers = receiverMatchers(request, tenant.parts.settings.matcherMode);
  const found = tenant.configuration.receivers.filter(({ labels }) => matchesAll(matchers, labels));
  return ok(found.map(({ name, labels }) => ({ labels: labels.toObject(), name })));
}

/** Event ids are shorter; anything longer is cut before the lookup. */
const EVENT_ID_LENGTH_MAX = 256;

function watch(
  { problemFeedOf, watches }: Deps,
  { input, request, tenant }: Call<typeof getWatch>,
): HttpResponse {
  const view = new WatchView(input, request.scope, tenant.parts);
  const seen = request.headers['last-event-id'] ?? input.lastEventId ?? '';
  const after = seen === '' ? undefined : seen.slice(0, EVENT_ID_LENGTH_MAX);
  const problems = view.wantsProblems ? problemFeedOf(tenant, request) : undefined;
  return eventStream(watches.open(callerKeyOf(request), tenant, view, after, problems));
}

function status({ parts, startedAt }: HttpApiDeps, tenant: TenantAlertmanager): unknown {
  const { name } = parts.cluster;
  const view = parts.cluster.view();
  const isOn = view.status !== 'disabled';
  return {
    cluster: {
      ...(isOn ? { name } : {}),
      peers: view.members.map((member) => ({ address: member.address, name: member.name })),
      status: view.status,
    },
    config: { original: tenant.configuration.rendered },
    uptime: iso(startedAt),
    versionInfo: parts.settings.version,
  };
}

/** Status that upstream's format has no fields for. */
function ownStatus(
  { core, parts, startedAt }: HttpApiDeps,
  tenant: TenantAlertmanager,
): Output<typeof getOwnStatus> {
  const { alerts, log, groupCount } = tenant;
  return {
    replica: parts.settings.replica,
    version: parts.settings.version.version,
    startedAt,
    isReady: core.isReady,
    configuration: core.configurationStatus(tenant.tenant),
    counts: { alerts: alerts.size, groups: groupCount, silences: log.silences.size },
  };
}

function events({ input, request, tenant }: Call<typeof getEvents>): Output<typeof getEvents> {
  const { after: afterId, fingerprint, group_key: groupKey, limit, notification_id: notificationId } = input;
  // This compiles only while the endpoint lists all types of the model.
  const type: Decision['type'] extends typeof input.type ? typeof input.type : never = input.type;
  return tenant.parts.events.query({
    limit,
    tenant: tenant.tenant,
    ...(request.scope === undefined ? {} : { isWanted: decisionTest(tenant, request.scope) }),
    ...(type === undefined ? {} : { type }),
    ...(fingerprint === undefined ? {} : { fingerprint }),
    ...(groupKey === undefined ? {} : { groupKey }),
    ...(notificationId === undefined ? {} : { notificationId }),
    ...(afterId === undefined ? {} : { afterId }),
  });
}
