/** Finds the alerts that a request wants to acknowledge, in the same way as the list of problems finds those of a row. */
import { matchesAll } from '@tocsin/alertmanager-config';
import type { TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { Input, postAck } from '@tocsin/api';
import type { HttpRequest } from '@tocsin/kernel';
import { isResolvedAt, type Alert } from '@tocsin/model';
import { hasProblemKey } from '../common/problem-key.ts';
import { ProblemIndex } from '../common/problems.ts';
import { memberOf, queryAlerts } from '../common/alert-query.ts';
import { parseFilter } from '../http/query.ts';
import { rankOf, urgencyName } from '../http/urgency.ts';
import { isOpen } from './open-alerts.ts';

/** Throws AppError `invalid`. */
export function selectedAlerts(
  tenant: TenantAlertmanager,
  request: HttpRequest,
  { filter, fingerprints, inhibitedBy, only, problem, q, receiver, urgency }: Input<typeof postAck>['body'],
): readonly Alert[] {
  const now = tenant.parts.clock.wall();
  const pairs = Object.entries({
    filter,
    inhibitedBy,
    only: only ?? [],
    q: q ?? [],
    receiver: receiver ?? [],
  }).flatMap(([name, values]) => [values].flat().map((value) => [name, value] as const));
  const query = queryAlerts(tenant, { ...request, query: pairs }, now);
  const matchers = parseFilter(filter, tenant.parts.settings.matcherMode);
  const candidates =
    fingerprints?.flatMap((each) => tenant.alerts.get(each) ?? []) ??
    tenant.alerts.candidates(matchers).map(({ alert }) => alert);
  let members = [...new Set(candidates)]
    .filter((alert) => matchesAll(matchers, alert.labels) && isOpen(tenant, alert) && query.isSelected(alert))
    .map((alert) => memberOf(tenant, alert, query));
  if (problem !== undefined)
    members = members.filter(({ alert, groups }) => hasProblemKey(problem, alert.labels, groups));
  if (urgency === undefined) return members.map(({ alert }) => alert);
  const index = new ProblemIndex(rankOf);
  // The urgency of a row follows from its firing alerts.
  for (const member of members) if (!isResolvedAt(member.alert, now)) index.count(member, 1);
  return index
    .problems(() => undefined)
    .filter(({ firing, severity }) => firing > 0 && urgencyName(severity) === urgency)
    .flatMap((each) => Array.from(each.members, ({ alert }) => alert));
}
