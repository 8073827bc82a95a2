/**
 * Reads one screen of notifications. The server applies most filters to a page after it has merged the replicas, so a
 * page can be empty although older notifications match. The search therefore continues over a few pages.
 */
import type { Arguments, getNotifications, NotificationPage } from '@tocsin/api';
import { matcher } from '../shared/view.ts';

const ROWS = 40;
const SEARCHED_AT_ONCE = 250;
const PAGES_MAX = 4;
/** The ledger keeps 30 days, so this selects all of it. Without `from`, the server searches only a day. */
const ALWAYS = '2000-01-01T00:00:00Z';

export const LEDGER_FILTERS = ['receiver', 'outcome', 'team', 'replica', 'to', 'fingerprint'] as const;

type Search = Arguments<typeof getNotifications>;

/** Translates the address of the page into a request. */
export function ledgerSearch(view: URLSearchParams): Search {
  const value = (name: string): string | undefined => view.get(name) ?? undefined;
  return {
    from: ALWAYS,
    to: value('to'),
    receiver: value('receiver'),
    outcome: value('outcome') as Search['outcome'],
    replica: value('replica'),
    fingerprint: value('fingerprint'),
    filter: view.getAll('team').map((team) => matcher('team', team)),
    limit: ['outcome', 'team', 'replica'].some((name) => view.has(name)) ? SEARCHED_AT_ONCE : ROWS,
  };
}

export async function searchLedger(
  search: Search,
  read: (search: Search) => Promise<NotificationPage>,
): Promise<NotificationPage> {
  let page = await read(search);
  for (let pages = 1; pages < PAGES_MAX && page.next !== null && page.notifications.length < ROWS; pages++) {
    const older = await read({ ...search, to: page.next });
    const known = new Set(page.notifications.map(({ id }) => id));
    page = {
      ...page,
      next: older.next,
      notifications: [...page.notifications, ...older.notifications.filter(({ id }) => !known.has(id))],
    };
  }
  // Notifications of the same millisecond stay together, because the next screen begins at a time.
  const end = page.notifications[ROWS - 1]?.at ?? '';
  const notifications = page.notifications.filter(({ at }) => at >= end);
  return { ...page, notifications, next: page.notifications[notifications.length]?.at ?? page.next };
}
