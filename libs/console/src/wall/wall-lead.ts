import type { ProblemPage } from '@tocsin/api';
import { escalationMark, isMissed, missingPart, notifiedOf } from '../shared/notified.ts';
import { leadOf, nameOf, whereOf } from '../shared/problem.ts';
import { counted, formatAge } from '../shared/words.ts';

export interface WallLead {
  readonly kind: string;
  readonly title: string;
  readonly text: string;
  readonly isCritical?: boolean;
}

/** Returns the headline of the wall, or undefined if nothing fires. */
export function problemLead(page: ProblemPage): WallLead | undefined {
  const lead = leadOf(page);
  if (lead === undefined) return undefined;
  const { kind, problem } = lead;
  const open = page.counts.unacknowledgedCritical;
  const ack = problem.acknowledgement;
  const taken =
    ack?.uncovered === 0
      ? [`${ack.createdBy} has it`, ack.note]
      : [ack ? `${ack.createdBy} has a part` : 'nobody has taken it'];
  const missed = notifiedOf([problem])
    .filter(isMissed)
    .slice(0, 1)
    .map((each) => `${each.receiver}${missingPart(each) && `: ${missingPart(each)}`} not notified`);
  const age = formatAge(Date.parse(page.at) - Date.parse(problem.since));
  const critical = ack?.uncovered === 0 ? 'other critical problem' : 'critical problem';
  return {
    kind: `${kind}${open > 0 ? ` · ${counted(open, critical)} not taken` : ''}`,
    title: nameOf(problem),
    text: [whereOf(problem), `for ${age}`, ...missed, escalationMark([problem]), ...taken]
      .filter(Boolean)
      .join(' · '),
    isCritical: open > 0,
  };
}
