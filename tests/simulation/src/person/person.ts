/**
 * @module simulation/person/person
 *
 * Judges a world with people by the guarantee, and asks whether the features for people have misled them:
 *
 *  - No escalation says something false.
 *  - Resent dead letters bring neither old news as if it were new, nor the same message twice.
 *  - With `resolve_delay`, "resolved" waits for that time.
 *
 * Like the checks of the guarantee, it imports no code of the product.
 */
import {
  downSpans,
  firingSince,
  groupOf,
  longestDelayMs,
  mutedSpans,
  possibleAnywhere,
  sender,
  splitSpans,
  staysValid,
  sureAt,
  TRAVEL_MS,
} from '../guarantee/expectations.ts';
import { checkGuarantee, checkKeepsNotifying, violationsOf, type Verdict } from '../guarantee/guarantee.ts';
import { afterCalm, contains, overlapping, widened } from '../guarantee/spans.ts';
import {
  lastMention,
  mentions,
  type Finding,
  type Message,
  type Story,
  type Subject,
} from '../guarantee/story.ts';
import type { Played, Script } from './play.ts';

type Judged = Pick<Played, 'story' | 'messages'> & {
  readonly script: Pick<Script, 'faults' | 'resends' | 'skewsMs'>;
};

export function judge({ script, story, messages }: Judged): Verdict {
  const hasWrongClock = script.skewsMs.length > 0 || script.faults.some(({ kind }) => kind === 'clock');
  if (hasWrongClock) return checkKeepsNotifying(story);
  const { violations, excused } = checkGuarantee(story);
  return {
    violations: [
      ...violations,
      ...violationsOf('escalations are true', falseEscalations(story)),
      ...violationsOf('resends bring no old news', resentTwice(story, script.resends, messages)),
      ...violationsOf('ends are delayed', undelayedEnds(story)),
    ],
    excused,
  };
}

const isForTeam = ({ channel }: Message): boolean => channel.startsWith('team');
/** After a flush is due, each replica has had its turn within this time. */
const turnsMs = ({ replicas, timers }: Story): number => replicas.length * timers.peerTimeoutMs + TRAVEL_MS;

function* falseEscalations(story: Story): Iterable<Finding> {
  for (const { at, firing, group, isEscalation } of story.messages) {
    if (isEscalation !== true) continue;
    const members = groupOf(story, group);
    const lasting = members.filter(
      (each) =>
        firing.includes(each.name) && possibleAnywhere(story, each).some((span) => contains(span, at)),
    );
    const waitedMs = at - (firstNotifiedAt(story, members, at) ?? at);
    const lie = (truth: string): Finding => ({
      at,
      what: `the escalation of ${firing.join(', ')} is false: ${truth}`,
    });
    if (lasting.length === 0) yield lie('nothing of it is firing');
    else if (lasting.every((each) => isAcknowledged(story, each, at))) yield lie('somebody has acknowledged');
    else if (waitedMs < (story.timers.escalateAfterMs ?? Infinity) - TRAVEL_MS)
      yield lie(`the team has known of this episode for only ${waitedMs} ms`);
  }
}

/** Returns when the team first got a message about the episode of a group that lasts at `at`. */
function firstNotifiedAt(story: Story, members: readonly Subject[], at: number): number | undefined {
  const since = firingSince(story, members, at);
  const known = story.messages.filter(
    (each) =>
      isForTeam(each) && each.group === members[0]?.group && contains({ from: since, until: at }, each.at),
  );
  // An end that only one side of a partition has seen does not end the episode on the other side.
  const lasting = [...members.flatMap(({ episodes }) => episodes), ...splitSpans(story)];
  const allClear = known.findLastIndex(
    (each) => each.firing.length === 0 && !lasting.some((span) => contains(span, each.at)),
  );
  return known.slice(allClear + 1).find(({ firing }) => firing.length > 0)?.at;
}

/**
 * People cannot see flushes. For them an acknowledgement lasts until it expires, or until the alert has ended and
 * a message has mentioned it since.
 */
function isAcknowledged(story: Story, subject: Subject, at: number): boolean {
  // A new acknowledgement replaces the one before it, also if it is shorter.
  const latest = subject.acknowledgements.findLast(({ from }) => from <= at);
  if (latest === undefined || at >= latest.until - TRAVEL_MS) return false;
  // A replica that is cut off from the one that took the acknowledgement escalates.
  const unaware = [
    ...story.replicas.flatMap((each) => [...downSpans(each), ...each.pauses]),
    ...splitSpans(story),
  ];
  if (at <= afterCalm(latest.from, TRAVEL_MS, unaware)) return false;
  const until = subject.episodes.find((span) => contains(span, latest.from))?.until ?? latest.from;
  const isValid = story.replicas.every((each) =>
    staysValid(story, each, subject, { from: latest.from, until: Math.min(at, until) }),
  );
  const since = { from: isValid ? until : latest.from, until: at };
  return !story.messages.some(
    (each) => isForTeam(each) && contains(since, each.at) && mentions(each, subject),
  );
}

/** Line 9 of the guarantee finds a resend that calls an old alert firing. */
function* resentTwice(
  story: Story,
  resends: readonly number[],
  messages: Played['messages'],
): Iterable<Finding> {
  const spans = widened(
    resends.map((at) => ({ from: at, until: at })),
    0,
    story.timers.groupIntervalMs + turnsMs(story),
  );
  const seen = new Set<string>();
  const sinceNews = new Map<string, readonly string[]>();
  for (const { at, content, group, incident, isResent, to } of messages) {
    if (to !== 'team' || incident !== undefined || !spans.some((span) => contains(span, at))) continue;
    // After other news of its group, a flush may say something again, as it does without a resend.
    const recent = sinceNews.get(group) ?? [];
    sinceNews.set(group, isResent ? [...recent, content] : [content]);
    if (isResent ? seen.has(content) : recent.includes(content))
      yield { at, what: `team's chat got the same message about ${group} twice after a resend` };
    seen.add(content);
  }
}

function* undelayedEnds(story: Story): Iterable<Finding> {
  const { messages, subjects, timers } = story;
  if (timers.resolveDelayMs === undefined) return;
  const overMs = (subject: Subject, { at, by }: Message): number =>
    at -
    (subject.episodes.findLast(({ from }) => sureAt(story, sender(story, by), subject, from) < at)?.until ??
      0);
  const endsIn = ({ resolved }: Message): readonly Subject[] =>
    subjects.filter(({ name }) => resolved.includes(name));
  for (const message of messages.filter(isForTeam)) {
    const { at, by, channel, group } = message;
    for (const subject of endsIn(message)) {
      const waitedMs = overMs(subject, message);
      const last = lastMention(story, subject, channel, at - 1);
      if (waitedMs >= timers.resolveDelayMs - TRAVEL_MS || last?.firing.includes(subject.name) !== true)
        continue;
      // A replica that is cut off may not know that people were notified, and one that lacks repeats sees another end.
      const since = { from: last.at, until: at };
      if (overlapping([...mutedSpans(story, subject), ...splitSpans(story)], since).length > 0) continue;
      if (
        !staysValid(story, sender(story, by), subject, { from: last.at, until: Math.min(at, at - waitedMs) })
      )
        continue;
      // An end that has waited for as long as it may takes the others of its group with it.
      const isOverdueIn = (each: Message): boolean =>
        endsIn(each).some((end) => overMs(end, each) >= longestDelayMs(story));
      if (
        !messages.some(
          (each) => each.group === group && Math.abs(each.at - at) <= turnsMs(story) && isOverdueIn(each),
        )
      )
        yield { at, what: `${channel} got "resolved" for ${subject.name} after only ${waitedMs} ms` };
    }
  }
}
