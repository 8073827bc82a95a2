/**
 * @module simulation/person/person
 *
 * The model of the person. The other checkers ask whether the replicas agree and send once. They cannot see a
 * message that all replicas agree on and that is wrong. This one knows only what really happened and what
 * arrived, and asks whether people were misled:
 *
 *   C15  Nobody is notified that something has ended while it lasts, unless its sender reached no connected
 *        replica until `endsAt`. ADR 128 has the exceptions for partitions, and any further one needs an ADR.
 *   C16  Every unmuted episode that lasts long enough is notified.
 *   C17  No escalation says something false.
 *   C18  Resent dead letters bring neither old news as if it were new, nor the same message twice.
 *   C20  With `resolve_delay`, "resolved" waits for that time and then comes. No message calls the alert firing
 *        meanwhile.
 *
 * It must not import code of the product, because it would then share the product's mistakes.
 *
 * Why: docs/design/testing.md
 */
import type { Violation } from '../checkers/checker.ts';
import {
  digestMs,
  firingSince,
  flushedAt,
  knownAt,
  longestDelayMs,
  mutedSpans,
  possibleSpans,
  QUERIES_MS,
  reportedSpans,
  splitSpans,
  subjectsOf,
  TRAVEL_MS,
  turnsMs,
  type Subject,
} from './expectations.ts';
import { afterCalm, contains, widened, without } from './spans.ts';
import type { Message, Span, Story } from './story.ts';

interface View {
  readonly story: Story;
  readonly subjects: readonly Subject[];
  readonly messages: readonly Message[];
}

/** `messages` must be in the order of their arrival. The result is sorted by time. */
export function judge(story: Story, messages: readonly Message[]): readonly Violation[] {
  // A chat message that says that it is about the past changes nobody's belief. An incident changes anyway.
  const news = messages.filter(({ incident, isReplay }) => incident !== undefined || !isReplay);
  const view = { story, subjects: subjectsOf(story), messages: news };
  return [
    ...falseEnds(view),
    ...missedEpisodes(view),
    ...falseHeartbeats(view),
    ...missedWrongClock(view),
    ...falseEscalations(view),
    ...oldNews(view),
    ...resentTwice(story, messages),
    ...(story.timers.resolveDelayMs === undefined ? [] : [...lostEnds(view), ...undampedEnds(view)]),
  ].toSorted((left, right) => left.at - right.at);
}

const TEAM_CHANNELS = ["team's chat", "team's pager"];

const channelOf = ({ to, incident }: Message): string =>
  `${to}'s ${incident === undefined ? 'chat' : 'pager'}`;
const mentions = ({ firing, resolved }: Message, name: string): boolean =>
  firing.includes(name) || resolved.includes(name);
const closesIncident = ({ incident, firing }: Message): boolean =>
  incident !== undefined && firing.length === 0;
const isSplit = ({ partitions }: Story, at: number): boolean =>
  splitSpans(partitions).some((span) => contains(span, at));

// ---- C15 --------------------------------------------------------------------------------------------

function* falseEnds({ story, subjects, messages }: View): Iterable<Violation> {
  for (const [index, message] of messages.entries()) {
    const { at, resolved } = message;
    const incident = closesIncident(message) ? openIncident(messages.slice(0, index), message) : [];
    for (const subject of subjects) {
      const { name } = subject;
      const span = reportedSpans(subject).find((each) => contains(each, at));
      if (span === undefined || at <= knownAt(subject, span.from)) continue;
      const fact = `${name}, which has fired since ${span.from} ms`;
      const isMuted = mutedSpans(story, subject, subjects).some((each) => contains(each, at));
      // An incident only contains the episodes that it was notified of (ADR 117).
      // A muted alert keeps the incident open only if every replica knows that it is in there (ADR 128).
      const known = isMuted ? incident.filter((each) => !isSplit(story, each.at)) : incident;
      if (resolved.includes(name))
        yield { claim: 'C15', at, what: `${channelOf(message)} got "resolved" for ${fact}` };
      else if (known.some((each) => each.at >= span.from && each.firing.includes(name)))
        yield { claim: 'C15', at, what: `${channelOf(message)} closed the incident of ${fact}` };
    }
  }
}

/** Returns the messages that have opened and updated the incident which `closing` closes. */
function openIncident(earlier: readonly Message[], closing: Message): readonly Message[] {
  const same = earlier.filter(({ to, incident }) => to === closing.to && incident === closing.incident);
  return same.slice(same.findLastIndex(closesIncident) + 1);
}

// ---- C16 --------------------------------------------------------------------------------------------

function* missedEpisodes(view: View): Iterable<Violation> {
  const { story, subjects, messages } = view;
  for (const subject of subjects) {
    const { name } = subject;
    const muted = mutedSpans(story, subject, subjects);
    for (const episode of reportedSpans(subject)) {
      for (const unmuted of without(episode, muted)) {
        const pagedAt = notifiedBy(view, subject, episode, unmuted.from);
        const since = firingSince(story, [subject], episode.from);
        for (const channel of TEAM_CHANNELS) {
          const at = pagedAt + (channel === "team's chat" ? digestMs(story, subject) : 0);
          if (at >= Math.min(unmuted.until, story.lengthMs)) continue;
          const last = messages.findLast(
            (each) => each.at <= at && channelOf(each) === channel && mentions(each, name),
          );
          if (last !== undefined && last.at >= since && last.firing.includes(name)) continue;
          const what = `${channel} got nothing about ${name}, which has fired since ${episode.from} ms and is unmuted since ${unmuted.from} ms`;
          yield { claim: 'C16', at, what };
        }
      }
    }
  }
}

/** The formula for "long enough": returns when people must know of an episode that is unmuted from `unmutedAt` on. */
function notifiedBy({ story, subjects }: View, subject: Subject, episode: Span, unmutedAt: number): number {
  const { groupIntervalMs, groupWaitMs, notifiesAfterMute } = story.timers;
  const group = subjects.filter((each) => each.group === subject.group);
  // A delayed end must not make any first notification later.
  const isNewGroup = firingSince(story, group, episode.from, 0) === episode.from;
  const waitMs = subject.detectionMs + (isNewGroup ? groupWaitMs : groupIntervalMs);
  const isCalm = flushedAt(story, subject, episode.from, waitMs) === episode.from + waitMs + turnsMs(story);
  // After a fault, nobody can tell when the timer of the group is due.
  const nextFlushAt = (at: number): number =>
    flushedAt(story, subject, at, subject.detectionMs + groupIntervalMs);
  const firstFlushAt = isCalm ? flushedAt(story, subject, episode.from, waitMs) : nextFlushAt(episode.from);
  if (unmutedAt === episode.from) return firstFlushAt;
  const promptAt = flushedAt(story, subject, unmutedAt, groupWaitMs);
  const isPrompt = notifiesAfterMute && promptAt === unmutedAt + groupWaitMs + turnsMs(story);
  return Math.max(firstFlushAt, isPrompt ? promptAt : nextFlushAt(unmutedAt));
}

/** A dead man's switch notifies people of an outage only if the heartbeat stops. */
function* falseHeartbeats({ story, messages }: View): Iterable<Violation> {
  const { restarts, sourceOutages, timers } = story;
  for (const { from, until, kind } of sourceOutages) {
    if (kind === 'empty') continue;
    const stoppedAt = afterCalm(from, QUERIES_MS + timers.validMs + turnsMs(story), restarts);
    const late = messages.find(
      ({ at, to }) => to === 'heartbeat' && contains({ from: stoppedAt, until }, at),
    );
    const what = `the heartbeat goes on, although the data source has not answered since ${from} ms`;
    if (late !== undefined) yield { claim: 'C16', at: late.at, what };
  }
}

/** Alerts that have expired when they arrive cannot be notified, so the operator must be warned instead. */
function* missedWrongClock({ story, messages }: View): Iterable<Violation> {
  const { lengthMs, reports, senderSkewMs, timers } = story;
  const times = [...reports.values()].flat();
  const isLongEnough = Math.max(...times) - Math.min(...times) > timers.groupIntervalMs;
  if (senderSkewMs > -timers.validMs || !isLongEnough || messages.some(({ to }) => to === 'operator')) return;
  const what = `nothing is notified because the sender's clock is ${-senderSkewMs} ms behind, and no warning says so`;
  yield { claim: 'C16', at: lengthMs, what };
}

// ---- C17 --------------------------------------------------------------------------------------------

function* falseEscalations(view: View): Iterable<Violation> {
  const { story, subjects, messages } = view;
  for (const { at, firing, group, isEscalation } of messages) {
    if (!isEscalation) continue;
    const members = subjects.filter((each) => each.group === group);
    const lasting = members.filter(
      (each) => firing.includes(each.name) && possibleSpans(each).some((span) => contains(span, at)),
    );
    const waitedMs = at - (firstNotifiedAt(view, members, at) ?? at);
    const lie = (truth: string): Violation => ({
      claim: 'C17',
      at,
      what: `the escalation of ${firing.join(', ')} is false: ${truth}`,
    });
    if (lasting.length === 0) yield lie('nothing of it is firing');
    else if (lasting.every((each) => isAcknowledged(view, each, at))) yield lie('somebody has acknowledged');
    else if (waitedMs < (story.timers.escalateAfterMs ?? Infinity) - TRAVEL_MS)
      yield lie(`the team has known of this episode for only ${waitedMs} ms`);
  }
}

/** Returns when the team first got a message about the episode of a group that lasts at `at`. */
function firstNotifiedAt(
  { story, messages }: View,
  members: readonly Subject[],
  at: number,
): number | undefined {
  const since = firingSince(story, members, at);
  const known = messages.filter(
    (each) =>
      each.to === 'team' && each.group === members[0]?.group && contains({ from: since, until: at }, each.at),
  );
  const reported = members.flatMap(reportedSpans);
  // An end that only one side of a partition has seen does not end the episode on the other side (ADR 128).
  const allClear = known.findLastIndex(
    (each) =>
      each.firing.length === 0 &&
      !isSplit(story, each.at) &&
      !reported.some((span) => contains(span, each.at)),
  );
  return known.slice(allClear + 1).find(({ firing }) => firing.length > 0)?.at;
}

/**
 * People cannot see flushes. For them an acknowledgement lasts until it expires, or until the alert has ended and
 * a message has mentioned it since.
 */
function isAcknowledged({ story, messages }: View, subject: Subject, at: number): boolean {
  const { name } = subject;
  // A new acknowledgement replaces the one before it, also if it is shorter.
  const latest = story.acknowledgements.findLast(({ from, of }) => of === name && from <= at);
  if (latest === undefined || at >= latest.until - TRAVEL_MS) return false;
  // A replica that is cut off from the one that took the acknowledgement escalates (ADR 128).
  const blind = [...subject.blind, ...splitSpans(story.partitions)];
  if (at <= knownAt({ ...subject, blind }, latest.from)) return false;
  const endedAt = reportedSpans(subject).find((span) => contains(span, latest.from))?.until ?? latest.from;
  return !messages.some(
    (each) => each.to === 'team' && contains({ from: endedAt, until: at }, each.at) && mentions(each, name),
  );
}

// ---- C18 --------------------------------------------------------------------------------------------

const afterResends = (story: Story): readonly Span[] =>
  story.resends.map((at) => ({ from: at, until: at + story.timers.groupIntervalMs + turnsMs(story) }));

function* oldNews({ story, subjects, messages }: View): Iterable<Violation> {
  for (const message of messages) {
    const { at, firing } = message;
    if (!afterResends(story).some((span) => contains(span, at))) continue;
    for (const subject of subjects) {
      // An alert that ends while the replicas take turns is still sent as firing (ADR 105).
      const recent = widened(possibleSpans(subject), 0, turnsMs(story));
      if (!firing.includes(subject.name) || recent.some((span) => contains(span, at))) continue;
      yield {
        claim: 'C18',
        at,
        what: `${channelOf(message)} got "firing" for ${subject.name}, which is over`,
      };
    }
  }
}

function* resentTwice(story: Story, messages: readonly Message[]): Iterable<Violation> {
  const spans = afterResends(story);
  const seen = new Set<string>();
  const sinceNews = new Map<string, readonly string[]>();
  for (const { at, content, group, incident, isReplay, to } of messages) {
    if (to !== 'team' || incident !== undefined || !spans.some((span) => contains(span, at))) continue;
    // After other news of its group, a flush may say something again, as it does without a resend.
    const recent = sinceNews.get(group) ?? [];
    sinceNews.set(group, isReplay ? [...recent, content] : [content]);
    if (isReplay ? seen.has(content) : recent.includes(content))
      yield {
        claim: 'C18',
        at,
        what: `team's chat got the same message about ${group} twice after a resend`,
      };
    seen.add(content);
  }
}

// ---- C20 --------------------------------------------------------------------------------------------

const lastMention = (messages: readonly Message[], channel: string, name: string): Message | undefined =>
  messages.findLast((each) => channelOf(each) === channel && mentions(each, name));

const isMutedIn = ({ story, subjects }: View, subject: Subject, { from, until }: Span): boolean =>
  mutedSpans(story, subject, subjects).some((muted) => muted.from < until && from < muted.until);

function* lostEnds(view: View): Iterable<Violation> {
  const { story, subjects, messages } = view;
  for (const subject of subjects) {
    const { group, name } = subject;
    for (const gap of without({ from: 0, until: story.lengthMs }, possibleSpans(subject))) {
      const at = flushedAt(story, subject, gap.from + longestDelayMs(story), story.timers.groupIntervalMs);
      if (at >= gap.until) continue;
      const arrived = messages.filter((each) => each.at <= at);
      for (const channel of TEAM_CHANNELS) {
        const last = lastMention(arrived, channel, name);
        if (last?.firing.includes(name) !== true) continue;
        // A muted end is not sent, and a muted alert keeps the incident of its group open (ADR 117).
        const muting =
          last.incident === undefined ? [subject] : subjects.filter((each) => each.group === group);
        if (muting.some((each) => isMutedIn(view, each, { from: last.at, until: at }))) continue;
        yield {
          claim: 'C20',
          at,
          what: `${channel} got no "resolved" for ${name}, which ended before ${gap.from} ms`,
        };
      }
    }
  }
}

/** An alert that ends while replicas take turns or its digest waits is still sent as firing (ADR 105 and 175). */
function sentAsFiringSpans(story: Story, subject: Subject, channel: string): readonly Span[] {
  const waitMs = channel === "team's chat" ? digestMs(story, subject) : 0;
  return possibleSpans(subject).map(({ from, until }) => ({
    from,
    until: waitMs === 0 ? until + turnsMs(story) : flushedAt(story, subject, until, waitMs),
  }));
}

function* undampedEnds(view: View): Iterable<Violation> {
  const { story, subjects, messages } = view;
  const overMs = (subject: Subject, at: number): number =>
    at - (reportedSpans(subject).findLast(({ from }) => knownAt(subject, from) < at)?.until ?? 0);
  const isOverdueIn = ({ at, resolved }: Message): boolean =>
    subjects.some((each) => resolved.includes(each.name) && overMs(each, at) >= longestDelayMs(story));
  for (const [index, message] of messages.entries()) {
    const { at, firing, group, resolved, to } = message;
    const channel = channelOf(message);
    for (const subject of subjects) {
      const { name } = subject;
      if (
        firing.includes(name) &&
        !sentAsFiringSpans(story, subject, channel).some((span) => contains(span, at))
      )
        yield { claim: 'C20', at, what: `${channel} got "firing" for ${name}, which is over` };
      const waitedMs = overMs(subject, at);
      if (
        to !== 'team' ||
        !resolved.includes(name) ||
        waitedMs >= (story.timers.resolveDelayMs ?? 0) - TRAVEL_MS
      )
        continue;
      const last = lastMention(messages.slice(0, index), channel, name);
      if (last?.firing.includes(name) !== true || isMutedIn(view, subject, { from: last.at, until: at }))
        continue;
      // A replica that is cut off may not know that people were notified (ADR 128).
      if (splitSpans(story.partitions).some(({ from, until }) => from < at && last.at < until)) continue;
      const together = messages.filter(
        (each) => each.group === group && Math.abs(each.at - at) <= turnsMs(story),
      );
      if (!together.some(isOverdueIn))
        yield { claim: 'C20', at, what: `${channel} got "resolved" for ${name} after only ${waitedMs} ms` };
    }
  }
}
