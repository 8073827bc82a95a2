/** Which alerts a list shows, and what suppresses each of them now (not at the last flush). */
import { matchesAll } from '@tocsin/alertmanager-config';
import {
  alertsInOrder,
  compareForFlush,
  type Group,
  type TenantAlertmanager,
} from '@tocsin/alertmanager-core';
import { append, type WallMs } from '@tocsin/kernel';
import { compareInstants, instantOf, type Alert, type Fingerprint, type Matcher } from '@tocsin/model';

/** Firing alerts that match all of `matchers`, sorted by fingerprint. */
export function liveAlerts(
  tenant: TenantAlertmanager,
  matchers: readonly Matcher[],
  now: WallMs,
): readonly Alert[] {
  const isLive = liveTest(matchers, now);
  const alerts: Alert[] = [];
  for (const { alert } of tenant.alerts.candidates(matchers)) if (isLive(alert)) alerts.push(alert);
  return alerts;
}

/** Whether an alert still fires and matches. Results are cached per matcher and value. */
export function liveTest(matchers: readonly Matcher[], now: WallMs): (alert: Alert) => boolean {
  const instant = instantOf(now);
  const asked = matchers.map(cachedMatcher);
  return ({ labels, endsAt }) => compareInstants(endsAt, instant) >= 0 && matchesAll(asked, labels);
}

/** Maximum number of values in the cache of one request. */
const CACHED_VALUES_MAX = 10_000;

function cachedMatcher(matcher: Matcher): Matcher {
  const { name, type, value } = matcher;
  if (type === '=' || type === '!=') return matcher;
  const answers = new Map<string, boolean>();
  const matches = (text: string): boolean => {
    const known = answers.get(text);
    if (known !== undefined) return known;
    const answer = matcher.matches(text);
    if (answers.size < CACHED_VALUES_MAX) answers.set(text, answer);
    return answer;
  };
  return { name, type, value, matches, toString: () => matcher.toString() };
}

/** The alerts that a list of groups has to examine. */
interface Members {
  isAny(group: Group): boolean;
  /** Sorted as in notifications. */
  inOrder(group: Group): readonly Fingerprint[];
}

/** Takes all alerts of all groups, or only the few that can match. */
export function membersFor(
  { alerts, dispatcher }: TenantAlertmanager,
  matchers: readonly Matcher[],
): Members {
  const all: Members = { isAny: () => true, inOrder: membersInOrder };
  if (matchers.length === 0) return all;
  const candidates = alerts.candidates(matchers);
  if (candidates.length * 4 > alerts.size) return all;
  const few = new Map<Group, Alert[]>();
  for (const { alert } of candidates) {
    for (const { group } of dispatcher.sharedGroupsOf(alert.labels.fingerprint)) append(few, group, alert);
  }
  return {
    isAny: (group) => few.has(group),
    inOrder: (group) => fingerprintsInOrder(few.get(group) ?? []),
  };
}

const fingerprintsInOrder = (alerts: readonly Alert[]): readonly Fingerprint[] =>
  alerts.toSorted((a, b) => compareForFlush(a.labels, b.labels)).map(({ labels }) => labels.fingerprint);

const membersInOrder = (group: Group): readonly Fingerprint[] =>
  alertsInOrder(group).map(({ labels }) => labels.fingerprint);

export interface Status {
  readonly inhibitedBy: readonly string[];
  readonly silencedBy: readonly string[];
  readonly mutedBy: readonly string[];
}

const NOBODY: readonly string[] = [];
const ACTIVE: Status = { inhibitedBy: NOBODY, silencedBy: NOBODY, mutedBy: NOBODY };

export function statusOf(
  tenant: TenantAlertmanager,
  alert: Alert,
  mutedBy: readonly string[],
  now: WallMs,
): Status {
  const { silences } = tenant.log;
  const inhibited = tenant.running.inhibitor.mutes(alert.labels, now);
  // Without silences there is nothing to cache for this alert.
  const silencedBy =
    silences.size === 0 ? NOBODY : silences.mutedBy(alert.labels, alert.labels.fingerprint, now);
  if (inhibited === undefined && silencedBy.length === 0 && mutedBy.length === 0) return ACTIVE;
  return { inhibitedBy: inhibited === undefined ? NOBODY : [inhibited.by], silencedBy, mutedBy };
}

export const isSuppressed = (status: Status): boolean =>
  status.inhibitedBy.length > 0 || status.silencedBy.length > 0 || status.mutedBy.length > 0;
