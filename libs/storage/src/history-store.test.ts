import { expect, it } from 'vitest';
import { rowHistoryStore } from '@tocsin/scheduler-service';
import { memoryStateStore } from './memory-state-store.ts';
import { entry, ended, minutes, historyStoreContract } from './history-store.contract.ts';

historyStoreContract('the store in state rows', () => Promise.resolve(rowHistoryStore(memoryStateStore())));

it('the store in state rows drops the oldest entries when it is full', async () => {
  const store = rowHistoryStore(memoryStateStore(), { entriesMax: 3 });
  await store.append('', [entry(1), entry(2, ended), entry(3)]);
  expect(await minutes(store)).toEqual([3, 2, 1]);
  await store.append('', [entry(4, ended)]);
  expect(await minutes(store)).toEqual([4, 3, 2]);
});
