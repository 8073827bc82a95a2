/** Sums up alerts as problems, for the first screen of the console. */
import type { AlertmanagerCore } from '@tocsin/alertmanager-core';
import { getProblems } from '@tocsin/api';
import { handle } from '../http/handle.ts';
import { Failures, failureStates, listFailures } from './failures.ts';
import type { LiveViews } from './live-views.ts';
import { problemPage } from './problems-api.ts';
import type { Feature } from '../feature.ts';

export function problems(views: LiveViews): Feature {
  let cluster: AlertmanagerCore | undefined;
  return {
    name: 'problems',
    beforeJoin: (core) => void (cluster = core),
    start: (tenant) => ({ on: failureStates.set(tenant, new Failures(tenant, () => cluster)).on }),
    routes: () => [handle(getProblems, (call) => problemPage(views, call))],
    peerMethods: () => [listFailures],
  };
}
