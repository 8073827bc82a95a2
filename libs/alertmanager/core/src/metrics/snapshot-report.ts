import type { Meter } from '@tocsin/kernel';
import { stateMetrics as metrics } from './state-metrics.ts';

/** Describes how the file store has written a snapshot. */
interface SnapshotReport {
  /** `nflog`, `silences`, or another file. */
  readonly file: string;
  readonly bytes: number;
  readonly tookMs: number;
  /** The error, if it failed. */
  readonly cause?: unknown;
}

/** Updates Alertmanager's metrics about snapshots. */
export function countSnapshot(meter: Meter, { file, bytes, tookMs, cause }: SnapshotReport): void {
  const specs =
    file === 'nflog'
      ? ([metrics.nflogSnapshot, metrics.nflogSnapshotSize, metrics.nflogMaintenanceErrors] as const)
      : file === 'silences'
        ? ([
            metrics.silencesSnapshot,
            metrics.silencesSnapshotSize,
            metrics.silencesMaintenanceErrors,
          ] as const)
        : undefined;
  if (specs === undefined) return;
  const [duration, size, errors] = specs;
  meter.observe(duration, tookMs / 1000, {});
  if (cause === undefined) meter.set(size, bytes, {});
  else meter.add(errors, 1, {});
}
