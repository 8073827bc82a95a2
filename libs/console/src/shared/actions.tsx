import type { ShownProblem } from '@tocsin/alertmanager-http';
import type { ReactElement } from 'react';
import { Link } from 'wouter';
import { DASHBOARDS, linkOf, RUNBOOKS } from './problem.ts';
import { isPlainCluster } from './server.ts';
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
  const runbook = linkOf(commonAnnotations, RUNBOOKS);
  const dashboard = linkOf(commonAnnotations, DASHBOARDS);
  return (
    <p className="actions">
      {runbook !== undefined && (
        <a className="button main" href={runbook} target="_blank" rel="noreferrer">
          Runbook
        </a>
      )}
      {dashboard !== undefined && (
        <a className="button" href={dashboard} target="_blank" rel="noreferrer">
          Dashboard
        </a>
      )}
      <SilenceButton problem={problem} hasKey={hasKeys} />
      {!isStory && !isPlainCluster && (
        <Link className="button" href={`/problems/${key}`}>
          Who was notified?{hasKeys && <kbd aria-hidden="true">w</kbd>}
        </Link>
      )}
    </p>
  );
}
