import { afterAll, beforeAll, describe } from 'vitest';
import { PostgresDatabase } from './postgres-database.ts';
import { postgresRuleStoreOn } from './postgres-rule-store.ts';
import { noDebianPostgres, startDebianPostgres } from './testing/debian-postgres.ts';
import type { DebianPostgres } from './testing/debian-postgres.ts';
import { listLogger, nodeRandom, nodeTimers } from './testing/node-seams.ts';
import { newDatabase } from './testing/test-database.ts';
import { ruleStoreContract } from './testing/rule-store.contract.ts';

describe.skipIf(noDebianPostgres() !== undefined)('with a PostgreSQL server', () => {
  let server: DebianPostgres;
  const databases: PostgresDatabase[] = [];
  beforeAll(async () => {
    server = await startDebianPostgres();
  }, 120_000);
  afterAll(async () => {
    await Promise.all(databases.map((database) => database.close()));
    await server.remove();
  });

  ruleStoreContract('the store in PostgreSQL', async () => {
    const url = await newDatabase(server.url);
    const database = new PostgresDatabase({
      url,
      logger: listLogger(),
      random: nodeRandom,
      timers: nodeTimers,
    });
    databases.push(database);
    return () => postgresRuleStoreOn(database, nodeRandom);
  });
});
