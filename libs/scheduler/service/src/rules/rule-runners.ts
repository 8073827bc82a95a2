/** Creates the runners for the rules of a group. */
import type { GrafanaRule, Rule, RuleGroup } from '@tocsin/scheduler-evaluation';
import { GrafanaRuleRunner } from './grafana-rule-runner.ts';
import { grafanaRuleKeyOf, ruleKeyOf } from './instance-store.ts';
import type { RuleKey } from './instance-store.ts';
import { PrometheusRuleRunner } from './prometheus-rule-runner.ts';
import { RecordingRuleRunner } from './recording-rule-runner.ts';
import { grafanaRecording, prometheusRecording } from './recordings.ts';
import { notEvaluated, type RuleRunner, type RunnerDeps } from './rule-runner.ts';
import type { LoadedGroup } from './rule-set.ts';

type Loaded<K extends LoadedGroup['kind']> = Extract<LoadedGroup, { readonly kind: K }>;

/** Returns the runners in the order of the group. `groupKey` is used in metrics. */
export const ruleRunnersOf = (
  loaded: LoadedGroup,
  groupKey: string,
  deps: RunnerDeps,
): readonly RuleRunner[] =>
  loaded.kind === 'grafana'
    ? loaded.group.rules.map((rule) => grafanaRunnerOf(rule, loaded, groupKey, deps))
    : prometheusRunnersOf(loaded, groupKey, deps);

function grafanaRunnerOf(
  rule: GrafanaRule,
  { group, sources }: Loaded<'grafana'>,
  groupKey: string,
  deps: RunnerDeps,
): RuleRunner {
  const key = grafanaRuleKeyOf(rule);
  if (rule.skipReason !== undefined) return skippedRunner(rule, key, rule.skipReason);
  return rule.kind === 'grafana-recording'
    ? new RecordingRuleRunner(rule, key, grafanaRecording(rule, group, sources, deps), groupKey, deps)
    : new GrafanaRuleRunner(rule, key, group, groupKey, sources, deps);
}

function prometheusRunnersOf(
  { group, source }: Loaded<'prometheus'>,
  groupKey: string,
  deps: RunnerDeps,
): readonly RuleRunner[] {
  const keys = ruleKeysOf(group);
  return group.rules.map((rule, index) => {
    const key = keys[index] ?? '';
    if (rule.skipReason !== undefined) return skippedRunner(rule, key, rule.skipReason);
    return rule.kind === 'recording'
      ? new RecordingRuleRunner(rule, key, prometheusRecording(rule, group, source), groupKey, deps)
      : new PrometheusRuleRunner(rule, key, group, source, deps);
  });
}

const skippedRunner = (rule: Rule | GrafanaRule, key: RuleKey, lastError: string): RuleRunner => ({
  rule,
  key,
  status: { ...notEvaluated, health: 'err', lastError },
  state: 'inactive',
  alerts: () => [],
  currentAlerts: () => [],
  evaluate: () => Promise.resolve(0),
  restore: () => undefined,
  stop: () => ({ kind: 'stored', rows: [] }),
  forget: () => undefined,
});

/** Returns the keys in the order of the rules. */
export function ruleKeysOf(group: RuleGroup): readonly RuleKey[] {
  const ordinals = new Map<RuleKey, number>();
  return group.rules.map((rule) => {
    const first = ruleKeyOf(group, rule, 0);
    const ordinal = ordinals.get(first) ?? 0;
    ordinals.set(first, ordinal + 1);
    return ordinal === 0 ? first : ruleKeyOf(group, rule, ordinal);
  });
}
