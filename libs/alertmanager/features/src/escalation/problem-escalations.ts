/** What the list of problems says about escalations. */
import { timeMute, type TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { ProblemEscalation } from '@tocsin/api';
import { isListed } from '@tocsin/contracts';
import { iso, msOf } from '@tocsin/model';
import type { ProblemContext, ProblemFacts } from '../common/facts.ts';
import type { Escalations } from './escalations.ts';

/** Lists what was escalated, and the next step unless the problem is taken. The earliest comes first. */
export function escalationsOfProblem(
  tenant: TenantAlertmanager,
  escalations: Escalations,
  { isTaken, now, problem: { firing, routed } }: ProblemContext,
): ProblemFacts {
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
  const firsts = found.filter(
    (one) => one === found.find(({ state, to }) => state === one.state && to === one.to),
  );
  return firsts.length > 0 ? { escalations: firsts } : {};
}
