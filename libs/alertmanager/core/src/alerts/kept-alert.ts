import type { WallMs } from '@tocsin/kernel';
import type { Alert } from '@tocsin/model';
import type { KnownText } from './alert-texts.ts';
import type { KeptCopy } from '../replication/alert-copy.ts';
import { markOf } from '../replication/checksums.ts';
import type { AlertReceivers } from '../groups/group.ts';
import type { Pool } from '../memory/alert-memory.ts';

/** An alert in memory. `alert` is replaced when it is sent again. */
export interface KeptAlert {
  readonly alert: Alert;
  /** Cached by listings. Valid only for the dispatcher that created it. */
  receivers: AlertReceivers | undefined;
}

export class Kept implements KeptAlert, KeptCopy {
  alert: Alert;
  readonly mark: number;
  changedAt = 0;
  /** The version that was last written. */
  stored: Alert | undefined;
  isStoredOver = false;
  isEndGuessed = false;
  resendMs = 0;
  /** Until then, a scheduler may send outdated copies. An ended alert stays in memory to recognise them. */
  copiesUntil: WallMs = 0;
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
  }
}
