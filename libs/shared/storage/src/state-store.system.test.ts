import { afterAll, beforeAll, describe } from 'vitest';
import { PostgresDatabase } from './postgres-database.ts';
import { postgresStateStoreOn } from './postgres-state-store.ts';
import { stateStoreContract } from './testing/state-store.contract.ts';
import { noDebianPostgres, startDebianPostgres } from './testing/debian-postgres.ts';
import type { DebianPostgres } from './testing/debian-postgres.ts';
import { listLogger, nodeRandom, nodeTimers } from './testing/node-seams.ts';
import { newDatabase } from './testing/test-database.ts';

describe.skipIf(noDebianPostgres() !== undefined)('with a PostgreSQL server', () => {
  let server: DebianPostgres;
  beforeAll(async () => {
    server = await startDebianPostgres();
  }, 120_000);
  afterAll(() => server.remove(), 120_000);

  stateStoreContract('the store in PostgreSQL', async () => {
    const url = await newDatabase(server.url);
    const seams = { logger: listLogger(), random: nodeRandom, timers: nodeTimers };
    return {
      isDurable: true,
      open: () => Promise.resolve(postgresStateStoreOn(new PostgresDatabase({ url, ...seams }))),
      remove: () => Promise.resolve(),
    };
  });
});
