/** `/api/v2/alerts` and `/api/v2/alerts/groups`. Silences and inhibition are evaluated as of now, not as of the last flush. */
import type { RouteNode } from '@tocsin/alertmanager-config';
import type { Group, PostedAlert, TenantAlertmanager } from '@tocsin/alertmanager-core';
import {
  callerKeyOf,
  isInScope,
  isTraceparent,
  nextSlice,
  runInOrder,
  type HttpRequest,
  type HttpResponse,
  type Timers,
} from '@tocsin/kernel';
import { LabelSet, type Alert, type Fingerprint } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import { alertJson, receiverJson } from '../common/alert-json.ts';
import { stateFilter, receiversByName, receiverNamed } from '../common/alert-query.ts';
import type { AlertReader } from './alert-reader.ts';
import { empty, okJson, refusedAlerts } from '../http/answer.ts';
import { jsonList, jsonLists } from '../http/json-slices.ts';
import { liveTest, membersFor, statusOf } from '../common/live-alerts.ts';
import { filters, flag, receiverFilter, type ReceiverFilter } from '../http/query.ts';

/** The work for a request is estimated from its size. */
const BYTES_PER_ALERT = 500;
/** A larger batch is stored in parts, so that other requests and notifications do not wait for all of it. */
const ALERTS_AT_ONCE = 10_000;

export async function postAlerts(
  tenant: TenantAlertmanager,
  reader: AlertReader,
  request: HttpRequest,
  timers: Timers,
): Promise<HttpResponse> {
  const cost = Math.ceil(request.body.length / BYTES_PER_ALERT);
  await new Promise<void>((resume) => runInOrder(timers, 'intake', cost, resume));
  // The header is stored with each alert, so it must not be just any text.
  const { traceparent: header = '' } = request.headers;
  const traceparent = isTraceparent(header) ? header : '';
  const posted = readPosted(tenant, reader, request, traceparent);
  const sender = callerKeyOf(request);
  const rejections: { readonly index: number; readonly reason: string }[] = [];
  for (let start = 0; start === 0 || start < posted.length; start += ALERTS_AT_ONCE) {
    if (start > 0) await nextSlice(timers, 'intake', ALERTS_AT_ONCE);
    for (const { index, reason } of tenant.alerts.receive(
      posted.slice(start, start + ALERTS_AT_ONCE),
      sender,
    ))
      rejections.push({ index: start + index, reason });
  }
  await tenant.alerts.writer.capacity();
  if (rejections.length === 0) return empty(200);
  return refusedAlerts(rejections);
}

function readPosted(
  tenant: TenantAlertmanager,
  reader: AlertReader,
  request: HttpRequest,
  traceparent: string,
): readonly PostedAlert[] {
  try {
    return reader.read(request, traceparent, tenant.alerts.texts);
  } catch (error) {
    tenant.refusedAlerts.request(error);
    throw error;
  }
}

export function getAlerts(request: HttpRequest, tenant: TenantAlertmanager): HttpResponse {
  const { clock, settings, timers } = tenant.parts;
  const [mode, now] = [settings.matcherMode, clock.wall()];

  const matchers = filters(request, mode);
  const receivers = receiverFilter(request, mode);
  const passes = stateFilter(request);
  const isReceiver = receiverTest(tenant, receivers);
  const isLive = liveTest(matchers, now);
  const { dispatcher } = tenant;
  return okJson(
    jsonList(tenant.alerts.candidates(matchers), timers, (kept) => {
      const { alert } = kept;
      if (!isLive(alert) || !isInScope(request.scope, alert.labels)) return undefined;
      if (kept.receivers?.key !== dispatcher.identity) kept.receivers = dispatcher.receiversOf(alert);
      const names = kept.receivers.names;
      if (receivers.isGiven && !names.some(isReceiver)) return undefined;
      const status = statusOf(tenant, alert, NOT_MUTED, now);
      return passes(status) ? alertJson(alert, status, names) : undefined;
    }),
  );
}

export function getGroups(request: HttpRequest, tenant: TenantAlertmanager): HttpResponse {
  const { clock, settings, timers } = tenant.parts;
  const [mode, now] = [settings.matcherMode, clock.wall()];

  const matchers = filters(request, mode);
  const isLive = liveTest(matchers, now);
  const receivers = receiverFilter(request, mode);
  const passes = stateFilter(request);
  const isAnyState = ['active', 'silenced', 'inhibited'].every((name) => flag(request, name, true));
  const withMuted = flag(request, 'muted', true);
  const isReceiver = receiverTest(tenant, receivers);
  const isChosen = (group: Group): boolean =>
    (!receivers.isGiven || isReceiver(group.route.receiver)) && (withMuted || group.mutedBy.length === 0);
  const { dispatcher } = tenant;
  const membersOf = membersFor(tenant, matchers);
  const chosen = dispatcher.orderedGroups.filter((group) => isChosen(group) && membersOf.isAny(group));
  const isShownIn = (alert: Alert, group: Group): boolean =>
    isChosen(group) && (isAnyState || passes(statusOf(tenant, alert, group.mutedBy, now)));
  const receiversOf = shownReceivers(tenant, isShownIn, isAnyState);
  const size = chosen.reduce((sum, { alerts }) => sum + 1 + alerts.size, 0);
  return okJson(
    jsonLists<Group, Fingerprint>(chosen, size, timers, (group) => ({
      items: membersOf.inOrder(group),
      print: (fingerprint) => {
        const alert = group.alerts.get(fingerprint);
        if (alert === undefined || !isLive(alert) || !isInScope(request.scope, alert.labels))
          return undefined;
        const status = statusOf(tenant, alert, group.mutedBy, now);
        return passes(status) ? alertJson(alert, status, receiversOf(alert, group)) : undefined;
      },
      head: () => '{"alerts":[',
      tail: () =>
        `],"labels":${group.labels.json},"receiver":${receiverJson(group.route.receiver)},"routeLabels":${routeLabelsOf(tenant, group, request).json}}`,
    })),
  );
}

/** Templates read all alerts of the group, so a caller who may not see them all only gets the fixed labels. */
function routeLabelsOf(tenant: TenantAlertmanager, group: Group, { scope }: HttpRequest): LabelSet {
  if (scope === undefined || [...group.alerts.values()].every(({ labels }) => isInScope(scope, labels)))
    return tenant.running.routeLabels.ofGroup(group, tenant.parts.clock.wall());
  return LabelSet.of([...(group.route.labels ?? [])].filter(([, text]) => !text.includes('{{')));
}

/**
 * The receivers of all groups that show an alert, sorted, for one request. Without a filter by state the
 * answer is the same for all alerts that are in the same groups.
 */
function shownReceivers(
  { configuration, dispatcher }: TenantAlertmanager,
  isShownIn: (alert: Alert, group: Group) => boolean,
  isSameForAll: boolean,
): (alert: Alert, of: Group) => readonly string[] {
  const isInOneOnly = !hasContinue(configuration.route);
  const known = new Map<object, readonly string[]>();
  const single = new Map<string, readonly string[]>();
  const only = (receiver: string): readonly string[] => {
    let list = single.get(receiver);
    if (list === undefined) single.set(receiver, (list = [receiver]));
    return list;
  };
  return (alert, of) => {
    if (isInOneOnly) return only(of.route.receiver);
    const together = dispatcher.sharedGroupsOf(alert.labels.fingerprint);
    if (together.length <= 1) return only(of.route.receiver);
    const before = isSameForAll ? known.get(together) : undefined;
    if (before !== undefined) return before;
    const names = new Set([of.route.receiver]);
    for (const { group } of together)
      if (!group.isGone && isShownIn(alert, group)) names.add(group.route.receiver);
    const sorted = [...names].sort(compareUtf8);
    if (isSameForAll) known.set(together, sorted);
    return sorted;
  };
}

const hasContinue = (route: RouteNode): boolean =>
  route.routes.some((child) => child.continue || hasContinue(child));

const NOT_MUTED: readonly string[] = [];

/** Whether the receiver of this name passes; asked once for each. */
function receiverTest(tenant: TenantAlertmanager, filter: ReceiverFilter): (name: string) => boolean {
  const byName = receiversByName(tenant);
  const answers = new Map<string, boolean>();
  return (name) => {
    let answer = answers.get(name);
    if (answer === undefined) answers.set(name, (answer = filter.passes(receiverNamed(byName, name))));
    return answer;
  };
}
