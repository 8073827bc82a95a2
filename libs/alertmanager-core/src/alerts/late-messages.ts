/**
 * @module alertmanager-core/alerts/late-messages
 *
 * A message about an alert may have waited in a paused replica, while later ones took another path. Applied in the
 * order of arrival, it would bring an ended alert back, or end a new episode. The HTTP API does not say when a message
 * was sent, but its times do: a sender makes all repeats valid for equally long, and sends an end when it happens.
 *
 * Why: docs/adr/0112-late-requests-and-lacking-peers.md
 */
import { CLOCK_TOLERANCE_MS, isEndedBySender } from '@tocsin/alerting';
import type { WallMs } from '@tocsin/kernel';
import { msOf, type Alert } from '@tocsin/model';
import type { DoubtedEnd, Held } from './held-alert.ts';
import { statedOf } from './postponed-timeouts.ts';

interface LateMessage {
  /** The alert with the times of its sender. */
  readonly written: Alert;
  /** Whether it looks like an end. */
  readonly isEnd: boolean;
  /** The earliest time at which it may have been sent. */
  readonly unreadSince: WallMs;
}

/** Whether the held alert comes from a later message than this one. */
export function isOvertaken({ written, isEnd, unreadSince }: LateMessage, held: Held): boolean {
  const alert = statedOf(held.alert);
  const [start, end] = [msOf(written.startsAt), msOf(written.endsAt)];
  const [heldEnd, receivedAt] = [msOf(alert.endsAt), msOf(alert.updatedAt)];
  // A start that equals the end was only filled in, and then that of the held alert may be, too.
  if (isEnd && start < end && end <= msOf(alert.startsAt) && receivedAt > unreadSince) return true;
  // Without the validity, this replica has never seen the alert firing, and people may not know of it.
  if (!isEndedBySender(alert) || isEnd || held.validMs <= CLOCK_TOLERANCE_MS) return false;
  return heldEnd > unreadSince && start < heldEnd && end <= heldEnd + held.validMs;
}

/**
 * Whether an end in doubt was a real one, given the firing copy of another replica. The copy shows that a repeat would
 * have lasted clearly longer, and that no sender has called the alert firing since.
 */
export function confirmsEnd(copy: Alert, { alert, sentAfter }: DoubtedEnd, now: WallMs): boolean {
  const end = msOf(alert.endsAt);
  if (isEndedBySender(copy) || msOf(copy.startsAt) >= end) return false;
  return end <= sentAfter + (msOf(copy.endsAt) - now) / 2 && msOf(copy.updatedAt) <= end + CLOCK_TOLERANCE_MS;
}
