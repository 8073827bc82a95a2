/**
 * Reads one screen of notifications. The server applies most filters to a page after it has merged the replicas, so a
 * page can be empty although older notifications match. The search therefore continues over a few pages.
 */
import type { NotificationPage } from '@tocsin/api';
import { matcher } from '../shared/view.ts';

const ROWS = 40;
const SEARCHED_AT_ONCE = 250;
const PAGES_MAX = 4;
/** The ledger keeps 30 days, so this selects all of it. Without `from`, the server searches only a day. */
const ALWAYS = '2000-01-01T00:00:00Z';

export const LEDGER_FILTERS = ['receiver', 'outcome', 'team', 'replica', 'to'] as const;

/** Translates the address of the page into a request. */
export function ledgerPath(view: URLSearchParams): string {
  const isSearch = ['outcome', 'team', 'replica'].some((name) => view.has(name));
  const filters = LEDGER_FILTERS.flatMap((name) =>
    view
      .getAll(name)
      .map((value) =>
        name === 'team'
          ? `&filter=${encodeURIComponent(matcher(name, value))}`
          : `&${name}=${encodeURIComponent(value)}`,
      ),
  );
  return `notifications?from=${ALWAYS}&limit=${isSearch ? SEARCHED_AT_ONCE : ROWS}${filters.join('')}`;
}

export async function searchLedger(
  path: string,
  read: (path: string) => Promise<NotificationPage>,
): Promise<NotificationPage> {
  let page = await read(path);
  for (let pages = 1; pages < PAGES_MAX && page.next !== null && page.notifications.length < ROWS; pages++) {
    const older = await read(`${path}&to=${page.next}`);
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
