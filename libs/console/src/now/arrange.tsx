import type { ProblemPage } from '@tocsin/api';
import type { ReactElement } from 'react';
import { SORTS, type View } from '../shared/view.ts';

export interface ListProps {
  readonly page: ProblemPage;
  readonly view: View;
  readonly change: (change: Partial<View>) => void;
}

/** Lets people regroup the list by any label of its alerts, and sort it. */
export function Arrange({ change, page, view }: ListProps): ReactElement {
  const labels = new Set([
    view.groupBy ?? '',
    ...page.problems.flatMap(({ commonLabels, differing }) => [...Object.keys(commonLabels), ...differing]),
  ]);
  labels.delete('');
  return (
    <p className="arrange">
      <label>
        Group by{' '}
        <select value={view.groupBy ?? ''} onChange={({ target }) => change({ groupBy: target.value })}>
          <option value="">as routed</option>
          {[...labels].sort().map((label) => (
            <option key={label}>{label}</option>
          ))}
        </select>
      </label>
      <label>
        Sort by{' '}
        <select
          value={view.sort ?? 'newest'}
          onChange={({ target }) => change({ sort: target.value as View['sort'] })}
        >
          {Object.entries(SORTS).map(([sort, words]) => (
            <option key={sort} value={sort}>
              {words}
            </option>
          ))}
        </select>
      </label>
    </p>
  );
}
