import type { WallMs } from '@tocsin/kernel';
import { msOf, type Alert, type Instant } from '@tocsin/model';
import type { KnownText } from './alert-texts.ts';
import type { HeldCopy } from '../replication/alert-copy.ts';
import { markOf } from '../replication/checksums.ts';
import type { AlertReceivers } from '../groups/group.ts';
import type { Pool } from '../memory/alert-memory.ts';

/** An alert in memory. `alert` is replaced when it is sent again. */
export interface HeldAlert {
  readonly alert: Alert;
  /** Cached by listings. Valid only for the dispatcher that created it. */
  receivers: AlertReceivers | undefined;
}

/** A message that looks like an end, but may be a repeat that has expired in a socket. */
export interface DoubtedEnd {
  readonly alert: Alert;
  /** The earliest time at which it may have been sent. */
  readonly sentAfter: WallMs;
}

export class Held implements HeldAlert, HeldCopy {
  alert: Alert;
  readonly mark: number;
  changedAt = 0;
  /** The version that was last written. */
  stored: Alert | undefined;
  isStoredOver = false;
  isEndGuessed = false;
  resendMs = 0;
  /** How long the alert was valid when its sender last sent it as firing, in whole milliseconds; 0 if unknown. */
  validMs: number;
  /** The end in the last message of a sender, as it was written. */
  sentEnd: Instant | undefined = undefined;
  /**
   * Only set if that message was read after a pause: the earliest and latest time at which it may have been sent, and
   * the end that the alert had then, because a peer can move it.
   */
  sentBetween: readonly [earliest: WallMs, latest: WallMs, end: WallMs] | undefined = undefined;
  /** Set if that message was an end in doubt. The copy of another replica may still confirm it. */
  doubtedEnd: DoubtedEnd | undefined = undefined;
  isSuppressed: boolean | undefined = undefined;
  /** The text that its sender uses for its labels. */
  known: KnownText | undefined = undefined;
  receivers: AlertReceivers | undefined = undefined;
  /** The memory that is charged for the alert, and where. */
  bytes: number;
  readonly pool: Pool;
  /** The groups that it has created, if it is charged to a reserve. */
  groups = 0;

  constructor(alert: Alert, stored: Alert | undefined, bytes: number, pool: Pool) {
    this.bytes = bytes;
    this.pool = pool;
    this.alert = alert;
    this.mark = markOf(alert.labels.fingerprint);
    this.stored = stored;
    this.validMs = validMsOf(stored ?? alert);
  }

  /** Estimates when the last message was sent, given that its sender makes alerts valid for `validMs` (0 if unknown). */
  sentAt(validMs: number): WallMs {
    if (this.sentBetween === undefined) return msOf(this.alert.updatedAt);
    const [earliest, latest, end] = this.sentBetween;
    return Math.max(earliest, Math.min(latest, end - (validMs || this.validMs)));
  }
}

export const validMsOf = ({ endsAt, updatedAt }: Alert): number =>
  Math.max(0, Math.round(msOf(endsAt) - msOf(updatedAt)));
