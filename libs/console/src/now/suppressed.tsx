/** Leads to silenced and inhibited alerts, which the list leaves out unless it is asked for them. */
import type { ProblemPage, ShownProblem } from '@tocsin/api';
import type { ReactElement } from 'react';
import { TextLink } from '../shared/controls.tsx';
import { alertsAddress, matchersOf, matchersOfLabels, type View } from '../shared/view.ts';
import { counted } from '../shared/words.ts';

/** The address of the alerts that those of this problem inhibit. */
export const inhibitedAddress = ({ labels }: Pick<ShownProblem, 'labels'>): string =>
  alertsAddress({ only: 'inhibited', inhibitedBy: matchersOfLabels(labels) });

export function suppressedWords({ inhibitedBy, only }: View): string {
  if (inhibitedBy !== undefined) return `inhibited by ${inhibitedBy.flatMap(matchersOf).join(' ')}`;
  return only === undefined ? 'also silenced and inhibited' : `only ${only}`;
}

/** Says which alerts match the filter but are not in the list. */
export function HiddenAlerts({
  counts,
  view,
}: {
  readonly counts: Pick<ProblemPage['counts'], 'inhibited' | 'silenced'>;
  readonly view: View;
}): ReactElement | null {
  const states = (['inhibited', 'silenced'] as const).filter((state) => counts[state] > 0);
  if (view.suppressed || states.length === 0) return null;
  return (
    <p className="empty">
      Not listed:{' '}
      {states.map((only, index) => (
        <span key={only}>
          {index > 0 && ' and '}
          <TextLink href={alertsAddress({ ...view, suppressed: true, only })}>
            {counted(counts[only], `${only} alert`)}
          </TextLink>
        </span>
      ))}
      .
    </p>
  );
}
