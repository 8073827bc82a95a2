import type { RouteNode } from '@tocsin/alertmanager-config';
import type { WallMs } from '@tocsin/kernel';
import type { Alert, Fingerprint, LabelSet, Tenant } from '@tocsin/model';
import type { FlushOrder } from './flush-order.ts';

/** The new alerts of a group that have waited for the digest of a storm, and when the last of them began to wait. */
export interface CollectedAlerts {
  readonly at: WallMs;
  readonly fingerprints: ReadonlySet<Fingerprint>;
}

/** An aggregation group: the alerts of one route that have the same group labels. */
export interface Group {
  readonly id: string;
  readonly tenant: Tenant;
  readonly route: RouteNode;
  readonly labels: LabelSet;
  readonly key: string;
  readonly alerts: Map<Fingerprint, Alert>;
  /** The smallest groups lack this. `alertsInOrder` uses it. */
  order: FlushOrder | undefined;
  /** Names of the time intervals that muted the last flush. */
  mutedBy: readonly string[];
  /** Number of flushes so far. */
  flushes: number;
  lastFlushAt: WallMs | undefined;
  /** Whether an alert was firing at the last flush. Undefined if that is unknown. */
  wasFiring?: boolean | undefined;
  nextFlushAt: WallMs;
  /** When a flush with nothing new was last recorded. Undefined after any other flush, and when an alert has joined. */
  idleRecordedAt?: WallMs | undefined;
  /** When the timer of the current or waiting flush should have fired. Undefined if no timer started it. */
  dueAt: WallMs | undefined;
  /** When the current flush started; undefined between flushes. */
  flushingSince: WallMs | undefined;
  /** If a crash or reload interrupts the flush, these alerts are still due in the next one, even if they have ended. */
  collected?: CollectedAlerts | undefined;
  isGone: boolean;
  /** The trace contexts of the alerts in the last flush. Only set while tracing is on. */
  flushedTraces?: ReadonlySet<string>;
}

/** Whether a flush with nothing new has recorded events. Undefined for any other flush. */
export type IdleFlush = 'recorded' | 'unrecorded' | undefined;

/** The receivers of an alert under one configuration. */
export interface AlertReceivers {
  /** Identifies the dispatcher. A reference to the dispatcher would keep it in memory after a reload. */
  readonly key: object;
  /** The receivers in the order of the routes. One may occur several times. */
  readonly names: readonly string[];
}
