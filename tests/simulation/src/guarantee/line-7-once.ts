/** Line 7: without faults, people get each message once. */
import { groupOf, mutedSpans, splitSpans, TRAVEL_MS } from './expectations.ts';
import { overlapping } from './spans.ts';
import type { Finding, Message, Span, Story, Subject } from './story.ts';

export interface Duplicate {
  readonly original: Message;
  readonly again: Message;
}

/** A message is a duplicate if it tells people nothing new, and is no reminder. */
export function duplicatesIn(story: Story): readonly Duplicate[] {
  const last = new Map<string, Message>();
  const resolvedAt = new Map<string, number>();
  const found: Duplicate[] = [];
  for (const again of story.messages) {
    const key = `${again.channel} ${again.group}`;
    const original = last.get(key);
    const hasNewEnd = again.resolved.some((name) => {
      const from = resolvedAt.get(`${key} ${name}`);
      const subject = story.subjects.find((each) => each.name === name);
      return from === undefined || (subject !== undefined && firesAgain(subject, { from, until: again.at }));
    });
    for (const name of again.resolved) resolvedAt.set(`${key} ${name}`, again.at);
    for (const name of again.firing) resolvedAt.delete(`${key} ${name}`);
    if (original === undefined || hasNewEnd || addsTo(story, original, again)) last.set(key, again);
    else found.push({ original, again });
  }
  return found;
}

/** Whether `next` is worth sending to people who have got only `known`, apart from the ends in it. */
export function addsTo(story: Story, known: Message, next: Message): boolean {
  if (next.firing.some((name) => !known.firing.includes(name))) return true;
  if (next.firing.length === 0) return known.firing.length > 0;
  const members = groupOf(story, next.group);
  const { notifiesAfterMute, repeatIntervalMs } = members[0]?.timers ?? story.timers;
  if (next.at - known.at >= repeatIntervalMs - TRAVEL_MS - story.skewMs) return true;
  const since = { from: known.at, until: next.at };
  const wasMuted = (subject: Subject): boolean => overlapping(mutedSpans(story, subject), since).length > 0;
  return members
    .filter(({ name }) => next.firing.includes(name))
    .some((subject) => firesAgain(subject, since) || (notifiesAfterMute === true && wasMuted(subject)));
}

/** People may not have got the end of an episode, but the next one is news. */
const firesAgain = ({ detectionMs, episodes }: Subject, { from, until }: Span): boolean =>
  episodes.slice(1).some((each) => each.from + detectionMs + TRAVEL_MS >= from && each.from <= until);

export function isDuringFault(story: Story, { original, again }: Duplicate): boolean {
  const faults = [
    ...[...story.replicas, ...story.receivers].flatMap(({ pauses, stops }) => [...pauses, ...stops]),
    ...story.replicas.flatMap(({ hangs }) => hangs),
    ...splitSpans(story),
    ...story.receiverOutages,
    ...story.slowAnswers,
  ];
  return overlapping(faults, { from: original.at - TRAVEL_MS, until: again.at }).length > 0;
}

export const findingOf = ({ original, again }: Duplicate): Finding => ({
  at: again.at,
  what: `${again.by} repeated to ${again.channel} what ${original.by} had sent about ${again.group} at ${original.at} ms`,
});

export const once = (story: Story, duplicates: readonly Duplicate[]): readonly Finding[] =>
  duplicates.filter((each) => !isDuringFault(story, each)).map(findingOf);
