/**
 * @module alertmanager-core/notification/partial-delivery
 *
 * An integration may have several targets, such as the recipients of a mail, of which only some take a message. The
 * notification log cannot say that. Real Alertmanagers read it, too, and would never notify the others. So the log
 * stays as it is, the notification remains due, and a separate list says which targets have which message. This
 * module reads that list for the message that would be sent now.
 *
 * - A target is left out only if it has this very message, and nothing that contradicts it has been sent since.
 * - Targets that have a message are reminded after the repeat interval, as if it had been logged.
 * - If a target has a message that is no longer true, it is notified, even if the log sees no change.
 *
 * The list has several messages, because replicas that know different alerts take turns in retrying. With only one,
 * every attempt would look like a change.
 */
import { isListed } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import type { AlertHash } from '@tocsin/model';

const MESSAGES_MAX = 4;
/** Contradictions are only found among this many firing, and as many resolved alerts of a message. */
const HASHES_MAX = 200;

interface MessageFacts {
  /** The notification ID. It repeats as long as nothing is logged. */
  readonly id: string;
  /** The latest start of its alerts. It distinguishes episodes that have the same ID. */
  readonly startedAt: WallMs;
  readonly firing: readonly AlertHash[];
  readonly resolved: readonly AlertHash[];
}

interface Progress {
  /** The targets that have the message, as the receivers name them. */
  readonly reached: readonly string[];
  /** How often a message with this ID was begun for all targets before. */
  readonly round: number;
  /** When this round began. */
  readonly at: WallMs;
}

export type PartialMessage = MessageFacts & Progress;

/** `earlier` has the newest message first. A round that began before `remindBefore` is over. */
export function progressOf(
  earlier: readonly PartialMessage[],
  message: MessageFacts,
  { now, remindBefore }: { readonly now: WallMs; readonly remindBefore: WallMs },
): Progress {
  const same = earlier.find(({ id }) => id === message.id);
  if (same === undefined) return { reached: [], round: 0, at: now };
  const isOver =
    same.at < remindBefore ||
    same.startedAt < message.startedAt ||
    earlier.slice(0, earlier.indexOf(same)).some((later) => contradicts(later, message));
  return isOver ? { reached: [], round: same.round + 1, at: now } : same;
}

/** Whether the last message of some target shows an alert in another state than `current` does. */
export function isCorrectionDue(earlier: readonly PartialMessage[], current: AlertStates): boolean {
  const corrected = new Set<string>();
  for (const message of earlier) {
    if (contradicts(message, current) && message.reached.some((target) => !corrected.has(target)))
      return true;
    for (const target of message.reached) corrected.add(target);
  }
  return false;
}

/** Returns the list after an attempt that has reached further targets. */
export const withPartialMessage = (
  earlier: readonly PartialMessage[],
  { at, firing, id, reached, resolved, round, startedAt }: PartialMessage,
): readonly PartialMessage[] =>
  [
    {
      id,
      startedAt,
      at,
      round,
      reached,
      firing: firing.slice(0, HASHES_MAX),
      resolved: resolved.slice(0, HASHES_MAX),
    },
    ...earlier.filter((each) => each.id !== id),
  ].slice(0, MESSAGES_MAX);

type AlertStates = Pick<MessageFacts, 'firing' | 'resolved'>;

const contradicts = (sent: AlertStates, current: AlertStates): boolean =>
  sent.firing.some((hash) => isListed(current.resolved, hash)) ||
  sent.resolved.some((hash) => isListed(current.firing, hash));
