import type { ShownProblem } from '@tocsin/api';
import type { ReactElement } from 'react';
import { Link } from 'wouter';
import { nameOf, whereOf } from '../shared/problem.ts';

/** An earlier release made one problem of alerts with different names. Its links lead here. */
export const OutdatedLink = ({ problems }: { readonly problems: readonly ShownProblem[] }): ReactElement => (
  <div className="story">
    <h1>This link is outdated</h1>
    <p className="dim">
      A problem now has only one alert name. The alerts of this link are in these problems:
    </p>
    <ul>
      {problems.map((problem) => (
        <li key={problem.key}>
          <Link className="link" href={`/problems/${problem.key}`}>
            {nameOf(problem)} {whereOf(problem)}
          </Link>{' '}
          {problem.summary}
        </li>
      ))}
    </ul>
  </div>
);
