/** Line 6: while an alert fires and nobody has acknowledged it, a reminder follows each `repeat_interval`. */
import { firingNotifiedBy, mutedSpans, TRAVEL_MS } from './expectations.ts';
import { widened, without } from './spans.ts';
import type { Finding, Story } from './story.ts';

export function* reminders(story: Story): Iterable<Finding> {
  for (const subject of story.subjects) {
    const { acknowledgements, episodes, group, name, timers } = subject;
    const quiet = [...mutedSpans(story, subject), ...widened(acknowledgements, TRAVEL_MS, TRAVEL_MS)];
    for (const channel of subject.channels) {
      const messages = story.messages.filter((each) => each.channel === channel.name && each.group === group);
      for (const [index, { answeredAt, at, firing }] of messages.entries()) {
        if (!firing.includes(name)) continue;
        const nextAt = Math.min(messages[index + 1]?.at ?? Infinity, story.lengthMs);
        const dueAt = answeredAt + timers.repeatIntervalMs + TRAVEL_MS + story.skewMs;
        for (const episode of episodes)
          for (const { from, until } of without(
            { from: Math.max(episode.from, dueAt), until: Math.min(episode.until, nextAt) },
            quiet,
          )) {
            const limit = firingNotifiedBy(story, subject, channel, episode, from);
            if (limit < until)
              yield {
                at: limit,
                what: `${channel.name} was last notified of ${name} at ${at} ms, and it still fires`,
              };
          }
      }
    }
  }
}
