/**
 * Adds stored decisions to the events in memory, which end at a restart and reach back only minutes in an incident.
 * An explanation never fails because of the store: it then says that earlier decisions are unknown.
 */
import type { TenantAlertmanager } from '@tocsin/alertmanager-core';
import { append, withTimeout, type WallMs } from '@tocsin/kernel';
import type { DecisionEvent } from '@tocsin/model';
import { SHARED_RECORD_MS, isFirstArrival, repeatKey, type StoredDecision } from '../ledger/index.ts';
import type { CountedEvent, History } from './history.ts';
import { sources } from './sources.ts';

/** An explanation does not wait longer for the store. The search goes on, and the next request uses its result. */
const STORE_MS = 3_000;
const INHIBITORS_MAX = 3;
const STORIES_KEPT = 32;

interface ReadStory {
  readonly readAt: WallMs;
  readonly records: Promise<readonly StoredDecision[]>;
}

/** People keep a story open, and it is refreshed every few seconds. */
const readStories = new WeakMap<TenantAlertmanager, Map<string, ReadStory>>();

export async function withStoredDecisions(
  tenant: TenantAlertmanager,
  recent: History,
  until: WallMs,
): Promise<History> {
  if (recent.events.some(isFirstArrival)) return recent;
  const stored = await withTimeout(
    tenant.parts.timers,
    STORE_MS,
    'reading decisions',
    read(tenant, recent, until),
  ).catch(() => []);
  const [first] = stored;
  if (first === undefined) return recent;
  const events = [...notInMemory(tenant, stored, recent.events, until), ...recent.events];
  return {
    story: recent.story,
    events: events.sort((left, right) => left.at - right.at),
    since: Math.min(first.at, recent.since ?? Infinity),
    isCut: recent.isCut && !stored.some(isFirstArrival),
  };
}

/** An inhibiting alert is shown by its fingerprint once it is deleted, so this puts its labels in that place. */
export async function withNamedInhibitors(tenant: TenantAlertmanager, history: History): Promise<History> {
  const { alerts } = tenant;
  const stored = sources.of(tenant).history();
  const inhibitors = history.events.flatMap(({ decision }) =>
    decision.type === 'inhibited' ? [decision.by] : [],
  );
  const deleted = [...new Set(inhibitors)]
    .filter((source) => alerts.get(source) === undefined)
    .slice(-INHIBITORS_MAX);
  if (stored === undefined || deleted.length === 0) return history;
  const search = { from: history.events[0]?.at ?? 0, to: Infinity, matchers: [], limit: 1 };
  const reading = Promise.all(
    deleted.map((fingerprint) => stored.episodes.search({ fingerprint, ...search })),
  );
  const episodes = await withTimeout(tenant.parts.timers, STORE_MS, 'reading episodes', reading).catch(
    () => [],
  );
  const names = new Map(episodes.flat().map(({ fingerprint, labels }) => [fingerprint, labels.toString()]));
  const named = ({ decision, ...event }: CountedEvent): CountedEvent => ({
    decision:
      decision.type === 'inhibited' ? { ...decision, by: names.get(decision.by) ?? decision.by } : decision,
    ...event,
  });
  return { ...history, events: history.events.map(named) };
}

/** What was read stays valid for as long as all later events are still in memory. */
function read(
  tenant: TenantAlertmanager,
  { since = Infinity, story }: History,
  until: WallMs,
): ReadStory['records'] {
  const stories = readStories.get(tenant) ?? new Map<string, ReadStory>();
  readStories.set(tenant, stories);
  const known = stories.get(story.fingerprint);
  if (known !== undefined && since < known.readAt && known.readAt <= until) return known.records;
  const records = sources.of(tenant).history()?.decisions.storyOf(story, until) ?? Promise.resolve([]);
  if (stories.size === STORIES_KEPT) stories.clear();
  stories.set(story.fingerprint, { readAt: until, records });
  records.catch(() => stories.delete(story.fingerprint));
  return records;
}

function notInMemory(
  { tenant }: TenantAlertmanager,
  stored: readonly StoredDecision[],
  recent: readonly DecisionEvent[],
  until: WallMs,
): readonly CountedEvent[] {
  const timesByKey = new Map<string, WallMs[]>();
  // Events of a due flush list all alerts of a group, and are never stored.
  for (const event of recent)
    if (event.decision.type !== 'flush-due') append(timesByKey, keyOf(event), event.at);
  return stored.flatMap((record) => {
    // It is unknown how many of the repeats were before `until`.
    const { at, lastAt = at, times = 1 } = (record.lastAt ?? until) <= until ? record : { at: record.at };
    const inMemory = timesByKey
      .get(keyOf(record))
      ?.filter((time) => time >= at && time <= lastAt + SHARED_RECORD_MS);
    const left = times - (inMemory?.length ?? 0);
    return left > 0 ? [{ ...record, id: '', tenant, times: left, lastAt }] : [];
  });
}

const keyOf = ({ decision, replica }: Pick<DecisionEvent, 'decision' | 'replica'>): string =>
  `${replica} ${'groupKey' in decision ? decision.groupKey : ''} ${repeatKey(decision)}`;
