export type { BackendList } from './backends/cluster.ts';
export { startConsoleService } from './console-service.ts';
export type { RuleList, RulePage, RuleRow, RuleState } from './rules/merged-rules.ts';
export type { RuleMessages } from './rules/rule-messages.ts';
export type {
  InstanceEvaluation,
  RuleChart,
  RuleDefinition,
  RulePatch,
  RuleVersion,
} from '@tocsin/scheduler-service';
