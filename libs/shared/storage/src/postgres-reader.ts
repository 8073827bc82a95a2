/**
 * Queries PostgreSQL. Each statement runs in a read-only transaction. A cursor fetches its rows in batches,
 * so that a query that returns too much is stopped early.
 */
import { AppError } from '@tocsin/kernel';
import type { SqlColumn, SqlServer } from '@tocsin/kernel';
import pg from 'pg';
import { ignoreConnectionErrors } from './postgres-database.ts';
import { failureCode, isServerResponse } from './postgres-errors.ts';
import { AnswerMeter, columnOf, overdueQuery, refusedQuery, tlsOptionsOf, unreadable } from './sql-answer.ts';
import type { OutboundSqlClient, ReadLimits, Row } from './sql-answer.ts';

const ROWS_PER_BATCH = 1_000;
const CONNECT_MS = 10_000;
const IDLE_MS = 60_000;

export function postgresReader(): OutboundSqlClient {
  const pools = new Map<string, pg.Pool>();
  const poolOf = (server: SqlServer, isIsolated: boolean): pg.Pool => {
    const key = JSON.stringify([server, isIsolated]);
    const known = pools.get(key);
    if (known !== undefined) return known;
    const pool = openPool(server, isIsolated);
    // Deleting the pool with its last connection forgets servers that are no longer in the configuration.
    pool.on('remove', () => {
      if (pool.totalCount === 0) pools.delete(key);
    });
    pools.set(key, pool);
    return pool;
  };
  return {
    async read(server, statement, limits) {
      try {
        const client = await poolOf(server, limits.isIsolated).connect();
        return await readWith(client, statement, limits);
      } catch (cause) {
        throw failureOf(cause, server, limits);
      }
    },
    close: async () => {
      await Promise.all([...pools.values()].map((pool) => pool.end()));
    },
  };
}

function openPool(server: SqlServer, isIsolated: boolean): pg.Pool {
  const { database, host, password, port, tls, user } = server;
  const pool = new pg.Pool({
    host,
    port,
    user,
    password,
    database,
    application_name: 'tocsin',
    connectionTimeoutMillis: CONNECT_MS,
    idleTimeoutMillis: IDLE_MS,
    keepAlive: true,
    // The caller limits how many statements run at a time.
    max: 1_000,
    ...(isIsolated ? { maxUses: 1 } : {}),
    ssl:
      tls === undefined
        ? false
        : {
            ...tlsOptionsOf(tls),
            ...(tls.isForAnyHost === true ? { checkServerIdentity: () => undefined } : {}),
          },
  });
  ignoreConnectionErrors(pool);
  return pool;
}

/** Returns the client to the pool afterwards, or closes it if its state is unknown. */
async function readWith(
  client: pg.PoolClient,
  statement: string,
  limits: ReadLimits,
): Promise<readonly SqlColumn[]> {
  let isReleased = false;
  const release = (isBroken: boolean): void => {
    if (!isReleased) client.release(isBroken);
    isReleased = true;
  };
  // Normally, the server enforces the timeout. This one is for a server that no longer answers.
  const timer = setTimeout(() => release(true), limits.timeoutMs + GRACE_MS);
  try {
    await client.query(
      `BEGIN READ ONLY; SET LOCAL statement_timeout = ${Math.ceil(limits.timeoutMs)}; SET LOCAL TimeZone = 'UTC'; SET LOCAL DateStyle = 'ISO'`,
    );
    const columns = await fetchAll(client, statement, limits);
    // COMMIT would keep settings that the query changed with `set_config`, and the next query would run
    // with them.
    await client.query('ROLLBACK');
    release(false);
    return columns;
  } catch (cause) {
    const isUsable = isServerResponse(cause) || cause instanceof AppError;
    if (isUsable && !isReleased) await client.query('ROLLBACK').catch(() => release(true));
    release(!isUsable);
    throw cause;
  } finally {
    clearTimeout(timer);
  }
}
const GRACE_MS = 1_000;

async function fetchAll(
  client: pg.PoolClient,
  statement: string,
  limits: ReadLimits,
): Promise<readonly SqlColumn[]> {
  // The extended protocol accepts only one statement. So the query cannot end the transaction and then write.
  const single = { queryMode: 'extended', text: statement };
  // A procedure returns at most one row, so it needs no cursor.
  const isCall = limits.isCall === true;
  if (!isCall) await client.query({ ...single, text: `DECLARE tocsin NO SCROLL CURSOR FOR ${statement}` });
  const meter = new AnswerMeter(limits);
  const rows: Row[] = [];
  for (;;) {
    const { fields, rows: batch } = await client.query<(string | null)[]>({
      ...(isCall ? single : { text: `FETCH FORWARD ${ROWS_PER_BATCH} FROM tocsin` }),
      rowMode: 'array',
      types: { getTypeParser: () => meter.text },
    });
    for (const row of batch) rows.push(row);
    meter.rows(rows.length);
    if (batch.length < ROWS_PER_BATCH)
      return fields.map((field, index) => columnOf(field.name, kindOf(field), index, rows));
  }
}

/** Type IDs of int8, int2, int4, oid, float4, float8 and numeric. */
const NUMBERS: ReadonlySet<number> = new Set([20, 21, 23, 26, 700, 701, 1700]);
/** Type IDs of date, timestamp and timestamptz. */
const TIMES: ReadonlySet<number> = new Set([1082, 1114, 1184]);

function kindOf({ dataTypeID }: pg.FieldDef): SqlColumn['kind'] {
  if (NUMBERS.has(dataTypeID)) return 'number';
  return TIMES.has(dataTypeID) ? 'time' : 'text';
}

/** Errors in the statement are reported to its author. Everything else is a problem for the operator. */
function failureOf(cause: unknown, server: SqlServer, { timeoutMs }: ReadLimits): AppError {
  if (cause instanceof AppError) return cause;
  const code = failureCode(cause) ?? '';
  if (code === '57014') return overdueQuery(timeoutMs, cause);
  return /^(0A|21|22|25|2D|2F|34|42|P0)/.test(code) ? refusedQuery(cause) : unreadable(server, cause);
}
