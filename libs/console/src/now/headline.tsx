import type { NotifiedReceiver, ProblemPage, ReceiversHealth, ShownProblem } from '@tocsin/api';
import type { ReactElement } from 'react';
import { Actions } from '../shared/actions.tsx';
import type { Assurance } from '../shared/assurance.ts';
import { isHeartbeat, mostUrgent, nameOf, whereOf } from '../shared/problem.ts';
import { Time } from '../shared/time.tsx';
import { counted, formatAge, formatCount, listed, unconfirmedWords } from '../shared/words.ts';
import { Quiet } from './quiet.tsx';

interface Props {
  readonly page: ProblemPage;
  readonly health: ReceiversHealth | undefined;
  readonly isCalm: boolean;
  readonly quiet: Assurance['quiet'];
}

/** The likely cause, or what can be said without one. It always has the same place, so that nothing moves. */
export function Headline({ page, health, isCalm, quiet }: Props): ReactElement {
  if (isCalm) return <Quiet page={page} health={health} quiet={quiet} />;
  if (page.cause !== null) return <Cause page={page} problem={page.cause.problem} why={page.cause.why} />;
  return <Overview page={page} />;
}

function Cause({
  page,
  problem,
  why,
}: {
  readonly page: ProblemPage;
  readonly problem: ShownProblem;
  readonly why: NonNullable<ProblemPage['cause']>['why'];
}): ReactElement {
  const where = whereOf(problem);
  const text = problem.summary.trim().replace(/[.!]$/, '');
  const age = formatAge(Date.parse(page.at) - Date.parse(problem.since));
  return (
    <section className="headline critical" aria-label="Likely cause">
      <p className="kind">
        Likely cause{page.counts.problems > 1 && `, first of ${formatCount(page.counts.problems)} problems`}
      </p>
      <h1>
        {nameOf(problem)}
        {where !== '' && <span>{where}</span>}
      </h1>
      <p>
        {text !== '' && `${text}. `}Since <Time at={problem.since} now={page.at} strong /> ({age})
        {why === 'began-first' && ', minutes before the other critical problems'}
        {problem.inhibits > 0 && (
          <>
            ; it inhibits <b>{counted(problem.inhibits, 'other alert')}</b>
          </>
        )}
        . <NotifiedWords receivers={problem.receivers} now={page.at} />
      </p>
      <Actions problem={problem} hasKeys />
    </section>
  );
}

/** `oncall-pager was notified at 21:17.` Failures are named first. */
function NotifiedWords({
  now,
  receivers,
}: {
  readonly receivers: readonly NotifiedReceiver[];
  readonly now: string;
}): ReactElement {
  const namesOf = (...verdicts: readonly NotifiedReceiver['verdict'][]): readonly string[] => [
    ...new Set(receivers.filter(({ verdict }) => verdicts.includes(verdict)).map(({ receiver }) => receiver)),
  ];
  const [failed, unconfirmed, notified, waiting] = [
    namesOf('failed', 'retrying'),
    namesOf('unconfirmed'),
    namesOf('notified'),
    namesOf('waiting'),
  ];
  const first = receivers.find(({ at, verdict }) => verdict === 'notified' && at !== null)?.at ?? null;
  return (
    <>
      {failed.length > 0 && <b className="bad">{listed(failed)} could not be notified. </b>}
      {unconfirmed.length > 0 && <b className="warn-text">{unconfirmedWords(unconfirmed)} </b>}
      {notified.length > 0 && first !== null && (
        <>
          {listed(notified)} {notified.length === 1 ? 'was' : 'were'} notified at{' '}
          <Time at={first} now={now} strong />.
        </>
      )}
      {notified.length === 0 && waiting.length > 0 && `${listed(waiting)} will be notified soon.`}
    </>
  );
}

function Overview({ page }: { readonly page: ProblemPage }): ReactElement {
  const { critical } = page.counts;
  const count = page.counts.problems - page.problems.filter(isHeartbeat).length;
  const first = mostUrgent(page);
  return (
    <section className={`headline${critical > 0 ? ' critical' : ''}`} aria-label="Overview">
      <p className="kind">{critical > 0 ? 'No single cause stands out' : 'Nothing critical'}</p>
      <h1>
        {critical > 0
          ? `${counted(critical, 'critical problem')}${count > critical ? `, ${formatCount(count)} in total` : ''}`
          : count === 0
            ? 'Nothing matches'
            : counted(count, 'problem')}
      </h1>
      {first !== undefined && (
        <p>
          The most urgent is {nameOf(first)}
          {whereOf(first) !== '' && ` in ${whereOf(first)}`}, since{' '}
          <Time at={first.since} now={page.at} strong /> (
          {formatAge(Date.parse(page.at) - Date.parse(first.since))}).
        </p>
      )}
      {first !== undefined && <Actions problem={first} />}
    </section>
  );
}
