export * from './rule.ts';
export * from './rule-file.ts';
export * from './rule-lint.ts';
export * from './harmless-fields.ts';
export * from './expression-check.ts';
export * from './expression-threshold.ts';
export * from './expression-limits.ts';
export * from './metric-names.ts';
export * from './promql-check.ts';
export * from './query-dialect.ts';
export * from './schedule.ts';
export * from './evaluation-order.ts';
export * from './source-watch.ts';
export { annotationReserve } from './evaluation-budget.ts';
export * from './expand.ts';
export * from './prometheus-state.ts';
export * from './alert-series.ts';
export * from './flapping.ts';
export * from './instance-record.ts';
export * from './selector.ts';
export * from './exposition-format.ts';
export * from './expressions/value.ts';
export * from './grafana/rule.ts';
export {
  checkUid,
  decodeGrafanaGroup,
  decodeGrafanaRule,
  fieldAt,
  folderUidOf,
  notificationSettingsOf,
} from './grafana/rule-decoder.ts';
export { encodeGrafanaGroup, encodeGrafanaRule } from './grafana/rule-encoder.ts';
export {
  decodeProvisioningFile,
  encodeProvisioningFile,
  interpolated,
  orgIdOf,
  unknownSections,
} from './grafana/provisioning-file.ts';
export type { ProvisionedRules } from './grafana/provisioning-file.ts';
export { MODEL_FIELDS } from './grafana/rule-formats.ts';
export type { RuleFormat } from './grafana/rule-formats.ts';
export * from './expressions/pipeline.ts';
export * from './expressions/condition-result.ts';
export * from './grafana/state.ts';
export * from './grafana/alert.ts';
export * from './grafana/instance-record.ts';
export { stateFingerprint } from './grafana/state-fingerprint.ts';
export * from './grafana/expand.ts';
export {
  exportPrometheusGroup,
  importPrometheusGroup,
  lostInExport,
  lostInImport,
  ruleFileJson,
} from './grafana/prometheus-import.ts';
export type { PrometheusImport } from './grafana/prometheus-import.ts';
