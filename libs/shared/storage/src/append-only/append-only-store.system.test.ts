import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { findEntries, type AppendOnlyStore, type HistoryEntry } from '@tocsin/kernel';
import { PostgresDatabase } from '../postgres-database.ts';
import { noDebianPostgres, startDebianPostgres, type DebianPostgres } from '../testing/debian-postgres.ts';
import { listLogger, nodeRandom, nodeTimers } from '../testing/node-seams.ts';
import { sql } from '../testing/test-database.ts';
import {
  allKinds,
  appendOnlyStoreContract,
  BYTES_MAX,
  entryOf,
  MINUTE,
  minutesOf,
} from '../testing/append-only-store.contract.ts';
import { postgresAppendOnlyStoreOn } from './postgres-store.ts';

describe.skipIf(noDebianPostgres() !== undefined)('with a PostgreSQL server', () => {
  let server: DebianPostgres;
  beforeAll(async () => {
    server = await startDebianPostgres();
  }, 120_000);
  afterAll(() => server.remove(), 60_000);

  /** Empties the database. That is much faster than creating one for each test. */
  async function open(bytesMax = BYTES_MAX): Promise<AppendOnlyStore> {
    const { url } = server;
    await sql(url, 'DROP SCHEMA public CASCADE; CREATE SCHEMA public');
    const database = new PostgresDatabase({
      url,
      logger: listLogger(),
      random: nodeRandom,
      timers: nodeTimers,
    });
    onTestFinished(() => database.close());
    await database.run('checking the schema', () => Promise.resolve());
    return postgresAppendOnlyStoreOn(database, bytesMax);
  }

  appendOnlyStoreContract('the store in PostgreSQL', allKinds, open);

  it('finds a line behind megabytes of others', async () => {
    const store = await open();
    for (const minute of [1, 2, 3, 4])
      await store.append('episodes', [entryOf('episodes', minute, { text: 'x'.repeat(2_200_000) })]);
    expect(await minutesOf(store, 'episodes', { texts: ['<1>'] })).toEqual([1]);
  });

  it('measures and deletes more rows than one statement takes', async () => {
    const store = await open(52_000);
    await store.append('episodes', [entryOf('episodes', 0)]);
    const rows = `SELECT 'episodes', '', at, 'x' FROM generate_series(1, 58000) AS at`;
    await sql(server.url, `INSERT INTO tocsin_ledger_lines (topic, tenant, at_ms, lines) ${rows}`);
    await store.trim('episodes', 0);
    expect(await sql(server.url, 'SELECT count(*), min(at_ms) FROM tocsin_ledger_lines')).toEqual([
      // One more row says where the episodes were cut.
      { count: '52001', min: '6001' },
    ]);
  });

  it('keeps audit records unchanged for 400 days, also if the clock of a replica is wrong', async () => {
    const store = await open();
    const daysAgo = (days: number): number => Math.round(Date.now() / MINUTE) - days * 24 * 60;
    const [expired, old] = [daysAgo(401), daysAgo(399)];
    await store.append('audit', [entryOf('audit', expired), entryOf('audit', old, { tenant: 'shop' })]);
    expect(await minutesOf(store, 'audit', { tenant: undefined })).toEqual([old, expired]);
    for (const change of [
      "UPDATE tocsin_audit SET caller = ''",
      'DELETE FROM tocsin_audit',
      'TRUNCATE tocsin_audit',
    ])
      await expect(sql(server.url, change)).rejects.toThrow('append-only');
    await store.trim('audit', Date.now());
    expect(await minutesOf(store, 'audit', { tenant: undefined })).toEqual([old]);
  });

  const ended = { previous: 'Alerting', current: 'Normal' };
  const change = (minute: number, states = {}): HistoryEntry =>
    entryOf('rule-history', minute, { fingerprint: 'aa', ...states });

  it('ignores a change that another scheduler has already reported with an earlier time', async () => {
    const store = await open();
    await store.append('rule-history', [change(1), change(5, ended)]);
    await store.append('rule-history', [change(2), change(6, ended)]);
    expect(await minutesOf(store, 'rule-history')).toEqual([5, 1]);
    // The same changes again, with others in between, mean that the alert is flapping.
    await store.append('rule-history', [change(7), change(8, ended), change(9)]);
    await store.append('rule-history', [change(19)]);
    expect(await minutesOf(store, 'rule-history')).toEqual([19, 9, 8, 7, 5, 1]);
  });

  it('names all schedulers that saw a change', async () => {
    const store = await open();
    const by = (scheduler: string, ...entries: readonly HistoryEntry[]): Promise<void> =>
      store.append(
        'rule-history',
        entries.map((each) => ({ ...each, scheduler })),
      );
    await by('a', change(1), change(5, ended));
    await Promise.all([
      by('b', change(1), change(5, ended)),
      by('c', change(2), change(6, ended), change(7)),
    ]);
    await by('a', change(1));
    const found = await findEntries(store, 'rule-history', { tenant: '', from: 0, to: 1e12, limit: 9 });
    expect(found.map(({ at, schedulers }) => [at / MINUTE, schedulers.toSorted().join('')])).toEqual([
      [7, 'c'],
      [5, 'abc'],
      [1, 'abc'],
    ]);
  });
});
