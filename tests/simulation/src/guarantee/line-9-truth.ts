/**
 * Line 9: "resolved" means that the sender said so, or stopped repeating the alert. Every end that was asked for is
 * sent. After a pause or restart, or in a partition, "firing" or "resolved" may be wrong until the next repeat arrives.
 */
import { falseFirings, lostEnds } from './ends.ts';
import { groupOf, mutedSpans, sender, splitSpans, staysValid, sureAt, TRAVEL_MS } from './expectations.ts';
import { contains } from './spans.ts';
import type { Finding, Message, Story } from './story.ts';

export const truth = (story: Story): readonly Finding[] => [
  ...falseEnds(story),
  ...lostEnds(story, false),
  ...falseFirings(story, false),
];

/** A repeat that comes too late, and reaches only a peer, is found when the replicas compare checksums. */
const CHECKSUMS_MS = 10_000;

const closesIncident = ({ incident, firing }: Message): boolean =>
  incident !== undefined && firing.length === 0;

function* falseEnds(story: Story): Iterable<Finding> {
  const splits = splitSpans(story);
  for (const [index, message] of story.messages.entries()) {
    const { at, by, channel, group, resolved } = message;
    const incident = closesIncident(message) ? openIncident(story.messages.slice(0, index), message) : [];
    for (const subject of groupOf(story, group)) {
      const { name } = subject;
      const episode = subject.episodes.find((each) => contains(each, at));
      if (episode === undefined || (!resolved.includes(name) && incident.length === 0)) continue;
      const replica = sender(story, by);
      const from = decidedAt(story, message);
      if (from <= sureAt(story, replica, subject, episode.from)) continue;
      const isDirect = subject.reports?.findLast((report) => report.at < from)?.to.includes(by) ?? true;
      const valid = { from: from - TRAVEL_MS - (isDirect ? 0 : CHECKSUMS_MS), until: at };
      if (!staysValid(story, replica, subject, valid)) continue;
      const fact = `${name}, which has fired since ${episode.from} ms`;
      if (resolved.includes(name)) yield { at, what: `${channel} got "resolved" from ${by} for ${fact}` };
      // An incident only contains the episodes that it was notified of. A muted alert keeps it open only if every
      // replica knows that it is in there.
      const isMuted = mutedSpans(story, subject).some((each) => contains(each, at));
      const isIn = (each: Message): boolean =>
        each.at >= episode.from &&
        each.firing.includes(name) &&
        !(isMuted && splits.some((split) => contains(split, each.at)));
      if (!resolved.includes(name) && incident.some(isIn))
        yield { at, what: `${by} closed the incident of ${fact}` };
    }
  }
}

/** A request that was decided before a pause leaves after it. */
function decidedAt({ receivers, replicas }: Story, { at, by, via }: Message): number {
  const pauses = [...replicas, ...receivers]
    .filter(({ name }) => name === by || name === via)
    .flatMap((each) => each.pauses);
  return Math.min(at, ...pauses.filter(({ until }) => until > at - TRAVEL_MS).map(({ from }) => from));
}

/** Returns the messages that have opened and updated the incident which `closing` closes. */
function openIncident(earlier: readonly Message[], closing: Message): readonly Message[] {
  const same = earlier.filter(
    ({ channel, incident }) => channel === closing.channel && incident === closing.incident,
  );
  return same.slice(same.findLastIndex(closesIncident) + 1);
}
