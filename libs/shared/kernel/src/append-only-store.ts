/**
 * @module kernel/append-only-store
 *
 * The store for the past: the ledger, the state history of rules and the audit trail. Entries are only appended, and
 * deleted when they are old or too many. It is separate from `StateStore`, which loads everything at a start.
 *
 * Why: docs/design/storage.md
 */
import type { AuditRecord } from './access/audit.ts';
import type { HistoryEntry, HistoryRecord } from './entries.ts';
import type { LedgerAttempt, LedgerLines, LedgerMessage, LedgerTopic } from './entries.ts';
import { messageOf } from './errors.ts';
import type { Cancel, Seams, WallMs } from './seams.ts';

/** A filter that is missing or undefined matches everything. One without a comment must equal the entry's field. */
export interface EntryFilters {
  readonly tenant: string;
  /** The first and the last time, both inclusive. Lines of the ledger may also be found before `from`. */
  readonly from: WallMs;
  readonly to: WallMs;
  /** An ID, or its beginning. */
  readonly notificationId: string;
  readonly receiver: string;
  /** One of the alerts of an attempt. */
  readonly fingerprint: string;
  /** A line must contain one of these texts; other lines of its batch may be left out. Every line contains ''. */
  readonly texts: readonly string[];
  readonly ruleUid: string;
  /** `Alerting` also matches `Alerting (NoData)`. */
  readonly previous: string;
  readonly current: string;
  readonly dashboardUid: string;
  readonly panelId: number;
  /** An entry must have all of these labels. */
  readonly labels: readonly (readonly [name: string, value: string])[];
  readonly caller: string;
  readonly action: string;
  readonly object: string;
  readonly result: string;
  /** Selects only audit records that are older than the one with this ID. */
  readonly beforeId: string;
}

type Optional<Name extends keyof EntryFilters> = { readonly [N in Name]?: EntryFilters[N] | undefined };
type Page = Pick<EntryFilters, 'from' | 'to'> & { readonly limit: number };
type TenantPage = Page & Pick<EntryFilters, 'tenant'>;

/** What is appended, what a search returns, and what it may ask for. */
interface Kind<Entry, Found, Query> {
  readonly entry: Entry;
  readonly found: Found;
  readonly query: Query;
}

type Lines = Kind<LedgerLines, Pick<LedgerLines, 'lines'>, Pick<EntryFilters, 'tenant' | 'from' | 'texts'>>;

interface Kinds extends Record<LedgerTopic, Lines> {
  attempts: Kind<
    LedgerAttempt,
    LedgerAttempt,
    TenantPage & Optional<'notificationId' | 'receiver' | 'fingerprint'>
  >;
  messages: Kind<
    LedgerMessage,
    Pick<LedgerMessage, 'at' | 'replica' | 'text'>,
    TenantPage & Optional<'notificationId'>
  >;
  'rule-history': Kind<
    HistoryEntry,
    HistoryRecord,
    TenantPage & Optional<'ruleUid' | 'previous' | 'current' | 'dashboardUid' | 'panelId' | 'labels'>
  >;
  audit: Kind<
    AuditRecord,
    AuditRecord,
    Page & Optional<'tenant' | 'caller' | 'action' | 'object' | 'result' | 'beforeId'>
  >;
}

export type EntryKind = keyof Kinds;
export type LedgerKind = 'attempts' | 'messages' | LedgerTopic;
export type StoredEntry<K extends EntryKind> = Kinds[K]['entry'];
export type FoundEntry<K extends EntryKind> = Kinds[K]['found'];
export type EntryQuery<K extends EntryKind> = Kinds[K]['query'];
export type AnyEntryQuery = Optional<keyof EntryFilters> & { readonly limit?: number };

/**
 * Keeps entries of the kinds `Kept`. Each tenant has a size limit for each kind except `audit`, above which its own
 * oldest entries are deleted. All methods reject with AppError: `unavailable` while the store is unreachable, `limit`
 * if the disk is full.
 */
export interface AppendOnlyStore<Kept extends EntryKind = EntryKind> {
  /**
   * Takes entries oldest first. A failed call may be repeated: each entry is then found once, except that a line of the
   * ledger may be incomplete or appear twice.
   */
  append<K extends Kept>(kind: K, entries: readonly StoredEntry<K>[]): Promise<void>;
  /** Returns matching entries, newest first. It holds a few megabytes of lines at a time. */
  search<K extends Kept>(kind: K, query: EntryQuery<K>): AsyncIterable<FoundEntry<K>>;
  /** Deletes the entries before a time, by default of all tenants. Call it regularly, also for the size limit. */
  trim(kind: Kept, before: WallMs, tenant?: string): Promise<void>;
  close?(): Promise<void>;
}

export const EPISODES_CUT = 'cut';

/**
 * A store adds this line to the episodes of a tenant when the size limit has deleted those that were stored before
 * `before`. Readers could otherwise not tell that time from a quiet one.
 */
export const episodesCutLine = (before: WallMs): string => `["${EPISODES_CUT}",${before},-1,{}]`;

/** Collects the results of `search`. */
export async function findEntries<K extends EntryKind>(
  store: AppendOnlyStore<NoInfer<K>>,
  kind: K,
  query: EntryQuery<K>,
): Promise<FoundEntry<K>[]> {
  const found: FoundEntry<K>[] = [];
  for await (const entry of store.search(kind, query)) found.push(entry);
  return found;
}

type AnyEntry = { readonly at: WallMs | string } & Partial<
  Omit<LedgerAttempt & LedgerLines & HistoryEntry, 'at'> & Pick<AuditRecord, 'id'>
>;

const timeOf = ({ at }: AnyEntry): WallMs => (typeof at === 'string' ? Date.parse(at) : at);
const isState = (state = '', wanted: string): boolean => state === wanted || state.startsWith(`${wanted} (`);

const tests: { readonly [N in keyof EntryFilters]?: (entry: AnyEntry, wanted: EntryFilters[N]) => boolean } =
  {
    from: (entry, from) => timeOf(entry) >= from,
    to: (entry, to) => timeOf(entry) <= to,
    notificationId: ({ notificationId = '' }, beginning) => notificationId.startsWith(beginning),
    fingerprint: ({ fingerprints = [] }, wanted) => fingerprints.includes(wanted),
    texts: ({ lines = [] }, texts) => lines.some((line) => texts.some((text) => line.includes(text))),
    previous: ({ previous }, wanted) => isState(previous, wanted),
    current: ({ current }, wanted) => isState(current, wanted),
    labels: ({ labels }, wanted) => wanted.every(([name, value]) => labels?.[name] === value),
    beforeId: ({ id = '' }, beforeId) => id < beforeId,
  };

/** Returns the filters that a query has set. Each value has the type that belongs to its name. */
export const filtersOf = (query: AnyEntryQuery): readonly (readonly [keyof EntryFilters, never])[] =>
  Object.entries(query).filter(([name, value]) => name !== 'limit' && value !== undefined) as never;

/** Applies the filters of a query, for stores that have no query language. */
export const isWantedEntry = (entry: AnyEntry, query: AnyEntryQuery): boolean =>
  filtersOf(query).every(
    ([name, wanted]) => tests[name]?.(entry, wanted) ?? Reflect.get(entry, name) === wanted,
  );

const HOUR_MS = 3_600_000;

/** Trims each kind to its retention once an hour, after calling `onHour`. Failures are logged. */
export function trimHourly<K extends EntryKind>(
  { clock, logger, timers }: Pick<Seams, 'clock' | 'logger' | 'timers'>,
  store: AppendOnlyStore<NoInfer<K>>,
  retentions: readonly (readonly [kind: K, keptMs: number])[],
  { onHour, tenant }: { readonly tenant?: string; readonly onHour?: (now: WallMs) => void } = {},
): Cancel {
  const trim = async (): Promise<void> => {
    cancel = timers.after(HOUR_MS, () => void trim());
    onHour?.(clock.wall());
    for (const [kind, keptMs] of retentions)
      await store.trim(kind, clock.wall() - keptMs, tenant).catch((cause: unknown) => {
        logger.warn('Cannot delete old entries; trying again in an hour', { kind, err: messageOf(cause) });
      });
  };
  let cancel = timers.after(HOUR_MS, () => void trim());
  return () => cancel();
}
