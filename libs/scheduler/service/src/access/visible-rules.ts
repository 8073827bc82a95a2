/**
 * Shows rules to a caller who is limited by labels. The definitions of all rules are visible, because the labels of
 * their alerts are only known after an evaluation. What a rule has found is visible only within the scope.
 */
import { isInScope, type LabelScope } from '@tocsin/kernel';
import type { LabelSet } from '@tocsin/model';
import type { ShownGroup } from '../rules/group-runner.ts';
import type { RuleState, ShownAlert, ShownRule } from '../rules/rule-runner.ts';

export type LabelTest = (labels: Pick<LabelSet, 'get'>) => boolean;

/** Alerts are judged as the alertmanagers get them, with the external labels. Undefined means no limit. */
export const labelTestOf = (scope: LabelScope, external: LabelSet): LabelTest | undefined =>
  scope && ((labels) => isInScope(scope, { get: (name) => labels.get(name) ?? external.get(name) }));

export function visibleGroups(
  groups: readonly ShownGroup[],
  isVisible: LabelTest | undefined,
): readonly ShownGroup[] {
  if (isVisible === undefined) return groups;
  return groups.map(({ evaluationSeconds, file, intervalMs, key, lastEvaluation, limit, name, runners }) => ({
    key,
    file,
    name,
    intervalMs,
    limit,
    lastEvaluation,
    evaluationSeconds,
    runners: runners.map((runner) => visibleRule(runner, isVisible)),
  }));
}

const HIDDEN_ERROR = 'the error is hidden, because it may contain labels outside of your scope';

function visibleRule(shown: ShownRule, isVisible: LabelTest): ShownRule {
  const { key, rule, status } = shown;
  const alerts = [...shown.alerts()].filter(({ labels }) => isVisible(labels));
  const isErrorShown = status.lastError === '' || isVisible(rule.labels);
  return {
    key,
    rule,
    status: isErrorShown ? status : { ...status, lastError: HIDDEN_ERROR },
    state: stateOf(alerts),
    alerts: () => alerts,
  };
}

/** The most urgent state comes first. Alerts of Grafana rules have states like `Alerting (NoData)`. */
const STATES: readonly (readonly [RuleState, RegExp])[] = [
  ['firing', /^(?:firing|alerting)/i],
  ['recovering', /^recovering/i],
  ['pending', /^pending/i],
];

const stateOf = (alerts: readonly ShownAlert[]): RuleState =>
  STATES.find(([, pattern]) => alerts.some(({ state }) => pattern.test(state)))?.[0] ?? 'inactive';
