/** Lines 3 to 5 limit the time from a flush to its message. This finds the flushes that had something to say. */
import { downSpans, mutedSpans, othersMs, sentBy, staysValid } from './expectations.ts';
import { contains, overlapping } from './spans.ts';
import { lastMention, type Finding, type Replica, type Span, type Story } from './story.ts';

/** It lasts from the flush until a message about the group arrived from any replica, or until the end of the run. */
export interface Wait extends Span {
  readonly replica: Replica;
  /** The alert fires, is not muted, and is news to the channel. */
  readonly about: string;
  /** The limit of lines 3 and 4, and the part of it that line 4 adds. */
  readonly limit: number;
  readonly othersMs: number;
  readonly hasDigest: boolean;
}

export function waitsOf(story: Story): readonly Wait[] {
  return story.subjects.flatMap((subject) => {
    const muted = mutedSpans(story, subject);
    return story.replicas.flatMap((replica) =>
      replica.flushes.flatMap(({ alerts, at }) => {
        const episode = alerts.includes(subject.name)
          ? subject.episodes.find((each) => contains(each, at))
          : undefined;
        if (episode === undefined) return [];
        return subject.channels.flatMap(({ name, hasDigest }): Wait[] => {
          const last = lastMention(story, subject, name, at);
          if (last !== undefined && (last.at >= episode.from || last.firing.includes(subject.name)))
            return [];
          const first = story.messages.find(
            (each) => each.at >= at && each.channel === name && each.group === subject.group,
          );
          const limit = sentBy(story, replica, hasDigest, at);
          const span = { from: at, until: limit };
          // These end the flush, or keep it from its receiver. Line 2 still demands the notification.
          const ends = [
            ...downSpans(replica),
            ...replica.hangs,
            ...story.reloads,
            ...story.receiverOutages,
            ...muted,
          ];
          if (
            overlapping(ends, span).length > 0 ||
            !staysValid(story, replica, subject, { from: at, until: at + 1 })
          )
            return [];
          const until = first?.at ?? story.lengthMs;
          return [
            {
              from: at,
              until,
              replica,
              about: `${subject.name} for ${name}`,
              limit,
              hasDigest,
              othersMs: othersMs(story, replica, hasDigest, span),
            },
          ];
        });
      }),
    );
  });
}

export const lateness = ({ about, from, replica, until }: Wait, limit: number): readonly Finding[] =>
  until <= limit
    ? []
    : [
        {
          at: limit,
          what: `${replica.name} flushed ${about} at ${from} ms; the message was due within ${limit - from} ms, and had not come after ${until - from - 1} ms`,
        },
      ];
