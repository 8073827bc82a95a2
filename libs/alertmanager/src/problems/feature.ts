/** Sums up alerts as problems, for the first screen of the console. */
import { getProblems } from '@tocsin/api';
import { handle } from '../http/handle.ts';
import type { LiveViews } from './live-views.ts';
import { problemPage } from './problems-api.ts';
import type { Feature } from '../feature.ts';

export const problems = (views: LiveViews): Feature => ({
  name: 'problems',
  routes: () => [handle(getProblems, (call) => problemPage(views, call))],
});
