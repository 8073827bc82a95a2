import type { ShownProblem } from '@tocsin/api';
import type { ReactElement } from 'react';
import { Link } from 'wouter';
import { TakeButton } from '../acks/take-button.tsx';
import { targetOfProblems } from '../acks/target.ts';
import { useView } from './use-view.ts';
import { DASHBOARDS, linkOf, RUNBOOKS } from './problem.ts';
import { counted } from './words.ts';
import { inhibitedAddress } from '../now/suppressed.tsx';
import { SilenceButton } from '../silences/button.tsx';

export function Actions({
  hasKeys = false,
  isStory = false,
  problem,
}: {
  readonly problem: ShownProblem;
  readonly hasKeys?: boolean;
  /** The page already is the story of this problem. */
  readonly isStory?: boolean;
}): ReactElement {
  const { commonAnnotations, key } = problem;
  const [view] = useView();
  // The likely cause, whose buttons show the keys, does not follow the filters.
  const target = targetOfProblems([problem], hasKeys || isStory ? undefined : view);
  const runbook = linkOf(commonAnnotations, RUNBOOKS);
  const dashboard = linkOf(commonAnnotations, DASHBOARDS);
  return (
    <p className="actions">
      <TakeButton target={target} hasKey={hasKeys || isStory} />
      {runbook !== undefined && (
        <a className="button" href={runbook} target="_blank" rel="noreferrer">
          Runbook
        </a>
      )}
      {dashboard !== undefined && (
        <a className="button" href={dashboard} target="_blank" rel="noreferrer">
          Dashboard
        </a>
      )}
      <SilenceButton problem={problem} hasKey={hasKeys} />
      {problem.inhibits > 0 && !hasKeys && (
        <Link className="button" href={inhibitedAddress(problem)}>
          {counted(problem.inhibits, 'inhibited alert')}
        </Link>
      )}
      {!isStory && (
        <Link className="button" href={`/problems/${key}`}>
          Who was notified?{hasKeys && <kbd aria-hidden="true">w</kbd>}
        </Link>
      )}
    </p>
  );
}
