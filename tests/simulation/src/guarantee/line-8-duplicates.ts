/**
 * Line 8: people may get a message twice if the sending replica dies or pauses while it sends, or the answer is lost or
 * overdue. In a partition, each side notifies. "Firing" is also repeated if a replica has wrongly let the alert time out.
 */
import { cutSpans, LONG_PAUSE_MS, REQUEST_MS, staysValid, VALID_MS } from './expectations.ts';
import { addsTo, findingOf, isDuringFault, type Duplicate } from './line-7-once.ts';
import { contains, lengthOf, overlapping, overlaps, widened } from './spans.ts';
import type { Finding, Message, Process, Span, Story } from './story.ts';

/** A replica sends without the answers of its peers when it has waited for about this long. */
const OVERDUE_MS = 4_000;

export const duplicates = (story: Story, all: readonly Duplicate[]): readonly Finding[] =>
  all.filter((each) => isDuringFault(story, each) && excuseOf(story, each) === undefined).map(findingOf);

/** Returns the words of line 8 that allow the duplicate. */
export function excuseOf(story: Story, { original, again }: Duplicate): string | undefined {
  const sending = { from: original.at - REQUEST_MS, until: original.answeredAt + REQUEST_MS };
  const processesOf = ({ by, via }: Message): readonly Process[] =>
    [...story.replicas, ...story.receivers].filter(({ name }) => name === by || name === via);
  const pausesOf = (message: Message, atLeastMs: number): readonly Span[] =>
    processesOf(message).flatMap(({ pauses }) => pauses.filter((each) => lengthOf(each) >= atLeastMs));
  // Separate receivers remember what they have sent, so only the death of the process that made the request counts.
  const stops = processesOf(original).find(({ name }) => name === original.via)?.stops ?? [];
  if (stops.some(({ from, isKilled }) => isKilled && contains(sending, from))) return 'died while sending';
  if (overlapping(pausesOf(original, LONG_PAUSE_MS), sending).length > 0) return 'paused while sending';
  // After one pause, a replica catches up before it sends. Only if it pauses again meanwhile does it stop waiting.
  const isLate = widened(pausesOf(again, OVERDUE_MS), -OVERDUE_MS, REQUEST_MS).some((each) =>
    contains(each, again.at),
  );
  if (isLate && overlapping(pausesOf(again, 0), { from: original.at, until: again.at }).length > 1)
    return 'paused while sending';
  if (overlapping(story.lostAnswers, sending).length > 0) return 'the answer was lost';
  if (again.by !== original.by && again.at <= sending.until && isAnswerOverdue(story, original, again))
    return 'the answer was overdue';
  if (isFromOtherSide(story, { original, again })) return 'each side notified';
  return mayHaveTimedOut(story, { original, again }) ? 'wrongly timed out' : undefined;
}

/** People do not get a muted end, so the return of the alert in a later flush looks like a duplicate to them. */
function mayHaveTimedOut(story: Story, { original, again }: Duplicate): boolean {
  const between = { from: original.at, until: again.at };
  if (lengthOf(between) < story.timers.groupIntervalMs - REQUEST_MS) return false;
  // A replica that has restarted waits for the repeats that it has missed.
  const running = story.replicas.filter(
    ({ stops }) => overlapping(widened(stops, 0, VALID_MS), between).length === 0,
  );
  return story.subjects
    .filter(({ name }) => again.firing.includes(name))
    .some((subject) => running.some((replica) => !staysValid(story, replica, subject, between)));
}

/** A replica waits for a peer as long as line 4 says. Attempts that have failed before count, too. */
function isAnswerOverdue(story: Story, original: Message, again: Message): boolean {
  const { groupIntervalMs, peerTimeoutMs } = story.timers;
  const limitMs = Math.max(10_000, Math.min(groupIntervalMs, 4 * peerTimeoutMs));
  if (again.at - original.at >= limitMs - REQUEST_MS) return true;
  const before = { from: again.at - limitMs, until: again.at };
  const hangs = story.replicas.flatMap((each) => each.hangs);
  return overlapping([...story.receiverOutages, ...hangs], before).length > 0;
}

function isFromOtherSide(story: Story, { original, again }: Duplicate): boolean {
  const isAcross = (first: Message, second: Message): boolean =>
    cutSpans(story, first.by, second.by).some((cut) => first.at <= cut.until && contains(cut, second.at));
  if (isAcross(original, again)) return true;
  // Afterwards, the newer message of one side hides from all replicas what the other side has sent.
  return story.messages.some(
    (other) =>
      other.channel === again.channel &&
      other.group === again.group &&
      overlaps(
        { from: other.at, until: other.answeredAt },
        { from: original.at - REQUEST_MS, until: again.at },
      ) &&
      (isAcross(original, other) || isAcross(other, original)) &&
      (addsTo(story, other, again) || again.resolved.some((name) => !other.resolved.includes(name))),
  );
}
