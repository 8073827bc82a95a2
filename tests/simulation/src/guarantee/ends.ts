/** Lines 9 and 10 both limit for how long people may take an alert to be firing. They differ in how it has ended. */
import {
  groupOf,
  longestDelayMs,
  mutedSpans,
  notifiedBy,
  possibleSpans,
  sender,
  sentBy,
} from './expectations.ts';
import { contains, overlapping } from './spans.ts';
import { lastMention, type Channel, type Finding, type Story, type Subject } from './story.ts';

/** Finds the ends that people did not get. */
export function* lostEnds(story: Story, ofTimeouts: boolean): Iterable<Finding> {
  for (const subject of story.subjects)
    for (const channel of subject.channels.filter(({ sendsResolved }) => sendsResolved))
      for (const [index, episode] of subject.episodes.entries()) {
        if (episode.timesOutAt < episode.statedAt !== ofTimeouts) continue;
        const nextAt = Math.min(subject.episodes[index + 1]?.from ?? Infinity, story.lengthMs);
        // Line 9 may excuse a "firing" after the end, but not that it stays the last word.
        const firedAt = story.messages.findLast(
          ({ at, channel: name, firing }) =>
            at < nextAt && name === channel.name && firing.includes(subject.name),
        )?.answeredAt;
        const at = endNotifiedBy(story, subject, channel, index, firedAt ?? Infinity);
        const last = lastMention(story, subject, channel.name, at);
        if (at >= nextAt || last?.firing.includes(subject.name) !== true) continue;
        // A muted end is not sent, and a muted alert keeps the incident of its group open.
        const muting = last.incident === undefined ? [subject] : groupOf(story, subject.group);
        const muted = muting.flatMap((each) => mutedSpans(story, each));
        if (overlapping(muted, { from: last.at, until: at }).length === 0)
          yield {
            at,
            what: `${channel.name} got no "resolved" for ${subject.name}, which ended at ${episode.until} ms`,
          };
      }
}

function endNotifiedBy(
  story: Story,
  subject: Subject,
  channel: Channel,
  index: number,
  notBefore: number,
): number {
  const all = story.replicas.map((replica) => {
    const overAt = possibleSpans(story, replica, subject)[index]?.until ?? Infinity;
    return notifiedBy(story, replica, subject, channel, Math.max(overAt, notBefore) + longestDelayMs(story));
  });
  return Math.min(...all);
}

/** Finds the messages that call an alert firing after its end. One that ends while its message waits is still sent. */
export function* falseFirings(story: Story, ofTimeouts: boolean): Iterable<Finding> {
  for (const { at, by, channel, firing } of story.messages)
    for (const subject of story.subjects.filter(({ name }) => firing.includes(name))) {
      const replica = sender(story, by);
      const span = possibleSpans(story, replica, subject).findLast(({ from }) => from <= at);
      if ((span?.isTimeout ?? false) !== ofTimeouts || (span !== undefined && contains(span, at))) continue;
      const hasDigest = subject.channels.some((each) => each.name === channel && each.hasDigest);
      if (span !== undefined && at <= sentBy(story, replica, hasDigest, span.until)) continue;
      yield {
        at,
        what: `${channel} got "firing" from ${by} for ${subject.name}, which ended at ${span?.episode.until} ms`,
      };
    }
}
