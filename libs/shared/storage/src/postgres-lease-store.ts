/**
 * @module storage/postgres-lease-store
 *
 * Stores leases in PostgreSQL. Only the clock of the database is read, so the clocks of replicas do not matter.
 * A renewal is a single statement, so a replica that freezes holds no lock.
 */
import type { LeaseStore } from '@tocsin/kernel';
import { storable, type PostgresDatabase, type Statement } from './postgres-database.ts';

/** The caller closes the database. */
export function postgresLeaseStoreOn(database: PostgresDatabase): LeaseStore {
  return {
    renew: (leases) =>
      database.run('renewing leases', async (session) => {
        const texts = new Map(leases.map(({ name, text }) => [storable(name), storable(text)]));
        const { rows } = await session.query<{ name: string; text: string; age_ms: number }>(renewStatement, [
          [...texts.keys()],
          [...texts.values()],
        ]);
        return rows.map(({ name, text, age_ms }) => ({ name, text, ageMs: age_ms }));
      }),
    remove: (name) =>
      database.run('giving up a lease', async (session) => {
        await session.query(removeStatement, [storable(name)]);
      }),
  };
}

// Replicas cannot deadlock: they renew in the order of the names, and the deletion runs last and never waits.
// The other leases are read as they were when the statement began, so their ages count until then, which is now().
const renewStatement: Statement = {
  name: 'tocsin_lease_renew',
  text: `
    WITH renewed AS (
      INSERT INTO tocsin_leases (name, text, renewed_at)
      SELECT name, text, clock_timestamp() FROM unnest($1::text[], $2::text[]) AS given (name, text) ORDER BY name
      ON CONFLICT (name) DO UPDATE SET text = excluded.text, renewed_at = clock_timestamp()
      RETURNING name, text
    ), forgotten AS (
      DELETE FROM tocsin_leases WHERE name IN (
        SELECT name FROM tocsin_leases
        WHERE name <> ALL ($1) AND renewed_at <= now() - interval '24 hours' FOR UPDATE SKIP LOCKED
      )
    )
    SELECT name, text, 0::float8 AS age_ms FROM renewed
    UNION ALL
    SELECT name, text, greatest(floor(extract(epoch FROM now() - renewed_at) * 1000), 0)::float8 FROM tocsin_leases
    WHERE name <> ALL ($1) AND renewed_at > now() - interval '24 hours'
    ORDER BY name`,
};
const removeStatement: Statement = {
  name: 'tocsin_lease_remove',
  text: 'DELETE FROM tocsin_leases WHERE name = $1',
};
