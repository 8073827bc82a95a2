/**
 * Migrates a database to the newest schema. All pending migrations run in one transaction, protected by an
 * advisory lock. If several replicas start together, one of them migrates while the others wait. The lock
 * ends with the transaction, so a replica that dies in between leaves nothing behind.
 *
 * A newer release may have applied migrations that this one does not know. The database is used anyway,
 * because otherwise an update could not be undone. Only the `readableFrom` of a migration excludes old
 * releases.
 */
import { AppError } from '@tocsin/kernel';
import type { Logger } from '@tocsin/kernel';
import type { ClientBase } from 'pg';
import type { Migration } from './migrations.ts';

/** An arbitrary number that other applications in this database are unlikely to use ("tocs" in ASCII). */
const advisoryLock = 0x746f6373;

/** Builds before the first release recorded their migrations in this table. Their schema is a different one. */
const tableOfEarlierBuilds = 'tocsin_migrations';

/** Unlike other problems with a database, this one cannot be repaired while the program waits. */
export class EarlierBuildError extends AppError {
  constructor() {
    super(
      'precondition',
      `the database was created by an earlier build of Tocsin (it has the table ${tableOfEarlierBuilds}), and this build cannot use it. ` +
        'Nothing in it was changed. Set --database.url to an empty database',
    );
  }
}

interface MigrateOptions {
  readonly logger: Logger;
  /** Limits the wait for the lock and each statement. */
  readonly timeoutMs: number;
}

/**
 * Resolves with the ID of the schema, which changes when it is created again or restored from a dump.
 * Rejects with AppError `precondition`, and changes nothing, when this release is too old for the database,
 * or an earlier build has created it.
 */
export async function migrate(
  client: ClientBase,
  known: readonly Migration[],
  options: MigrateOptions,
): Promise<string> {
  const found = await readSchema(client);
  requireReadable(found, known);
  // An up-to-date database needs neither the lock nor the right to create tables.
  if (pendingMigrations(found, known).length === 0) return found.id;
  await client.query('BEGIN');
  try {
    await client.query(`SET LOCAL statement_timeout = ${Math.trunc(options.timeoutMs)}`);
    await lock(client, options);
    const schema = await readSchema(client);
    requireReadable(schema, known);
    if (schema.id === '') await createRecords(client);
    for (const step of pendingMigrations(schema, known)) await apply(client, step, options);
    const { id } = await readSchema(client);
    await client.query('COMMIT');
    return id;
  } catch (cause) {
    await client.query('ROLLBACK').catch(() => undefined);
    throw cause;
  }
}

interface Schema {
  /**
   * The time of the first migration, and the OID of its table, which a restored dump does not keep. Empty if
   * there was no migration.
   */
  readonly id: string;
  readonly applied: ReadonlySet<number>;
  readonly readableFrom: number;
}

async function readSchema(client: ClientBase): Promise<Schema> {
  // to_regclass() would not do: within one transaction it may miss tables that another connection has just
  // created.
  const tables = await client.query<{ name: string }>(
    `SELECT relname AS name FROM pg_class
     WHERE relname IN ('${tableOfEarlierBuilds}', 'tocsin_schema_versions') AND pg_table_is_visible(oid)`,
  );
  if (tables.rows.some(({ name }) => name === tableOfEarlierBuilds)) throw new EarlierBuildError();
  if (tables.rows.length === 0) return { id: '', applied: new Set(), readableFrom: 0 };
  const { rows } = await client.query<{ version: number; readable_from: number; id: string }>(
    `SELECT version, readable_from, extract(epoch FROM applied_at) || '/' || tableoid AS id FROM tocsin_schema_versions`,
  );
  return {
    id: rows.find(({ version }) => version === 1)?.id ?? '',
    applied: new Set(rows.map(({ version }) => version)),
    readableFrom: Math.max(0, ...rows.map((row) => row.readable_from)),
  };
}

const pendingMigrations = ({ applied }: Schema, known: readonly Migration[]): readonly Migration[] =>
  known.filter(({ version }) => !applied.has(version));

function requireReadable({ readableFrom }: Schema, known: readonly Migration[]): void {
  const newest = Math.max(0, ...known.map(({ version }) => version));
  if (readableFrom <= newest) return;
  throw new AppError(
    'precondition',
    `the database schema requires a release that knows version ${readableFrom}, but this one knows versions up to ${newest}: ` +
      'start a newer release or use another database',
    { facts: { readableFrom, newest } },
  );
}

async function lock(client: ClientBase, { logger, timeoutMs }: MigrateOptions): Promise<void> {
  const free = await client.query<{ is_mine: boolean }>('SELECT pg_try_advisory_xact_lock($1) AS is_mine', [
    advisoryLock,
  ]);
  if (free.rows[0]?.is_mine === true) return;
  logger.info('Another replica is migrating the database schema; waiting');
  await client.query(withTimeout(`SELECT pg_advisory_xact_lock(${advisoryLock})`, timeoutMs));
}

async function createRecords(client: ClientBase): Promise<void> {
  await createSearchedSchema(client);
  await client.query(
    `CREATE TABLE IF NOT EXISTS tocsin_schema_versions (
       version       int4        PRIMARY KEY,
       readable_from int4        NOT NULL,
       name          text        NOT NULL,
       applied_at    timestamptz NOT NULL DEFAULT now()
     )`,
  );
}

/** After `DROP SCHEMA public CASCADE` there is no schema left in which a table could be created. */
async function createSearchedSchema(client: ClientBase): Promise<void> {
  const { rows } = await client.query<{ current: string | null; path: string }>(
    `SELECT current_schema() AS current, current_setting('search_path') AS path`,
  );
  const [first] = (rows[0]?.path ?? '')
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '' && name !== '"$user"');
  if (rows[0]?.current === null && first !== undefined) await client.query(`CREATE SCHEMA ${first}`);
}

async function apply(
  client: ClientBase,
  { name, readableFrom = 0, sql, version }: Migration,
  { logger, timeoutMs }: MigrateOptions,
): Promise<void> {
  await client.query(withTimeout(sql, timeoutMs));
  await client.query(
    'INSERT INTO tocsin_schema_versions (version, readable_from, name) VALUES ($1, $2, $3)',
    [version, readableFrom, name],
  );
  logger.info('Migrated the database schema', { version, name });
}

/** The default timeout of the pool is too short for migrations. */
const withTimeout = (
  text: string,
  timeoutMs: number,
): { readonly text: string; readonly query_timeout: number } => ({
  text,
  query_timeout: timeoutMs,
});
