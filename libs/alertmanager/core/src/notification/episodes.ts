/**
 * @module alertmanager-core/notification/episodes
 *
 * An episode is one period in which an alert fires. It lasts until a flush has seen that the alert has ended, whether
 * that end is sent or not. An alert that fires again before that continues its episode, because nobody can have
 * noticed the gap. No flush sees an end that `resolve_delay` holds back.
 *
 * Every part that must tell one episode from the next asks this module:
 *
 *  - The notification log forgets the alerts of `endsSeenBy`, so that their next episode is notified.
 *  - Acknowledgements and their links cover an alert if `episodeStartOf` is not later than they are.
 *  - The countdown of an escalation lasts until `isEpisodeOver`.
 *  - The history stores a period whenever `isReplacedPeriod`. It also shows the gaps that no flush has seen, because
 *    people look there for flapping alerts.
 *
 * Usually `startsAt` tells episodes apart. It fails if an alert fires again with a new start within its episode, or
 * with its old start in the next one. An `EpisodeMark` corrects it then.
 */
import { isListed, type NflogEntry } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import {
  compareInstants,
  isResolvedAt,
  msOf,
  type Alert,
  type Fingerprint,
  type LabelSet,
} from '@tocsin/model';
import { CLOCK_TOLERANCE_MS } from '../alerts/alert-set.ts';
import { alertsToDrop, isEndDue, type FlushAlert } from '../groups/group-rules.ts';
import type { Batch } from './suppressed-ends.ts';

/** Returns 0 for an alert that was posted with an end but no start, since its `startsAt` moves with that end. */
export const knownStartOf = ({ startsAt, endsAt }: Alert): WallMs =>
  compareInstants(startsAt, endsAt) < 0 ? msOf(startsAt) : 0;

/**
 * Returns the latest start that any replica may know for a firing alert. The start itself would not do: each of two
 * Prometheus servers sends its own, and so does each replica's clock if the sender gives none.
 */
export const latestStartOf = (alert: Alert, now: WallMs): WallMs =>
  Math.ceil(Math.max(now, knownStartOf(alert)));

/** Returns the alerts whose end a flush has seen: they were resolved when it began, and still are after it. */
export const endsSeenBy = (
  snapshot: readonly FlushAlert[],
  groupAlerts: ReadonlyMap<Fingerprint, Alert>,
): readonly Alert[] =>
  alertsToDrop(groupAlerts, snapshot).map((fingerprint) => groupAlerts.get(fingerprint) as Alert);

/** The episode of a group is over when nothing fires, or when all alerts that are not suppressed have ended. */
export const isEpisodeOver = ({ unsuppressed, suppressed }: Batch): boolean =>
  (unsuppressed.length > 0 ? unsuppressed : suppressed).every(isEndDue);

/** Replicas exchange and store this as JSON, under the fingerprint of its alert. */
export interface EpisodeMark {
  /** An alert whose start is not later than `latestStart` is in the episode that began at `startsAt`. */
  readonly startsAt: WallMs;
  readonly latestStart: WallMs;
  /** The episode before it ended at this time. It is 0 if that is unknown. */
  readonly previousEnd: WallMs;
}

export function isEpisodeMark(value: unknown): value is EpisodeMark {
  const { startsAt, latestStart, previousEnd } = (value ?? {}) as Partial<EpisodeMark>;
  return [startsAt, latestStart, previousEnd].every(Number.isFinite);
}

export function episodeStartOf(alert: Alert, mark: EpisodeMark | undefined): WallMs {
  const start = knownStartOf(alert);
  return mark !== undefined && start <= mark.latestStart ? mark.startsAt : start;
}

/** Returns the mark that puts whatever fires after this resolved alert into a new episode. */
export function markOfEnd({ endsAt }: Alert): EpisodeMark {
  const previousEnd = Math.ceil(msOf(endsAt));
  return { startsAt: previousEnd + 1, latestStart: previousEnd + 1, previousEnd };
}

/** Returns the mark that puts `after` into the episode of `before`. */
export const markOfContinuation = (
  before: Alert,
  after: Alert,
  mark: EpisodeMark | undefined,
  now: WallMs,
): EpisodeMark => ({
  startsAt: episodeStartOf(before, mark),
  latestStart: latestStartOf(after, now),
  previousEnd: mark?.previousEnd ?? 0,
});

/** Tells whether an alert has fired again between two of its versions. */
export const hasFiredAgain = (before: Alert, after: Alert, now: WallMs): boolean =>
  (isResolvedAt(before, now) && !isResolvedAt(after, now)) ||
  (after.startsAt !== before.startsAt && knownStartOf(after) > knownStartOf(before));

/**
 * Finds out from the log entries of its groups whether the flush of a peer has seen the end of an alert that has fired
 * again. Returns undefined if they do not show it, for example because this replica was stopped for a long time.
 */
export function isEndSeenInLog(
  before: Alert,
  after: Alert,
  entries: readonly Pick<NflogEntry, 'at' | 'firing' | 'resolved'>[],
): boolean | undefined {
  const { hash } = before.labels;
  const since = entries.filter(({ at }) => msOf(at) >= knownStartOf(before));
  if (since.some(({ resolved }) => isListed(resolved, hash))) return true;
  if (since.length === 0) return false;
  const firedAgainAt = Math.max(msOf(before.endsAt), knownStartOf(after)) + CLOCK_TOLERANCE_MS;
  return since.some(({ at, firing }) => msOf(at) <= firedAgainAt && isListed(firing, hash))
    ? false
    : undefined;
}

/** Tells whether `after` replaces a period that the history must keep. */
export const isReplacedPeriod = (before: Alert, after: Alert, now: WallMs): boolean =>
  compareInstants(before.startsAt, after.startsAt) !== 0 &&
  (isResolvedAt(before, now) || isResolvedAt(after, now));

/** An episode as the history shows it, or a part of one that has gaps. */
export interface Episode {
  readonly fingerprint: Fingerprint;
  readonly labels: LabelSet;
  readonly startsAt: WallMs;
  /** `Infinity` while the alert fires. */
  readonly endsAt: WallMs;
  /** Absent if they were not recorded, or not asked for. */
  readonly annotations?: LabelSet | undefined;
  /** Absent if the alert arrived at its start, or if that time is unknown. */
  readonly receivedAt?: WallMs | undefined;
  readonly acknowledgedAt?: WallMs | undefined;
}

export const episodeOf = ({ endsAt, labels, startsAt, updatedAt }: Alert, now: WallMs): Episode => ({
  fingerprint: labels.fingerprint,
  labels,
  // An alert that is posted with an end but without a start begins at its end, although it fires at once.
  startsAt: Math.min(msOf(startsAt), msOf(updatedAt)),
  endsAt: msOf(endsAt) > now ? Infinity : msOf(endsAt),
});

/**
 * Joins the episodes of one alert that overlap, and returns them oldest first. Replicas know the same episode with
 * slightly different times if the sender gave none.
 */
export function joinedEpisodes(episodes: readonly Episode[]): readonly Episode[] {
  const joined: Episode[] = [];
  for (const episode of episodes.toSorted((left, right) => left.startsAt - right.startsAt)) {
    const last = joined.at(-1);
    if (last === undefined || last.endsAt <= episode.startsAt) joined.push(episode);
    else joined[joined.length - 1] = joinedPair(last, episode);
  }
  return joined;
}

/** People are notified by the replica that gets an alert first. */
function joinedPair(first: Episode, second: Episode): Episode {
  const receivedAt = Math.min(first.receivedAt ?? first.startsAt, second.receivedAt ?? second.startsAt);
  const acknowledgedAt = Math.min(first.acknowledgedAt ?? Infinity, second.acknowledgedAt ?? Infinity);
  return {
    ...first,
    endsAt: Math.max(first.endsAt, second.endsAt),
    annotations: first.annotations ?? second.annotations,
    receivedAt: receivedAt > first.startsAt ? receivedAt : undefined,
    acknowledgedAt: acknowledgedAt === Infinity ? undefined : acknowledgedAt,
  };
}
