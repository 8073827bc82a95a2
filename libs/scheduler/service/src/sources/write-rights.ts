/** Finds data sources whose user may do more than read, for `tocsin doctor`. Nothing is written to find that out. */
import { AppError, type Clock, type SqlColumn, type SqlServer } from '@tocsin/kernel';
import type { DataSource } from './data-source.ts';

const TIMEOUT_MS = 2_000;
/** Every viewer can ask for the status, and must not be able to keep a database busy that way. */
const KEPT_MS = 10_000;

const checks = new WeakMap<
  DataSource,
  { readonly at: number; readonly found: Promise<string | undefined> }
>();

/** Returns one line for each data source that may write, or that did not answer. */
export async function writableSources(
  sources: Iterable<{ readonly config: { readonly name: string }; readonly query: DataSource }>,
  clock: Clock,
  timeoutMs: number = TIMEOUT_MS,
): Promise<readonly string[]> {
  const lines = [...sources].map(async ({ config: { name }, query }) => {
    if (query.writeRights === undefined) return [];
    let check = checks.get(query);
    if (check === undefined || clock.mono() - check.at >= KEPT_MS) {
      const found = query.writeRights({ timeoutMs, traceparent: '' }).then(
        (rights) =>
          rights.length === 0 ? undefined : `its user may do more than read (${rights.join(', ')})`,
        (error: unknown) =>
          `cannot check the rights of its user (${error instanceof AppError ? error.code : 'internal'})`,
      );
      checks.set(query, (check = { at: clock.mono(), found }));
    }
    const found = await check.found;
    return found === undefined ? [] : [`data source ${name}: ${found}`];
  });
  return (await Promise.all(lines)).flat();
}

const POSTGRES_RIGHTS = `SELECT 'superuser' FROM pg_roles WHERE rolname = current_user AND rolsuper
UNION ALL SELECT rolname::text FROM pg_roles
  WHERE rolname IN ('pg_write_server_files', 'pg_execute_server_program', 'pg_signal_backend')
  AND pg_has_role(oid, 'MEMBER')
UNION ALL SELECT name FROM unnest(ARRAY['INSERT', 'UPDATE', 'DELETE', 'TRUNCATE']) AS name
  WHERE EXISTS (SELECT FROM pg_class WHERE relkind IN ('r', 'p') AND relpersistence <> 't' AND has_table_privilege(oid, name))`;

const MYSQL_READING =
  /^(?:USAGE|SELECT|SHOW[ _].+|PROCESS|REPLICATION CLIENT|\w+ MONITOR|REFERENCES|CREATE TEMPORARY TABLES)$/;

/** Returns the names of the rights that go beyond reading. */
export async function sqlWriteRights(
  product: SqlServer['product'],
  read: (statement: string) => Promise<readonly SqlColumn[]>,
): Promise<readonly string[]> {
  const [column] = await read(product === 'MySQL' ? 'SHOW GRANTS' : POSTGRES_RIGHTS);
  const rows = (column?.values ?? []).map(String);
  if (product !== 'MySQL') return rows.includes('superuser') ? ['superuser'] : rows;
  // The rest of a row may contain the hash of the password. The rights of active roles have rows of their own.
  const rights = rows.flatMap(
    (row) => /^GRANT (.+?) ON /.exec(row.replace(/ \([^)]*\)/g, ''))?.[1]?.split(/, ?/) ?? [],
  );
  return [...new Set(rights.filter((right) => !MYSQL_READING.test(right)))];
}
