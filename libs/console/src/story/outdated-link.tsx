import type { ShownProblem } from '@tocsin/api';
import type { ReactElement } from 'react';
import { TextLink } from '../shared/controls.tsx';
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
          <TextLink href={`/problems/${problem.key}`}>
            {nameOf(problem)} {whereOf(problem)}
          </TextLink>{' '}
          {problem.summary}
        </li>
      ))}
    </ul>
  </div>
);
