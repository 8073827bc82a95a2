/**
 * @module storage/postgres-database
 *
 * A connection pool for one PostgreSQL database, which also keeps the schema up to date.
 *
 * All stores share it, so that migrations, timeouts, retries and the meaning of errors are the same for all
 * of them. After a lost connection it is impossible to know whether a COMMIT arrived, so the work is simply
 * repeated. Therefore everything that runs here must be idempotent.
 */
import { AppError, backOffMs, delay, messageOf, withJitter } from '@tocsin/kernel';
import type { Logger, Random, Timers } from '@tocsin/kernel';
import pg from 'pg';
import { EarlierBuildError, migrate } from './migrate.ts';
import { migrations } from './migrations.ts';
import type { Migration } from './migrations.ts';
import { asAppError, isMissingTable, isServerResponse, isTransactionConflict } from './postgres-errors.ts';

interface PostgresLimits {
  readonly connectionsMax: number;
  /** Connections are replaced after this time, so that a changed password is used. */
  readonly connectionLifetimeSeconds: number;
  /**
   * Each connection checks the schema again after this time, because another replica may have created it
   * anew. The URL is read again as often.
   */
  readonly schemaCheckMs: number;
  /** How long a query waits for a connection, either a new one or one that becomes free. */
  readonly connectTimeoutMs: number;
  /** Enforced by the server. After twice this time the connection is closed. */
  readonly statementTimeoutMs: number;
  /** Migrating a large table may take long. */
  readonly migrationTimeoutMs: number;
  /** How often work is tried when transactions conflict. */
  readonly attemptsMax: number;
}

const postgresLimits: PostgresLimits = {
  connectionsMax: 4,
  connectionLifetimeSeconds: 300,
  schemaCheckMs: 5_000,
  connectTimeoutMs: 5_000,
  statementTimeoutMs: 15_000,
  migrationTimeoutMs: 600_000,
  attemptsMax: 5,
};

export interface PostgresOptions {
  /**
   * `postgres://user:password@host:port/database?sslmode=…`, which is never logged. A function is called
   * for each new connection and every few seconds, so that the URL can change while the process runs. Open
   * connections are kept if only the password has changed.
   */
  readonly url: string | (() => string);
  readonly logger: Logger;
  readonly timers: Timers;
  readonly random: Random;
  /** Called when the database turns out to be one of an earlier build. Services end their process then. */
  readonly onEarlierBuild?: (error: AppError) => void;
  readonly limits?: Partial<PostgresLimits>;
  /** Replaces the schema of Tocsin in tests. */
  readonly migrations?: readonly Migration[];
}

export type SqlValue = string | number | Uint8Array | null | readonly (string | number | Uint8Array | null)[];

/** A prepared statement, which each connection parses once. The name must be unique for the text. */
export interface Statement {
  readonly name: string;
  readonly text: string;
}

/** PostgreSQL's type `text` cannot contain NUL. */
export const storable = (text: string): string => text.replaceAll('\0', '\ufffd');

interface SqlResult<Row> {
  readonly rows: readonly Row[];
  /** How many rows were written or deleted. */
  readonly count: number;
}

export interface SqlSession {
  /** Changes when the schema was created anew or restored, and when the URL names another database. */
  readonly schemaId: string;
  query<Row>(statement: Statement, values: readonly SqlValue[]): Promise<SqlResult<Row>>;
}

const reconnectPauseMs = 50;

export class PostgresDatabase {
  readonly #options: PostgresOptions;
  readonly #limits: PostgresLimits;
  readonly #pool: pg.Pool;
  #url: string;
  #urlReadAt = performance.now();
  #isUrlUnreadable = false;
  /** The URL that each connection was opened with. */
  readonly #urls = new WeakMap<object, string>();
  /** When each connection last checked the schema. Reset when a table is missing. */
  #checkedAt = new WeakMap<pg.PoolClient, number>();
  /** The ID that the last check returned. */
  #schemaId = '';
  #closed: Promise<void> | undefined;

  /** Connects on first use. Throws AppError `invalid` when the URL is invalid. */
  constructor(options: PostgresOptions) {
    this.#options = options;
    this.#limits = { ...postgresLimits, ...options.limits };
    this.#url = typeof options.url === 'string' ? options.url : options.url();
    addressOf(this.#url);
    const newestUrl = (): string => this.#newestUrl();
    const urls = this.#urls;
    this.#pool = new pg.Pool({
      Client: class extends pg.Client {
        constructor(config?: pg.ClientConfig) {
          const connectionString = newestUrl();
          super({ ...config, connectionString });
          urls.set(this, connectionString);
        }
      },
      application_name: 'tocsin',
      max: this.#limits.connectionsMax,
      maxLifetimeSeconds: this.#limits.connectionLifetimeSeconds,
      connectionTimeoutMillis: this.#limits.connectTimeoutMs,
      statement_timeout: this.#limits.statementTimeoutMs,
      query_timeout: this.#limits.statementTimeoutMs * 2,
      idleTimeoutMillis: 60_000,
      keepAlive: true,
    });
    ignoreConnectionErrors(this.#pool);
  }

  /**
   * `doing` names the work in errors. Rejects with AppError `unavailable` (unreachable, overloaded or
   * read-only), `invalid` (a value that the schema cannot store) or `precondition` (wrong schema, user or
   * permissions).
   */
  async run<T>(doing: string, work: (session: SqlSession) => Promise<T>): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      if (this.#closed !== undefined) throw new AppError('unavailable', `PostgreSQL, ${doing}: closed`);
      try {
        return await this.#withClient(work);
      } catch (cause) {
        if (cause instanceof EarlierBuildError) this.#options.onEarlierBuild?.(cause);
        if (cause instanceof AppError) throw cause;
        // After a restart of the server, idle connections in the pool are dead. One more attempt is enough.
        const attemptsMax = !isServerResponse(cause)
          ? 2
          : isTransactionConflict(cause)
            ? this.#limits.attemptsMax
            : 1;
        if (attempt >= attemptsMax) throw asAppError(cause, doing, addressOf(this.#url));
        await this.#pause(attempt);
      }
    }
  }

  /** Like `run`, in a transaction. */
  transaction<T>(doing: string, work: (session: SqlSession) => Promise<T>): Promise<T> {
    return this.run(doing, async (session) => {
      await session.query(begin, []);
      try {
        const result = await work(session);
        await session.query(commit, []);
        return result;
      } catch (cause) {
        // If this fails as well, the connection is broken, and this error decides whether to retry.
        await session.query(rollback, []);
        throw cause;
      }
    });
  }

  /** Waits for running queries, at most as long as the statement timeout. */
  close(): Promise<void> {
    return (this.#closed ??= this.#pool.end());
  }

  #newestUrl(): string {
    const { logger, url } = this.#options;
    if (typeof url === 'string') return url;
    this.#urlReadAt = performance.now();
    try {
      const newest = url();
      if (addressOf(newest) !== addressOf(this.#url))
        logger.info('The database URL has changed; switching to that database', { to: addressOf(newest) });
      this.#url = newest;
      this.#isUrlUnreadable = false;
    } catch (cause) {
      if (!this.#isUrlUnreadable)
        logger.warn('Cannot read the database URL again; using the last one', { err: messageOf(cause) });
      this.#isUrlUnreadable = true;
    }
    return this.#url;
  }

  /** Closes connections to a previous database. Otherwise writes would go to both for minutes. */
  async #connect(): Promise<pg.PoolClient> {
    if (performance.now() - this.#urlReadAt >= this.#limits.schemaCheckMs) this.#newestUrl();
    for (;;) {
      const client = await this.#pool.connect();
      const url = this.#urls.get(client) ?? this.#url;
      if (url === this.#url || withoutPassword(url) === withoutPassword(this.#url)) return client;
      client.release(true);
    }
  }

  async #withClient<T>(work: (session: SqlSession) => Promise<T>): Promise<T> {
    const client = await this.#connect();
    try {
      const result = await work(sessionOf(client, await this.#schemaOf(client)));
      client.release();
      return result;
    } catch (cause) {
      client.release(!isServerResponse(cause) && !(cause instanceof AppError));
      // The schema was dropped. The next query checks it again, whatever connection it uses.
      if (isMissingTable(cause)) this.#checkedAt = new WeakMap();
      throw cause;
    }
  }

  /**
   * Creates the schema again after the database was emptied. If another replica has already done that, no
   * query fails, and only the changed ID of the schema reveals the loss. So every connection checks it
   * regularly.
   */
  async #schemaOf(client: pg.PoolClient): Promise<string> {
    const now = performance.now();
    const checkedAt = this.#checkedAt.get(client) ?? -Infinity;
    if (now - checkedAt < this.#limits.schemaCheckMs) return this.#schemaId;
    const { logger, migrations: steps = migrations } = this.#options;
    const timeoutMs = this.#limits.migrationTimeoutMs;
    const id = await migrate(client, steps, { logger, timeoutMs });
    this.#schemaId = `${addressOf(this.#urls.get(client) ?? this.#url)} ${id}`;
    this.#checkedAt.set(client, now);
    return this.#schemaId;
  }

  #pause(attempt: number): Promise<void> {
    const { random, timers } = this.#options;
    return delay(timers, withJitter(backOffMs(attempt - 1, reconnectPauseMs), random));
  }
}

const begin: Statement = { name: '', text: 'BEGIN' };
const commit: Statement = { name: '', text: 'COMMIT' };
const rollback: Statement = { name: '', text: 'ROLLBACK' };

/**
 * An `error` event without a listener would end the process. Both a broken connection and its pool emit
 * one. It can be ignored, because the next query fails with the same error. A connection may break right
 * after it was opened, so the listener is added as early as possible.
 */
export function ignoreConnectionErrors(pool: pg.Pool): void {
  const ignore = (): void => undefined;
  pool.on('error', ignore);
  pool.on('connect', (client) => client.on('error', ignore));
}

function sessionOf(client: pg.PoolClient, schemaId: string): SqlSession {
  return {
    schemaId,
    async query<Row>({ name, text }: Statement, values: readonly SqlValue[]) {
      const named = name === '' ? {} : { name };
      const result = await client.query({ ...named, text, values: [...values] });
      return { rows: result.rows as readonly Row[], count: result.rowCount ?? 0 };
    },
  };
}

const withoutPassword = (url: string): string => Object.assign(new URL(url), { password: '' }).href;

/** `host:port/database`, which is safe to show. */
function addressOf(url: string): string {
  let parsed: URL;
  try {
    parsed = new URL(url);
  } catch {
    throw AppError.invalid('invalid database URL, expected postgres://user:password@host:port/database');
  }
  if (parsed.protocol !== 'postgres:' && parsed.protocol !== 'postgresql:') {
    throw AppError.invalid(`database URL starts with "${parsed.protocol}", expected "postgres:"`);
  }
  return `${parsed.hostname}:${parsed.port === '' ? '5432' : parsed.port}${parsed.pathname}`;
}
