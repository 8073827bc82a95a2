/**
 * Shows sent notifications to a caller who is limited by labels.
 *
 * One notification may contain alerts of several teams. Each of them sees that it was sent, but the message is shown
 * only if all its alerts are in the scope. The ledger has no labels of alerts, so these are looked up in memory and in
 * the stored episodes, unless the labels of the group already decide.
 */
import type { TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { SentNotification } from '@tocsin/api';
import { isInScope, type LabelScope } from '@tocsin/kernel';
import type { Fingerprint } from '@tocsin/model';
import { visibleAlert } from '../common/visible.ts';
import { histories } from './ledger.ts';

type Scope = NonNullable<LabelScope>;

/** The notification that an alert has ended is seldom later than this. */
const RESOLVE_DELAY_MS = 3_600_000;
const EPISODES_MAX = 50_000;

/** Rejects with AppError `unavailable`. */
export async function visibleNotifications<T extends SentNotification>(
  tenant: TenantAlertmanager,
  scope: LabelScope,
  all: readonly T[],
): Promise<readonly T[]> {
  if (scope === undefined) return all;
  const possible = all.filter((each) => mayBeInScope(scope, each));
  const ended = await endedInScope(
    tenant,
    scope,
    possible.filter((each) => !isGroupInScope(scope, each)),
  );
  const isOwn = (each: Fingerprint): boolean =>
    ended.has(each) || visibleAlert(tenant, scope, each) !== undefined;
  return possible.flatMap((each) => {
    const isOwnGroup = isGroupInScope(scope, each);
    const fingerprints = isOwnGroup ? each.fingerprints : each.fingerprints.filter(isOwn);
    // A digest also describes other groups.
    if (each.digestOf === null && (isOwnGroup || fingerprints.length === each.firing + each.resolved))
      return [each];
    return fingerprints.length === 0
      ? []
      : [{ ...each, fingerprints, ...('messages' in each && { messages: [] }) }];
  });
}

const mayBeInScope = (scope: Scope, { groupLabels }: SentNotification): boolean =>
  isInScope(
    scope.map((list) => list.filter(({ name }) => Object.hasOwn(groupLabels, name))),
    groupLabels,
  );

const isGroupInScope = (scope: Scope, { groupLabels }: SentNotification): boolean =>
  isInScope(
    scope.filter((list) => list.every(({ name }) => Object.hasOwn(groupLabels, name))),
    groupLabels,
  );

async function endedInScope(
  tenant: TenantAlertmanager,
  scope: Scope,
  notifications: readonly SentNotification[],
): Promise<ReadonlySet<Fingerprint>> {
  const { alerts } = tenant;
  const history = histories.of(tenant);
  const times = notifications
    .filter(({ fingerprints }) => fingerprints.some((each) => alerts.get(each) === undefined))
    .map(({ at }) => Date.parse(at));
  if (times.length === 0 || history === undefined) return new Set();
  const search = {
    from: Math.min(...times) - RESOLVE_DELAY_MS,
    to: Math.max(...times),
    fingerprint: undefined,
    limit: EPISODES_MAX,
  };
  const found = await Promise.all(scope.map((matchers) => history.episodes.search({ ...search, matchers })));
  return new Set(found.flat().map(({ fingerprint }) => fingerprint));
}
