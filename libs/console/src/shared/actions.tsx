import type { ShownProblem } from '@tocsin/alertmanager-http';
import type { ReactElement } from 'react';
import { Link } from 'wouter';
import { DASHBOARDS, linkOf, RUNBOOKS } from './problem.ts';
import { root } from './server.ts';
import { matchersOfLabels } from './view.ts';

/** The form shows what the silence would hide before it is created. */
export function silenceAddress(labels: Readonly<Record<string, string>>): string {
  const query = new URLSearchParams(matchersOfLabels(labels).map((filter) => ['filter', filter]));
  return `${root}plain/silences/new?${query.toString()}`;
}

export function Actions({
  hasKeys = false,
  isStory = false,
  problem: { commonAnnotations, key, labels },
}: {
  readonly problem: ShownProblem;
  readonly hasKeys?: boolean;
  /** The page already is the story of this problem. */
  readonly isStory?: boolean;
}): ReactElement {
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
      <a className="button" href={silenceAddress(labels)}>
        Silence{hasKeys && <kbd aria-hidden="true">s</kbd>}
      </a>
      {!isStory && (
        <Link className="button" href={`/problems/${key}`}>
          Who was notified?{hasKeys && <kbd aria-hidden="true">w</kbd>}
        </Link>
      )}
    </p>
  );
}
