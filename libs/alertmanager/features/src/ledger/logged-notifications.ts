/**
 * Finds notifications that only the notification log knows. Without a database, the ledger of a replica is unreachable
 * while that replica is down, and Prometheus Alertmanager has none. The log is on every replica, but has only the latest
 * notification of each group and integration, and no details.
 */
import { sentTo } from '@tocsin/alertmanager-core';
import type { getNotifications, LoggedNotification, NotificationPage, SentNotification } from '@tocsin/api';
import type { NflogEntry } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import { iso, msOf } from '@tocsin/model';
import type { Call } from '../http/handle.ts';

const LISTED_MAX = 40;
/** An entry is stamped after the one it replaces, so a fast clock of a peer can make it later than its own attempt. */
const CLOCK_SKEW_MS = 5_000;

const keyOf = ({
  groupKey,
  index,
  integration,
  receiver,
}: Omit<LoggedNotification, 'at' | 'firing'>): string => `${receiver}/${integration}/${index}/${groupKey}`;

/** The log knows too little for the other parameters, and for the scope of a caller. */
export function wantedEntries({
  input,
  request,
  tenant: { log },
}: Call<typeof getNotifications>): readonly NflogEntry[] {
  const { from: _from, limit: _limit, receiver: wanted, ...others } = input;
  if (
    request.scope !== undefined ||
    Object.values(others)
      .flat()
      .some((each) => each !== undefined)
  )
    return [];
  return [...log.nflog.entries()].filter(
    ({ receiver }) => wanted === undefined || receiver.groupName === wanted,
  );
}

/** `listed` must be all that the ledgers know after `since`, newest first. Returns the newest first, too. */
export function onlyLogged(
  entries: readonly NflogEntry[],
  listed: readonly SentNotification[],
  since: WallMs,
): Pick<NotificationPage, 'logged' | 'loggedLeftOut'> {
  const deliveredAt = new Map(
    listed
      .filter(({ outcome }) => outcome === 'delivered' || outcome === 'unconfirmed')
      .toReversed()
      .map((each) => [keyOf(each), Date.parse(each.attempts.at(-1)?.at ?? each.at)]),
  );
  // An entry without firing alerts is also written when nothing was sent.
  const found = entries
    .filter(({ at, firing }) => firing.length > 0 && msOf(at) > since)
    .map(({ at, firing, groupKey, receiver }) => ({
      at: msOf(at),
      receiver: receiver.groupName,
      integration: sentTo(receiver),
      index: receiver.index,
      groupKey,
      firing: firing.length,
    }))
    .filter((each) => (deliveredAt.get(keyOf(each)) ?? 0) < each.at - CLOCK_SKEW_MS)
    .sort((left, right) => right.at - left.at);
  const logged = found.slice(0, LISTED_MAX).map((each) => ({ ...each, at: iso(each.at) }));
  return {
    ...(logged.length > 0 && { logged }),
    ...(found.length > LISTED_MAX && { loggedLeftOut: found.length - LISTED_MAX }),
  };
}
