import { entryKeptUntil } from '@tocsin/alerting';
import { isSameReceiver } from '@tocsin/model';
import type { FlushContext } from '../notification/flush-context.ts';
import type { EscalateDeps } from './escalate.ts';

/** Keeps the log entries of a group from expiring while an acknowledgement holds back the repeats that replace them. */
export function keepHeldEntries(
  { acks, clock, deadLetters, escalations, log }: EscalateDeps,
  context: FlushContext,
): void {
  const { group, snapshot } = context;
  if (snapshot.every(({ alert }) => acks.of(alert) === undefined)) return;
  const { unsuppressed, suppressed } = context.alertsNow();
  const ack = acks.holding(unsuppressed.length > 0 ? unsuppressed : suppressed);
  if (ack === undefined) return;
  const receivers = escalations.chainOf(group.route.receiver);
  for (const entry of receivers.flatMap((receiver) => escalations.notificationsOf(group, receiver))) {
    // A newer entry would make an undelivered notification look delivered.
    if (deadLetters.openOf(group.key).some(({ receiver }) => isSameReceiver(receiver, entry.receiver)))
      continue;
    const renewed = entryKeptUntil(entry, ack.until, group.route, clock.wall());
    if (renewed !== undefined && entry.firing.length > 0) log.renew(renewed);
  }
}
