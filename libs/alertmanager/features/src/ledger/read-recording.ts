/**
 * @module alertmanager-features/ledger/read-recording
 *
 * Assembles the history of a tenant for a replay, and answers `GET /api/v2/tocsin/recording` with it.
 *
 * Replicas with a database share their history. Others each have their own, and can only send each other short
 * answers. But their histories are nearly equal. So the replica that asks sends a checksum for each hour, and the others
 * answer only for the hours in which they know something else.
 */
import {
  ANSWER_CHARS_MAX,
  type Episode,
  type PeerRequests,
  type TenantAlertmanager,
} from '@tocsin/alertmanager-core';
import type { getRecording, ShownEpisode, ShownRecording } from '@tocsin/api';
import { plainMatcher } from '@tocsin/contracts';
import {
  AppError,
  areMatchersInScope,
  isInScope,
  orAppError,
  type LabelScope,
  type WallMs,
} from '@tocsin/kernel';
import { createMatcher, iso, type LabelSet } from '@tocsin/model';
import { compareUtf8, encodeUtf8, fnv1a64Hex } from '@tocsin/wire';
import type { RecordedSilence, Recording } from '../common/recording.ts';
import type { Call } from '../http/handle.ts';
import { callOthers, type PeerMethod } from '../http/peers.ts';
import { inSlices } from '../http/slices.ts';
import { pastSilenceOf, type PastSilence } from './episode-history.ts';
import { EPISODES_KEPT_MS, histories } from './ledger.ts';
import { episodeOfShown, joinedByAlert, ownEpisodes, periodOf, READ_MAX } from './own-episodes.ts';
import { shownEpisode, shownTimes, type Period } from './own-episodes.ts';

const HOUR_MS = 3_600_000;
/** This is enough for about 10,000 episodes that only other replicas know. */
const ROUNDS_MAX = 25;

interface Part {
  readonly episodes: readonly Episode[];
  readonly silences: readonly PastSilence[];
  readonly warnings: readonly string[];
}

async function ownPart(
  tenant: TenantAlertmanager,
  { from, to }: Period,
  episodesMax = Infinity,
): Promise<Part> {
  const history = histories.of(tenant)?.episodes;
  if (history === undefined) throw new AppError('unavailable', 'this alertmanager records no history');
  const listed = Array.from(tenant.log.silences.entries(), pastSilenceOf);
  const search = { from, to, fingerprint: undefined, matchers: [], withAnnotations: true };
  const { episodes, unreadBefore } = await ownEpisodes(tenant, search, Math.min(READ_MAX, episodesMax + 1));
  if (episodes.length > episodesMax)
    throw new AppError('limit', `the period has more than ${episodesMax} episodes`);
  const cutAt = await history.cutAfter(from);
  const joined = [...(await joinedByAlert(tenant.parts.timers, episodes)).values()].flat();
  return {
    episodes: await history.withAcknowledgements(joined),
    silences: newestVersions([...listed, ...(await history.silences(from))]).filter(
      ({ endsAt, startsAt }) => endsAt > Math.max(from, startsAt) && startsAt <= to,
    ),
    warnings: [
      ...(cutAt === undefined
        ? []
        : [
            `The history has reached its size limit, so alerts and silences before ${iso(cutAt)} are missing.`,
          ]),
      ...(unreadBefore === undefined
        ? []
        : [
            `Only the last ${READ_MAX} stored episodes were read, so alerts before ${iso(unreadBefore)} are missing. Choose a shorter period.`,
          ]),
    ],
  };
}

function newestVersions(silences: readonly PastSilence[]): readonly PastSilence[] {
  const oldestFirst = silences.toSorted((left, right) => left.updatedAt - right.updatedAt);
  return [...new Map(oldestFirst.map((each) => [each.id, each])).values()];
}

/** An episode or a silence. `identity` is equal on replicas that know the same about it. */
interface Item {
  readonly hour: number;
  readonly identity: string;
  readonly value: Episode | PastSilence;
}

function itemsOf({ episodes, silences }: Part, { from }: Period): readonly Item[] {
  const hourOf = (at: WallMs): number => Math.floor(Math.max(at, from) / HOUR_MS);
  return [
    ...episodes.map((value) => ({
      value,
      hour: hourOf(value.startsAt),
      identity: `${value.fingerprint} ${value.endsAt === Infinity} ${value.receivedAt !== undefined}`,
    })),
    ...silences.map((value) => ({
      value,
      hour: hourOf(value.startsAt),
      identity: `${value.id} ${value.updatedAt}`,
    })),
  ];
}

function checksumsOf(items: readonly Item[]): Readonly<Record<number, number>> {
  const sums: Record<number, number> = {};
  for (const { hour, identity } of items) sums[hour] = ((sums[hour] ?? 0) + hashOf(identity)) >>> 0;
  return sums;
}

const hashOf = (text: string): number => Number.parseInt(fnv1a64Hex(encodeUtf8(text)).slice(8), 16);

interface PartQuestion extends Period {
  readonly checksums: Readonly<Record<number, number>>;
  /** `next` of the answers before. */
  readonly after: string;
}

interface PartAnswer {
  readonly episodes: readonly ShownEpisode[];
  readonly silences: readonly PastSilence[];
  readonly warnings: readonly string[];
  readonly next?: string;
}

export const recordingPart: PeerMethod<undefined, PartQuestion, PartAnswer> = {
  name: 'recording-part',
  async answer(tenant, { after, checksums, ...period }) {
    const part = await ownPart(tenant, period);
    const items = itemsOf(part, period);
    const own = checksumsOf(items);
    // Only the replica that has made an acknowledgement records it, so the checksums leave them out.
    const different = items
      .filter(
        ({ hour, value }) =>
          own[hour] !== checksums[hour] || ('acknowledgedAt' in value && value.acknowledgedAt !== undefined),
      )
      .map(({ identity, value }) => ({ value, key: `${iso(value.startsAt)} ${identity}` }))
      .filter(({ key }) => key > after)
      .sort((left, right) => compareUtf8(left.key, right.key));
    const answer = { episodes: [] as ShownEpisode[], silences: [] as PastSilence[], warnings: part.warnings };
    let left = ANSWER_CHARS_MAX - 2_000;
    for (const [index, { value }] of different.entries()) {
      const shown = 'id' in value ? value : shownEpisode(value, 0);
      left -= JSON.stringify(shown).length + 1;
      if (left < 0 && index > 0) return { ...answer, next: different[index - 1]?.key ?? '' };
      if ('id' in shown) answer.silences.push(shown);
      else answer.episodes.push(shown);
    }
    return answer;
  },
};

async function partsOfOthers(
  peers: PeerRequests,
  tenant: TenantAlertmanager,
  period: Period,
  own: Part,
): Promise<readonly Part[]> {
  const checksums = checksumsOf(itemsOf(own, period));
  const parts: Part[] = [];
  const warn = (warning: string): number => parts.push({ episodes: [], silences: [], warnings: [warning] });
  let after: string | undefined = '';
  for (let round = 0; after !== undefined && round < ROUNDS_MAX; round++) {
    const question: PartQuestion = { ...period, checksums, after };
    const { answers, missing } = await callOthers(peers, tenant.tenant, recordingPart, question);
    parts.push(...answers.map((each) => ({ ...each, episodes: each.episodes.map(episodeOfShown) })));
    for (const name of missing)
      warn(`Replica ${name} did not answer, so alerts and acknowledgements that only it knows are missing.`);
    [after] = answers.flatMap(({ next }) => next ?? []).sort(compareUtf8);
  }
  if (after !== undefined)
    warn('Other replicas know many more alerts than this one, and some are missing. Ask an older replica.');
  return parts;
}

/**
 * Returns what all replicas know about the alerts and silences that overlap the period. With a `scope`, it lacks the
 * alerts that may have inhibited those in the scope. Rejects with AppError, `limit` if this replica knows more than
 * `episodesMax`.
 */
export async function readRecording(
  peers: PeerRequests,
  tenant: TenantAlertmanager,
  period: Period,
  scope?: LabelScope,
  episodesMax?: number,
): Promise<Recording> {
  const { clock, isStoreShared, timers } = tenant.parts;
  const own = await ownPart(tenant, period, episodesMax);
  const parts = [own, ...(isStoreShared === true ? [] : await partsOfOthers(peers, tenant, period, own))];
  const visible = parts.flatMap((part) => part.episodes).filter(({ labels }) => isInScope(scope, labels));
  const episodes = [...(await joinedByAlert(timers, visible)).values()]
    .flat()
    .sort((left, right) => left.startsAt - right.startsAt)
    .map((each) => ({ ...each, endsAt: each.endsAt > period.to ? undefined : each.endsAt }));
  const silences = newestVersions(parts.flatMap((part) => part.silences))
    .filter(({ matcherSets }) => areMatchersInScope(scope, matcherSets))
    .flatMap(compiled);
  const bare = episodes.filter(({ annotations }) => annotations === undefined).length;
  const keptFrom = clock.wall() - EPISODES_KEPT_MS;
  const warnings = [
    ...new Set(parts.flatMap((part) => part.warnings)),
    period.from < keptFrom &&
      `The history is kept for 30 days, so alerts before ${iso(keptFrom)} are missing.`,
    bare > 0 && `${bare} of ${episodes.length} episodes lack their annotations, because there were too many.`,
    scope !== undefined &&
      'You may see only some alerts and silences. Others that have inhibited or silenced them, or shared their messages, are missing.',
  ].filter((warning) => warning !== false);
  const knows = ['annotations', 'silences', 'acknowledgements'] as const;
  return { source: 'the history of this cluster', ...period, episodes, silences, knows, warnings };
}

/** A matcher set that cannot be compiled has silenced nothing. */
function compiled(silence: PastSilence): readonly RecordedSilence[] {
  const matcherSets = silence.matcherSets
    .map((set) => orAppError(() => set.map(({ name, type, value }) => createMatcher(name, type, value))))
    .filter((set) => Array.isArray(set));
  return matcherSets.length === 0 ? [] : [{ ...silence, matcherSets }];
}

export async function shownRecording(
  peers: PeerRequests,
  { input, request, tenant }: Call<typeof getRecording>,
): Promise<ShownRecording> {
  const period = periodOf(input, tenant.parts.clock.wall());
  const { episodes, silences, warnings } = await readRecording(peers, tenant, period, request.scope);
  const labelSets: ShownRecording['labelSets'][number][] = [];
  const indexes = new Map<string, number>();
  const indexOf = (labels: LabelSet): number => {
    const text = labels.toJsonText();
    const index = indexes.get(text) ?? labelSets.push(labels.toObject()) - 1;
    indexes.set(text, index);
    return index;
  };
  const shown: ShownRecording['episodes'][number][] = [];
  await inSlices(episodes, tenant.parts.timers, ({ annotations, endsAt = Infinity, labels, ...times }) => {
    shown.push({
      labels: indexOf(labels),
      ...(annotations && { annotations: indexOf(annotations) }),
      ...shownTimes({ ...times, endsAt }),
    });
  });
  return {
    labelSets,
    episodes: shown,
    silences: silences.map(({ comment, createdBy, endsAt, id, matcherSets, startsAt }) => ({
      id,
      matcherSets: matcherSets.map((set) => set.map(plainMatcher)),
      startsAt: iso(startsAt),
      endsAt: iso(endsAt),
      createdBy,
      comment,
    })),
    warnings,
  };
}
