/**
 * Line 10: a timeout waits while there is evidence that repeats cannot arrive, for at most an hour. That of a heartbeat
 * never waits, except after a restart or a move.
 */
import { falseFirings, lostEnds } from './ends.ts';
import {
  AFTER_RETURN_MS,
  forgottenAt,
  heartbeatGaps,
  POSTPONED_MAX_MS,
  sender,
  TRAVEL_MS,
  VALID_MS,
} from './expectations.ts';
import { contains, lengthOf, overlapping } from './spans.ts';
import { isShownFiring, type Finding, type Replica, type Span, type Story } from './story.ts';

export const timeouts = (story: Story): readonly Finding[] => [
  ...earlyTimeouts(story),
  ...lostEnds(story, true),
  ...falseFirings(story, true),
];

function* earlyTimeouts(story: Story): Iterable<Finding> {
  for (const { at, by, channel, resolved } of story.messages)
    for (const subject of story.subjects.filter(
      ({ isHeartbeat, name }) => !isHeartbeat && resolved.includes(name),
    )) {
      const replica = sender(story, by);
      if (replica.isForeign || !isShownFiring(story, subject, channel, at - 1)) continue;
      // A repeat that has waited in a socket may still be unread.
      const readUntil = Math.min(
        at,
        ...overlapping(replica.pauses, { from: at - TRAVEL_MS, until: at }).map(({ from }) => from),
      );
      const sent = (subject.reports ?? []).filter((report) => report.at <= at);
      const last = sent.findLast((report) => report.at < readUntil);
      if (last?.to.includes(by) !== true || sent.some((report) => report.at >= last.at && !report.isFiring))
        continue;
      if (forgottenAt(story, replica, last) < Math.min(at, last.at + VALID_MS)) continue;
      const why = evidence(story, replica, last.at + VALID_MS).find((each) => contains(each, at))?.why;
      if (why !== undefined)
        yield { at, what: `${by} let ${subject.name} time out for ${channel}, although ${why}` };
    }
}

/** Returns the spans in which the replica must keep an alert that has timed out. */
function evidence(story: Story, replica: Replica, timesOutAt: number): readonly (Span & { why: string })[] {
  const marginMs = TRAVEL_MS + story.skewMs;
  // Senders get at least as long to repeat their alerts as the pause has lasted.
  const paused = replica.pauses
    .filter(
      ({ from, until, isOnlyWorker }) => !isOnlyWorker && from + marginMs < timesOutAt && timesOutAt < until,
    )
    .map((pause) => ({
      from: pause.until,
      until: pause.until + lengthOf(pause) - marginMs,
      why: 'it had paused',
    }));
  const silent = heartbeatGaps(story, () => true)
    .filter(({ from, until }) => from + VALID_MS / 2 + marginMs < timesOutAt && timesOutAt < until)
    .filter(({ from }) =>
      heartbeatGaps(story, ({ to }) => to.includes(replica.name)).some((gap) => gap.from === from),
    )
    .map((gap) => {
      const returnMs = lengthOf(gap) > VALID_MS + marginMs ? AFTER_RETURN_MS : 0;
      const until = Math.min(gap.until + returnMs, gap.from + POSTPONED_MAX_MS) - marginMs;
      return { from: gap.from, until, why: "its sender's heartbeat was overdue" };
    });
  return [...paused, ...silent].filter(
    (span) => !overlapping(replica.stops, span).some(({ losesDisk }) => losesDisk),
  );
}
