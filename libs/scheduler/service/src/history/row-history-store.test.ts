import { memoryStateStore } from '@tocsin/storage';
import { expect, it } from 'vitest';
import {
  appendOnlyStoreContract,
  BYTES_MAX,
  entryOf,
} from '../../../../shared/storage/src/testing/append-only-store.contract.ts';
import { rowHistoryStore } from './row-history-store.ts';

appendOnlyStoreContract('the store in state rows', ['rule-history'], () =>
  rowHistoryStore(memoryStateStore(), BYTES_MAX / 1_000),
);

it('the store in state rows does not read the rows of all tenants for each write', async () => {
  const rows = memoryStateStore();
  const load = rows.load.bind(rows);
  let loads = 0;
  rows.load = (kind, now) => (loads++, load(kind, now));
  const store = rowHistoryStore(rows, 10);
  for (let index = 0; index < 30; index++)
    await store.append('rule-history', [entryOf('rule-history', index, { tenant: `t${index}` })]);
  expect(loads).toBe(1);
});
