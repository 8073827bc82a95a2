import pg from 'pg';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { leaseStoreContract, sharedStateStoreContract } from './testing/cell-stores.contract.ts';
import { PostgresDatabase } from './postgres-database.ts';
import { postgresLeaseStoreOn } from './postgres-lease-store.ts';
import { postgresStateStoreOn } from './postgres-state-store.ts';
import { aRow } from './testing/state-store.contract.ts';
import { noDebianPostgres, startDebianPostgres } from './testing/debian-postgres.ts';
import type { DebianPostgres } from './testing/debian-postgres.ts';
import { listLogger, nodeRandom, nodeTimers } from './testing/node-seams.ts';
import { newDatabase, sql } from './testing/test-database.ts';

describe.skipIf(noDebianPostgres() !== undefined)('with a PostgreSQL server', () => {
  let server: DebianPostgres;
  beforeAll(async () => {
    server = await startDebianPostgres();
  }, 120_000);
  afterAll(() => server.remove(), 120_000);

  async function open(): Promise<{ url: string; database: PostgresDatabase }> {
    const url = await newDatabase(server.url);
    const seams = { logger: listLogger(), random: nodeRandom, timers: nodeTimers };
    // Without retries, a deadlock fails the test.
    const database = new PostgresDatabase({ url, ...seams, limits: { attemptsMax: 1 } });
    onTestFinished(() => database.close());
    return { url, database };
  }

  /** Runs `text` in a transaction that stays open. Returns the function that ends it. */
  async function holding(url: string, text: string): Promise<() => Promise<unknown>> {
    const client = new pg.Client({ connectionString: url });
    await client.connect();
    onTestFinished(() => client.end());
    await client.query(`BEGIN; ${text}`);
    return () => client.query('COMMIT');
  }

  const untilWaiting = async (url: string, count: number): Promise<void> => {
    await expect
      .poll(() => sql(url, 'SELECT pid FROM pg_locks WHERE NOT granted'), { timeout: 10_000 })
      .toHaveLength(count);
  };

  leaseStoreContract('the store in PostgreSQL', async () => {
    const { url, database } = await open();
    return {
      store: postgresLeaseStoreOn(database),
      pass: (ms) => sql(url, `UPDATE tocsin_leases SET renewed_at = renewed_at - ${ms} * interval '1 ms'`),
    };
  });

  sharedStateStoreContract('the store in PostgreSQL', async () =>
    postgresStateStoreOn((await open()).database),
  );

  it.each(['merge', 'remove'] as const)('lets even the first claim wait for a %s in flight', async (does) => {
    const { url, database } = await open();
    const store = postgresStateStoreOn(database);
    await store.merge('alert', [aRow('a')]);
    const release = await holding(url, 'SELECT FROM tocsin_state FOR UPDATE');
    const written = store[does]('alert', [aRow('a', { nanos: 1, epoch: 1 })]);
    await untilWaiting(url, 1);
    const loaded = store.claim('', 2).then(() => store.loadTenant('alert', '', 0));
    await untilWaiting(url, 2);
    await Promise.all([release(), written]);
    expect(await loaded).toMatchObject(does === 'merge' ? [{ nanos: 1 }] : []);
  });

  it('leaves out a write that begins while a claim is in flight', async () => {
    const { url, database } = await open();
    const store = postgresStateStoreOn(database);
    await store.claim('', 1);
    const release = await holding(url, 'UPDATE tocsin_epochs SET epoch = 2');
    const written = store.merge('alert', [aRow('a', { epoch: 1 })]);
    await untilWaiting(url, 1);
    await Promise.all([release(), written]);
    expect(await store.load('alert', 0)).toEqual([]);
  });
});
