/** Reports about evaluations, which schedulers send to each other so that all can show them in their APIs. */
import type { GroupReport, RuleReport } from '@tocsin/contracts';
import type { GroupRunner, ShownGroup } from '../rules/group-runner.ts';
import { notEvaluated } from '../rules/rule-runner.ts';
import type { RuleStatus } from '../rules/rule-runner.ts';

export const reportOf = (group: GroupRunner): GroupReport => ({
  key: group.key,
  slotMs: group.lastSlot ?? 0,
  evaluatedAtMs: group.lastEvaluation ?? 0,
  evaluationSeconds: group.evaluationSeconds,
  rules: group.runners.map(({ status }) => ({
    health: status.health,
    lastError: status.lastError,
    evaluationSeconds: status.evaluationSeconds,
    evaluatedAtMs: status.lastEvaluation ?? 0,
  })),
});

/** Adds the report of its owner to a group. */
export const withReport = (group: GroupRunner, report: GroupReport): ShownGroup => ({
  key: group.key,
  file: group.file,
  name: group.name,
  intervalMs: group.intervalMs,
  limit: group.limit,
  lastEvaluation: report.evaluatedAtMs,
  evaluationSeconds: report.evaluationSeconds,
  runners: group.runners.map((runner, index) => ({
    rule: runner.rule,
    key: runner.key,
    get state() {
      return runner.state;
    },
    status: statusOf(report.rules[index]),
    alerts: () => runner.alerts(),
  })),
});

function statusOf(report: RuleReport | undefined): RuleStatus {
  if (report === undefined) return notEvaluated;
  const { evaluatedAtMs, evaluationSeconds, health, lastError } = report;
  return {
    health: health === 'ok' || health === 'err' ? health : 'unknown',
    lastError,
    evaluationSeconds,
    lastEvaluation: evaluatedAtMs === 0 ? undefined : evaluatedAtMs,
  };
}
