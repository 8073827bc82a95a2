/**
 * @module alerting/notification/dedup
 *
 * Prevents duplicates: decides whether a flush must be sent, given what any replica has already sent to the
 * receiver. F stands for the firing alerts of the batch, R for the resolved ones and E for the log entry. The
 * first matching row decides (conformance/spec/alertmanager.md 6.2):
 *
 *   1  no E, F not empty                       first notification
 *   2  no E, F empty                           -
 *   3  F not within E.firing, E.firing empty   first notification
 *   4  F not within E.firing                   new alerts added; also if E lists an earlier episode of one
 *   5  F empty, E.firing not empty             all alerts resolved, unless a suppressed alert keeps the
 *                                              incident open
 *   6  F empty, E.firing empty                 -
 *   7  sendResolved, R not within E.resolved   some alerts resolved
 *   8  E older than the repeat interval        repeat interval elapsed, unless all of F is acknowledged
 *                                              or outdated
 *   9  E older than `remindSince`              mute interval ended
 *  10  otherwise                               -
 *
 * - A firing alert that nobody was notified of is always sent.
 * - An outdated log can cause a duplicate, but never a lost notification.
 * - After a notification is logged, nothing more is sent until something changes or the interval has passed.
 *
 * Unlike Alertmanager, R leaves out alerts that ended before E and that E does not list as firing
 * (`newlyResolved`). An earlier notification covered them, but a replica that reconnects receives them again.
 *
 * Why: docs/design/who-sends.md
 */
import type { WallMs } from '@tocsin/kernel';
import { compareInstants, instantOf, type AlertHash, type NotificationReason } from '@tocsin/model';
import type { FlushAlert } from '../group.ts';
import { isListed, type NflogEntry } from '../nflog-entry.ts';

export interface DedupQuestion {
  /** The newest entry of any replica for this group and integration. */
  readonly entry: Pick<NflogEntry, 'at' | 'firing' | 'resolved'> | undefined;
  /** Hashes of the alerts in the batch, without suppressed ones. */
  readonly firing: ReadonlySet<AlertHash>;
  readonly resolved: ReadonlySet<AlertHash>;
  /** A firing alert had an episode that ended after the entry. */
  readonly hasNewEpisode?: boolean;
  /** `send_resolved`: the integration also sends resolved alerts. */
  readonly sendResolved: boolean;
  /** The integration keeps an incident, and an alert in it is suppressed but still fires. */
  readonly isIncidentOpen?: boolean;
  readonly repeatIntervalMs: number;
  /** What still fires is sent again if the last notification is older than this. */
  readonly remindSince?: WallMs | undefined;
  /** Somebody has acknowledged every firing alert. */
  readonly isAcknowledged?: boolean;
  /** Every firing alert comes from stored state and may have ended long ago. */
  readonly isOutdated?: boolean;
  /** When the flush timer fired, not when the wait for the turn ended. */
  readonly nowMs: WallMs;
}

export interface DedupAnswer {
  readonly send: boolean;
  /** Shown by templates and webhooks. `none` when nothing is sent. */
  readonly reason: NotificationReason;
  /** A repeat is due, but an acknowledgement holds it back. */
  readonly isHeld?: true;
  /** Alerts have ended, but the message would close an incident that must stay open. */
  readonly isEndHeld?: true;
}

export function decide(question: DedupQuestion): DedupAnswer {
  const { entry, firing, resolved } = question;
  if (entry === undefined) {
    if (firing.size > 0) return send('first notification'); // 1
    return stayQuiet; // 2
  }
  if (question.hasNewEpisode === true || !isSubset(firing, entry.firing)) {
    if (entry.firing.length === 0) return send('first notification'); // 3
    return send('new alerts added'); // 4
  }
  if (firing.size === 0) {
    if (question.isIncidentOpen === true) return holdEnd; // 5
    // This includes integrations without `send_resolved`. They send nothing, but the log must forget the firing
    // alerts.
    if (entry.firing.length > 0) return send('all alerts resolved'); // 5
    return stayQuiet; // 6
  }
  if (question.sendResolved && !isSubset(resolved, entry.resolved)) return send('some alerts resolved'); // 7
  const { nowMs, remindSince, repeatIntervalMs } = question;
  // An entry that is exactly one interval old is not repeated yet.
  const isRepeatDue = question.isOutdated !== true && isOlder(entry, nowMs - repeatIntervalMs);
  if (isRepeatDue && question.isAcknowledged !== true) return send('repeat interval elapsed'); // 8
  if (remindSince !== undefined && isOlder(entry, remindSince)) return send('mute interval ended'); // 9
  return isRepeatDue ? holdRepeat : stayQuiet; // 10
}

/** Returns the resolved alerts of a batch that no earlier notification has covered. */
export function newlyResolved(
  batch: readonly FlushAlert[],
  entry: Pick<NflogEntry, 'at' | 'firing'> | undefined,
): ReadonlySet<AlertHash> {
  const ended = batch.filter(
    ({ alert, isResolved }) =>
      isResolved &&
      (entry === undefined ||
        compareInstants(alert.endsAt, entry.at) > 0 ||
        isListed(entry.firing, alert.labels.hash)),
  );
  return new Set(ended.map(({ alert }) => alert.labels.hash));
}

const send = (reason: NotificationReason): DedupAnswer => ({ send: true, reason });
const stayQuiet: DedupAnswer = { send: false, reason: 'none' };
const holdRepeat: DedupAnswer = { send: false, reason: 'none', isHeld: true };
const holdEnd: DedupAnswer = { send: false, reason: 'none', isEndHeld: true };

const isOlder = ({ at }: Pick<NflogEntry, 'at'>, than: WallMs): boolean =>
  compareInstants(at, instantOf(than)) < 0;

function isSubset(part: ReadonlySet<AlertHash>, whole: readonly AlertHash[]): boolean {
  if (part.size > whole.length) return false;
  for (const hash of part) if (!isListed(whole, hash)) return false;
  return true;
}
