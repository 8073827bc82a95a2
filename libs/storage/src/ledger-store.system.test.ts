import { afterAll, beforeAll, describe } from 'vitest';
import { PostgresDatabase } from './postgres-database.ts';
import { postgresLedgerStoreOn } from './postgres-ledger-store.ts';
import { noDebianPostgres, startDebianPostgres, type DebianPostgres } from './testing/debian-postgres.ts';
import { listLogger, nodeRandom, nodeTimers } from './testing/node-seams.ts';
import { newDatabase } from './testing/test-database.ts';
import { ledgerStoreContract } from './ledger-store.contract.ts';

describe.skipIf(noDebianPostgres() !== undefined)('PostgreSQL', () => {
  let server: DebianPostgres;
  const databases: PostgresDatabase[] = [];
  beforeAll(async () => {
    server = await startDebianPostgres();
  });
  afterAll(async () => {
    await Promise.all(databases.map((database) => database.close()));
    await server.remove();
  });

  ledgerStoreContract('the PostgreSQL store', async () => {
    const database = new PostgresDatabase({
      url: await newDatabase(server.url),
      logger: listLogger(),
      timers: nodeTimers,
      random: nodeRandom,
    });
    databases.push(database);
    return postgresLedgerStoreOn(database);
  });
});
