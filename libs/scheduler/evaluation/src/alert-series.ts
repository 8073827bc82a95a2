/**
 * The series with which Prometheus makes its alerts available to queries (tests/conformance/spec/rules.md 4.8): `ALERTS` is 1 while
 * an alert is pending or firing, and `ALERTS_FOR_STATE` is the time since when.
 */
import { LabelSet } from '@tocsin/model';
import { alertStateOf } from './prometheus-state.ts';
import type { Instance, RuleEvaluation } from './prometheus-state.ts';
import type { AlertingRule } from './rule.ts';

export const ALERT_METRICS = ['ALERTS', 'ALERTS_FOR_STATE'] as const;

interface AlertSample {
  readonly labels: LabelSet;
  /** `stale` marks the end of the series. */
  readonly value: number | 'stale';
}

/** All series of the rule after this evaluation, and those that end with it. */
export function alertSamples(
  { labels }: Pick<AlertingRule, 'labels'>,
  { changes, instances }: Pick<RuleEvaluation, 'changes' | 'instances'>,
): readonly AlertSample[] {
  const samples: AlertSample[] = [];
  for (const instance of instances.values()) samples.push(...samplesOf(instance, labels));
  const ended = changes.flatMap(({ before }) => (before === undefined ? [] : samplesOf(before, labels)));
  if (ended.length === 0) return samples;
  const current = new Set(samples.map((sample) => sample.labels.fingerprint));
  for (const sample of ended)
    if (!current.has(sample.labels.fingerprint)) samples.push({ labels: sample.labels, value: 'stale' });
  return samples;
}

function samplesOf({ labels, state }: Instance, ruleLabels: LabelSet): readonly AlertSample[] {
  const alertstate = alertStateOf(state);
  if (state.kind === 'resolved' || alertstate === 'inactive') return [];
  // Like Prometheus, which shows the text of a template here if it expands to nothing.
  const all = ruleLabels.merge(labels);
  const series = (more: Readonly<Record<string, string>>): LabelSet => all.merge(LabelSet.fromObject(more));
  return [
    { labels: series({ __name__: ALERT_METRICS[0], alertstate }), value: 1 },
    { labels: series({ __name__: ALERT_METRICS[1] }), value: Math.floor(state.activeAt / 1000) },
  ];
}
