export * from './alertmanager.ts';
export { cleanPath } from './http/clean-path.ts';
export { meOf } from './access/me-api.ts';
export { last } from './http/query-values.ts';
export { consoleHandler, type ConsoleFiles } from './console/console.ts';
export { endHttpSpan, tracedHttp } from './http/traced-http.ts';
export { fromMimirLayout } from './http/mimir-layout.ts';
export { AlertDigest } from './cluster-check/alert-digest.ts';
export { deadLetterMetrics } from './dead-letters/dead-letter-metrics.ts';
export { deadLettersOf } from './dead-letters/dead-letters.ts';
export { ledgerMetrics } from './ledger/ledger-metrics.ts';
export { managedSilencesOf } from './managed-silences/managed-silences.ts';
export { canaryMetrics } from './receiver-checks/canary-metrics.ts';
export type { RecorderPorts } from './recorder/event-recorder.ts';
export { recorderMetrics } from './recorder/recorder-metrics.ts';
export { replayChange, type ComparisonOptions } from './replay/compare.ts';
export { loadForReplay, type ReplayConfiguration, type ReplayInput } from './replay/configuration.ts';
export { analyseNoise, noiseWarmUpMs } from './replay/noise/analyse.ts';
export { replay, type ReplayOptions } from './replay/replay.ts';
export type { Replay } from './replay/result.ts';
export {
  DIFFERENCES,
  type NoiseFigures,
  type NoiseReport,
  type Remedy,
  type ReplayReport,
} from './replay/report.ts';
export type { ReplayJob, ReplayThread } from './replay/job.ts';
export { runReplayJob } from './replay/run-job.ts';
export { latestSent, type SentMessages } from './replay/trust.ts';
export type { FeatureParts } from './features.ts';
export { outputSettings } from './recorder/recorder-settings.ts';
export { cellMetrics } from './cells/cell-metrics.ts';
export { CellRows } from './cells/cell-rows.ts';
export type { Cells } from './cells/cells.ts';
export type { CellParts } from './cells/parts.ts';
export { ROUTING_STORE_TENANT } from './routing/stored-routing.ts';
