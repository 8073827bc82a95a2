/** The contract of `HistoryStore`, checked for each implementation. */
import { describe, expect, it } from 'vitest';
import type { HistoryEntry, HistoryQuery, HistoryStore } from '@tocsin/kernel';

export const MINUTE = 60_000;
export const entry = (minute: number, over: Partial<HistoryEntry> = {}): HistoryEntry => ({
  at: minute * MINUTE,
  ruleUid: 'disk',
  fingerprint: '00000000000000aa',
  previous: 'Normal',
  current: 'Alerting',
  dashboardUid: '',
  panelId: 0,
  labels: { host: 'a' },
  scheduler: 'first',
  line: `{"minute":${minute}}`,
  stream: '{"group":"g"}',
  ...over,
});
export const ended = { previous: 'Alerting', current: 'Normal' };

export const everything: HistoryQuery = {
  from: 0,
  to: 1e12,
  limit: 100,
  ruleUid: undefined,
  previous: undefined,
  current: undefined,
  dashboardUid: undefined,
  panelId: undefined,
  labels: [],
};
export const minutes = async (
  store: HistoryStore,
  query: Partial<HistoryQuery> = {},
  tenant = '',
): Promise<readonly number[]> =>
  (await store.query(tenant, { ...everything, ...query })).map(({ at }) => at / MINUTE);

export function historyStoreContract(name: string, open: () => Promise<HistoryStore>): void {
  describe(`${name} keeps the contract of history stores`, () => {
    it('returns the entries of a period, newest first, up to a limit', async () => {
      const store = await open();
      await store.append('', [entry(1), entry(2, ended), entry(30)]);
      expect(await store.query('', { ...everything, limit: 1 })).toMatchObject([
        { at: 30 * MINUTE, line: '{"minute":30}', stream: '{"group":"g"}', schedulers: ['first'] },
      ]);
      expect(await minutes(store)).toEqual([30, 2, 1]);
      expect(await minutes(store, { from: MINUTE, to: 2 * MINUTE })).toEqual([2, 1]);
    });

    it('finds by rule, label, state, dashboard and panel', async () => {
      const store = await open();
      await store.append('', [
        entry(1, { labels: { host: 'a', path: '/"\0\ud800', long: 'x'.repeat(10_000) } }),
        entry(2, { fingerprint: '00000000000000bb', labels: { host: 'b' }, current: 'Alerting (NoData)' }),
        entry(3, { ruleUid: 'load', dashboardUid: 'board', panelId: 7 }),
        entry(4, { ...ended, previous: 'Alerting (NoData)' }),
      ]);
      expect(await minutes(store, { ruleUid: 'disk' })).toEqual([4, 2, 1]);
      expect(await minutes(store, { labels: [['host', 'b']] })).toEqual([2]);
      const both = [
        ['host', 'a'],
        ['path', '/"\0\ud800'],
      ] as const;
      expect(await minutes(store, { labels: both })).toEqual([1]);
      expect(await minutes(store, { labels: [['host', 'a/']] })).toEqual([]);
      expect(await minutes(store, { current: 'Alerting' })).toEqual([3, 2, 1]);
      expect(await minutes(store, { current: 'Alerting (NoData)' })).toEqual([2]);
      expect(await minutes(store, { previous: 'Alert' })).toEqual([]);
      expect(await minutes(store, { dashboardUid: 'board', panelId: 7 })).toEqual([3]);
      expect(await minutes(store, { panelId: 8 })).toEqual([]);
    });

    it('stores a change once, even if it is written several times', async () => {
      const store = await open();
      await Promise.all([store.append('', [entry(1), entry(2, ended)]), store.append('', [entry(1)])]);
      await store.append('', [entry(1), entry(2, ended)]);
      expect(await minutes(store)).toEqual([2, 1]);
    });

    it('deletes old entries of one tenant only', async () => {
      const store = await open();
      await store.append('', [entry(1), entry(2, ended), entry(30)]);
      await store.append('other', [entry(1)]);
      expect(await store.dropBefore('', 30 * MINUTE)).toBe(2);
      expect(await minutes(store)).toEqual([30]);
      expect(await minutes(store, {}, 'other')).toEqual([1]);
    });
  });
}
