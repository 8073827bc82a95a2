/** The contract of `AppendOnlyStore`, checked for each kind of entry in each implementation that keeps it. */
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  EPISODES_CUT,
  findEntries,
  type AnyEntryQuery,
  type AppendOnlyStore,
  type EntryKind,
} from '@tocsin/kernel';
import type { HistoryEntry, LedgerKind, LedgerMessage, StoredEntry } from '@tocsin/kernel';

export const MINUTE = 60_000;
const DAY = 24 * 60;
/** The size limit that `open` must set for each kind and tenant. */
export const BYTES_MAX = 20_000;
export const ledgerKinds: readonly LedgerKind[] = [
  'attempts',
  'messages',
  'decisions',
  'episodes',
  'receivers',
];
export const allKinds: readonly EntryKind[] = [...ledgerKinds, 'rule-history', 'audit'];

type Fields = Partial<Omit<LedgerMessage & HistoryEntry, 'at'>> & { readonly caller?: string };

/** Returns an entry whose content has the mark `<MINUTE>`, followed by `text`. */
export function entryOf<K extends EntryKind>(kind: K, minute: number, fields: Fields = {}): StoredEntry<K> {
  const { tenant = '', text = '', ...others } = fields;
  const at = minute * MINUTE;
  const mark = `<${minute}>${text}`;
  const line = JSON.stringify(mark);
  const attempt = {
    at,
    notificationId: `n${minute}`,
    replica: 'alertmanager-1',
    attempt: 1,
    receiver: 'team',
    integration: 'slack',
    index: 0,
    groupKey: '{}:{alertname="Down"}',
    groupLabels: { alertname: 'Down' },
    reason: 'first notification',
    status: 'delivered',
    statusCode: 200,
    latencyMs: 12,
    failure: '',
    error: mark,
    traceId: '',
    firing: 1,
    resolved: 0,
    fingerprints: ['00000000000000aa'],
  };
  const entries: Partial<Record<EntryKind, object>> = {
    attempts: attempt,
    messages: { ...attempt, text: mark },
    'rule-history': {
      at,
      ruleUid: 'disk',
      fingerprint: String(minute),
      previous: 'Normal',
      current: 'Alerting',
      dashboardUid: '',
      panelId: 0,
      labels: { host: 'a' },
      scheduler: 'first',
      line,
      stream: '{"group":"g"}',
    },
    audit: {
      id: String(minute).padStart(9, '0'),
      at: new Date(at).toISOString(),
      replica: 'one',
      caller: "o'neil",
      method: 'oidc',
      address: '::1',
      action: 'silence.save',
      object: mark,
      result: 'done',
      traceId: '',
    },
  };
  return { tenant, ...(entries[kind] ?? { at, lines: [line] }), ...others } as StoredEntry<K>;
}

const isTopic = (kind: EntryKind): boolean => 'lines' in entryOf(kind, 0);

/** Returns what a search finds, with each line of a topic on its own. */
async function found(
  store: AppendOnlyStore,
  kind: EntryKind,
  query: AnyEntryQuery = {},
): Promise<readonly unknown[]> {
  const all = { tenant: '', from: 0, ...(isTopic(kind) ? { texts: [''] } : { to: 1e13, limit: 1_000 }) };
  const entries = await findEntries(store, kind, { ...all, ...query } as never);
  return entries.flatMap((entry): unknown[] => ('lines' in entry ? entry.lines.toReversed() : [entry]));
}

export const minutesOf = async (...search: Parameters<typeof found>): Promise<readonly number[]> =>
  (await found(...search)).map((entry) => Number(/<(\d+)>/.exec(JSON.stringify(entry))?.[1]));

/** For each kind: the fields of one entry, queries that find only it, and queries that find nothing. */
const filters: Partial<Record<EntryKind, readonly [Fields, AnyEntryQuery[], AnyEntryQuery[]]>> = {
  attempts: [
    { receiver: 'a "b"', notificationId: 'other', fingerprints: ['00000000000000bb', '00000000000000cc'] },
    [{ notificationId: 'oth' }, { receiver: 'a "b"' }, { fingerprint: '00000000000000cc' }],
    [{ notificationId: 'ther' }, { receiver: 'a' }, { fingerprint: 'unknown' }],
  ],
  messages: [{ notificationId: 'other' }, [{ notificationId: 'oth' }], [{ notificationId: 'ther' }]],
  decisions: [{ text: 'ü' }, [{ texts: ['ü', 'none'] }], [{ texts: ['none'] }, { texts: [] }]],
  'rule-history': [
    {
      ruleUid: 'load',
      previous: 'Pending (NoData)',
      current: 'Error',
      dashboardUid: 'board',
      panelId: 7,
      labels: { host: 'a', path: '/"\0\ud800', long: 'x'.repeat(10_000) },
    },
    [
      { ruleUid: 'load', labels: [] },
      { previous: 'Pending' },
      { previous: 'Pending (NoData)' },
      { current: 'Error' },
      { dashboardUid: 'board', panelId: 7 },
      { labels: Object.entries({ host: 'a', path: '/"\0\ud800' }) },
    ],
    [{ previous: 'Pend' }, { panelId: 8 }, { labels: [['host', 'a/']] }],
  ],
  audit: [
    { caller: 'eve' },
    [
      { caller: 'eve', action: 'silence.save', result: 'done' },
      { object: '<2>' },
      { beforeId: '000000003', limit: 1 },
    ],
    [{ result: 'failed' }, { beforeId: '000000001' }],
  ],
};

/** `isOnlyForTests` leaves out the size limit and repeated writes. */
export function appendOnlyStoreContract<K extends EntryKind>(
  name: string,
  kinds: readonly K[],
  newStore: () => Promise<AppendOnlyStore<K>> | AppendOnlyStore<K>,
  { isOnlyForTests = false }: { readonly isOnlyForTests?: boolean } = {},
): void {
  const keyed = kinds.filter((kind) => !isTopic(kind));
  describe(`${name} keeps the contract`, () => {
    async function open(kind: EntryKind, ...minutes: readonly number[]): Promise<AppendOnlyStore> {
      const store = (await newStore()) as AppendOnlyStore;
      onTestFinished(() => store.close?.());
      for (const minute of minutes) await store.append(kind, [entryOf(kind, minute)]);
      return store;
    }

    it.each<EntryKind>(kinds)('%s: returns the entries of a tenant, newest first', async (kind) => {
      const store = await open(kind, 1);
      await store.append(kind, []);
      await store.append(kind, [entryOf(kind, 2), entryOf(kind, 3, { tenant: 'shop' }), entryOf(kind, 30)]);
      expect(await minutesOf(store, kind)).toEqual([30, 2, 1]);
      expect(await minutesOf(store, kind, { tenant: 'shop' })).toEqual([3]);
      expect(await minutesOf(store, kind, { tenant: 'sho' })).toEqual([]);
      for (const other of kinds) if (other !== kind) expect(await found(store, other)).toEqual([]);
    });

    it.each<EntryKind>(kinds)(
      '%s: returns texts unchanged, and accepts those that are not valid Unicode',
      async (kind) => {
        const store = await open(kind);
        const text = 'ü😀 "\n\\u0000\\';
        await store.append(kind, [entryOf(kind, 1, { text }), entryOf(kind, 2, { text: '\\\0\0\ud800' })]);
        expectSame((await found(store, kind)).slice(1), entryOf(kind, 1, { text }));
        expect(await minutesOf(store, kind)).toEqual([2, 1]);
      },
    );

    it.each<EntryKind>(kinds.filter((kind) => kind in filters))('%s: applies the filters', async (kind) => {
      const [fields, matching = [], missing = []] = filters[kind] ?? [];
      const store = await open(kind, 1);
      await store.append(kind, [entryOf(kind, 2, fields), entryOf(kind, 3)]);
      for (const query of matching)
        expect([query, await minutesOf(store, kind, query)]).toEqual([query, [2]]);
      for (const query of missing) expect([query, await minutesOf(store, kind, query)]).toEqual([query, []]);
    });

    it.each<EntryKind>(keyed)('%s: returns the entries of a period, up to a limit', async (kind) => {
      const store = await open(kind, 1, 2, 30);
      expect(await minutesOf(store, kind, { limit: 2 })).toEqual([30, 2]);
      expect(await minutesOf(store, kind, { from: MINUTE, to: 2 * MINUTE })).toEqual([2, 1]);
      expect(await minutesOf(store, kind, { from: MINUTE + 1 })).toEqual([30, 2]);
    });

    it.each<EntryKind>(kinds)('%s: deletes old entries of one tenant, or of all', async (kind) => {
      const store = await open(kind);
      for (const minute of [0, 2 * DAY, 4 * DAY])
        await store.append(kind, [entryOf(kind, minute), entryOf(kind, minute + 1, { tenant: 'shop' })]);
      for (const other of kinds) if (other !== kind) await store.trim(other, 9 * DAY * MINUTE);
      await store.trim(kind, 4 * DAY * MINUTE, '');
      expect(await minutesOf(store, kind)).toEqual([4 * DAY]);
      await store.trim(kind, 2 * DAY * MINUTE);
      expect(await minutesOf(store, kind, { tenant: 'shop' })).toEqual([4 * DAY + 1, 2 * DAY + 1]);
    });

    if (isOnlyForTests) return;

    it.each<EntryKind>(keyed)('%s: returns an entry once that was written several times', async (kind) => {
      const store = await open(kind, 1);
      const entries = [entryOf(kind, 1), entryOf(kind, 2), entryOf(kind, 2)];
      await store.append(kind, entries);
      await store.append(kind, entries);
      expect(await minutesOf(store, kind)).toEqual([2, 1]);
    });

    it.each<EntryKind>(kinds)(
      '%s: lets a flood evict only the oldest entries of its own tenant and kind, and no audit record',
      async (kind) => {
        const store = await open(kind);
        for (const each of kinds)
          await store.append(each, [entryOf(each, 0, { tenant: each === kind ? 'quiet' : '' })]);
        const flood = (minute: number): StoredEntry<EntryKind> =>
          entryOf(kind, minute, { text: 'x'.repeat(1_000) });
        for (let minute = 1; minute < 60; minute += 3)
          await store.append(kind, [flood(minute), flood(minute + 1), flood(minute + 2)]);
        for (const each of kinds) await store.trim(each, 0);
        expect(await minutesOf(store, kind, { tenant: 'quiet' })).toEqual([0]);
        for (const other of kinds) if (other !== kind) expect(await minutesOf(store, other)).toEqual([0]);
        const kept = await minutesOf(store, kind, isTopic(kind) ? { texts: ['<'] } : {});
        if (kind === 'episodes') {
          const cuts = (await found(store, kind, { texts: [EPISODES_CUT] })) as readonly string[];
          const before = Math.max(...cuts.map((line) => (JSON.parse(line) as readonly number[])[1] ?? 0));
          expect(Math.ceil(before / MINUTE)).toBe(kept.at(-1));
          expect(await found(store, kind, { tenant: 'quiet', texts: [EPISODES_CUT] })).toEqual([]);
        }
        expect(kept).toEqual(kept.map((_, index) => 60 - index));
        expect(kept.length).toBeGreaterThan(kind === 'audit' ? 59 : 5);
        expect(kept.length).toBeLessThan(kind === 'audit' ? 61 : 25);
      },
    );
  });
}

/** Checks that a search has found only this entry, with all the fields that it promises. */
function expectSame(entries: readonly unknown[], written: StoredEntry<EntryKind>): void {
  if ('lines' in written) expect(entries).toEqual(written.lines);
  else if ('text' in written)
    expect(entries).toMatchObject([{ at: written.at, replica: written.replica, text: written.text }]);
  else if ('line' in written)
    expect(entries).toMatchObject([
      { at: written.at, line: written.line, stream: written.stream, schedulers: ['first'] },
    ]);
  else expect(entries).toMatchObject([written]);
}
