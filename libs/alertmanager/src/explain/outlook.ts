/** Predicts the notifications about an alert from the current state, with the timeline of `alerting`. */
import {
  firstFlushDelay,
  groupKey,
  groupLabels,
  muteEnd,
  nextSuppressionCheck,
  timeline,
  type RouteNode,
  type Timeline,
} from '@tocsin/alerting';
import {
  isHeartbeat,
  type AlertmanagerSettings,
  type Group,
  type TenantAlertmanager,
} from '@tocsin/alertmanager-core';
import type { WallMs } from '@tocsin/kernel';
import { instantOf, isResolvedAt, type Alert, type AlertHash, type LabelSet } from '@tocsin/model';
import { suppressionAt, type Suppression, type Suppressors } from './suppression.ts';

/** Maximum number of other alerts that are checked for suppression. The rest counts as not suppressed. */
const OTHERS_CHECKED_MAX = 10_000;

export interface Others {
  readonly firing: readonly AlertHash[];
  readonly resolved: readonly AlertHash[];
  /** These fire, but are inhibited or silenced. */
  readonly suppressed: readonly AlertHash[];
}

interface OutlookQuestion {
  readonly route: RouteNode;
  /** The current group, if it exists. */
  readonly group: Group | undefined;
  readonly labels: LabelSet;
  readonly resolvesAt: WallMs | undefined;
  readonly now: WallMs;
  readonly until: WallMs;
  readonly itemsMax: number;
  /** The result of `othersOf`, if the caller has it already. It is expensive for a large group. */
  readonly others?: Others;
}

/** `isWanted` selects integrations of the receiver. Default: all. */
export function outlook(
  tenant: TenantAlertmanager,
  question: OutlookQuestion,
  isWanted: (integration: string, index: number) => boolean = () => true,
): Timeline<Suppression> {
  const { route, group, labels, now } = question;
  const { settings } = tenant.parts;
  const key = group?.key ?? groupKey(route, groupLabels(route, labels));
  const receiver = tenant.configuration.receivers.find(({ name }) => name === route.receiver);
  const integrations = (receiver?.integrations ?? [])
    .filter(
      (each) =>
        isWanted(each.integration, each.index) &&
        tenant.running.earlierRoutes?.notifying(labels, route, each, now) === undefined,
    )
    .map(({ integration, index, sendResolved, sendResolvedWhenSuppressed }) => {
      const ref = { groupName: route.receiver, integration, index };
      const entry = tenant.log.nflog.get(key, ref);
      const whenSuppressed = sendResolvedWhenSuppressed === true ? { sendResolvedWhenSuppressed } : {};
      return { receiver: ref, sendResolved, ...whenSuppressed, entry };
    });
  const nextFlushAt = group?.nextFlushAt ?? newGroupFlushAt(tenant, route, now);
  const isWatched = route.notifyAfterMute === true && group?.lastFlushAt !== undefined;
  const remindSince = isWatched ? suppressionEnd(tenant, route, labels, now, nextFlushAt) : undefined;
  return timeline({
    route,
    alert: {
      hash: labels.hash,
      resolvesAt: question.resolvesAt,
      delayedUntil: delayedUntil(tenant, question),
    },
    others: question.others ?? othersOf(tenant, group, labels, now),
    integrations,
    firstFlushAt: remindSince ?? nextFlushAt,
    remindSince,
    ...(route.notifyAfterMute === true
      ? { muteEnd: (at, before) => suppressionEnd(tenant, route, labels, at, before) }
      : {}),
    suppressedAt: (at) => suppressionAt(tenant, route, labels, now, at),
    acknowledgedUntil: acknowledgedUntil(tenant, question),
    until: question.until,
    retentionMs: settings.retentionMs,
    collectedAfterMs: Math.min(settings.maintenanceIntervalMs, settings.alertsGcIntervalMs),
    itemsMax: question.itemsMax,
  });
}

/** Returns when `notify_after_mute` notices that the mute or silence of `at` is over, if that is not after `before`. */
function suppressionEnd(
  { log, running: { intervals } }: Suppressors,
  route: RouteNode,
  labels: LabelSet,
  at: WallMs,
  before: WallMs,
): WallMs | undefined {
  const isSilenced = (time: WallMs): boolean =>
    log.silences.mutedBy(labels, labels.fingerprint, time).length > 0;
  const mutedUntil = muteEnd(route, intervals, at, before);
  if (mutedUntil !== undefined || !isSilenced(at) || isSilenced(before)) return mutedUntil;
  let check = nextSuppressionCheck(route, at);
  while (check < before && isSilenced(check)) check = nextSuppressionCheck(route, check);
  return Math.min(check, before);
}

function delayedUntil(
  { configuration, hooks }: TenantAlertmanager,
  { group, labels, now, resolvesAt, route }: OutlookQuestion,
): WallMs | undefined {
  if (route.resolveDelayMs === undefined || resolvesAt === undefined) return undefined;
  if (isHeartbeat(labels, configuration.watchdogs)) return undefined;
  return (
    (group && hooks.delayedEnds(group, now)?.get(labels.fingerprint)) ?? resolvesAt + route.resolveDelayMs
  );
}

function acknowledgedUntil(
  tenant: TenantAlertmanager,
  { group, labels, now }: OutlookQuestion,
): WallMs | undefined {
  const own = group?.alerts.get(labels.fingerprint);
  const heldUntil = (alerts: readonly Alert[]): WallMs | undefined =>
    tenant.hooks.holdsRepeat(alerts.map((alert) => ({ alert, isResolved: isResolvedAt(alert, now) })))?.until;
  if (group === undefined || own === undefined || heldUntil([own]) === undefined) return undefined;
  return heldUntil(
    [...group.alerts.values()].filter((alert) => alert === own || !isSuppressed(tenant, alert, now)),
  );
}

/** Predicts the notifications of any one integration if the alert is alone in a group that begins at `startsAt`. */
export function outlookOfNewGroup(
  suppressors: Suppressors,
  settings: AlertmanagerSettings,
  { itemsMax, labels, now, route, until }: Omit<OutlookQuestion, 'group' | 'others' | 'resolvesAt'>,
  startsAt: WallMs,
): Timeline<Suppression> {
  const receiver = { groupName: route.receiver, integration: '', index: 0 };
  return timeline({
    route,
    alert: { hash: labels.hash, resolvesAt: undefined },
    others: { firing: [], resolved: [] },
    integrations: [{ receiver, sendResolved: false, entry: undefined }],
    firstFlushAt: startsAt + firstFlushDelay({ startsAt: instantOf(startsAt) }, route, startsAt),
    ...(route.notifyAfterMute === true
      ? { muteEnd: (at, before) => suppressionEnd(suppressors, route, labels, at, before) }
      : {}),
    suppressedAt: (at) => suppressionAt(suppressors, route, labels, now, at),
    until,
    retentionMs: settings.retentionMs,
    collectedAfterMs: Math.min(settings.maintenanceIntervalMs, settings.alertsGcIntervalMs),
    itemsMax,
  });
}

/** The first flush of a group if an alert that starts to fire now created it. */
export const newGroupFlushAt = (tenant: TenantAlertmanager, route: RouteNode, now: WallMs): WallMs =>
  Math.max(now + firstFlushDelay({ startsAt: instantOf(now) }, route, now), tenant.startAt);

/** Returns the other alerts of the group. Inhibited and silenced ones, and delayed ends, are neither in `firing` nor in `resolved`. */
export function othersOf(
  tenant: TenantAlertmanager,
  group: Group | undefined,
  labels: LabelSet,
  now: WallMs,
): Others {
  const firing: AlertHash[] = [];
  const resolved: AlertHash[] = [];
  const suppressed: AlertHash[] = [];
  const delayed = group && tenant.hooks.delayedEnds(group, now);
  let checked = 0;
  for (const alert of group?.alerts.values() ?? []) {
    if (alert.labels.fingerprint === labels.fingerprint) continue;
    const isLeftOut = checked++ < OTHERS_CHECKED_MAX && isSuppressed(tenant, alert, now);
    if (!isResolvedAt(alert, now)) (isLeftOut ? suppressed : firing).push(alert.labels.hash);
    else if (!isLeftOut && delayed?.has(alert.labels.fingerprint) !== true) resolved.push(alert.labels.hash);
  }
  return { firing, resolved, suppressed };
}

// Time intervals are left out here, because they mute the whole group and are checked for each flush.
const isSuppressed = (tenant: TenantAlertmanager, { labels }: Alert, now: WallMs): boolean =>
  tenant.running.inhibitor.mutes(labels, now) !== undefined ||
  tenant.log.silences.mutedBy(labels, labels.fingerprint, now).length > 0;
