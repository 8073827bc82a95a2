/** The append-only store in PostgreSQL. All replicas of all services write to the same tables. */
import {
  episodesCutLine,
  filtersOf,
  type AnyEntryQuery,
  type AppendOnlyStore,
  type EntryFilters,
} from '@tocsin/kernel';
import type { EntryKind, EntryQuery, FoundEntry, StoredEntry, WallMs } from '@tocsin/kernel';
import { storable, type PostgresDatabase, type SqlValue } from '../postgres-database.ts';
import { labelHash, tables } from './postgres-tables.ts';

/** One statement searches, measures or deletes about this much, so that it never blocks a connection for long. */
const SEARCHED_BYTES = 4 * 1024 * 1024;
const MEASURED_ROWS = 50_000;
const DELETED_ROWS = 5_000;

/** The caller closes the database. `bytesMax` replaces the size limits in tests. */
export const postgresAppendOnlyStoreOn = (database: PostgresDatabase, bytesMax?: number): AppendOnlyStore =>
  new PostgresStore(database, bytesMax);

/** Adds a value to a statement, and returns its placeholder. */
type Bind = (value: SqlValue) => string;

class PostgresStore implements AppendOnlyStore {
  readonly #database: PostgresDatabase;
  readonly #bytesMax: number | undefined;
  /** Each process measures only the tenants that it writes for. */
  readonly #tenants = new Set<string>();

  constructor(database: PostgresDatabase, bytesMax: number | undefined) {
    this.#database = database;
    this.#bytesMax = bytesMax;
  }

  async append<K extends EntryKind>(kind: K, entries: readonly StoredEntry<K>[]): Promise<void> {
    const { insert, name, rowOf } = tables[kind];
    const rows = entries.map(rowOf);
    if (rows[0] === undefined) return;
    for (const { tenant } of entries) this.#tenants.add(tenant);
    const columns = Object.keys(rows[0]).join(', ');
    const text = `
      WITH fresh AS (SELECT * FROM json_populate_recordset(NULL::${name}, $1))
      INSERT INTO ${name} AS stored (${columns}) ${insert ?? `SELECT ${columns} FROM fresh ON CONFLICT DO NOTHING`}`;
    const json = JSON.stringify(rows).replaceAll(UNSTORABLE, '$1\ufffd');
    await this.#database.run(`storing ${rows.length} entries of ${kind}`, (session) =>
      session.query({ name: `tocsin_append_${kind}`, text }, [json]),
    );
  }

  async *search<K extends EntryKind>(kind: K, query: EntryQuery<K>): AsyncIterable<FoundEntry<K>> {
    const { foundOf, name, order, select, topic } = tables[kind];
    if (topic !== undefined) {
      for await (const row of this.#searchLines(kind, query)) yield foundOf(row as never);
      return;
    }
    const { limit = null } = query as AnyEntryQuery;
    const { rows } = await this.#run<never>(
      `reading ${kind}`,
      (bind) => `
      SELECT ${select} FROM ${name} WHERE ${where(kind, query, bind)} ORDER BY ${order} LIMIT ${bind(limit)}`,
    );
    yield* rows.map(foundOf);
  }

  /** Lines have no index, so their period is read in portions. */
  async *#searchLines(kind: EntryKind, { texts = [], ...query }: AnyEntryQuery): AsyncIterable<object> {
    const { name, order } = tables[kind];
    for (let last = { at_ms: String(Number.MAX_SAFE_INTEGER), id: '0' }; ;) {
      // Rows without a match are returned empty, because the next statement continues after the last row.
      const { rows } = await this.#run<typeof last & { lines: string }>(
        `reading ${kind}`,
        (bind) => `
      SELECT at_ms, id, CASE WHEN EXISTS (
        SELECT FROM unnest(${bind(texts.map(storable))}::text[]) AS wanted WHERE strpos(lines, wanted) > 0
      ) THEN lines ELSE '' END AS lines
      FROM (
        SELECT at_ms, id, lines, sum(octet_length(lines)) OVER (ORDER BY ${order}) AS bytes FROM ${name}
        WHERE ${where(kind, query, bind)} AND (at_ms, id) < (${bind(last.at_ms)}, ${bind(last.id)})
        ORDER BY ${order} LIMIT 2000
      ) AS newest
      WHERE bytes - octet_length(lines) < ${SEARCHED_BYTES} ORDER BY ${order}`,
      );
      if (rows.length === 0) return;
      last = rows.at(-1) ?? last;
      yield* rows.filter(({ lines }) => lines !== '');
    }
  }

  async trim(kind: EntryKind, before: WallMs, tenant?: string): Promise<void> {
    await this.#delete(kind, { tenant, to: Math.ceil(before) - 1 });
    for (const each of tenant === undefined ? this.#tenants : [tenant]) {
      const to = await this.#newestAboveLimit(kind, each);
      if (to === undefined) continue;
      if (kind === 'episodes')
        await this.append(kind, [{ tenant: each, at: to + 1, lines: [episodesCutLine(to + 1)] }]);
      await this.#delete(kind, { tenant: each, to });
    }
  }

  async #delete(kind: EntryKind, query: AnyEntryQuery): Promise<void> {
    const { name } = tables[kind];
    // The trigger of the audit trail refuses the whole statement if a record is too young by the database's clock.
    const allowed = kind === 'audit' ? `AND at < now() - interval '400 days'` : '';
    for (let count = DELETED_ROWS; count === DELETED_ROWS;)
      ({ count } = await this.#run(
        `deleting old ${kind}`,
        (bind) => `
      DELETE FROM ${name} WHERE ctid = ANY (ARRAY(
        SELECT ctid FROM ${name} WHERE ${where(kind, query, bind)} ${allowed} LIMIT ${DELETED_ROWS} FOR UPDATE SKIP LOCKED
      ))`,
      ));
  }

  /** Returns the time of the newest row that does not fit into the limit of the tenant, if there is one. */
  async #newestAboveLimit(kind: EntryKind, tenant: string): Promise<WallMs | undefined> {
    const { name, size, topic } = tables[kind];
    if (size === undefined) return undefined;
    let left = this.#bytesMax ?? size.max;
    // Measuring reads the rows, which a small table does not need. Lines are compressed too well to judge by that.
    const isSmall = `${topic === undefined} AND pg_table_size('${name}') < ${left}`;
    for (let to: WallMs | undefined; ;) {
      // The result is the first row that does not fit, or else the last row of the portion.
      const { rows } = await this.#run<{ at: number; bytes: number }>(
        `measuring ${kind}`,
        (bind) => `
      SELECT at_ms::float8 AS at, bytes::float8 FROM (
        SELECT at_ms, sum(${size.of}) OVER (ORDER BY at_ms DESC) AS bytes FROM ${name}
        WHERE ${where(kind, { tenant, to }, bind)} AND NOT (SELECT ${isSmall}) ORDER BY at_ms DESC LIMIT ${MEASURED_ROWS}
      ) AS newest ORDER BY bytes <= ${left}, abs(bytes - ${left}) LIMIT 1`,
      );
      const [row] = rows;
      if (row === undefined || row.bytes > left) return row?.at;
      left -= row.bytes;
      to = row.at - 1;
    }
  }

  /** The statement has no name, so it is planned for its values. Some labels are far more common than others. */
  #run<Row>(doing: string, textOf: (bind: Bind) => string): Promise<{ rows: readonly Row[]; count: number }> {
    const values: SqlValue[] = [];
    const text = textOf((value) => `$${values.push(typeof value === 'string' ? storable(value) : value)}`);
    return this.#database.run(doing, (session) => session.query<Row>({ name: '', text }, values));
  }
}

/** Finds the escapes of NUL and of lone surrogates in JSON, which PostgreSQL refuses. `$1` are escaped backslashes. */
const UNSTORABLE = /(?<!\\)((?:\\\\)*)\\u(?:0000|d[89a-f]..)/g;

const state = (column: string, name: string): string =>
  `(${column} = ${name} OR starts_with(${column}, ${name} || ' ('))`;

/** The other filters are compared with the column of their name. */
const conditions: {
  readonly [N in keyof EntryFilters]?: (wanted: EntryFilters[N], bind: Bind, kind: EntryKind) => string;
} = {
  from: (ms, bind, kind) =>
    kind === 'audit' ? `at >= to_timestamp(${bind(ms / 1000)})` : `at_ms >= ${bind(Math.ceil(ms))}`,
  to: (ms, bind, kind) =>
    kind === 'audit' ? `at <= to_timestamp(${bind(ms / 1000)})` : `at_ms <= ${bind(Math.floor(ms))}`,
  notificationId: (id, bind) => `notification_id >= ${bind(id)} AND notification_id < ${bind(`${id}~`)}`,
  fingerprint: (wanted, bind) => `fingerprints @> ARRAY[${bind(wanted)}::text]`,
  previous: (wanted, bind) => state('previous', bind(wanted)),
  current: (wanted, bind) => state('current', bind(wanted)),
  labels: (labels, bind) =>
    labels.length === 0 ? 'true' : `label_hashes @> ${bind(labels.map(labelHash))}::int8[]`,
  beforeId: (id, bind) => `id < ${bind(id)}`,
};

function where(kind: EntryKind, query: AnyEntryQuery, bind: Bind): string {
  const { topic } = tables[kind];
  const columnOf = (name: string): string => name.replaceAll(/[A-Z]/g, '_$&').toLowerCase();
  const filters = filtersOf(query).map(
    ([name, wanted]) => conditions[name]?.(wanted, bind, kind) ?? `${columnOf(name)} = ${bind(wanted)}`,
  );
  return [...(topic === undefined ? [] : [`topic = '${topic}'`]), ...filters].join(' AND ');
}
