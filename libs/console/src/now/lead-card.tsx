import type { ProblemPage } from '@tocsin/api';
import type { ReactElement } from 'react';
import { Actions } from '../shared/actions.tsx';
import { TextLink } from '../shared/controls.tsx';
import { NotifiedWords } from '../shared/notified-list.tsx';
import { leadOf, nameOf, whereOf } from '../shared/problem.ts';
import { Time } from '../shared/time.tsx';
import { alertsAddress, matchersOfLabels } from '../shared/view.ts';
import { counted, formatAge, formatCount } from '../shared/words.ts';
import { inhibitedAddress } from './suppressed.tsx';

/** Shows the problem to look at first: the likely cause, or else the most urgent one. */
export function LeadCard({ page }: { readonly page: ProblemPage }): ReactElement {
  const { at, cause, counts } = page;
  const lead = leadOf(page);
  if (lead === undefined)
    return (
      <section className="headline" aria-label="Overview">
        <p className="kind">In this view</p>
        <h1>
          {counts.problems === 0
            ? 'Nothing matches'
            : `${counted(counts.problems, 'problem')}, silenced or inhibited`}
        </h1>
      </section>
    );
  const { kind, problem } = lead;
  const where = whereOf(problem);
  const text = problem.summary.trim().replace(/[.!]$/, '');
  const critical = counts.critical === 0 ? 'none' : formatCount(counts.critical);
  const among = `${cause === null ? '' : ', first'} of ${formatCount(counts.problems)} problems`;
  return (
    <section className={`headline${problem.urgency === 'critical' ? ' critical' : ''}`} aria-label={kind}>
      <p className="kind">
        {kind}
        {counts.problems > 1 && `${among}${cause === null ? `, ${critical} critical` : ''}`}
      </p>
      <h1>
        {nameOf(problem)}
        {where !== '' && <span>{where}</span>}
      </h1>
      <p>
        {text !== '' && `${text}. `}
        {problem.firing > 1 ? (
          <>
            <TextLink href={alertsAddress({ filters: matchersOfLabels(problem.labels), suppressed: false })}>
              {counted(problem.firing, 'alert')}
            </TextLink>
            , this one since{' '}
          </>
        ) : (
          'Since '
        )}
        <Time at={problem.since} now={at} strong /> ({formatAge(Date.parse(at) - Date.parse(problem.since))})
        {cause?.why === 'began-first' && ', minutes before the other new critical problems'}
        {problem.inhibits > 0 && (
          <>
            ; it inhibits{' '}
            <TextLink href={inhibitedAddress(problem)}>{counted(problem.inhibits, 'other alert')}</TextLink>
          </>
        )}
        . <NotifiedWords problem={problem} at={at} />
      </p>
      <Actions problem={problem} hasKeys={cause !== null} />
    </section>
  );
}
