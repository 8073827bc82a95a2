import type { ReactElement } from 'react';
import { nameOf, whereOf } from '../shared/problem.ts';

/** Names a group as Now names its problem. */
export function GroupName({ labels }: { readonly labels: Readonly<Record<string, string>> }): ReactElement {
  const problem = { labels, commonLabels: {} };
  return (
    <>
      <b>{nameOf(problem)}</b> <span className="dim">{whereOf(problem)}</span>
    </>
  );
}
