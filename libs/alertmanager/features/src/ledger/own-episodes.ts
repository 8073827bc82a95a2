/** Reads the episodes that one replica knows, from its memory and its store, and converts them for other replicas. */
import { matchesAll } from '@tocsin/alertmanager-config';
import { episodeOf, joinedEpisodes, type Episode, type TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { ShownEpisode } from '@tocsin/api';
import { append, unexpected, type Timers, type WallMs } from '@tocsin/kernel';
import { iso, LabelSet, type Fingerprint } from '@tocsin/model';
import { timeOf } from '../http/query.ts';
import { inSlices } from '../http/slices.ts';
import { shortAnnotations, type EpisodeSearch } from './episode-history.ts';
import { histories } from './ledger.ts';

const DAY_MS = 24 * 3_600_000;
/** One request reads at most this many stored episodes. */
export const READ_MAX = 200_000;

export interface Period {
  readonly from: WallMs;
  readonly to: WallMs;
}

/** The default is the last day. Throws AppError `invalid`. */
export function periodOf(
  input: { readonly from?: string | undefined; readonly to?: string | undefined },
  now: WallMs,
): Period {
  const to = timeOf('to', input.to) ?? now;
  const from = timeOf('from', input.from) ?? to - DAY_MS;
  if (from > to) throw unexpected('from', `a time before ${iso(to)}`, iso(from));
  return { from, to };
}

interface OwnEpisodes {
  /** They may overlap. */
  readonly episodes: readonly Episode[];
  /** Episodes that ended before this time may be missing, because there are more than `READ_MAX`. */
  readonly unreadBefore: WallMs | undefined;
}

/** Rejects with AppError `unavailable`. */
export async function ownEpisodes(
  tenant: TenantAlertmanager,
  search: Omit<EpisodeSearch, 'limit'>,
  limit: number = READ_MAX,
): Promise<OwnEpisodes> {
  const { alerts, parts } = tenant;
  const { fingerprint, from, isWanted, matchers, to, withAnnotations } = search;
  const history = histories.of(tenant)?.episodes;
  const now = parts.clock.wall();
  // Memory comes first, so that an alert that is deleted meanwhile is found in the store.
  const current: Episode[] = [];
  const candidates =
    fingerprint === undefined ? alerts.candidates(matchers) : [{ alert: alerts.get(fingerprint) }];
  await inSlices(candidates, parts.timers, ({ alert }) => {
    if (alert === undefined || !matchesAll(matchers, alert.labels)) return;
    const episode = history?.ofCurrent(alert, now) ?? episodeOf(alert, now);
    if (episode.endsAt < from || episode.startsAt > to || isWanted?.(alert.labels) === false) return;
    current.push(
      withAnnotations ? { ...episode, annotations: shortAnnotations(alert.annotations) } : episode,
    );
  });
  const stored = (await history?.search({ ...search, limit })) ?? [];
  return { episodes: [...current, ...stored], unreadBefore: stored[limit - 1]?.endsAt };
}

/** Joins the copies that several replicas have of each episode. */
export async function joinedByAlert(
  timers: Timers,
  episodes: readonly Episode[],
): Promise<ReadonlyMap<Fingerprint, readonly Episode[]>> {
  const byAlert = new Map<Fingerprint, Episode[]>();
  await inSlices(episodes, timers, (episode) => {
    // An end that is posted without a start looks like an episode without length.
    if (episode.endsAt > episode.startsAt) append(byAlert, episode.fingerprint, episode);
  });
  for (const [fingerprint, found] of byAlert)
    if (found.length > 1) byAlert.set(fingerprint, [...joinedEpisodes(found)]);
  return byAlert;
}

export const shownTimes = ({
  acknowledgedAt,
  endsAt,
  receivedAt,
  startsAt,
}: Pick<Episode, Times>): Pick<ShownEpisode, Times> => ({
  startsAt: iso(startsAt),
  endsAt: endsAt === Infinity ? null : iso(endsAt),
  ...(receivedAt !== undefined && { receivedAt: iso(receivedAt) }),
  ...(acknowledgedAt !== undefined && { acknowledgedAt: iso(acknowledgedAt) }),
});

export const shownEpisode = (episode: Episode, flaps: number): ShownEpisode => ({
  fingerprint: episode.fingerprint,
  labels: episode.labels.toObject(),
  ...(episode.annotations && { annotations: episode.annotations.toObject() }),
  ...shownTimes(episode),
  flaps,
});

export const episodeOfShown = (shown: ShownEpisode): Episode => ({
  fingerprint: shown.fingerprint,
  labels: LabelSet.fromObject(shown.labels),
  annotations: shown.annotations && LabelSet.fromObject(shown.annotations),
  startsAt: Date.parse(shown.startsAt),
  endsAt: shown.endsAt === null ? Infinity : Date.parse(shown.endsAt),
  receivedAt: timeOf('receivedAt', shown.receivedAt),
  acknowledgedAt: timeOf('acknowledgedAt', shown.acknowledgedAt),
});

type Times = 'acknowledgedAt' | 'endsAt' | 'receivedAt' | 'startsAt';
