/** Stores the audit trail of all services in PostgreSQL. The table itself refuses changes (migrations.ts). */
import type { AuditQuery, AuditRecord, AuditStore } from '@tocsin/kernel';
import { storable, type PostgresDatabase, type SqlValue, type Statement } from './postgres-database.ts';

const GARBAGE_CHUNK_ROWS = 5_000;

export function postgresAuditStoreOn(database: PostgresDatabase): AuditStore {
  return {
    append: (records) => append(database, records),
    query: (query) => find(database, query),
    dropExpired: () => dropExpired(database),
  };
}

const appendStatement: Statement = {
  name: 'tocsin_audit_append',
  text: `
    INSERT INTO tocsin_audit (id, at, tenant, caller, action, object, result, record)
    SELECT * FROM unnest(
      $1::text[], $2::timestamptz[], $3::text[], $4::text[], $5::text[], $6::text[], $7::text[], $8::text[])
    ON CONFLICT DO NOTHING`,
};

async function append(database: PostgresDatabase, records: readonly AuditRecord[]): Promise<void> {
  const columns = (['id', 'at', 'tenant', 'caller', 'action', 'object', 'result'] as const).map((field) =>
    records.map((record) => storable(record[field])),
  );
  await database.run(`storing ${records.length} audit records`, (session) =>
    session.query(appendStatement, [...columns, records.map((record) => JSON.stringify(record))]),
  );
}

async function find(
  database: PostgresDatabase,
  { beforeId, equal, from, limit, to }: AuditQuery,
): Promise<readonly AuditRecord[]> {
  const values: SqlValue[] = [];
  const value = (given: SqlValue): string => `$${values.push(given)}`;
  const conditions = [
    `at BETWEEN to_timestamp(${value(from / 1000)}) AND to_timestamp(${value(to / 1000)})`,
    ...equal.map(([field, wanted]) => `${field} = ${value(storable(wanted))}`),
    ...(beforeId === undefined ? [] : [`id < ${value(storable(beforeId))}`]),
  ];
  const text = `SELECT record FROM tocsin_audit WHERE ${conditions.join(' AND ')} ORDER BY id DESC LIMIT ${value(limit)}`;
  const { rows } = await database.run('reading the audit trail', (session) =>
    session.query<{ readonly record: string }>({ name: '', text }, values),
  );
  return rows.map(({ record }) => JSON.parse(record) as AuditRecord);
}

const garbageStatement: Statement = {
  name: 'tocsin_audit_garbage',
  text: `
    DELETE FROM tocsin_audit WHERE id IN (
      SELECT id FROM tocsin_audit WHERE at < now() - interval '400 days' LIMIT $1 FOR UPDATE SKIP LOCKED
    )`,
};

async function dropExpired(database: PostgresDatabase): Promise<void> {
  for (let count = GARBAGE_CHUNK_ROWS; count === GARBAGE_CHUNK_ROWS;)
    ({ count } = await database.run('dropping old audit records', (session) =>
      session.query(garbageStatement, [GARBAGE_CHUNK_ROWS]),
    ));
}
