/**
 * What a person who has read the manual expects of Tocsin: how soon it learns of a change, how soon it
 * notifies, and when it stays quiet. Every number follows from the configured timers or from the manual.
 */
import { afterCalm, widened, without } from './spans.ts';
import { CAUSE, CRITICAL, nameOf, type Problem, type Span, type Story } from './story.ts';

/** Requests, gossip and storage take at most this long. */
export const TRAVEL_MS = 2_000;
/** A replica that has started notifies after this time at the latest (ADR 107). */
export const START_MS = 30_000;
/** Replicas have met again and compared their state this long after a partition. */
const REJOIN_MS = 30_000;
/** A data source is checked every 15 seconds, and its alerts can end 2 minutes after it is back (ADR 50). */
const SOURCE_CHECK_MS = 15_000;
const SOURCE_SETTLES_MS = 120_000 + 2 * SOURCE_CHECK_MS;
/** A data source that does not answer is reported after a minute. */
const OUTAGE_NOTICED_MS = 60_000 + 3 * SOURCE_CHECK_MS;
/** An evaluation gives up after three queries of 30 seconds. */
export const QUERIES_MS = 100_000;
/** Alerts that are held during an outage inhibit others for this long. */
const HELD_INHIBITS_MS = 15 * 60_000;

/** Something that people can be notified of. */
export interface Subject extends Pick<Problem, 'group' | 'instance' | 'episodes'> {
  readonly name: string;
  /** A change reaches the replicas within this time, unless they are blind. */
  readonly detectionMs: number;
  /** In these spans, a replica may not learn of a change. */
  readonly blind: readonly Span[];
  /** In these spans, `endsAt` of the last report that reached a replica has passed. */
  readonly expired: readonly Span[];
  /** Tocsin may take an episode to last this much longer. */
  readonly lingersMs: number;
}

/** Returns the spans in which one side of a partition may not learn what the other side knows. */
export const splitSpans = (partitions: readonly Span[]): readonly Span[] =>
  widened(partitions, TRAVEL_MS, REJOIN_MS);

export function subjectsOf(story: Story): readonly Subject[] {
  const { problems, restarts, senderOutages, senderSkewMs, sourceOutages, timers } = story;
  const restarting = widened(restarts, TRAVEL_MS, START_MS + timers.resendMs);
  const oneSided = splitSpans(story.partitions.filter(({ reachesBothSides }) => !reachesBothSides));
  const subjects = problems.map((problem): Subject => {
    const name = nameOf(problem);
    if (problem.sender === 'rule') {
      const blind = [...restarting, ...widened(sourceOutages, 0, SOURCE_SETTLES_MS)];
      const detectionMs = timers.evaluationMs + TRAVEL_MS;
      return { ...problem, name, detectionMs, blind, expired: [], lingersMs: 0 };
    }
    const valid = (story.reports.get(name) ?? []).map((at) => ({
      from: at,
      until: at + timers.validMs + senderSkewMs,
    }));
    return {
      ...problem,
      name,
      detectionMs: TRAVEL_MS,
      blind: [...restarting, ...oneSided, ...widened(senderOutages, 0, timers.resendMs)],
      expired: without({ from: 0, until: Infinity }, valid),
      lingersMs: Math.max(0, senderSkewMs),
    };
  });
  const outage = { group: 'DataSourceOutage', instance: '' };
  return [
    ...subjects,
    {
      ...outage,
      name: nameOf(outage),
      episodes: sourceOutages,
      detectionMs: OUTAGE_NOTICED_MS,
      // A source that has only lost series is reported if that affects an alert, which the story does not say.
      blind: [...restarting, ...sourceOutages.filter(({ kind }) => kind === 'empty')],
      expired: [],
      lingersMs: SOURCE_SETTLES_MS,
    },
  ];
}

/** Returns the parts of the episodes in which the sender's reports are valid. */
export const reportedSpans = ({ episodes, expired }: Subject): readonly Span[] =>
  episodes.flatMap((episode) => without(episode, expired));

/** Returns when every replica must know of a change that happened at `at`. */
export const knownAt = ({ blind, detectionMs }: Subject, at: number): number =>
  afterCalm(at, detectionMs, blind);

/** Returns the spans in which some replica may take the subject to be firing. */
export const possibleSpans = (subject: Subject): readonly Span[] =>
  subject.episodes.map(({ from, until }) => ({ from, until: knownAt(subject, until) + subject.lingersMs }));

/** After a flush is due, each replica has had its turn within this time. */
export const turnsMs = ({ replicas, timers }: Story): number => replicas * timers.peerTimeoutMs + TRAVEL_MS;

/** A notification for a chat waits at most this long for the digest of a storm (ADR 175). */
export const digestMs = ({ timers }: Story, { instance }: Subject): number =>
  timers.stormPerMinute === undefined || instance === CRITICAL ? 0 : 2 * timers.peerTimeoutMs;

/** Returns when a flush must have followed `at` and its message must have arrived. */
export const flushedAt = (
  story: Story,
  { blind }: Pick<Subject, 'blind'>,
  at: number,
  waitMs: number,
): number => afterCalm(at, waitMs + turnsMs(story), [...blind, ...story.receiverOutages]);

/** An end waits at most this long for `resolve_delay` and for the other ends of its group (ADR 174). */
export const longestDelayMs = ({ timers: { groupIntervalMs, resolveDelayMs } }: Story): number =>
  resolveDelayMs === undefined ? 0 : resolveDelayMs + Math.max(resolveDelayMs, groupIntervalMs);

/**
 * Returns the first time since which the subjects have fired up to `at`, apart from gaps that are so short that
 * they may lie between two flushes, or within `delayMs`.
 */
export function firingSince(
  story: Story,
  subjects: readonly Subject[],
  at: number,
  delayMs: number = longestDelayMs(story),
): number {
  const blind = subjects.flatMap((subject) => subject.blind);
  const gaps = without({ from: 0, until: at }, subjects.flatMap(possibleSpans));
  const seen = gaps.findLast(
    ({ from, until }) => flushedAt(story, { blind }, from + delayMs, story.timers.groupIntervalMs) <= until,
  );
  return seen?.until ?? 0;
}

/** Returns the spans in which the subject may be silenced, muted by a timing or inhibited. */
export function mutedSpans(story: Story, subject: Subject, all: readonly Subject[]): readonly Span[] {
  const splits = splitSpans(story.partitions);
  const mutes = story.mutes
    .filter(({ kind, of }) => of === (kind === 'silence' ? subject.instance : subject.group))
    // A replica that is cut off does not learn that somebody has expired a silence.
    .map(({ from, until, isExpired }) => ({
      from,
      until: isExpired ? afterCalm(until, 1, splits) - 1 : until,
    }));
  const inhibitions = all
    .filter(
      ({ group, instance }) => group === CAUSE && subject.group !== CAUSE && instance === subject.instance,
    )
    .flatMap((cause) => inhibitingSpans(story, cause));
  return widened([...mutes, ...inhibitions], TRAVEL_MS, TRAVEL_MS);
}

function inhibitingSpans({ problems, sourceOutages }: Story, cause: Subject): readonly Span[] {
  const isRule = problems.some((each) => nameOf(each) === cause.name && each.sender === 'rule');
  const heldTooLong = (isRule ? sourceOutages : []).map(({ from, until }) => ({
    from: from + HELD_INHIBITS_MS + QUERIES_MS + OUTAGE_NOTICED_MS,
    until,
  }));
  const holes = heldTooLong.filter(({ from, until }) => from < until);
  return possibleSpans(cause).flatMap((span) => without(span, holes));
}
