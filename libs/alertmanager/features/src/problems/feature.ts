/** Sums up alerts as problems, for the first screen of the console. */
import type { TenantAlertmanager } from '@tocsin/alertmanager-core';
import { getProblems } from '@tocsin/api';
import type { AckSource } from '../acks/index.ts';
import type { ProblemFactsOf } from '../common/facts.ts';
import type { DeadLetters } from '../dead-letters/index.ts';
import { handle } from '../http/handle.ts';
import { Failures, failureStates, listFailures, type Cluster } from './failures.ts';
import type { LiveViews } from './live-views.ts';
import { problemPage } from './problems-api.ts';
import { sources } from './sources.ts';
import type { Feature } from '../feature.ts';

interface Deps extends Pick<Cluster, 'receiversHealth'> {
  readonly views: LiveViews;
  readonly acksOf: (tenant: TenantAlertmanager) => AckSource['acks'];
  readonly deadLettersOf: (tenant: TenantAlertmanager) => Pick<DeadLetters, 'openOf'>;
  /** The facts of all features. */
  readonly factsOf: ProblemFactsOf;
}

export function problems({ acksOf, deadLettersOf, factsOf, receiversHealth, views }: Deps): Feature {
  let cluster: Cluster | undefined;
  return {
    name: 'problems',
    beforeJoin: ({ parts, peerRequests }) => void (cluster = { parts, peerRequests, receiversHealth }),
    start(tenant) {
      sources.set(tenant, { acks: acksOf(tenant), factsOf });
      return { on: failureStates.set(tenant, new Failures(tenant, deadLettersOf(tenant), () => cluster)).on };
    },
    routes: () => [handle(getProblems, (call) => problemPage(views, call))],
    peerMethods: () => [listFailures],
  };
}
