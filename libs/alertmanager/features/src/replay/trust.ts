/**
 * Compares the replay of the running configuration with what the ledger says was delivered.
 *
 * Two messages match if integration, group, reason and numbers of alerts are equal, and their times are close. A group
 * that is older than the replay flushes at other moments in it. So later messages may be apart by the interval that
 * causes them.
 */
import type { RouteNode } from '@tocsin/alertmanager-config';
import type { NotificationPage, SentNotification } from '@tocsin/api';
import { append, type WallMs } from '@tocsin/kernel';
import { iso } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import type { Trust, TrustCounts } from './report.ts';
import type { Replay, ReplayedMessage } from './result.ts';

/** Real messages wait for their turn, for peers and for the receiver. */
const DELAY_MS = 60_000;

export interface SentMessages {
  /** The notifications are complete from this time on. */
  readonly from: WallMs;
  readonly notifications: readonly SentNotification[];
  readonly missingReplicas: readonly string[];
}

/** Reads the latest notifications of the period from the ledger. Rejects as `pageUntil` does. */
export async function latestSent(
  { from, to }: { readonly from: WallMs; readonly to: WallMs },
  pagesMax: number,
  pageUntil: (to: string) => Promise<NotificationPage>,
): Promise<SentMessages> {
  const found = new Map<string, SentNotification>();
  const missing = new Set<string>();
  let next: string | null = iso(to);
  for (let pages = 0; next !== null && pages < pagesMax; pages++) {
    const page: NotificationPage = await pageUntil(next);
    for (const each of page.notifications) if (!found.has(each.id)) found.set(each.id, each);
    for (const name of page.missingReplicas) missing.add(name);
    next = page.next;
  }
  return {
    from: next === null ? from : Date.parse(next) + 1,
    notifications: [...found.values()],
    missingReplicas: [...missing],
  };
}

type Message = Pick<ReplayedMessage, 'receiver' | 'integration' | 'index' | 'groupKey' | 'reason'> & {
  readonly digestOf?: number | null | undefined;
};

const keyOf = (
  { digestOf, groupKey, index, integration, reason, receiver }: Message,
  counts: readonly number[],
): string =>
  JSON.stringify([
    receiver,
    integration,
    index,
    typeof digestOf === 'number' ? digestOf : [groupKey, reason, counts],
  ]);

const allRoutes = (route: RouteNode): readonly RouteNode[] => [route, ...route.routes.flatMap(allRoutes)];

function toleranceOf({ reason }: ReplayedMessage, { groupIntervalMs, repeatIntervalMs }: RouteNode): number {
  if (reason === 'first notification') return DELAY_MS;
  return DELAY_MS + groupIntervalMs + (reason === 'repeat interval elapsed' ? repeatIntervalMs : 0);
}

export function trustOf({ loaded, messages, recording }: Replay, sent: SentMessages): Trust {
  const from = Math.max(recording.from, sent.from);
  const rows = new Map<string, { receiver: string; sent: number; replayed: number; matched: number }>();
  const count = (receiver: string, figure: keyof TrustCounts): void => {
    const row = rows.get(receiver) ?? { receiver, sent: 0, replayed: 0, matched: 0 };
    rows.set(receiver, row);
    row[figure]++;
  };

  const unmatched = new Map<string, WallMs[]>();
  const inDigests = new Map<string, number>();
  for (const each of sent.notifications.toSorted((left, right) => compareUtf8(left.at, right.at))) {
    const { digestOf, firing, groupKey, outcome, receiver, resolved } = each;
    const at = Date.parse(each.at);
    if (at < from || at > recording.to || groupKey === 'canary') continue;
    if (outcome !== 'delivered' && outcome !== 'unconfirmed') continue;
    const key = keyOf(each, [firing, resolved]);
    // The ledger lists each notification of a digest.
    const seen = inDigests.get(key) ?? 0;
    if (digestOf !== null) inDigests.set(key, (seen + 1) % digestOf);
    if (seen > 0) continue;
    append(unmatched, key, at);
    count(receiver, 'sent');
  }

  const { route: root } = loaded.configuration;
  const routes = new Map(allRoutes(root).map((route) => [route.id, route]));
  for (const message of messages) {
    const { at, firing, receiver, resolved, routeId } = message;
    if (at < from) continue;
    count(receiver, 'replayed');
    const toleranceMs = toleranceOf(message, routes.get(routeId) ?? root);
    const times = unmatched.get(keyOf(message, [firing.length, resolved.length])) ?? [];
    while ((times[0] ?? Infinity) < at - toleranceMs) times.shift();
    if ((times[0] ?? Infinity) > at + toleranceMs) continue;
    times.shift();
    count(receiver, 'matched');
  }

  const all = [...rows.values()];
  const sum = (figure: keyof TrustCounts): number => all.reduce((total, row) => total + row[figure], 0);
  const missesOf = (row: TrustCounts): number => row.sent + row.replayed - 2 * row.matched;
  return {
    from: iso(from),
    sent: sum('sent'),
    replayed: sum('replayed'),
    matched: sum('matched'),
    missingReplicas: sent.missingReplicas,
    receivers: all
      .filter((row) => missesOf(row) > 0)
      .sort((left, right) => missesOf(right) - missesOf(left) || compareUtf8(left.receiver, right.receiver)),
  };
}
