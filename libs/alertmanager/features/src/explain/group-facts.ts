import type { RouteNode } from '@tocsin/alertmanager-config';
import {
  muteEnd,
  timeMute,
  turnDelayMs,
  type Group,
  type TenantAlertmanager,
} from '@tocsin/alertmanager-core';
import type { EntryFacts, GroupFacts, IntegrationFacts, MuteFacts } from '@tocsin/api';
import { isUnconfirmedEntry, type NflogEntry } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import { iso, isoOrNull, msOf, type Alert, type ReceiverRef } from '@tocsin/model';
import { suppressionAt } from '../common/suppression.ts';
import { answerNow } from './answer-now.ts';
import type { ExplainContext } from './context.ts';
import { ofIntegration } from './history.ts';
import { nextFlush, nextOf } from './next.ts';

/** The current groups of an alert, with what each integration has done and will do. */
export function groupsNow(context: ExplainContext, alert: Alert): readonly GroupFacts[] {
  const { tenant, receiver, target } = context;
  return tenant.dispatcher
    .groupsOf(target.labels.fingerprint)
    .filter(({ route }) => receiver === undefined || route.receiver === receiver)
    .map((group) => groupFacts(context, group, alert));
}

function groupFacts(context: ExplainContext, group: Group, alert: Alert): GroupFacts {
  const { route } = group;
  const { timingSetBy } = route;
  return {
    groupKey: group.key,
    routeId: route.id,
    receiver: route.receiver,
    labels: group.labels.toObject(),
    alerts: group.alerts.size,
    groupWait: { ms: route.groupWaitMs, setBy: timingSetBy?.groupWait ?? null },
    groupInterval: { ms: route.groupIntervalMs, setBy: timingSetBy?.groupInterval ?? null },
    repeatInterval: { ms: route.repeatIntervalMs, setBy: timingSetBy?.repeatInterval ?? null },
    flushes: group.flushes,
    lastFlushAt: isoOrNull(group.lastFlushAt),
    nextFlushAt: iso(group.nextFlushAt),
    flushingSince: isoOrNull(group.flushingSince),
    muted: muteFacts(context.tenant, route, context.at),
    integrations: integrationsNow(context, group, alert),
  };
}

function muteFacts(tenant: TenantAlertmanager, route: RouteNode, at: WallMs): MuteFacts | null {
  const mute = timeMute(route, tenant.running.intervals, at);
  return mute === undefined
    ? null
    : { ...mute, until: isoOrNull(muteEnd(route, tenant.running.intervals, at, Infinity)) };
}

function integrationsNow(context: ExplainContext, group: Group, alert: Alert): readonly IntegrationFacts[] {
  const { tenant, parts, at, history } = context;
  const { position } = parts.cluster.view();
  const suppression = suppressionAt(tenant, group.route, alert.labels, at);
  const batch = nextFlush(context, group, alert);
  const configured = tenant.configuration.receivers.find(({ name }) => name === group.route.receiver);
  return (configured?.integrations ?? []).map((integration): IntegrationFacts => {
    const receiver: ReceiverRef = {
      groupName: group.route.receiver,
      integration: integration.integration,
      index: integration.index,
    };
    const entry = tenant.log.nflog.get(group.key, receiver);
    const {
      verdict,
      text,
      detail = text,
      isPartial = false,
    } = answerNow({
      tenant,
      alert,
      group,
      integration,
      receiver,
      entry,
      events: ofIntegration(history.events, group.key, group.route.id, receiver),
      suppression,
      notifiedFirst: tenant.running.earlierRoutes?.notifying(alert.labels, group.route, integration, at)
        ?.receiver,
      now: at,
      turnWaitMs: turnDelayMs(position, parts.settings.peerTimeoutMs),
    });
    return {
      receiver,
      sendResolved: integration.sendResolved,
      verdict,
      answer: text,
      detail,
      isPartial,
      entry: entry === undefined ? null : entryFacts(tenant, entry, alert),
      next: nextOf(context, group, alert, integration, batch),
    };
  });
}

function entryFacts(tenant: TenantAlertmanager, entry: NflogEntry, { labels: { hash } }: Alert): EntryFacts {
  const origin = tenant.log.originOf(entry);
  return {
    at: iso(msOf(entry.at)),
    writtenBy: origin === undefined ? 'own' : origin.isRestored ? 'restored' : 'peer',
    peer: origin === undefined || origin.isRestored || origin.by === '' ? null : origin.by,
    firing: entry.firing.length,
    resolved: entry.resolved.length,
    alert: entry.firing.includes(hash) ? 'firing' : entry.resolved.includes(hash) ? 'resolved' : 'absent',
    isUnconfirmed: isUnconfirmedEntry(entry),
  };
}
