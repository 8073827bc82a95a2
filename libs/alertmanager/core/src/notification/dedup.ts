/**
 * @module alertmanager-core/notification/dedup
 *
 * Decides whether a flush sends a message to an integration, given the entry of the notification log that says what
 * any replica sent there last. The two tables below are the whole decision. The first matching row
 * answers, and if none matches, nothing is sent.
 *
 * Without the optional facts of the question, the rows are those of Alertmanager (tests/conformance/spec/alertmanager.md 6.2). The
 * one difference is `newlyResolved`: an end counts only if no earlier notification has covered it, because a replica
 * that reconnects receives old ends again.
 *
 * - A firing alert that nobody was notified of is always sent.
 * - An outdated log can cause a duplicate, but never a lost notification.
 * - After a notification is logged, nothing more is sent until something changes or the interval has passed.
 *
 * Why: docs/design/who-sends.md
 */
import { isListed, type NflogEntry } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import { compareInstants, instantOf, type AlertHash, type NotificationReason } from '@tocsin/model';
import type { FlushAlert } from '../groups/group-rules.ts';

export interface DedupQuestion {
  /** The newest entry of any replica for this group and integration. */
  readonly entry: Pick<NflogEntry, 'at' | 'firing' | 'resolved'> | undefined;
  /** The firing alerts that the message would show. */
  readonly firing: ReadonlySet<AlertHash>;
  /** Its resolved alerts, as `newlyResolved` returns them. */
  readonly resolved: ReadonlySet<AlertHash>;
  /** `send_resolved`: the integration also sends resolved alerts. */
  readonly sendResolved: boolean;
  readonly repeatIntervalMs: number;
  /** When the flush timer fired, not when the wait for the turn ended. */
  readonly nowMs: WallMs;

  /** The message would show no alert at all. */
  readonly isEmpty?: boolean;
  /** The entry lists firing alerts that this replica lacks, and the replica knows that it has only a part of them. */
  readonly isIncomplete?: boolean;
  /** A peer wrote the entry, and it lists firing alerts that this replica lacks. */
  readonly peerHasMore?: boolean;
  /** That peer has not had the time yet to learn of our ends and to send them. */
  readonly isPeerAwaited?: boolean;
  /** An alert that people were notified of is suppressed but still fires, or its end waits for `resolve_delay`. */
  readonly isIncidentOpen?: boolean;
  /** The message is for the second receiver of an escalation, and `escalatedAlerts` has chosen its alerts. */
  readonly isEscalation?: boolean;
  /** A firing alert had an episode that ended after the entry. */
  readonly hasNewEpisode?: boolean;
  /** Somebody has acknowledged every firing alert. */
  readonly isAcknowledged?: boolean;
  /** Every firing alert comes from stored state and may have ended long ago. */
  readonly isOutdated?: boolean;
  /** `notify_after_mute`: when the group was last muted. */
  readonly remindSince?: WallMs | undefined;
  /** A message that reached only some targets has called an alert resolved that fires now. */
  readonly targetLacksFiring?: boolean;
  /** Such a message has called an alert firing that is resolved now. */
  readonly targetLacksEnd?: boolean;
}

export interface DedupAnswer {
  readonly send: boolean;
  /** Shown by templates and webhooks. `none` when nothing is sent. */
  readonly reason: NotificationReason;
  /** A repeat is due, but an acknowledgement holds it back. */
  readonly isRepeatAcknowledged?: true;
  /** The end of the group must wait, so the group keeps its resolved alerts for a later flush. */
  readonly isEndWithheld?: true;
}

interface Rule {
  readonly name: string;
  readonly when: (question: DedupQuestion) => boolean | undefined;
  readonly answer: DedupAnswer;
}

const send = (reason: NotificationReason): DedupAnswer => ({ send: true, reason });
const QUIET: DedupAnswer = { send: false, reason: 'none' };
const HOLD_END: DedupAnswer = { ...QUIET, isEndWithheld: true };

/** A message without a firing alert says that the whole group is resolved, and closes its incident. */
const RULES_IF_NONE_FIRES: readonly Rule[] = [
  // The alerts that this replica lacks may still fire.
  { name: 'incomplete replica', when: (q) => q.isIncomplete, answer: HOLD_END },
  // The message would close an incident that is not over.
  { name: 'open incident', when: (q) => q.isIncidentOpen, answer: HOLD_END },
  // Suppressed is not the same as resolved.
  { name: 'nothing to show', when: (q) => q.isEmpty, answer: QUIET },
  // People know all of our ends, and only the peer can know about the other alerts.
  {
    name: 'rest is with a peer',
    when: (q) => q.sendResolved && q.peerHasMore && q.resolved.size === 0 && q.targetLacksEnd !== true,
    answer: QUIET,
  },
  // The peer can send our ends in a message that is true. It may be dead, so the wait is limited.
  {
    name: 'peer sends the end',
    when: (q) => q.sendResolved && q.peerHasMore && q.isPeerAwaited,
    answer: HOLD_END,
  },
  // Without `send_resolved` no message goes out, but the log must forget the firing alerts.
  { name: 'all resolved', when: isLoggedAsFiring, answer: send('all alerts resolved') },
  // The log knows nothing of a message that reached only some targets.
  { name: 'target lacks the last end', when: (q) => q.targetLacksEnd, answer: send('all alerts resolved') },
];

const RULES_IF_SOME_FIRE: readonly Rule[] = [
  // `escalatedAlerts` only chooses firing alerts when the escalation is due.
  { name: 'escalation', when: (q) => q.isEscalation, answer: send('escalation') },
  // People know of no firing alert in this group.
  { name: 'first', when: (q) => !isLoggedAsFiring(q), answer: send('first notification') },
  // People do not know of this alert, or only of an earlier episode.
  {
    name: 'new alert',
    when: (q) => q.hasNewEpisode === true || !isSubset(q.firing, q.entry?.firing),
    answer: send('new alerts added'),
  },
  // People have asked for ends, and do not know of this one.
  {
    name: 'some resolved',
    when: (q) => q.sendResolved && !isSubset(q.resolved, q.entry?.resolved),
    answer: send('some alerts resolved'),
  },
  // Nobody has answered for a whole `repeat_interval`.
  {
    name: 'reminder',
    when: (q) => isRepeatDue(q) && q.isAcknowledged !== true,
    answer: send('repeat interval elapsed'),
  },
  // The alerts have outlasted a silence or a mute interval.
  {
    name: 'mute ended',
    when: (q) => q.remindSince !== undefined && isLoggedBefore(q, q.remindSince),
    answer: send('mute interval ended'),
  },
  // The log sees no change, but some targets have a later message that is no longer true.
  { name: 'target lacks an alert', when: (q) => q.targetLacksFiring, answer: send('new alerts added') },
  {
    name: 'target lacks an end',
    when: (q) => q.sendResolved && q.targetLacksEnd,
    answer: send('some alerts resolved'),
  },
  // Somebody is working on the alerts, and needs no reminder.
  { name: 'acknowledged', when: isRepeatDue, answer: { ...QUIET, isRepeatAcknowledged: true } },
];

const NOTHING_NEW: Rule = { name: 'nothing new', when: () => true, answer: QUIET };

export const ruleFor = (question: DedupQuestion): Rule =>
  (question.firing.size === 0 ? RULES_IF_NONE_FIRES : RULES_IF_SOME_FIRE).find(({ when }) =>
    when(question),
  ) ?? NOTHING_NEW;

export const decide = (question: DedupQuestion): DedupAnswer => ruleFor(question).answer;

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

function isLoggedAsFiring({ entry }: DedupQuestion): boolean {
  return entry !== undefined && entry.firing.length > 0;
}

/** An entry that is exactly one interval old is not repeated yet. Nobody is reminded of alerts that may be long over. */
function isRepeatDue(question: DedupQuestion): boolean {
  return question.isOutdated !== true && isLoggedBefore(question, question.nowMs - question.repeatIntervalMs);
}

const isLoggedBefore = ({ entry }: DedupQuestion, time: WallMs): boolean =>
  entry !== undefined && compareInstants(entry.at, instantOf(time)) < 0;

function isSubset(part: ReadonlySet<AlertHash>, whole: readonly AlertHash[] = []): boolean {
  if (part.size > whole.length) return false;
  for (const hash of part) if (!isListed(whole, hash)) return false;
  return true;
}
