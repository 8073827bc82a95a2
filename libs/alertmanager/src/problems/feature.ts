/** Sums up alerts as problems, for the first screen of the console. */
import type { AlertmanagerCore, TenantAlertmanager } from '@tocsin/alertmanager-core';
import { getProblems } from '@tocsin/api';
import type { AckSource } from '../acks/per-problem.ts';
import type { DeadLetters } from '../dead-letters/dead-letters.ts';
import { handle } from '../http/handle.ts';
import { Failures, failureStates, listFailures } from './failures.ts';
import type { LiveViews } from './live-views.ts';
import { problemPage } from './problems-api.ts';
import { sources, type ProblemFactsOf } from './sources.ts';
import type { Feature } from '../feature.ts';

interface Deps {
  readonly views: LiveViews;
  readonly acksOf: (tenant: TenantAlertmanager) => AckSource['acks'];
  readonly deadLettersOf: (tenant: TenantAlertmanager) => Pick<DeadLetters, 'openOf'>;
  /** The facts of all features. */
  readonly factsOf: ProblemFactsOf;
}

export function problems({ acksOf, deadLettersOf, factsOf, views }: Deps): Feature {
  let cluster: AlertmanagerCore | undefined;
  return {
    name: 'problems',
    beforeJoin: (core) => void (cluster = core),
    start(tenant) {
      sources.set(tenant, { acks: acksOf(tenant), factsOf });
      return { on: failureStates.set(tenant, new Failures(tenant, deadLettersOf(tenant), () => cluster)).on };
    },
    routes: () => [handle(getProblems, (call) => problemPage(views, call))],
    peerMethods: () => [listFailures],
  };
}
