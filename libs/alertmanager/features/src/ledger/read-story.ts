/** Finds the stored decisions about one alert: first those that name it, then those about its groups and silences. */
import type { WallMs } from '@tocsin/kernel';
import { eventMatches, type DecisionEvent, type StoryFilter } from '@tocsin/model';
import type { Repeats, StoredDecision } from './repeats.ts';
import type { Topic } from './topic.ts';

/** The newest records that are read about one alert, and about its groups. */
const RECORDS_MAX = 1_000;
/** Decisions about the whole replica, which are part of every story. */
const GENERAL = ['"type":"configuration-', '"type":"gate-opened"'];

interface Deps {
  readonly topic: Topic<StoredDecision>;
  readonly repeats: Repeats;
  readonly replica: string;
}

/** Whether this is the arrival of a firing alert. Senders also repeat the ends of alerts that were deleted here. */
export const isFirstArrival = ({ at, decision }: Pick<DecisionEvent, 'at' | 'decision'>): boolean =>
  decision.type === 'alert-received' && decision.change === 'new' && Date.parse(decision.endsAt) > at;

/**
 * Returns the decisions about an alert from its last arrival before `until`, oldest first. If this replica has not
 * received the alert and the store is shared, the decisions of a replica that has are included, because replicas may
 * get new names when they are replaced. Rejects with AppError `unavailable`.
 */
export async function readStory(
  { repeats, replica, topic }: Deps,
  given: StoryFilter,
  until: WallMs,
): Promise<readonly StoredDecision[]> {
  const isOwnArrival = (record: StoredDecision): boolean =>
    record.replica === replica && isFirstArrival(record);
  const mentions = await newest(
    topic,
    0,
    until,
    [given.fingerprint, given.hash],
    (record) => aboutAlert(record, given),
    isOwnArrival,
  );
  if (mentions.length === 0) return [];
  const arrival = mentions.find(isOwnArrival) ?? mentions.findLast(isFirstArrival);
  const from = arrival?.at ?? Math.min(...mentions.map(({ at }) => at));
  const story = widened(given, mentions);
  const inStory = (found: StoredDecision): StoredDecision | undefined => {
    const record = aboutAlert(found, story);
    if (record === undefined || (record.replica !== replica && record.replica !== arrival?.replica))
      return undefined;
    const isInPeriod = (record.lastAt ?? record.at) >= from;
    return isInPeriod && eventMatches({ id: '', tenant: '', ...record }, { story, until })
      ? record
      : undefined;
  };
  const texts = [...story.groupKeys, ...story.silences].map((text) => JSON.stringify(text));
  const around = await newest(topic, from, until, [...texts, ...GENERAL], inStory);
  const all = [...mentions, ...around, ...repeats.current(story.groupKeys)];
  return withLastCounts(all.flatMap((record) => inStory(record) ?? []));
}

/** Returns the newest records that `select` accepts, back to the first for which `isStart` holds, oldest first. */
async function newest(
  topic: Deps['topic'],
  from: WallMs,
  until: WallMs,
  texts: readonly string[],
  select: (record: StoredDecision) => StoredDecision | undefined,
  isStart?: (record: StoredDecision) => boolean,
): Promise<readonly StoredDecision[]> {
  const found: StoredDecision[] = [];
  await topic.search(from, texts, (stored) => {
    const record = stored.at <= until ? select(stored) : undefined;
    return record === undefined || (found.push(record) < RECORDS_MAX && isStart?.(record) !== true);
  });
  return found.toReversed();
}

/** Removes all other alerts from a record. Returns undefined if it is only about other alerts. */
function aboutAlert(
  { others, ...record }: StoredDecision,
  { fingerprint, hash }: StoryFilter,
): StoredDecision | undefined {
  const { decision } = record;
  if ('firing' in decision) {
    const own = (hashes: readonly string[] = []): readonly string[] => (hashes.includes(hash) ? [hash] : []);
    return {
      ...record,
      decision: { ...decision, firing: own(decision.firing), resolved: own(decision.resolved) },
    };
  }
  if (!('fingerprint' in decision) || decision.fingerprint === fingerprint) return record;
  return others?.includes(fingerprint) === true
    ? { ...record, decision: { ...decision, fingerprint } }
    : undefined;
}

/** Adds the groups and silences that the alert had at that time. */
function widened(story: StoryFilter, records: readonly StoredDecision[]): StoryFilter {
  const groupKeys = new Set(story.groupKeys);
  const silences = new Set(story.silences);
  for (const { decision } of records) {
    if ('groupKey' in decision) groupKeys.add(decision.groupKey);
    if (decision.type === 'alert-routed') for (const { groupKey } of decision.routes) groupKeys.add(groupKey);
    if (decision.type === 'silenced') for (const id of decision.by) silences.add(id);
  }
  return { ...story, groupKeys, silences };
}

/** A decision may be found several times. The record with the highest count is the latest. */
function withLastCounts(records: readonly StoredDecision[]): readonly StoredDecision[] {
  const byDecision = new Map<string, StoredDecision>();
  for (const record of records) {
    const key = JSON.stringify([record.at, record.replica, record.decision]);
    if ((record.times ?? 1) >= (byDecision.get(key)?.times ?? 1)) byDecision.set(key, record);
  }
  return [...byDecision.values()].sort((left, right) => left.at - right.at);
}
