/** Stores the attempts to notify people in PostgreSQL. All replicas write to the same tables. */
import type { LedgerAttempt, LedgerMessage, LedgerQuery, LedgerStore } from '@tocsin/kernel';
import { storable, type PostgresDatabase, type SqlValue, type Statement } from './postgres-database.ts';
import { appendLines, dropLinesBefore, searchLines } from './postgres-ledger-lines.ts';

const GARBAGE_CHUNK_ROWS = 5_000;

/** `close` leaves the database open. */
export function postgresLedgerStoreOn(database: PostgresDatabase): LedgerStore {
  return {
    append: (tenant, attempts) => append(database, tenant, attempts),
    query: (tenant, query) => find(database, tenant, query),
    messages: (tenant, notificationId) => findMessages(database, tenant, notificationId),
    dropBefore: async (attempts, messages) => {
      await dropBefore(database, 'tocsin_notifications', attempts);
      await dropBefore(database, 'tocsin_notification_messages', messages);
    },
    appendLines: (tenant, lines) => appendLines(database, tenant, lines),
    searchLines: (tenant, search) => searchLines(database, tenant, search),
    dropLinesBefore: (topic, at) => dropLinesBefore(database, topic, at),
    close: () => Promise.resolve(),
  };
}

// One statement writes both tables, so that a batch is stored completely or not at all.
const appendStatement: Statement = {
  name: 'tocsin_ledger_append',
  text: `
    WITH fresh AS (
      SELECT * FROM unnest($2::text[], $3::text[], $4::int8[], $5::text[], $6::text[], $7::text[], $8::text[], $9::text[])
        AS fresh (notification_id, replica, at_ms, receiver, status, fingerprints, attempt, message)
    ), messages AS (
      INSERT INTO tocsin_notification_messages (tenant, notification_id, replica, at_ms, message)
      SELECT $1, notification_id, replica, at_ms, message FROM fresh WHERE message <> ''
      ON CONFLICT DO NOTHING
    )
    INSERT INTO tocsin_notifications
      (tenant, notification_id, replica, at_ms, receiver, status, fingerprints, attempt)
    SELECT $1, notification_id, replica, at_ms, receiver, status, fingerprints::text[], attempt FROM fresh
    ON CONFLICT DO NOTHING`,
};

async function append(
  database: PostgresDatabase,
  tenant: string,
  messages: readonly LedgerMessage[],
): Promise<void> {
  if (messages.length === 0) return;
  const column = (of: (attempt: LedgerAttempt) => string | number): SqlValue =>
    messages.map(({ attempt }) => of(attempt));
  await database.run(`storing ${messages.length} attempts to notify`, (session) =>
    session.query(appendStatement, [
      storable(tenant),
      column(({ notificationId }) => storable(notificationId)),
      column(({ replica }) => storable(replica)),
      column(({ at }) => Math.round(at)),
      column(({ receiver }) => storable(receiver)),
      column(({ status }) => status),
      column(({ fingerprints }) => `{${fingerprints.join(',')}}`),
      column((attempt) => storable(JSON.stringify({ ...attempt, fingerprints: undefined }))),
      messages.map(({ text }) => storable(text)),
    ]),
  );
}

interface Row {
  readonly attempt: string;
  readonly fingerprints: readonly string[];
  readonly message?: string;
}

const attemptOf = ({ attempt, fingerprints }: Row): LedgerAttempt => ({
  ...(JSON.parse(attempt) as Omit<LedgerAttempt, 'fingerprints'>),
  fingerprints,
});

async function find(
  database: PostgresDatabase,
  tenant: string,
  { fingerprint, from, limit, notificationId, receiver, to }: LedgerQuery,
): Promise<readonly LedgerAttempt[]> {
  const values: SqlValue[] = [];
  const value = (given: SqlValue): string => `$${values.push(given)}`;
  const conditions = [
    `tenant = ${value(storable(tenant))}`,
    `at_ms BETWEEN ${value(Math.ceil(from))} AND ${value(Math.floor(to))}`,
  ];
  if (notificationId !== undefined) {
    const first = value(storable(notificationId));
    conditions.push(`notification_id >= ${first} AND notification_id < ${first} || '~'`);
  }
  if (receiver !== undefined) conditions.push(`receiver = ${value(storable(receiver))}`);
  if (fingerprint !== undefined) conditions.push(`fingerprints @> ${value([storable(fingerprint)])}::text[]`);
  const text = `
    SELECT attempt, fingerprints FROM tocsin_notifications WHERE ${conditions.join(' AND ')}
    ORDER BY at_ms DESC, notification_id, replica LIMIT ${value(limit)}`;
  // An unnamed statement is planned for the given values, since some receivers get far more than others.
  const { rows } = await database.run('reading sent notifications', (session) =>
    session.query<Row>({ name: '', text }, values),
  );
  return rows.map(attemptOf);
}

const messagesStatement: Statement = {
  name: 'tocsin_ledger_messages',
  text: `
    SELECT attempt, fingerprints, message
    FROM tocsin_notifications JOIN tocsin_notification_messages USING (tenant, notification_id, replica, at_ms)
    WHERE tenant = $1 AND notification_id >= $2 AND notification_id < $2 || '~' ORDER BY at_ms DESC LIMIT 100`,
};

async function findMessages(
  database: PostgresDatabase,
  tenant: string,
  notificationId: string,
): Promise<readonly LedgerMessage[]> {
  const { rows } = await database.run('reading a sent message', (session) =>
    session.query<Row>(messagesStatement, [storable(tenant), storable(notificationId)]),
  );
  return rows.map((row) => ({ attempt: attemptOf(row), text: row.message ?? '' }));
}

async function dropBefore(
  database: PostgresDatabase,
  table: 'tocsin_notifications' | 'tocsin_notification_messages',
  at: number,
): Promise<void> {
  const statement = {
    name: `${table}_garbage`,
    text: `
      DELETE FROM ${table} WHERE ctid = ANY (ARRAY(
        SELECT ctid FROM ${table} WHERE at_ms < $1 LIMIT $2 FOR UPDATE SKIP LOCKED
      ))`,
  };
  for (let count = GARBAGE_CHUNK_ROWS; count === GARBAGE_CHUNK_ROWS;)
    ({ count } = await database.run('dropping old notifications', (session) =>
      session.query(statement, [Math.floor(at), GARBAGE_CHUNK_ROWS]),
    ));
}
