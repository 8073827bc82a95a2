/**
 * Reads the attempts behind a number of notifications.
 *
 * The ledger has a row for each attempt. Most notifications have one, but a receiver that is down causes a dozen in a
 * minute. With a fixed number of rows, its retries would push all other notifications off the page. So this reads on
 * until it has enough notifications, or has spent its budget.
 */
import type { EntryQuery, LedgerAttempt, WallMs } from '@tocsin/kernel';
import type { Ledger } from './ledger.ts';

/** The first portion allows for a few retries and duplicates. */
const ATTEMPTS_PER_NOTIFICATION = 4;
const PORTION_MIN = 1_000;
/** This is enough for 7 hours of retries of one replica. */
const BUDGET = 5_000;
/** An attempt with this many alerts costs twice as much to read. */
const FINGERPRINTS_PER_COST = 100;

export interface ReadAttempts {
  /** Newest first. */
  readonly attempts: readonly LedgerAttempt[];
  /** Attempts at this time and before it may not have been read. It is undefined if all were read. */
  readonly unreadFrom: WallMs | undefined;
}

/** `query.limit` is the number of notifications. Rejects with AppError `unavailable`. */
export async function readAttempts(ledger: Ledger, query: EntryQuery<'attempts'>): Promise<ReadAttempts> {
  const attempts = new Map<string, LedgerAttempt>();
  const alertsById = new Map<string, LedgerAttempt['fingerprints']>();
  let [cost, to, limit] = [0, query.to, query.limit * ATTEMPTS_PER_NOTIFICATION];
  for (;;) {
    const portion = await ledger.search('attempts', { ...query, to, limit });
    for (const each of portion) {
      // Retries share their list of alerts, which would otherwise fill the memory.
      const fingerprints = alertsById.get(each.notificationId) ?? each.fingerprints;
      alertsById.set(each.notificationId, fingerprints);
      attempts.set(`${each.at} ${each.replica} ${each.notificationId}`, { ...each, fingerprints });
      cost += 1 + fingerprints.length / FINGERPRINTS_PER_COST;
    }
    const oldest = portion[limit - 1]?.at;
    if (oldest === undefined) return { attempts: [...attempts.values()], unreadFrom: undefined };
    // The portion may have ended among attempts of the same millisecond, so that time is read again.
    if (alertsById.size > query.limit || cost >= BUDGET)
      return {
        attempts: [...attempts.values()],
        unreadFrom: portion[0]?.at === oldest ? oldest - 1 : oldest,
      };
    [to, limit] = [oldest, Math.max(limit, PORTION_MIN)];
  }
}
