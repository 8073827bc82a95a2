/** Counts the delivered messages of the last 24 hours in the ledger, by replica and hour. */
import type { TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { MessageCounts } from '@tocsin/api';
import { withTimeout, type WallMs } from '@tocsin/kernel';
import type { Ledger } from '../ledger/index.ts';

const HOUR_MS = 3_600_000;
const ATTEMPTS_MAX = 10_000;
/** A count is used again for this long, because open pages ask every few seconds. */
const FRESH_MS = 30_000;
/** A slow store must not make the whole replica look unreachable. */
const WAIT_MS = 500;

const counted = new WeakMap<
  TenantAlertmanager,
  { readonly at: number; readonly counts: Promise<MessageCounts> }
>();

/** Returns null while the ledger cannot be read. */
export function messageCounts(ledger: Ledger, tenant: TenantAlertmanager): Promise<MessageCounts | null> {
  const { clock, timers } = tenant.parts;
  let known = counted.get(tenant);
  if (known === undefined || clock.mono() - known.at > FRESH_MS)
    counted.set(
      tenant,
      (known = { at: clock.mono(), counts: count(ledger, tenant, Math.ceil(clock.wall())) }),
    );
  return withTimeout(timers, WAIT_MS, 'the ledger', known.counts).catch(() => null);
}

const hourOf = (at: WallMs): WallMs => at - (at % HOUR_MS);

async function count(ledger: Ledger, { tenant }: TenantAlertmanager, now: WallMs): Promise<MessageCounts> {
  const from = hourOf(now) - 23 * HOUR_MS;
  const attempts = await ledger.search('attempts', { tenant, from, to: now, limit: ATTEMPTS_MAX });
  const hours = new Map<string, MessageCounts['hours'][number]>();
  for (const { at, digestOf = 1, isRepeat, replica, status } of attempts) {
    if (status !== 'delivered' || isRepeat === true) continue;
    const key = `${hourOf(at)} ${replica}`;
    // Each notification of a digest has a row, but together they are one message.
    hours.set(key, { replica, at: hourOf(at), count: (hours.get(key)?.count ?? 0) + 1 / digestOf });
  }
  return {
    since: attempts[ATTEMPTS_MAX - 1]?.at ?? from,
    hours: [...hours.values()].map((hour) => ({ ...hour, count: Math.round(hour.count) })),
  };
}
