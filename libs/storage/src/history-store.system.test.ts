import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { HistoryEntry, HistoryStore } from '@tocsin/kernel';
import { PostgresDatabase } from './postgres-database.ts';
import { postgresHistoryStoreOn } from './postgres-history-store.ts';
import { noDebianPostgres, startDebianPostgres } from './testing/debian-postgres.ts';
import type { DebianPostgres } from './testing/debian-postgres.ts';
import { listLogger, nodeRandom, nodeTimers } from './testing/node-seams.ts';
import { newDatabase } from './testing/test-database.ts';
import { MINUTE, entry, ended, everything, minutes, historyStoreContract } from './history-store.contract.ts';

describe.skipIf(noDebianPostgres() !== undefined)('with a PostgreSQL server', () => {
  let server: DebianPostgres;
  const databases: PostgresDatabase[] = [];
  const open = async (): Promise<HistoryStore> => {
    const url = await newDatabase(server.url);
    const database = new PostgresDatabase({
      url,
      logger: listLogger(),
      random: nodeRandom,
      timers: nodeTimers,
    });
    databases.push(database);
    return postgresHistoryStoreOn(database);
  };
  beforeAll(async () => {
    server = await startDebianPostgres();
  }, 120_000);
  afterAll(async () => {
    await Promise.all(databases.map((each) => each.close()));
    await server.remove();
  }, 60_000);

  historyStoreContract('the store in PostgreSQL', open);

  it('ignores a change that another scheduler has already reported with an earlier time', async () => {
    const store = await open();
    await store.append('', [entry(1), entry(5, ended)]);
    await store.append('', [entry(2), entry(6, ended)]);
    expect(await minutes(store)).toEqual([5, 1]);
    // The same changes again, with others in between, mean that the alert is flapping.
    await store.append('', [entry(7), entry(8, ended), entry(9)]);
    expect(await minutes(store)).toEqual([9, 8, 7, 5, 1]);
  });

  it('names all schedulers that saw a change', async () => {
    const store = await open();
    const by = (scheduler: string, ...entries: readonly HistoryEntry[]): Promise<void> =>
      store.append(
        '',
        entries.map((each) => ({ ...each, scheduler })),
      );
    await by('a', entry(1), entry(5, ended));
    await Promise.all([by('b', entry(1), entry(5, ended)), by('c', entry(2), entry(6, ended), entry(7))]);
    await by('a', entry(1));
    const found = await store.query('', everything);
    expect(found.map(({ at, schedulers }) => [at / MINUTE, schedulers.toSorted().join('')])).toEqual([
      [7, 'c'],
      [5, 'abc'],
      [1, 'abc'],
    ]);
  });
});
