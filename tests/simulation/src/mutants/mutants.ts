/** The bugs that `npm run sim -- --mutants` plants. At least one breaks each of the lines 2 to 10 of the guarantee. */
import type { Claim } from '../checkers/checker.ts';

export interface Mutant {
  readonly bug: string;
  /** The check that must report the bug. */
  readonly claim: Claim;
  /** A scenario in which the bug shows. */
  readonly scenario: string;
  /** The end of the path of a source file, in which `replace` occurs once. */
  readonly file: string;
  readonly replace: string;
  readonly by: string;
}

export const mutants: readonly Mutant[] = [
  {
    bug: 'an alert that joins a notified group is not sent',
    claim: 'line 2 (notified)',
    scenario: 'calm',
    file: 'notification/dedup.ts',
    replace: '!isSubset(q.firing, q.entry?.firing)',
    by: 'false',
  },
  {
    bug: 'a failed request is logged as delivered',
    claim: 'line 2 (notified)',
    scenario: 'failing',
    file: 'notification/notification.ts',
    replace: "if (type === 'delivered')",
    by: "if (type !== 'outdated')",
  },
  {
    bug: 'a later position waits four times as long',
    claim: 'line 3 (turn)',
    scenario: 'first-unreached',
    file: 'notification/turn.ts',
    replace: '=> position * peerTimeoutMs',
    by: '=> 4 * position * peerTimeoutMs',
  },
  {
    bug: 'the first replica waits, too',
    claim: 'line 3 (turn)',
    scenario: 'calm',
    file: 'notification/turn.ts',
    replace: '=> position * peerTimeoutMs',
    by: '=> (position + 2) * peerTimeoutMs',
  },
  {
    bug: 'the wait for a sending peer has no limit',
    claim: 'line 4 (sending peer)',
    scenario: 'first-hangs',
    file: 'notification/turn.ts',
    replace: 'if (now < at) return { at, reason',
    by: 'return { at: Math.max(at, now + extensionMs), reason',
  },
  {
    bug: 'nobody takes over early from a dead replica',
    claim: 'line 5 (takeover)',
    scenario: 'takeover',
    file: 'notification/turn.ts',
    replace: 'willNoneSend ? 0 :',
    by: '',
  },
  {
    bug: 'a dead replica keeps its leases',
    claim: 'line 5 (takeover)',
    scenario: 'takeover',
    file: 'lease/lease-board.ts',
    replace: 'lease.failure === undefined && this.#present.has(peer)',
    by: 'lease.failure === undefined',
  },
  {
    bug: 'no reminder is ever sent',
    claim: 'line 6 (reminders)',
    scenario: 'calm',
    file: 'notification/dedup.ts',
    replace: 'isRepeatDue(q) && q.isAcknowledged !== true',
    by: 'false',
  },
  {
    bug: 'reminders come half as often',
    claim: 'line 6 (reminders)',
    scenario: 'calm',
    file: 'notification/dedup.ts',
    replace: '- question.repeatIntervalMs',
    by: '- 2 * question.repeatIntervalMs',
  },
  {
    bug: 'the log entries of peers are ignored',
    claim: 'line 7 (once)',
    scenario: 'embedded',
    file: 'replication/replicated-log.ts',
    replace: 'this.nflog.merge(read,',
    by: 'this.nflog.merge([],',
  },
  {
    bug: 'reminders come twice as often',
    claim: 'line 7 (once)',
    scenario: 'calm',
    file: 'notification/dedup.ts',
    replace: '- question.repeatIntervalMs',
    by: '- question.repeatIntervalMs / 2',
  },
  {
    bug: 'a replica does not wait for a peer that is sending',
    claim: 'line 8 (duplicates)',
    scenario: 'slow',
    file: 'notification/turn.ts',
    replace: 'if (leasedSince !== undefined)',
    by: 'if (false)',
  },
  {
    bug: 'the notification log is not restored',
    claim: 'line 8 (duplicates)',
    scenario: 'alone',
    file: 'replication/replicated-log.ts',
    replace: 'this.nflog.merge(entries, now)',
    by: '[]',
  },
  {
    bug: 'a replica goes on after a pause without catching up or asking',
    claim: 'line 8 (duplicates)',
    scenario: 'first-pauses',
    file: 'cluster/core/src/client.ts',
    replace: 'this.leases.onStall();',
    by: 'return;',
  },
  {
    bug: 'the end of a group is not sent',
    claim: 'line 9 (truth)',
    scenario: 'calm',
    file: 'notification/dedup.ts',
    replace: 'when: isLoggedAsFiring,',
    by: 'when: () => false,',
  },
  {
    bug: 'the end of one alert in a firing group is not sent',
    claim: 'line 9 (truth)',
    scenario: 'calm',
    file: 'notification/dedup.ts',
    replace: '!isSubset(q.resolved, q.entry?.resolved)',
    by: 'false',
  },
  {
    bug: 'a repeat does not move the end of an alert',
    claim: 'line 9 (truth)',
    scenario: 'calm',
    file: 'alerts/alert-store.ts',
    replace: 'if (alert === old?.alert) return alert;',
    by: 'if (old !== undefined && !isResolvedAt(old.alert, now) && !isResolvedAt(alert, now)) return alert;',
  },
  {
    bug: 'an incident is closed while a muted alert of it fires',
    claim: 'line 9 (truth)',
    scenario: 'person',
    file: 'notification/dedup.ts',
    replace: '(q) => q.isIncidentOpen,',
    by: '() => false,',
  },
  {
    bug: 'timeouts are not postponed after a pause',
    claim: 'line 10 (timeouts)',
    scenario: 'timeouts',
    file: 'alerts/recovery.ts',
    replace: 'const RECOVERY_FACTOR = 4;',
    by: 'const RECOVERY_FACTOR = 0;',
  },
  {
    bug: 'the alerts of a silent sender time out',
    claim: 'line 10 (timeouts)',
    scenario: 'silent-sender',
    file: 'alerts/postponed-timeouts.ts',
    replace: 'const isKept = ',
    by: 'const isKept = false && ',
  },
  {
    bug: 'the timeout of a heartbeat is postponed',
    claim: 'line 10 (timeouts)',
    scenario: 'silent-sender',
    file: 'alerts/postponed-timeouts.ts',
    replace: 'if (this.#deps.isExempt(stated.labels)) return stated;',
    by: '',
  },
  {
    bug: 'the alerts of a silent sender are kept for two hours',
    claim: 'line 10 (timeouts)',
    scenario: 'silent-sender',
    file: 'alerts/senders.ts',
    replace: 'OUTAGE_MAX_MS: number = ',
    by: 'OUTAGE_MAX_MS: number = 2 * ',
  },
];
