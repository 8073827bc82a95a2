/**
 * @module alertmanager-features/ledger/episodes-api
 *
 * `GET /api/v2/tocsin/episodes`: when alerts started and ended firing, and which of them flap.
 *
 * Every replica has all alerts, except for the time in which it was down. Replicas with a database share their episodes.
 * Others can only send each other one page. These pages are merged, and of each count the highest is shown.
 */
import { groupLabels, matchRoutes, type RouteNode } from '@tocsin/alertmanager-config';
import { ANSWER_CHARS_MAX, type Episode, type PeerRequests } from '@tocsin/alertmanager-core';
import { getEpisodes, type EpisodePage, type EpisodesOfName } from '@tocsin/api';
import { isInScope, unexpected, type WallMs } from '@tocsin/kernel';
import { iso, type Fingerprint, type LabelSet } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import { hasProblemKey, isNoProblem } from '../common/problem-key.ts';
import type { Call } from '../http/handle.ts';
import { askOthers, isFromPeer } from '../http/peers.ts';
import { parseFilter } from '../http/query.ts';
import { histories } from './ledger.ts';
import { episodeOfShown, joinedByAlert, ownEpisodes, periodOf, shownEpisode } from './own-episodes.ts';

const NAMES_MAX = 50;

type ByAlert = ReadonlyMap<Fingerprint, readonly Episode[]>;

/** The place of an episode in the newest first order. It ignores milliseconds, in which replicas may differ. */
type Position = readonly [second: number, fingerprint: Fingerprint];

const positionOf = ({ fingerprint, startsAt }: Episode): Position => [
  Math.floor(startsAt / 1000),
  fingerprint,
];

const compare = (left: Position, right: Position): number =>
  right[0] - left[0] || compareUtf8(left[1], right[1]);

function readCursor(cursor: string): Position {
  const [, second, fingerprint] = /^(-?\d{1,13})_([0-9a-f]{16})$/.exec(cursor) ?? [];
  if (fingerprint === undefined) throw unexpected('cursor', '`next` of the previous page', cursor);
  return [Number(second), fingerprint];
}

export async function episodePage(
  peerRequests: PeerRequests,
  { input, request, tenant }: Call<typeof getEpisodes>,
): Promise<EpisodePage> {
  const { parts } = tenant;
  const { cursor = '', details, fingerprint, fold, heartbeats, limit, problem, sort, state } = input;
  if (cursor !== '' && sort !== 'newest') throw unexpected('sort', 'newest, because there is a cursor', sort);
  const after = cursor === '' ? undefined : readCursor(cursor);
  const now = parts.clock.wall();
  const period = periodOf(input, now);
  const history = histories.of(tenant)?.episodes;
  const matchers = parseFilter(input.filter, parts.settings.matcherMode);
  const isWanted = (labels: LabelSet): boolean =>
    isInScope(request.scope, labels) &&
    (heartbeats || !isNoProblem(labels, tenant.configuration.watchdogs)) &&
    (problem === undefined || isInProblem(problem, tenant.configuration.route, labels));
  const [own, cutAt, others] = await Promise.all([
    ownEpisodes(tenant, { ...period, fingerprint, matchers, isWanted, withAnnotations: details }),
    details ? history?.cutAfter(period.from) : undefined,
    parts.isStoreShared === true
      ? { answers: [], missing: [] }
      : askOthers(peerRequests, tenant.tenant, getEpisodes, input),
  ]);
  const theirs = others.answers
    .flatMap(({ episodes }) => episodes)
    .filter(({ labels }) => isInScope(request.scope, labels));
  const byAlert = await joinedByAlert(parts.timers, [...own.episodes, ...theirs.map(episodeOfShown)]);
  const wanted = [...byAlert.values()]
    .flat()
    .filter(({ endsAt }) => state === undefined || (state === 'firing') === (endsAt === Infinity))
    .sort((left, right) =>
      sort === 'longest'
        ? lengthOf(right, now) - lengthOf(left, now)
        : compare(positionOf(left), positionOf(right)) || right.startsAt - left.startsAt,
    );
  const flapsOf = (episode: Episode): number =>
    Math.max(
      (byAlert.get(episode.fingerprint)?.length ?? 1) - 1,
      ...theirs.filter((each) => each.fingerprint === episode.fingerprint).map(({ flaps }) => flaps),
    );
  // The counts and cursors of other replicas include alerts that a caller with a scope must not see.
  const counted = request.scope === undefined ? others.answers : [];
  const listed = firstOfEachName(wanted, fold);
  const { next, shown } =
    sort === 'newest'
      ? pageAfter(listed, after, limit, counted)
      : { shown: listed.slice(0, limit), next: undefined };
  const page: EpisodePage = {
    episodes: ((details ? await history?.withAcknowledgements(shown) : undefined) ?? shown).map((episode) =>
      shownEpisode(episode, flapsOf(episode)),
    ),
    ...(next && { next: next.join('_') }),
    total: Math.max(wanted.length, ...counted.map(({ total }) => total)),
    names: noisiest([...countedByName(byAlert, now), ...counted.flatMap(({ names }) => names)]),
    isCut: own.unreadBefore !== undefined || others.answers.some(({ isCut }) => isCut),
    ...(cutAt !== undefined && { deletedBefore: iso(cutAt) }),
    missingReplicas: others.missing,
  };
  return isFromPeer(input) ? shortEnoughForPeers(page, sort === 'newest') : page;
}

/** Another replica may have episodes after the end of its page that this one lacks, so the page ends there, too. */
function pageAfter(
  episodes: readonly Episode[],
  after: Position | undefined,
  limit: number,
  others: readonly EpisodePage[],
): { readonly shown: readonly Episode[]; readonly next: Position | undefined } {
  const rest = episodes.filter((each) => after === undefined || compare(positionOf(each), after) > 0);
  if (limit === 0) return { shown: [], next: undefined };
  const last = rest[limit - 1];
  const ends = others.flatMap(({ next }) => (next === undefined ? [] : [readCursor(next)]));
  // Replicas may disagree about the start of all episodes, which must not make the page empty.
  const [end] = [...ends, ...(last === undefined ? [] : [positionOf(last)])]
    .filter((each) => rest[0] === undefined || compare(positionOf(rest[0]), each) <= 0)
    .sort(compare);
  const shown = rest.filter((each) => end === undefined || compare(positionOf(each), end) <= 0);
  return { shown, next: shown.length < rest.length || ends.length > 0 ? end : undefined };
}

/** An alert that has ended is in no group any more, so the routes are asked. */
function isInProblem(key: string, root: RouteNode, labels: LabelSet): boolean {
  const groups = matchRoutes(root, labels).map((route) => ({
    group: { labels: groupLabels(route, labels) },
  }));
  return hasProblemKey(key, labels, groups);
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

function shortEnoughForPeers(page: EpisodePage, hasCursor: boolean): EpisodePage {
  if (page.episodes.length === 0 || JSON.stringify(page).length < ANSWER_CHARS_MAX) return page;
  const episodes = page.episodes.slice(0, page.episodes.length >> 1);
  const last = hasCursor ? episodes.at(-1) : undefined;
  const next = last && { next: positionOf(episodeOfShown(last)).join('_') };
  return shortEnoughForPeers({ ...page, episodes, ...next }, hasCursor);
}

const lengthOf = ({ endsAt, startsAt }: Episode, now: WallMs): number =>
  Math.max(0, Math.round(Math.min(endsAt, now) - startsAt));
