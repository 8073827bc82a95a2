/** Finds alerts, silences and events for a caller who may be limited by labels. What cannot be judged is hidden. */
import type { Group, TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { Silence } from '@tocsin/contracts';
import { areMatchersInScope, isInScope, type LabelScope } from '@tocsin/kernel';
import type { Alert, Decision, Fingerprint } from '@tocsin/model';

export function visibleAlert(
  { alerts }: TenantAlertmanager,
  scope: LabelScope,
  fingerprint: Fingerprint,
): Alert | undefined {
  const alert = alerts.get(fingerprint);
  return alert !== undefined && isInScope(scope, alert.labels) ? alert : undefined;
}

export function visibleSilence(
  { log }: TenantAlertmanager,
  scope: LabelScope,
  id: string,
): Silence | undefined {
  const silence = log.silences.get(id.toLowerCase());
  return silence !== undefined && areMatchersInScope(scope, silence.matcherSets) ? silence : undefined;
}

/** A group is visible while one of its alerts is. Its key has only labels that this alert has, too. */
export function isGroupVisible(scope: LabelScope, group: Group | undefined): boolean {
  if (scope === undefined) return true;
  for (const { labels } of group?.alerts.values() ?? []) if (isInScope(scope, labels)) return true;
  return false;
}

/** Returns a test for the decisions of one request. */
export function decisionTest(tenant: TenantAlertmanager, scope: LabelScope): (decision: Decision) => boolean {
  const groupKeys = new Set(
    tenant.dispatcher.groups.filter((group) => isGroupVisible(scope, group)).map(({ key }) => key),
  );
  return (decision) => {
    if (decision.type === 'alert-received' && decision.labels !== undefined)
      return isInScope(scope, new Map(decision.labels));
    if (decision.type === 'silence-changed')
      return visibleSilence(tenant, scope, decision.silence) !== undefined;
    if ('fingerprint' in decision)
      return visibleAlert(tenant, scope, decision.fingerprint ?? '') !== undefined;
    if (!('groupKey' in decision))
      return decision.type === 'configuration-loaded' || decision.type === 'gate-opened';
    return groupKeys.has(decision.groupKey);
  };
}
