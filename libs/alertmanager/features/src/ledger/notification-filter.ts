/**
 * The filters of `GET notifications` that need the attempts of all replicas. Peers must not apply them: a duplicate is
 * an ordinary delivery for each of its senders, and what failed on one replica may have been delivered by the next.
 */
import { matchesAll } from '@tocsin/alertmanager-config';
import type { TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { getNotifications, SentNotification } from '@tocsin/api';
import { isInScope, type LabelScope } from '@tocsin/kernel';
import { LabelSet, type Matcher, type MatcherMode } from '@tocsin/model';
import type { Call } from '../http/handle.ts';
import { parseFilter } from '../http/query.ts';
import { histories } from './ledger.ts';

const EPISODES_MAX = 100_000;
/** The notification about the end of an alert comes after that end, but seldom later than this. */
const END_NOTIFIED_MS = 24 * 3_600_000;

type Notifications = readonly SentNotification[];

export const NO_FILTERS = { outcome: undefined, replica: undefined, filter: [] } as const;

/** `named` gives the name for the ID of a replica; callers may use either. Rejects with AppError `invalid` for an invalid parameter. */
export async function filtered(
  notifications: Notifications,
  { input: { filter, outcome, replica }, request, tenant }: Call<typeof getNotifications>,
  mode: MatcherMode,
  named: (replica: string) => string,
): Promise<Notifications> {
  const matchers = parseFilter(filter, mode);
  const found = notifications
    .filter(
      (each) =>
        outcome === undefined || (outcome === 'duplicate' ? each.isDuplicate : each.outcome === outcome),
    )
    .filter(
      ({ attempts }) =>
        replica === undefined || attempts.some((each) => named(each.replica) === named(replica)),
    );
  return matchers.length === 0 || found.length === 0
    ? found
    : withMatchingAlert(found, tenant, matchers, request.scope);
}

/** The ledger has only the fingerprints of alerts. Their labels are in memory, or in the episodes after they have ended. */
async function withMatchingAlert(
  notifications: Notifications,
  tenant: TenantAlertmanager,
  matchers: readonly Matcher[],
  scope: LabelScope,
): Promise<Notifications> {
  const { alerts } = tenant;
  const history = histories.of(tenant);
  const times = notifications.map(({ at }) => Date.parse(at));
  const period = { from: Math.min(...times) - END_NOTIFIED_MS, to: Math.max(...times) };
  const episodes = await history?.episodes.search({
    matchers,
    fingerprint: undefined,
    limit: EPISODES_MAX,
    ...period,
  });
  const ended = new Map(episodes?.map(({ fingerprint, labels }) => [fingerprint, labels]));
  const isMatch = (fingerprint: string): boolean => {
    const labels = alerts.get(fingerprint)?.labels ?? ended.get(fingerprint);
    return labels !== undefined && isInScope(scope, labels) && matchesAll(matchers, labels);
  };
  return notifications.filter(({ fingerprints, groupLabels }) =>
    matchers.every(({ name }) => Object.hasOwn(groupLabels, name))
      ? matchesAll(matchers, LabelSet.fromObject(groupLabels))
      : fingerprints.some(isMatch),
  );
}
