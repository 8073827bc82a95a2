/** The contract of `LedgerStore`, checked for each implementation. */
import type { LedgerAttempt, LedgerMessage, LedgerQuery, LedgerStore } from '@tocsin/kernel';
import { describe, expect, it, onTestFinished } from 'vitest';

const MINUTE = 60_000;
const DAY = 24 * 60 * MINUTE;

export const attemptAt = (minute: number, over: Partial<LedgerAttempt> = {}): LedgerAttempt => ({
  at: minute * MINUTE,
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
  error: '',
  traceId: '',
  firing: 1,
  resolved: 0,
  fingerprints: ['00000000000000aa'],
  ...over,
});
export const withText = (attempt: LedgerAttempt, text = ''): LedgerMessage => ({ attempt, text });
export const minutesOf = async (
  store: LedgerStore,
  query: Partial<LedgerQuery> = {},
  tenant = '',
): Promise<readonly number[]> =>
  (await store.query(tenant, { from: 0, to: 1e13, limit: 100, ...query })).map(({ at }) => at / MINUTE);

export async function linesOf(
  store: LedgerStore,
  texts: string[] = [''],
  tenant = '',
): Promise<readonly string[]> {
  const found: string[] = [];
  for await (const lines of store.searchLines(tenant, { topic: 'decisions', from: 0, texts }))
    found.push(...lines);
  return found;
}

export const closedLater = (store: LedgerStore): LedgerStore => {
  onTestFinished(() => store.close());
  return store;
};

export function ledgerStoreContract(name: string, newStore: () => Promise<LedgerStore>): void {
  const open = async (): Promise<LedgerStore> => closedLater(await newStore());
  describe(`${name} keeps the contract of ledger stores`, () => {
    it('returns the attempts of a period, newest first, up to a limit', async () => {
      const store = await open();
      await store.append(
        '',
        [1, 2].map((minute) => withText(attemptAt(minute))),
      );
      await store.append('', [withText(attemptAt(30))]);
      expect(await store.query('', { from: 0, to: 1e13, limit: 1 })).toEqual([attemptAt(30)]);
      expect(await minutesOf(store)).toEqual([30, 2, 1]);
      expect(await minutesOf(store, { from: MINUTE, to: 2 * MINUTE })).toEqual([2, 1]);
      expect(await minutesOf(store, {}, 'other tenant')).toEqual([]);
    });

    it('finds attempts by notification, receiver and alert', async () => {
      const store = await open();
      const failed = { status: 'failed', error: 'a "quoted"\nerror \0' } as const;
      await store.append('', [
        withText(attemptAt(1, { receiver: 'a "b"' })),
        withText(attemptAt(2, failed)),
        withText(attemptAt(3, { fingerprints: ['00000000000000bb', '00000000000000cc'] })),
      ]);
      expect(await minutesOf(store, { notificationId: 'n2' })).toEqual([2]);
      expect(await minutesOf(store, { notificationId: 'n' })).toEqual([3, 2, 1]);
      expect(await minutesOf(store, { receiver: 'a "b"' })).toEqual([1]);
      expect(await minutesOf(store, { fingerprint: '00000000000000cc' })).toEqual([3]);
      expect(await minutesOf(store, { fingerprint: 'unknown' })).toEqual([]);
    });

    it('returns an attempt once that was stored twice', async () => {
      const store = await open();
      const attempts = [
        withText(attemptAt(1), 'Down'),
        withText(attemptAt(1, { replica: 'alertmanager-2' })),
      ];
      await store.append('', attempts);
      await store.append('', attempts);
      expect(await minutesOf(store)).toEqual([1, 1]);
      expect(await store.messages('', 'n1')).toHaveLength(1);
    });

    it('returns the messages of a notification', async () => {
      const store = await open();
      await store.append('', [withText(attemptAt(1), '{"text":"Down"}'), withText(attemptAt(2))]);
      expect(await store.messages('', 'n1')).toEqual([withText(attemptAt(1), '{"text":"Down"}')]);
      expect(await store.messages('', 'n2')).toEqual([]);
    });

    it('finds the lines of a topic and tenant that contain a text, newest first', async () => {
      const store = await open();
      await store.appendLines('', { topic: 'decisions', at: 1, lines: ['["a"]', '["b","ü"]'] });
      await store.appendLines('', { topic: 'decisions', at: 1, lines: ['["c"]', '["a","ü"]'] });
      await store.appendLines('', { topic: 'episodes', at: 2, lines: ['["a",1]'] });
      await store.appendLines('shop', { topic: 'decisions', at: 2, lines: ['["a",2]'] });
      expect(await linesOf(store, ['"a"', 'ü'])).toEqual(['["a","ü"]', '["b","ü"]', '["a"]']);
      expect(await linesOf(store)).toHaveLength(4);
      expect(await linesOf(store, [''], 'shop')).toEqual(['["a",2]']);
    });

    it('finds a line behind megabytes of others, until it is too old', async () => {
      const store = await open();
      for (const day of [0, 2, 4])
        await store.appendLines('', {
          topic: 'decisions',
          at: day * DAY,
          lines: [`"day ${day}"`, '1'.repeat(2_200_000)],
        });
      await store.dropLinesBefore('episodes', 9 * DAY);
      expect(await linesOf(store, ['day'])).toEqual(['"day 4"', '"day 2"', '"day 0"']);
      await store.dropLinesBefore('decisions', 1.5 * DAY);
      expect(await linesOf(store, ['day'])).toEqual(['"day 4"', '"day 2"']);
    });

    it('deletes old messages earlier than old attempts', async () => {
      const store = await open();
      const days = [0, 2, 4, 6].map((day) => attemptAt((day * DAY) / MINUTE));
      for (const day of days) await store.append('', [withText(day, 'text')]);
      await store.dropBefore(1.5 * DAY, 3.5 * DAY);
      expect((await minutesOf(store)).map((minute) => (minute * MINUTE) / DAY)).toEqual([6, 4, 2]);
      expect(await store.messages('', days[1]?.notificationId ?? '')).toEqual([]);
      expect(await store.messages('', days[2]?.notificationId ?? '')).toHaveLength(1);
    });
  });
}
