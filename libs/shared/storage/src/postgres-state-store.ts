/**
 * @module storage/postgres-state-store
 *
 * Stores state rows in PostgreSQL, where all replicas share them. The statement itself replaces a row only
 * if the new (seconds, nanos) is greater. So a replica with outdated data can never overwrite something
 * newer.
 *
 * Rows are always written in the order of their keys, so that two replicas that write the same rows wait
 * for each other instead of deadlocking.
 *
 * A write with epochs holds a shared lock on the rows of its tenants in `tocsin_epochs`, and a claim updates
 * such a row. So either the claim waits until the write is committed, or the write waits and sees the claim.
 */
import { createHash } from 'node:crypto';
import { AppError } from '@tocsin/kernel';
import type { SharedStateStore, StateKind, StateRow } from '@tocsin/kernel';
import { decodeKeyText, encodeKeyText } from './key-text.ts';
import type { PostgresDatabase, SqlSession, SqlValue, Statement } from './postgres-database.ts';
import { acceptedRows, bytesOf } from './rows.ts';
import type { Removal, RowId } from './rows.ts';

/** The limits of one statement. A larger merge takes several statements in one transaction. */
const chunkRowsMax = 5_000;
const chunkBytesMax = 8 * 1024 * 1024;
/** A page ends with the row that reaches one of these limits. */
const loadPageRows = 2_000;
const loadPageBytes = 4 * 1024 * 1024;
const garbageChunkRows = 5_000;

/**
 * `close` also closes the database. When the schema was dropped, or the database was restored or replaced,
 * acknowledged rows are lost. Then one call rejects with `unavailable`, even if another replica has already
 * created the tables again.
 */
export function postgresStateStoreOn(shared: PostgresDatabase): SharedStateStore {
  const database = detectingDataLoss(shared);
  return {
    merge: (kind, rows) => merge(database, kind, rows),
    load: (kind, nowMs) =>
      database.run(`loading ${kind} rows`, (session) =>
        allPages((after) => loadPage(session, kind, nowMs, after)),
      ),
    loadTenant: (kind, tenant, nowMs) =>
      database.run(`loading ${kind} rows`, (session) =>
        allPages((after) => loadTenantPage(session, kind, tenant, nowMs, after)),
      ),
    claim: (tenant, epoch) =>
      database.run('claiming a tenant', async (session) => {
        const name = encodeKeyText(tenant);
        await session.query(firstEpochStatement, [[name]]);
        await session.query(claimStatement, [name, epoch]);
      }),
    loadPage: (kind, nowMs, after) =>
      database.run(`loading ${kind} rows`, (session) => loadPage(session, kind, nowMs, after)),
    remove: (kind, rows) => remove(database, kind, rows),
    collectGarbage: (kind, nowMs) =>
      database.run(`collecting expired ${kind} rows`, (session) => collectGarbage(session, kind, nowMs)),
    close: () => shared.close(),
  };
}

type Database = Pick<PostgresDatabase, 'run' | 'transaction'>;

function detectingDataLoss(database: PostgresDatabase): Database {
  let schemaId: string | undefined;
  const noticing =
    <T>(work: (session: SqlSession) => Promise<T>) =>
    (session: SqlSession): Promise<T> => {
      const before = schemaId;
      schemaId = session.schemaId;
      if (before === undefined || before === schemaId) return work(session);
      throw new AppError(
        'unavailable',
        'the database was emptied, restored or replaced, so it may lack rows',
      );
    };
  return {
    run: (doing, work) => database.run(doing, noticing(work)),
    transaction: (doing, work) => database.transaction(doing, noticing(work)),
  };
}

const firstEpochStatement: Statement = {
  name: 'tocsin_epoch_first',
  text: `
    INSERT INTO tocsin_epochs (tenant, epoch) SELECT DISTINCT tenant, 0 FROM unnest($1::bytea[]) AS tenant
    ORDER BY tenant ON CONFLICT DO NOTHING`,
};
const claimStatement: Statement = {
  name: 'tocsin_epoch_claim',
  text: 'UPDATE tocsin_epochs SET epoch = $2 WHERE tenant = $1 AND epoch < $2',
};
// Otherwise a process that freezes in the middle of a transaction would keep other cells from claiming its tenants.
const limitIdlingStatement: Statement = {
  name: '',
  text: `SET LOCAL idle_in_transaction_session_timeout = '5s'`,
};

/** The condition for a row of `relation`, whose tenants are $2. The statement must begin with `withClaims`. */
const hasCurrentEpoch = (relation: string, epochs: string): string => `
  (${relation}.epoch IS NULL OR (${relation}.tenant, ${relation}.epoch) NOT IN (
    SELECT writer.tenant, writer.epoch FROM unnest($2::bytea[], ${epochs}::int8[]) AS writer (tenant, epoch)
    JOIN claims USING (tenant) WHERE writer.epoch < claims.epoch))`;
const withClaims = `
  WITH claims AS (SELECT tenant, epoch FROM tocsin_epochs WHERE tenant = ANY ($2::bytea[]) FOR SHARE)`;

/** Two forms of one write. The second one takes the epochs of the rows as an additional value. */
interface Write {
  readonly plain: Statement;
  readonly withEpochs: Statement;
}

const hasEpoch = ({ row }: Keyed<Removal>): boolean => row.epoch !== undefined;

async function write(
  session: SqlSession,
  { plain, withEpochs }: Write,
  chunk: readonly Keyed<Removal>[],
  values: readonly SqlValue[],
): Promise<void> {
  if (!chunk.some(hasEpoch)) return void (await session.query(plain, values));
  // Only a row that exists can be locked.
  const tenants = new Map(chunk.map(({ row, tenant }) => [row.tenant, tenant]));
  await session.query(firstEpochStatement, [[...tenants.values()]]);
  await session.query(withEpochs, [...values, chunk.map(({ row }) => row.epoch ?? null)]);
}

const mergeText = (fresh: string): string => `
    INSERT INTO tocsin_state AS stored (kind, tenant, key, long_key, seconds, nanos, expires_at_ms, bytes)
    SELECT $1, ${fresh}
    ON CONFLICT (kind, tenant, key) DO UPDATE SET
      seconds = excluded.seconds,
      nanos = excluded.nanos,
      expires_at_ms = excluded.expires_at_ms,
      bytes = excluded.bytes
    WHERE (excluded.seconds, excluded.nanos) > (stored.seconds, stored.nanos)`;
const mergeArrays = '$2::bytea[], $3::bytea[], $4::bytea[], $5::int8[], $6::int4[], $7::int8[], $8::bytea[]';
const mergeColumns = 'tenant, key, long_key, seconds, nanos, expires_at_ms, bytes';
const merging: Write = {
  plain: { name: 'tocsin_state_merge', text: mergeText(`fresh.* FROM unnest(${mergeArrays}) AS fresh`) },
  withEpochs: {
    name: 'tocsin_state_merge_in_epoch',
    text:
      withClaims +
      mergeText(`${mergeColumns} FROM unnest(${mergeArrays}, $9::int8[]) AS fresh (${mergeColumns}, epoch)
        WHERE ${hasCurrentEpoch('fresh', '$9')}`),
  },
};

async function merge(database: Database, kind: StateKind, rows: readonly StateRow[]): Promise<void> {
  const ordered = inKeyOrder(acceptedRows(rows));
  const chunks = inChunks(ordered.map((each) => ({ ...each, bytes: bytesOf(each.row) })));
  if (chunks.length === 0) return;
  const writeAll = async (session: SqlSession): Promise<void> => {
    if (chunks.length > 1 && ordered.some(hasEpoch)) await session.query(limitIdlingStatement, []);
    for (const chunk of chunks) await write(session, merging, chunk, mergeValues(kind, chunk));
  };
  const doing = `storing ${rows.length} ${kind} rows`;
  await (chunks.length === 1 ? database.run(doing, writeAll) : database.transaction(doing, writeAll));
}

const mergeValues = (kind: StateKind, chunk: readonly WholeRow[]): readonly SqlValue[] => [
  kind,
  chunk.map(({ tenant }) => tenant),
  chunk.map(({ key }) => key),
  chunk.map(({ longKey }) => longKey),
  chunk.map(({ row }) => row.seconds),
  chunk.map(({ row }) => row.nanos),
  chunk.map(({ row }) => row.expiresAtMs),
  chunk.map(({ bytes }) => bytes),
];

interface StoredRow {
  readonly tenant: Buffer;
  readonly key: Buffer;
  readonly long_key: Buffer | null;
  readonly seconds: string;
  readonly nanos: number;
  readonly expires_at_ms: string;
  readonly bytes: Buffer;
}

const pageText = (condition: string): string => `
  SELECT tenant, key, long_key, seconds, nanos, expires_at_ms, bytes FROM (
    SELECT *, sum(octet_length(bytes)) OVER (ORDER BY tenant, key) - octet_length(bytes) AS bytes_before FROM (
      SELECT * FROM tocsin_state WHERE kind = $1 AND expires_at_ms > $2 ${condition}
      ORDER BY tenant, key LIMIT ${loadPageRows}
    ) AS page
  ) AS measured
  WHERE bytes_before < ${loadPageBytes} ORDER BY tenant, key`;
const loadFirstStatement: Statement = { name: 'tocsin_state_first_page', text: pageText('') };
const loadNextStatement: Statement = {
  name: 'tocsin_state_next_page',
  text: pageText('AND (tenant, key) > ($3, $4)'),
};
const loadTenantStatement: Statement = {
  name: 'tocsin_state_tenant_page',
  text: pageText('AND tenant = $3 AND key >= $4'),
};

/**
 * Loads page by page, so that neither the statement timeout nor memory for a single huge result limits the
 * number of rows.
 */
async function allPages(
  pageAfter: (after: StateRow | undefined) => Promise<readonly StateRow[]>,
): Promise<readonly StateRow[]> {
  const loaded: StateRow[] = [];
  for (;;) {
    const page = await pageAfter(loaded.at(-1));
    if (page.length === 0) return loaded;
    loaded.push(...page);
  }
}

async function loadPage(
  session: SqlSession,
  kind: StateKind,
  nowMs: number,
  after: StateRow | undefined,
): Promise<readonly StateRow[]> {
  const first = [kind, Math.floor(nowMs)];
  const last = after && keyed(after);
  const { rows } = await (last === undefined
    ? session.query<StoredRow>(loadFirstStatement, first)
    : session.query<StoredRow>(loadNextStatement, [...first, last.tenant, last.key]));
  return rows.map(asStateRow);
}

async function loadTenantPage(
  session: SqlSession,
  kind: StateKind,
  tenant: string,
  nowMs: number,
  after: StateRow | undefined,
): Promise<readonly StateRow[]> {
  // Appending a zero byte gives the next possible key.
  const from = Buffer.concat(after === undefined ? [] : [keyed(after).key, Buffer.alloc(1)]);
  const values = [kind, Math.floor(nowMs), encodeKeyText(tenant), from];
  return (await session.query<StoredRow>(loadTenantStatement, values)).rows.map(asStateRow);
}

const asStateRow = (stored: StoredRow): StateRow => ({
  tenant: decodeKeyText(stored.tenant),
  key: decodeKeyText(stored.long_key ?? stored.key),
  seconds: Number(stored.seconds),
  nanos: stored.nanos,
  expiresAtMs: Number(stored.expires_at_ms),
  bytes: new Uint8Array(stored.bytes.buffer, stored.bytes.byteOffset, stored.bytes.byteLength),
});

// Rows are locked in the order of their keys, as in merges.
const removeText = (named: string, condition = ''): string => `
    DELETE FROM tocsin_state AS stored
    USING (
      SELECT stored.tenant, stored.key FROM tocsin_state AS stored
      JOIN ${named}
        ON stored.tenant = named.tenant AND stored.key = named.key
      WHERE stored.kind = $1 AND (stored.seconds, stored.nanos) <= (named.seconds, named.nanos) ${condition}
      ORDER BY stored.tenant, stored.key FOR UPDATE OF stored
    ) AS doomed
    WHERE stored.kind = $1 AND stored.tenant = doomed.tenant AND stored.key = doomed.key`;
const removeArrays = '$2::bytea[], $3::bytea[], $4::int8[], $5::int4[]';
const removing: Write = {
  plain: {
    name: 'tocsin_state_remove',
    text: removeText(`unnest(${removeArrays}) AS named (tenant, key, seconds, nanos)`),
  },
  withEpochs: {
    name: 'tocsin_state_remove_in_epoch',
    text:
      withClaims +
      removeText(
        `unnest(${removeArrays}, $6::int8[]) AS named (tenant, key, seconds, nanos, epoch)`,
        `AND ${hasCurrentEpoch('named', '$6')}`,
      ),
  },
};

async function remove(database: Database, kind: StateKind, rows: readonly Removal[]): Promise<void> {
  if (rows.length === 0) return;
  const ordered = inKeyOrder(rows);
  await database.run(`forgetting ${rows.length} ${kind} rows`, async (session) => {
    for (let at = 0; at < ordered.length; at += chunkRowsMax) {
      const chunk = ordered.slice(at, at + chunkRowsMax);
      await write(session, removing, chunk, [
        kind,
        chunk.map(({ tenant }) => tenant),
        chunk.map(({ key }) => key),
        chunk.map(({ row }) => row.seconds),
        chunk.map(({ row }) => row.nanos),
      ]);
    }
  });
}

const garbageStatement: Statement = {
  name: 'tocsin_state_garbage',
  // SKIP LOCKED lets replicas that collect at the same time share the work. A row that is being written at
  // the moment gets a new expiry anyway.
  text: `
    DELETE FROM tocsin_state AS stored
    USING (
      SELECT tenant, key FROM tocsin_state
      WHERE kind = $1 AND expires_at_ms <= $2
      ORDER BY tenant, key LIMIT $3 FOR UPDATE SKIP LOCKED
    ) AS expired
    WHERE stored.kind = $1 AND stored.tenant = expired.tenant AND stored.key = expired.key`,
};

async function collectGarbage(session: SqlSession, kind: StateKind, nowMs: number): Promise<number> {
  let dropped = 0;
  for (;;) {
    const values = [kind, Math.floor(nowMs), garbageChunkRows];
    const { count } = await session.query(garbageStatement, values);
    dropped += count;
    if (count < garbageChunkRows) return dropped;
  }
}

/** A row with its tenant and key as they are stored in the table. */
interface Keyed<Row> {
  readonly row: Row;
  readonly tenant: Buffer;
  readonly key: Buffer;
  readonly longKey: Buffer | null;
}

interface WholeRow extends Keyed<StateRow> {
  readonly bytes: Uint8Array;
}

/** Tenant, kind and key must fit into one index entry, which holds 2,704 bytes. */
const indexedKeyBytesMax = 1_024;
const keptPrefixBytes = 960;
/** This byte never occurs in an encoded key, so a shortened key cannot equal a complete one. */
const shortenedMark = Buffer.from([0xff]);

function keyed<Row extends RowId>(row: Row): Keyed<Row> {
  const tenant = encodeKeyText(row.tenant);
  const key = encodeKeyText(row.key);
  if (key.length <= indexedKeyBytesMax) return { row, tenant, key, longKey: null };
  const digest = createHash('sha256').update(key).digest();
  const shortened = Buffer.concat([key.subarray(0, keptPrefixBytes), shortenedMark, digest]);
  return { row, tenant, key: shortened, longKey: key };
}

const inKeyOrder = <Row extends RowId>(rows: readonly Row[]): readonly Keyed<Row>[] =>
  rows.map(keyed).sort((left, right) => left.tenant.compare(right.tenant) || left.key.compare(right.key));

function inChunks(rows: readonly WholeRow[]): readonly (readonly WholeRow[])[] {
  const chunks: WholeRow[][] = [];
  let bytes = chunkBytesMax;
  for (const each of rows) {
    const size = each.bytes.length + (each.longKey ?? each.key).length;
    let chunk = chunks.at(-1);
    if (chunk === undefined || chunk.length === chunkRowsMax || bytes + size > chunkBytesMax) {
      chunks.push((chunk = []));
      bytes = 0;
    }
    chunk.push(each);
    bytes += size;
  }
  return chunks;
}
