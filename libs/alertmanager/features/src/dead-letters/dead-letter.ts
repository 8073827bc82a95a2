/**
 * @module alertmanager-features/dead-letters/dead-letter
 *
 * A notification that an integration has given up. As long as its alerts are in the group, a later flush or
 * another replica may still deliver it, so it only waits. It becomes a dead letter if the receiver refused it
 * for good, or if its alerts ended before anybody was notified.
 *
 * The row contains the content of the notification, but no settings, and therefore no secrets.
 */
import { isRemovalAfter, type MessageContent } from '@tocsin/alertmanager-core';
import type { NflogEntry } from '@tocsin/contracts';
import { AppError, type StateRow, type WallMs } from '@tocsin/kernel';
import { compareInstants, type AlertHash, type Instant, type ReceiverRef } from '@tocsin/model';
import { decodeUtf8, encodeUtf8 } from '@tocsin/wire';

/**
 * `waiting`: not a dead letter yet. `refused`: failed for good. `ended`: its alerts ended before it could be
 * delivered.
 */
type LetterState = 'waiting' | 'refused' | 'ended';

export interface Letter {
  /** The notification ID. It is the same on all replicas that made the same decision. */
  readonly id: string;
  readonly state: LetterState;
  readonly groupKey: string;
  readonly routeId: string;
  readonly receiver: ReceiverRef;
  /** An escalation has this other name in the notification log. */
  readonly loggedAs?: ReceiverRef;
  readonly sendResolved: boolean;
  /** When it was first given up, and when last. */
  readonly since: WallMs;
  readonly lastAt: WallMs;
  readonly failures: number;
  /** Alertmanager's reason (such as `clientError`) and the error message of the last failure. */
  readonly failure: string;
  readonly error: string;
  readonly statusCode: number;
  /** Time of the log entry on which the decision was based. Absent if there was none. */
  readonly against?: Instant;
  /** The alerts whose change was to be notified. */
  readonly news: readonly AlertHash[];
  readonly payload: MessageContent;
  /** Number of further alerts that are not in `payload`. */
  readonly alertsLeftOut: number;
}

/** Limit for the alerts kept of one notification. */
export const letterAlertsMax = 100;
export const LETTER_KEPT_MS: number = 7 * 24 * 3_600_000;

/** `entry` is the current log entry. `isKept` returns whether an alert is still in the group. */
export function fateOf(
  letter: Letter,
  entry: Pick<NflogEntry, 'at' | 'firing' | 'resolved'> | undefined,
  isKept: (alert: AlertHash) => boolean,
): 'delivered' | 'open' | 'ended' {
  if (entry !== undefined && wasDelivered(letter, entry)) return 'delivered';
  return letter.news.some(isKept) ? 'open' : 'ended';
}

function wasDelivered(
  { against, state, news, sendResolved }: Letter,
  { at, firing, resolved }: Pick<NflogEntry, 'at' | 'firing' | 'resolved'>,
): boolean {
  if (against !== undefined && (compareInstants(at, against) <= 0 || isRemovalAfter(at, against)))
    return false;
  const notified = new Set(sendResolved ? [...firing, ...resolved] : firing);
  // A refused notification may have been left out of a later message, so each alert is checked.
  return state === 'waiting' ? notified.size > 0 : news.every((alert) => notified.has(alert));
}

/**
 * The row of a deleted letter has no bytes. It is kept for as long as the letter would have been. Otherwise a
 * replica that was down could restore the letter from its files.
 */
export function letterRow(tenant: string, letter: Letter, version: Instant, isGone: boolean): StateRow {
  return {
    tenant,
    key: letter.id,
    seconds: version.seconds,
    nanos: version.nanos,
    expiresAtMs: letter.lastAt + LETTER_KEPT_MS,
    bytes: isGone ? new Uint8Array() : encodeUtf8(JSON.stringify(letter)),
  };
}

/** Returns undefined if the letter was deleted. Throws if this release cannot read the row. */
export function letterOfRow({ bytes }: StateRow): Letter | undefined {
  if (bytes.length === 0) return undefined;
  const stored = JSON.parse(decodeUtf8(bytes)) as Letter;
  // Only these fields are needed at once. Others that are missing are shown as empty.
  if (typeof stored.id !== 'string' || typeof stored.groupKey !== 'string' || !Array.isArray(stored.news))
    throw AppError.invalid('expected id, groupKey and news');
  return stored;
}
