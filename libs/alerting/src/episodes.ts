/** An episode is one period in which an alert fired. An alert that has many episodes is flapping. */
import type { WallMs } from '@tocsin/kernel';
import { msOf, type Alert, type Fingerprint, type LabelSet } from '@tocsin/model';
import { alertsToDrop, type FlushAlert } from './group.ts';

export interface Episode {
  readonly fingerprint: Fingerprint;
  readonly labels: LabelSet;
  readonly startsAt: WallMs;
  /** `Infinity` while the alert fires. */
  readonly endsAt: WallMs;
}

export const episodeOf = ({ endsAt, labels, startsAt, updatedAt }: Alert, now: WallMs): Episode => ({
  fingerprint: labels.fingerprint,
  labels,
  // An alert that is posted with an end but without a start begins at its end, although it fires at once.
  startsAt: Math.min(msOf(startsAt), msOf(updatedAt)),
  endsAt: msOf(endsAt) > now ? Infinity : msOf(endsAt),
});

/** Returns the alerts whose end a flush has seen: they were resolved when it began, and still are after it. */
export const endsSeenBy = (
  snapshot: readonly FlushAlert[],
  groupAlerts: ReadonlyMap<Fingerprint, Alert>,
): readonly Alert[] =>
  alertsToDrop(groupAlerts, snapshot).flatMap((fingerprint) => groupAlerts.get(fingerprint) ?? []);

/**
 * Joins the episodes of one alert that overlap, and returns them oldest first. Replicas know the same episode with
 * slightly different times if the sender gave none.
 */
export function joinedEpisodes(episodes: readonly Episode[]): readonly Episode[] {
  const joined: Episode[] = [];
  for (const episode of episodes.toSorted((left, right) => left.startsAt - right.startsAt)) {
    const last = joined.at(-1);
    if (last === undefined || last.endsAt <= episode.startsAt) joined.push(episode);
    else if (last.endsAt < episode.endsAt) joined[joined.length - 1] = { ...last, endsAt: episode.endsAt };
  }
  return joined;
}
