import type { ShownProblem } from '@tocsin/api';
import { expect, it } from 'vitest';
import { matchersOfProblems } from './of-problems.ts';

it('does not silence other namespaces with the row that has none', () => {
  const labels = { alertname: 'Down' };
  const row = { labels, commonLabels: labels, lacking: ['namespace'] } as unknown as ShownProblem;
  expect(matchersOfProblems([row])).toEqual(['alertname="Down"', 'namespace=""']);
});
