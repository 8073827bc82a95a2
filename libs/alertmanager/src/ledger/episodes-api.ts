/**
 * @module alertmanager/ledger/episodes-api
 *
 * `GET /api/v2/tocsin/episodes`: when alerts started and ended firing, and which of them flap.
 *
 * Every replica has all alerts, except for the time in which it was down. Replicas with a database share their episodes.
 * Others can only send each other one page. These pages are merged, and of each count the highest is shown.
 */
import {
  episodeOf,
  formerKeyOf,
  groupLabels,
  hasProblemKey,
  isHeartbeatAlert,
  joinedEpisodes,
  matchesAll,
  matchRoutes,
  type RouteNode,
  type Episode,
} from '@tocsin/alerting';
import { ANSWER_CHARS_MAX, type AlertmanagerParts, type PeerRequests } from '@tocsin/alertmanager-core';
import { getEpisodes, type EpisodePage, type EpisodesOfName, type ShownEpisode } from '@tocsin/api';
import { isInScope, unexpected, type HttpRequest, type WallMs } from '@tocsin/kernel';
import { LabelSet, type Fingerprint } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import { iso, plain } from '../explain/words.ts';
import type { Call } from '../http/handle.ts';
import { askOthers, isFromPeer } from '../http/peers.ts';
import { parseFilter, timeOf } from '../http/query.ts';
import { inSlices } from '../http/slices.ts';
import { histories } from './ledger.ts';

const DAY_MS = 24 * 3_600_000;
const NAMES_MAX = 50;
/** One request reads at most this many stored episodes. */
const READ_MAX = 200_000;

interface Deps {
  readonly parts: Pick<AlertmanagerParts, 'clock' | 'timers' | 'settings' | 'isStoreShared'>;
  readonly peerRequests: PeerRequests;
}

type ByAlert = ReadonlyMap<Fingerprint, readonly Episode[]>;

export async function episodePage(
  { parts, peerRequests }: Deps,
  call: Call<typeof getEpisodes>,
): Promise<EpisodePage> {
  const { input, request, tenant } = call;
  const { fold, limit, sort, state } = input;
  const now = parts.clock.wall();
  const [own, others] = await Promise.all([
    ownEpisodes(parts, call, now),
    parts.isStoreShared === true
      ? { answers: [], missing: [] }
      : askOthers(peerRequests, tenant.tenant, getEpisodes, input),
  ]);
  const theirs = others.answers.flatMap(({ episodes }) => episodes);
  const byAlert = await joinedByAlert(parts, [...own.episodes, ...theirs.map(episodeOfShown)], request);
  const rank = (episode: Episode): number => (sort === 'longest' ? lengthOf(episode, now) : episode.startsAt);
  const wanted = [...byAlert.values()]
    .flat()
    .filter(({ endsAt }) => state === undefined || (state === 'firing') === (endsAt === Infinity))
    .sort((left, right) => rank(right) - rank(left));
  const flapsOf = ({ fingerprint }: Episode): number =>
    Math.max(
      (byAlert.get(fingerprint)?.length ?? 1) - 1,
      ...theirs.filter((each) => each.fingerprint === fingerprint).map(({ flaps }) => flaps),
    );
  // The counts of other replicas include alerts that a caller with a scope must not see.
  const counted = request.scope === undefined ? others.answers : [];
  const page: EpisodePage = {
    episodes: firstOfEachName(wanted, fold)
      .slice(0, limit)
      .map((episode) => shown(episode, flapsOf(episode))),
    total: Math.max(wanted.length, ...counted.map(({ total }) => total)),
    names: noisiest([...countedByName(byAlert, now), ...counted.flatMap(({ names }) => names)]),
    isCut: own.isCut || others.answers.some(({ isCut }) => isCut),
    missingReplicas: others.missing,
  };
  return isFromPeer(input) ? shortEnoughForPeers(page) : page;
}

async function ownEpisodes(
  { settings, timers }: Deps['parts'],
  { input, request, tenant }: Call<typeof getEpisodes>,
  now: WallMs,
): Promise<{ readonly episodes: readonly Episode[]; readonly isCut: boolean }> {
  const { alerts, configuration } = tenant;
  const history = histories.of(tenant);
  const to = timeOf('to', input.to) ?? now;
  const from = timeOf('from', input.from) ?? to - DAY_MS;
  if (from > to) throw unexpected('from', `a time before ${iso(to)}`, iso(from));
  const matchers = parseFilter(input.filter, settings.matcherMode);
  const { fingerprint, heartbeats, problem } = input;
  const isWanted = (labels: LabelSet): boolean =>
    isInScope(request.scope, labels) &&
    (heartbeats || !isHeartbeatAlert(labels)) &&
    (problem === undefined || isInProblem(problem, configuration.route, labels));
  // Memory comes first, so that an alert that is deleted meanwhile is found in the store.
  const held: Episode[] = [];
  const candidates =
    fingerprint === undefined ? alerts.candidates(matchers) : [{ alert: alerts.get(fingerprint) }];
  await inSlices(candidates, timers, ({ alert }) => {
    if (alert === undefined || !matchesAll(matchers, alert.labels)) return;
    const episode = episodeOf(alert, now);
    if (episode.endsAt >= from && episode.startsAt <= to && isWanted(alert.labels)) held.push(episode);
  });
  const stored =
    (await history?.episodes.search({ from, to, fingerprint, matchers, isWanted, limit: READ_MAX })) ?? [];
  return { episodes: [...held, ...stored], isCut: stored.length === READ_MAX };
}

/** An alert that has ended is in no group any more, so the routes are asked. */
function isInProblem(key: string, root: RouteNode, labels: LabelSet): boolean {
  const groups = matchRoutes(root, labels).map((route) => ({
    group: { labels: groupLabels(route, labels) },
  }));
  return hasProblemKey(key, labels, groups) || (formerKeyOf(groups) === key && !isHeartbeatAlert(labels));
}

async function joinedByAlert(
  { timers }: Deps['parts'],
  episodes: readonly Episode[],
  { scope }: HttpRequest,
): Promise<ByAlert> {
  const byAlert = new Map<Fingerprint, Episode[]>();
  await inSlices(episodes, timers, (episode) => {
    // An end that is posted without a start looks like an episode without length.
    if (episode.endsAt <= episode.startsAt || !isInScope(scope, episode.labels)) return;
    const known = byAlert.get(episode.fingerprint);
    if (known === undefined) byAlert.set(episode.fingerprint, [episode]);
    else known.push(episode);
  });
  for (const [fingerprint, found] of byAlert)
    if (found.length > 1) byAlert.set(fingerprint, [...joinedEpisodes(found)]);
  return byAlert;
}

/** Keeps all episodes if `max` is 0. */
function firstOfEachName(episodes: readonly Episode[], max: number): readonly Episode[] {
  if (max === 0) return episodes;
  const counts = new Map<string | undefined, number>();
  return episodes.filter(({ labels }) => {
    const name = labels.get('alertname');
    const count = (counts.get(name) ?? 0) + 1;
    counts.set(name, count);
    return count <= max;
  });
}

function countedByName(byAlert: ByAlert, now: WallMs): Iterable<EpisodesOfName> {
  const names = new Map<string, EpisodesOfName>();
  for (const found of byAlert.values()) {
    const alertname = found[0]?.labels.get('alertname') ?? '';
    const { alerts = 0, episodes = 0, flaps = 0, longestMs = 0 } = names.get(alertname) ?? {};
    names.set(alertname, {
      alertname,
      episodes: episodes + found.length,
      alerts: alerts + 1,
      flaps: flaps + found.length - 1,
      longestMs: found.reduce((longest, episode) => Math.max(longest, lengthOf(episode, now)), longestMs),
    });
  }
  return names.values();
}

/** If replicas have different counts for a name, the highest is used. */
function noisiest(counts: readonly EpisodesOfName[]): readonly EpisodesOfName[] {
  const sorted = counts.toSorted(
    (left, right) =>
      right.flaps - left.flaps ||
      right.episodes - left.episodes ||
      compareUtf8(left.alertname, right.alertname),
  );
  const names = new Map<string, EpisodesOfName>();
  for (const each of sorted) if (!names.has(each.alertname)) names.set(each.alertname, each);
  return [...names.values()].slice(0, NAMES_MAX);
}

function shortEnoughForPeers(page: EpisodePage): EpisodePage {
  const { episodes } = page;
  if (episodes.length === 0 || JSON.stringify(page).length < ANSWER_CHARS_MAX) return page;
  return shortEnoughForPeers({ ...page, episodes: episodes.slice(0, episodes.length >> 1) });
}

const lengthOf = ({ endsAt, startsAt }: Episode, now: WallMs): number =>
  Math.max(0, Math.round(Math.min(endsAt, now) - startsAt));

const shown = ({ endsAt, fingerprint, labels, startsAt }: Episode, flaps: number): ShownEpisode => ({
  fingerprint,
  labels: plain(labels),
  startsAt: iso(startsAt),
  endsAt: endsAt === Infinity ? null : iso(endsAt),
  flaps,
});

const episodeOfShown = ({ endsAt, fingerprint, labels, startsAt }: ShownEpisode): Episode => ({
  fingerprint,
  labels: LabelSet.fromObject(labels),
  startsAt: Date.parse(startsAt),
  endsAt: endsAt === null ? Infinity : Date.parse(endsAt),
});
