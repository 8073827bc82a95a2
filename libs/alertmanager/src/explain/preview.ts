/**
 * `GET /api/v2/tocsin/preview` predicts who would be notified when, if a given alert fired now. The timeline
 * of `alerting` computes it from the current state. Nothing is stored.
 */
import {
  TIMELINE_ITEMS_MAX,
  TIMELINE_SPAN_MAX_MS,
  explainRoutes,
  groupKey,
  groupLabels,
  type RouteNode,
  type TimelineItem,
} from '@tocsin/alerting';
import type { Group, TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { getPreview, Preview, PreviewedItem, PreviewedRoute } from '@tocsin/api';
import { parseField, requireInScope, unexpected, type WallMs } from '@tocsin/kernel';
import { iso, type LabelSet } from '@tocsin/model';
import { parseDuration } from '@tocsin/settings';
import type { Call } from '../http/handle.ts';
import { outlook } from './outlook.ts';
import { suppressionWords, type Suppression } from './suppression.ts';
import { labelsOf } from './target.ts';
import { duration, named } from './words.ts';

const SPAN_DEFAULT_MS = 24 * 3_600_000;

interface PreviewContext {
  readonly tenant: TenantAlertmanager;
  readonly labels: LabelSet;
  readonly now: WallMs;
  readonly until: WallMs;
  readonly resolvesAt: WallMs | undefined;
}

export function preview({ input, request, tenant }: Call<typeof getPreview>): Preview {
  const { parts } = tenant;
  const now = parts.clock.wall();
  const labels = labelsOf(input.labels, parts.settings.matcherMode);
  requireInScope(request.scope, labels, 'an alert with these labels');
  const resolvesAfter = durationOf('resolvesAfter', input.resolvesAfter);
  const span = durationOf('for', input.for) ?? SPAN_DEFAULT_MS;
  const context: PreviewContext = {
    tenant,
    labels,
    now,
    until: now + span,
    resolvesAt: resolvesAfter === undefined ? undefined : now + resolvesAfter,
  };
  const routes = explainRoutes(tenant.configuration.route, labels).matched;
  const groups = new Map(tenant.dispatcher.groups.map((group) => [group.id, group]));
  let left = TIMELINE_ITEMS_MAX;
  const previewed = routes.map((route) => {
    const of = previewRoute(context, route, groups, left);
    left -= of.items.length;
    return of;
  });
  if (tenant.alerts.get(labels.fingerprint) === undefined) tenant.log.silences.forget(labels.fingerprint);
  return {
    summary: previewed.flatMap((route) => summaryOf(route)),
    at: iso(now),
    until: iso(context.until),
    fingerprint: labels.fingerprint,
    labels: labels.toObject(),
    routes: previewed,
    assumes: assumptions(context),
  };
}

function previewRoute(
  { tenant, labels, now, until, resolvesAt }: PreviewContext,
  route: RouteNode,
  groups: ReadonlyMap<string, Group>,
  itemsMax: number,
): PreviewedRoute {
  const key = groupKey(route, groupLabels(route, labels));
  const group = groups.get(`${route.id}\u0000${key}`);
  const { items, end, reachedAt } = outlook(tenant, {
    route,
    group,
    labels,
    resolvesAt,
    now,
    until,
    itemsMax,
  });
  return {
    routeId: route.id,
    receiver: route.receiver,
    groupKey: key,
    isGroupThere: group !== undefined,
    groupWaitMs: route.groupWaitMs,
    groupIntervalMs: route.groupIntervalMs,
    repeatIntervalMs: route.repeatIntervalMs,
    items: items.map((item) => previewItem(tenant, route, item, now)),
    end,
    reachedAt: iso(reachedAt),
  };
}

function previewItem(
  tenant: TenantAlertmanager,
  route: RouteNode,
  item: TimelineItem<Suppression>,
  now: WallMs,
): PreviewedItem {
  const when = { at: iso(item.at), afterMs: item.at - now };
  switch (item.kind) {
    case 'notification': {
      const { receiver, reason, isResolved, alerts } = item;
      return { kind: item.kind, ...when, receiver, reason, isResolved, alerts };
    }
    case 'suppressed':
      return { kind: item.kind, ...when, by: suppressionWords(tenant, route, item.by, item.at, now) };
    case 'unsuppressed':
      return { kind: item.kind, ...when };
  }
}

function summaryOf({ receiver, items, end }: PreviewedRoute): readonly string[] {
  const sentences = items.map((item) => {
    const after = `T+${duration(item.afterMs)}`;
    switch (item.kind) {
      case 'notification':
        return `${after}: ${named(item.receiver)} is notified${item.isResolved ? ' that it resolved' : ''} (${item.reason}).`;
      case 'suppressed':
        return `${after}: not sent to ${receiver}: ${item.by}.`;
      case 'unsuppressed':
        return `${after}: no longer suppressed for ${receiver}.`;
    }
  });
  if (items.length > 0) return sentences;
  const why =
    end === 'limit'
      ? 'not computed, because the answer already has the maximum length'
      : 'no notification is sent';
  return [`Receiver ${receiver}: ${why}.`];
}

function assumptions({ tenant, resolvesAt }: PreviewContext): readonly string[] {
  return [
    resolvesAt === undefined ? 'The alert keeps firing.' : `The alert resolves at ${iso(resolvesAt)}.`,
    'All other alerts that are firing now keep firing, and keep inhibiting others.',
    'Every notification is delivered at once, by the replica that sends first.',
    ...(tenant.isGateOpen
      ? []
      : ['This replica is starting. Nothing is sent until it has the state of the others.']),
  ];
}

/** Reads a duration in the format of the configuration, above zero and at most 30 days. */
function durationOf(name: string, written = ''): number | undefined {
  if (written === '') return undefined;
  const ms = parseField(name, 'a duration such as 4h', written, parseDuration);
  if (ms <= 0 || ms > TIMELINE_SPAN_MAX_MS)
    throw unexpected(name, 'a duration above 0 and at most 30d', written);
  return ms;
}
