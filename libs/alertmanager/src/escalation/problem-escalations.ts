/** What the list of problems says about escalations. */
import { isListed, timeMute, type Problem } from '@tocsin/alerting';
import { TenantStates, type Group, type TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { ProblemEscalation } from '@tocsin/api';
import type { WallMs } from '@tocsin/kernel';
import { msOf } from '@tocsin/model';
import { iso } from '../explain/words.ts';
import type { Escalations } from './escalations.ts';

/** The function returns the escalations of the current configuration. */
export const escalationStates: TenantStates<() => Escalations> = new TenantStates();

/** Lists what was escalated, and the next step unless the problem is taken. The earliest comes first. */
export function escalationsOfProblem(
  tenant: TenantAlertmanager,
  { firing, routed }: Problem<Group>,
  isTaken: boolean,
  now: WallMs,
): readonly ProblemEscalation[] {
  const escalations = escalationStates.of(tenant)();
  const found: ProblemEscalation[] = [];
  for (const [groups, alerts] of firing === 0 ? [] : routed)
    for (const { group } of groups)
      for (const { delivered, dueAt, to } of escalations.statesOf(group)) {
        // A group may also contain other problems, and its escalation is not repeated for alerts that join later.
        const entry = delivered.find((each) => alerts.some(({ hash }) => isListed(each.firing, hash)));
        if (entry !== undefined) found.push({ to: to.name, state: 'escalated', at: iso(msOf(entry.at)) });
        if (delivered.length > 0 || dueAt === undefined || isTaken) continue;
        if (timeMute(group.route, tenant.running.intervals, now) === undefined)
          found.push({ to: to.name, state: dueAt > now ? 'planned' : 'overdue', at: iso(dueAt) });
      }
  found.sort((left, right) => Date.parse(left.at) - Date.parse(right.at));
  return found.filter((one) => one === found.find(({ state, to }) => state === one.state && to === one.to));
}
