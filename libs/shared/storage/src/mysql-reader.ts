/**
 * Queries MySQL and MariaDB. Connections are kept for a while, because a login with TLS costs far more than a
 * query. The server resets a connection after each statement, which may have changed its settings.
 */
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import type { SqlColumn, SqlServer } from '@tocsin/kernel';
import { createConnection } from 'mysql2';
import type { Connection, ConnectionOptions, FieldPacket, QueryError } from 'mysql2';
import { AnswerMeter, columnOf, overdueQuery, refusedQuery, tlsOptionsOf, unreadable } from './sql-answer.ts';
import type { OutboundSqlClient, ReadLimits, Row } from './sql-answer.ts';

const IDLE_MS = 60_000;

interface Session {
  readonly connection: Connection;
  readonly socket: Socket;
}

export function mysqlReader(): OutboundSqlClient {
  /** Idle connections by server. */
  const idle = new Map<string, readonly Session[]>();
  const forget = (key: string, session: Session): void => {
    const others = (idle.get(key) ?? []).filter((other) => other !== session);
    if (others.length === 0) idle.delete(key);
    else idle.set(key, others);
  };
  let isClosed = false;
  const keep = (key: string, session: Session): void => {
    if (isClosed) return void session.socket.destroy();
    idle.set(key, [...(idle.get(key) ?? []), session]);
    session.socket.setTimeout(IDLE_MS);
  };
  return {
    async read(server, statement, limits) {
      const key = JSON.stringify(server);
      const known = limits.isIsolated ? undefined : idle.get(key)?.at(-1);
      const session = known ?? open(server, limits);
      const { connection, socket } = session;
      if (known === undefined) socket.once('close', () => forget(key, session));
      else forget(key, known);
      socket.setTimeout(0);
      try {
        const columns = await withDeadline(limits.timeoutMs, async () => {
          if (known === undefined) await connected(connection, server);
          await prepare(connection, server, limits);
          return fetchAll(connection, server, statement, limits);
        });
        if (limits.isIsolated) connection.end(() => void socket.destroy());
        else connection.reset((cause) => (cause === null ? keep(key, session) : void socket.destroy()));
        return columns;
      } catch (cause) {
        // `connection.destroy()` would still read the rest of the answer.
        socket.destroy();
        throw cause;
      }
    },
    close: () => {
      isClosed = true;
      for (const { socket } of [...idle.values()].flat()) socket.destroy();
      return Promise.resolve();
    },
  };
}

function open(server: SqlServer, limits: ReadLimits): Session {
  const { host, port } = server;
  const socket = connect(host.startsWith('/') ? { path: host } : { host, port, keepAlive: true });
  socket.once('timeout', () => void socket.destroy());
  const connection = createConnection({ ...optionsOf(server, limits), stream: socket });
  // Errors also reject the statement. Without this listener, they would end the process.
  connection.on('error', () => undefined);
  return { connection, socket };
}

function optionsOf(server: SqlServer, { timeoutMs }: ReadLimits): ConnectionOptions {
  const { database, host, password, tls, user } = server;
  return {
    host,
    user,
    password,
    database,
    charset: 'utf8mb4',
    connectTimeout: timeoutMs,
    // Otherwise, the client compiles a function for each new query and keeps it.
    disableEval: true,
    // The server must not ask for files of this machine.
    flags: ['-LOCAL_FILES'],
    ...(tls === undefined
      ? // Without TLS, nothing else can protect the password, and MySQL 8 asks for this by default.
        { allowPublicKeyRetrieval: true }
      : {
          ssl: {
            ...tlsOptionsOf(tls),
            verifyIdentity: tls.isUnverified !== true && tls.isForAnyHost !== true,
          },
        }),
  };
}

/** Normally, the server enforces the timeout. This one is for a server that no longer answers. */
async function withDeadline<T>(timeoutMs: number, work: () => Promise<T>): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const overdue = new Promise<never>((_resolve, reject) => {
    timer = setTimeout(() => reject(overdueQuery(timeoutMs)), timeoutMs);
  });
  try {
    return await Promise.race([work(), overdue]);
  } finally {
    clearTimeout(timer);
  }
}

const connected = (connection: Connection, server: SqlServer): Promise<void> =>
  new Promise((resolve, reject) => {
    connection.connect((cause) => (cause === null ? resolve() : reject(unreadable(server, cause))));
  });

async function prepare(connection: Connection, server: SqlServer, { timeoutMs }: ReadLimits): Promise<void> {
  const run = (text: string): Promise<void> =>
    new Promise((resolve, reject) => {
      connection.query(text, (cause) => (cause === null ? resolve() : reject(unreadable(server, cause))));
    });
  // Each program executes only the comment that is meant for it.
  await run(
    `SET NAMES utf8mb4, @@session.time_zone = ${server.timeZone === undefined ? '@@session.time_zone' : connection.escape(server.timeZone)}` +
      ` /*!50708 , @@session.max_execution_time = ${Math.ceil(timeoutMs)} */` +
      ` /*M!100101 , @@session.max_statement_time = ${timeoutMs / 1000} */`,
  );
  await run('SET SESSION TRANSACTION READ ONLY');
}

function fetchAll(
  connection: Connection,
  server: SqlServer,
  sql: string,
  limits: ReadLimits,
): Promise<readonly SqlColumn[]> {
  return new Promise((resolve, reject) => {
    const meter = new AnswerMeter(limits);
    const rows: Row[] = [];
    let fields: readonly FieldPacket[] = [];
    const query = connection.query({
      sql,
      rowsAsArray: true,
      typeCast: (field) => field.string('utf8'),
    });
    query
      .on('fields', (found: readonly FieldPacket[] | undefined) => {
        // A procedure may return several tables. Only the first one counts.
        if (fields.length === 0) fields = found ?? [];
      })
      .on('result', (row: unknown, table: number) => {
        // Statements that return no table have a summary instead of rows.
        if (!Array.isArray(row) || table > 0) return;
        try {
          rows.push(row as Row);
          for (const text of row as Row) if (text !== null) meter.text(text);
          meter.rows(rows.length);
        } catch (cause) {
          reject(cause);
        }
      })
      .on('error', (cause) => reject(failureOf(cause, server, limits)))
      .on('end', () =>
        resolve(fields.map((field, index) => columnOf(field.name, kindOf(field), index, rows))),
      );
  });
}

/** The numbers of the types: decimal, tinyint, smallint, int, float, double, bigint, mediumint, year. */
const NUMBERS: ReadonlySet<number | undefined> = new Set([0, 1, 2, 3, 4, 5, 8, 9, 13, 246]);
/** The numbers of the types: timestamp, date, datetime. */
const TIMES: ReadonlySet<number | undefined> = new Set([7, 10, 12, 14]);

function kindOf({ columnType }: FieldPacket): SqlColumn['kind'] {
  if (NUMBERS.has(columnType)) return 'number';
  return TIMES.has(columnType) ? 'time' : 'text';
}

/** The codes of a statement that was stopped after its time, in MySQL and MariaDB. */
const OVERDUE: ReadonlySet<number | undefined> = new Set([3024, 1969]);
/** Server shutdown, lock timeout, deadlock, killed statement, and a full disk. */
const PASSING: ReadonlySet<number | undefined> = new Set([1053, 1205, 1213, 1317, 1021]);

function failureOf(cause: QueryError, server: SqlServer, { timeoutMs }: ReadLimits): Error {
  if (OVERDUE.has(cause.errno)) return overdueQuery(timeoutMs, cause);
  // Only answers of the server have an SQLSTATE.
  return cause.sqlState === undefined || PASSING.has(cause.errno)
    ? unreadable(server, cause)
    : refusedQuery(cause);
}
