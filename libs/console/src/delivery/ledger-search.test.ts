import type { NotificationPage } from '@tocsin/api';
import { expect, it } from 'vitest';
import { searchLedger } from './ledger-search.ts';

const pageOf = (times: readonly number[], next: string | null): NotificationPage =>
  ({ notifications: times.map((at, id) => ({ id, at: String(at) })), next }) as unknown as NotificationPage;

it('searches past empty pages, and continues where the screen ends', async () => {
  const times = [...Array.from({ length: 40 }, (_, index) => 99 - index), 60, 59];
  const { next, notifications } = await searchLedger({}, ({ to }) =>
    Promise.resolve(to === 'older' ? pageOf(times, null) : pageOf([], 'older')),
  );
  expect([notifications.length, next]).toEqual([41, '59']);
});

it('says how far it has searched when it stops without a match', async () => {
  expect(await searchLedger({}, () => Promise.resolve(pageOf([], 'older')))).toEqual(pageOf([], 'older'));
});
