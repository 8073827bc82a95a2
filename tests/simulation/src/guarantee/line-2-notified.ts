/** Line 2: an alert that is not muted, and fires until its group's flush, is notified if one replica runs. */
import {
  downSpans,
  firingNotifiedBy,
  firingSince,
  groupOf,
  knownAt,
  MINUTE_MS,
  mutedSpans,
  sentBy,
  splitSpans,
} from './expectations.ts';
import { contains, lengthOf, overlapping, without } from './spans.ts';
import { lastMention, type Channel, type Finding, type Span, type Story, type Subject } from './story.ts';

export function* notified(story: Story): Iterable<Finding> {
  for (const subject of story.subjects) {
    const muted = mutedSpans(story, subject);
    for (const episode of subject.episodes)
      for (const unmuted of without(episode, muted))
        for (const channel of subject.channels) yield* missed(story, subject, channel, episode, unmuted);
  }
}

function* missed(
  story: Story,
  subject: Subject,
  channel: Channel,
  episode: Span,
  unmuted: Span,
): Iterable<Finding> {
  const { name } = subject;
  // Line 9 may excuse a false "resolved", but not that it stays the last word.
  const falseEnds = story.messages.filter(
    (each) => each.channel === channel.name && each.resolved.includes(name) && contains(unmuted, each.at),
  );
  const deadlines = [
    Math.min(
      firingNotifiedBy(story, subject, channel, episode, unmuted.from),
      promptlyBy(story, subject, channel, episode, unmuted.from),
    ),
    ...falseEnds.map(({ answeredAt, by }) =>
      firingNotifiedBy(story, subject, channel, episode, answeredAt, by),
    ),
  ];
  for (const at of deadlines) {
    if (at >= Math.min(unmuted.until, story.lengthMs)) continue;
    const last = lastMention(story, subject, channel.name, at);
    // A false "resolved" has a deadline of its own.
    if (last !== undefined && falseEnds.includes(last) && at < (deadlines[falseEnds.indexOf(last) + 1] ?? 0))
      continue;
    if (
      last?.firing.includes(name) === true &&
      (last.at >= episode.from || last.at >= firingSince(story, [subject], episode.from))
    )
      continue;
    const what = `${channel.name} does not know of ${name}, which has fired since ${episode.from} ms and is unmuted since ${unmuted.from} ms`;
    yield { at, what };
  }
}

/** Without faults, a new group flushes after `group_wait`. With `notify_after_mute`, so does one whose mute has ended. */
function promptlyBy(
  story: Story,
  subject: Subject,
  { hasDigest }: Channel,
  episode: Span,
  unmutedAt: number,
): number {
  const { groupIntervalMs, groupWaitMs, notifiesAfterMute } = subject.timers;
  const last = story.replicas.at(-1);
  if (last === undefined) return Infinity;
  const known = knownAt(story, last, subject, episode.from);
  const at = sentBy(story, last, hasDigest, Math.max(known, unmutedAt) + groupWaitMs + story.skewMs);
  const faults = [
    ...story.replicas.flatMap((each) => [...each.pauses, ...each.hangs, ...downSpans(each)]),
    ...splitSpans(story),
    ...story.receiverOutages,
    ...story.reloads,
  ];
  if (overlapping(faults, { from: episode.from - groupIntervalMs, until: at }).length > 0) return Infinity;
  if (unmutedAt > episode.from)
    return notifiesAfterMute === true && unmutedAt > known + groupIntervalMs ? at : Infinity;
  // A delayed end must not make any first notification later.
  return firingSince(story, groupOf(story, subject.group), episode.from, 0) === episode.from ? at : Infinity;
}

/** This is all that is promised outside the assumptions of line 1. */
export function* keepsNotifying(story: Story): Iterable<Finding> {
  for (const { channels, episodes, inhibitedBy, mutes, name } of story.subjects) {
    const isLong = ({ from, until }: Span): boolean =>
      lengthOf({ from, until: Math.min(until, story.lengthMs) }) > 8 * MINUTE_MS;
    if (mutes.length > 0 || inhibitedBy !== undefined || !episodes.some(isLong)) continue;
    for (const channel of channels)
      if (!story.messages.some((each) => each.channel === channel.name && each.firing.includes(name)))
        yield { at: story.lengthMs, what: `${channel.name} never got ${name}` };
  }
}
