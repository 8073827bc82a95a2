/**
 * @module storage/sql-reader
 *
 * Queries databases of users, for rules that evaluate SQL. All statements run in a read-only transaction, have a
 * timeout on the server, and are stopped when they return too much.
 */
import { postgresReader } from './postgres-reader.ts';
import type { OutboundSqlClient } from './sql-answer.ts';

export function sqlReader(): OutboundSqlClient {
  const postgres = postgresReader();
  let mysql: Promise<OutboundSqlClient> | undefined;
  return {
    async read(server, statement, limits) {
      if (server.product === 'PostgreSQL') return postgres.read(server, statement, limits);
      // Loading the client takes a moment, and few people need it.
      mysql ??= import('./mysql-reader.ts').then(({ mysqlReader }) => mysqlReader());
      return (await mysql).read(server, statement, limits);
    },
    close: async () => {
      await Promise.all([postgres.close(), (await mysql)?.close()]);
    },
  };
}
