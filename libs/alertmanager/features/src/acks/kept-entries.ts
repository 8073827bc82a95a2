import {
  entryKeptUntil,
  entriesOf,
  refsOf,
  type FlushContext,
  type TenantAlertmanager,
} from '@tocsin/alertmanager-core';
import type { WallMs } from '@tocsin/kernel';
import { isSameReceiver } from '@tocsin/model';
import type { DeadLetters } from '../dead-letters/index.ts';
import type { Acks } from './acks.ts';

/** Keeps the log entries of a group from expiring while an acknowledgement holds back the repeats that replace them. */
export function keepEntriesOfAcks(
  tenant: TenantAlertmanager,
  { acks, deadLetters }: { readonly acks: Acks; readonly deadLetters: Pick<DeadLetters, 'openOf'> },
  context: FlushContext,
): void {
  const { group, snapshot } = context;
  if (snapshot.every(({ alert }) => acks.of(alert) === undefined)) return;
  const { unsuppressed, suppressed } = context.alertsNow();
  const ack = acks.holding(unsuppressed.length > 0 ? unsuppressed : suppressed);
  if (ack !== undefined) keepEntries(tenant, deadLetters, group, ack.until);
}

/** Renews the log entries of a group that would expire before `until`. */
function keepEntries(
  { log, parts: { clock }, running }: TenantAlertmanager,
  deadLetters: Pick<DeadLetters, 'openOf'>,
  group: FlushContext['group'],
  until: WallMs,
): void {
  const refs = running.fallbackChainOf(group.route.receiver).flatMap(refsOf);
  for (const entry of entriesOf(log.nflog, group.key, refs)) {
    // A newer entry would make an undelivered notification look delivered.
    if (deadLetters.openOf(group.key).some(({ receiver }) => isSameReceiver(receiver, entry.receiver)))
      continue;
    const renewed = entryKeptUntil(entry, until, group.route, clock.wall());
    if (renewed !== undefined && entry.firing.length > 0) log.renew(renewed);
  }
}
