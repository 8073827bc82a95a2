/** Calculates the samples of Prometheus and Grafana recording rules (tests/conformance/spec/rules.md 1.2 and 2.8). */
import { AppError } from '@tocsin/kernel';
import { LabelSet } from '@tocsin/model';
import { Pipeline } from '@tocsin/scheduler-evaluation';
import type {
  GrafanaGroup,
  GrafanaRecordingRule,
  RecordingRule,
  RuleGroup,
  Sample,
} from '@tocsin/scheduler-evaluation';
import { answerQueries } from './grafana-queries.ts';
import type { Recording } from './recording-rule-runner.ts';
import type { RunnerDeps } from './rule-runner.ts';
import type { LoadedSource } from './rule-set.ts';

/** Labels of the rule take precedence. An empty one removes the label. */
const recorded = (labels: LabelSet, metric: string, ruleLabels: LabelSet): LabelSet =>
  LabelSet.of([...labels.pairs, ...ruleLabels.pairs, ['__name__', metric]]).filter((_, text) => text !== '');

export const prometheusRecording = (
  rule: RecordingRule,
  { file, name, queryOffsetMs, request }: RuleGroup,
  source: LoadedSource,
): Recording => ({
  facts: { rule: rule.name, group: name, file },
  target: source,
  timeOf: (slot) => slot - queryOffsetMs,
  async samples(slot, options) {
    const { samples } = await source.query.instant(rule.expr, slot - queryOffsetMs, { ...options, request });
    return samples.map(({ labels, value }) => ({ labels: recorded(labels, rule.name, rule.labels), value }));
  },
});

/** If the rule has no target, it writes to the first data source that it queries. */
export const targetUidOf = ({ data, from, targetDataSourceUid }: GrafanaRecordingRule): string =>
  targetDataSourceUid || (new Pipeline(data, from).sources[0]?.dataSourceUid ?? '');

export function grafanaRecording(
  rule: GrafanaRecordingRule,
  { folder, name }: GrafanaGroup,
  sources: ReadonlyMap<string, LoadedSource>,
  { guard, random, settings, timers }: RunnerDeps,
): Recording {
  const pipeline = new Pipeline(rule.data, rule.from);
  const ruleLabels = rule.labels.filter((label) => !label.startsWith('__'));
  return {
    facts: { rule: rule.name, group: name, file: folder },
    target: sources.get(targetUidOf(rule)),
    timeOf: (slot) => slot,
    async samples(slot, { timeoutMs, traceparent }) {
      const deps = { timers, random, guard, sources, attempts: settings.attempts, timeoutMs };
      const answers = await answerQueries(pipeline.sources, slot, traceparent, () => false, deps);
      const result = pipeline.run(answers, slot, new Set()).get(rule.from);
      if (result === undefined) return [];
      if ('error' in result) throw result.error;
      return result.values.flatMap((value): readonly Sample[] => {
        if (value.kind === 'series')
          throw AppError.invalid(`${rule.from} is a time series; reduce it to one number for each label set`);
        if (value.kind === 'no-data' || value.value === null) return [];
        const labels = value.kind === 'number' ? value.labels : LabelSet.empty;
        return [{ labels: recorded(labels, rule.metric, ruleLabels), value: value.value }];
      });
    },
  };
}
