import type { NflogEntry } from '@tocsin/contracts';
import type { MonoMs, WallMs } from '@tocsin/kernel';
import type { Alert } from '@tocsin/model';
import type { IntegrationConfig } from '@tocsin/receivers';
import type { Batch } from './suppressed-ends.ts';
import type { FlushAlert } from '../groups/group-rules.ts';
import type { CancelSignal } from '../cancel.ts';
import type { Group } from '../groups/group.ts';
import type { FlushTrace } from './flush-trace.ts';

/**
 * People were notified of everything that was true until this time. Undefined if something could not be sent.
 * A tick that fell due during the flush but before this time needs no further flush.
 */
export type CoveredUntil = MonoMs | undefined;

/** Combines the results of all parts of a flush. */
export const coveredByAll = (parts: readonly CoveredUntil[]): CoveredUntil =>
  parts.reduce<CoveredUntil>(
    (first, part) => (first === undefined || part === undefined ? undefined : Math.min(first, part)),
    Infinity,
  );

/** Data that all stages of a flush share. */
export interface FlushContext {
  readonly group: Group;
  /** When the flush timer fired. */
  readonly now: WallMs;
  /** The same moment on the monotonic clock. */
  readonly flushedAt: MonoMs;
  /** When the timer should have fired. On a replica that is short of CPU, this can be much earlier. */
  readonly dueAt: WallMs;
  /** Whether an alert that has ended since was firing and not suppressed at that time. */
  readonly wasDue: (alert: Alert) => boolean;
  /** When an interrupted flush collected alerts for a digest. `wasDue` includes them. */
  readonly collectedAt?: WallMs | undefined;
  /** Called when new alerts begin to wait for the digest of a storm. */
  readonly onCollected?: (alerts: readonly FlushAlert[]) => void;
  /** The position of this replica when the flush began. */
  readonly position: number;
  /** The number of other members at that time. */
  readonly peers: number;
  /** Nothing waits any longer than this. */
  readonly deadline: () => WallMs;
  /**
   * Extends the deadline, so that the flush has its full time after a late turn. Earlier values have no
   * effect.
   */
  readonly allowUntil: (deadline: WallMs) => void;
  /** Gives the flush its full time again. */
  readonly prolong: () => void;
  readonly signal: CancelSignal;
  readonly trace: FlushTrace;
  /** The alerts when the flush started. */
  readonly snapshot: readonly FlushAlert[];
  /** The snapshot. An alert counts as suppressed if it was suppressed at the start or is now. */
  readonly alertsDue: () => Batch;
  /**
   * The current alerts of the group. They are read again for each decision, so that a message is true when it is
   * sent, however long it had to wait. This includes new alerts, which would otherwise need a second message.
   */
  readonly alertsNow: () => Batch;
  /** Set after a suppression ended: notifications before this time are repeated (`notify_after_mute`). */
  readonly remindSince?: WallMs | undefined;
  /** Chooses the alerts for the second receiver of an escalation. There are none if nothing is due. */
  readonly escalation?: (
    batch: Batch,
    entry: NflogEntry | undefined,
    integration: IntegrationConfig,
  ) => readonly FlushAlert[];
  /** The message only checks the receiver, and is about no real alert. */
  readonly isTest?: boolean;
  /** An additional text in the message. */
  readonly notice?: string;
  /** Called when the end of the group is not sent, because alerts are lacking here or keep an incident open. */
  readonly onEndWithheld?: () => void;
  /** Called when an integration could not be notified in this flush. */
  readonly onGaveUp?: (error: string) => void;
}

/** The fields that identify the group in events. */
export const about = (group: Group): { readonly groupKey: string; readonly routeId: string } => ({
  groupKey: group.key,
  routeId: group.route.id,
});
