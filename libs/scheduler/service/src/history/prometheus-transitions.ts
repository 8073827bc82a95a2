import type { Fingerprint } from '@tocsin/model';
import type { Instance, InstanceChange, Instances, InstanceState } from '@tocsin/scheduler-evaluation';
import type { Transition } from './state-history.ts';

/** The refId that the query gets when such a rule is imported into Grafana. */
export const PROMETHEUS_CONDITION = 'query';

/**
 * Converts the states of a Prometheus rule to Grafana's terms, because both kinds of rules share one history.
 */
export function prometheusTransitions(
  instances: Instances,
  changes: readonly InstanceChange[],
  error = '',
): readonly Transition[] {
  const transitions: Transition[] = [];
  const changed = new Set<Fingerprint>();
  for (const { after, before, fingerprint } of changes) {
    changed.add(fingerprint);
    const shown = after ?? before;
    if (shown !== undefined) transitions.push(transition(shown, before?.state, after?.state, error));
  }
  for (const [fingerprint, instance] of instances) {
    if (changed.has(fingerprint) || instance.state.kind === 'resolved') continue;
    transitions.push(transition(instance, instance.state, instance.state, error));
  }
  return transitions;
}

/** The instances that were still active when the rule was deleted. */
export const deletedRuleTransitions = (instances: Instances): readonly Transition[] =>
  [...instances.values()]
    .filter(({ state }) => state.kind !== 'resolved')
    .map((instance) => ({
      ...transition(instance, instance.state, undefined, ''),
      current: 'Normal (RuleDeleted)',
    }));

const transition = (
  { labels, value }: Instance,
  before: InstanceState | undefined,
  after: InstanceState | undefined,
  error: string,
): Transition => ({
  labels,
  previous: stateName(before),
  current: stateName(after),
  // Inactive instances have no value: their series is gone or does not meet the condition.
  values: after === undefined || after.kind === 'resolved' ? {} : { [PROMETHEUS_CONDITION]: value },
  error,
});

function stateName(state: InstanceState | undefined): string {
  switch (state?.kind) {
    case undefined:
    case 'resolved':
      return 'Normal';
    case 'pending':
      return 'Pending';
    case 'firing':
      return 'Alerting';
    case 'keeping':
      return 'Recovering';
  }
}
