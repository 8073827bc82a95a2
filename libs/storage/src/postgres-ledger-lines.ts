/**
 * Stores the lines of the ledger in PostgreSQL. A row holds a whole batch of lines, because a row with index entries
 * for each alert would cost more than receiving the alert. A search reads the rows of its period instead.
 */
import type { LedgerLines, LedgerTopic, LineSearch, WallMs } from '@tocsin/kernel';
import { storable, type PostgresDatabase, type Statement } from './postgres-database.ts';

/** The limit for each topic and tenant, before PostgreSQL compresses the rows. */
const TOPIC_BYTES_MAX = 256 * 1024 * 1024;
/** One statement searches about this much, so that it never blocks a connection for long. */
const SEARCHED_BYTES = 4 * 1024 * 1024;
const DROPPED_ROWS = 5_000;

const appendStatement: Statement = {
  name: 'tocsin_lines_append',
  text: 'INSERT INTO tocsin_ledger_lines (tenant, topic, at_ms, lines) VALUES ($1, $2, $3, $4)',
};

export async function appendLines(
  database: PostgresDatabase,
  tenant: string,
  { at, lines, topic }: LedgerLines,
): Promise<void> {
  await database.run(`storing the history of ${topic}`, (session) =>
    session.query(appendStatement, [storable(tenant), topic, Math.ceil(at), lines.join('\n')]),
  );
}

// Rows without a match are returned empty, because the next statement continues after the last row.
const searchStatement: Statement = {
  name: 'tocsin_lines_search',
  text: `
    SELECT at_ms::text AS at, id::text AS serial,
      CASE WHEN EXISTS (SELECT FROM unnest($6::text[]) AS wanted WHERE strpos(lines, wanted) > 0)
        THEN lines ELSE '' END AS lines
    FROM (
      SELECT at_ms, id, lines, sum(octet_length(lines)) OVER (ORDER BY at_ms DESC, id DESC) AS bytes
      FROM tocsin_ledger_lines
      WHERE topic = $2 AND tenant = $1 AND at_ms >= $3 AND (at_ms, id) < ($4, $5)
      ORDER BY at_ms DESC, id DESC LIMIT 2000
    ) AS newest
    WHERE bytes - octet_length(lines) < ${SEARCHED_BYTES} ORDER BY at_ms DESC, id DESC`,
};

interface Row {
  readonly at: string;
  readonly serial: string;
  readonly lines: string;
}

export async function* searchLines(
  database: PostgresDatabase,
  tenant: string,
  { from, texts, topic }: LineSearch,
): AsyncIterable<readonly string[]> {
  const isWanted = (line: string): boolean => line !== '' && texts.some((text) => line.includes(text));
  let before = [String(Number.MAX_SAFE_INTEGER), '0'];
  for (;;) {
    const values = [storable(tenant), topic, Math.floor(from), ...before, texts.map(storable)];
    const { rows } = await database.run(`reading the history of ${topic}`, (session) =>
      session.query<Row>(searchStatement, values),
    );
    const last = rows.at(-1);
    if (last === undefined) return;
    before = [last.at, last.serial];
    yield rows.flatMap(({ lines }) => lines.split('\n').filter(isWanted).toReversed());
  }
}

const dropStatement: Statement = {
  name: 'tocsin_lines_garbage',
  text: `
    DELETE FROM tocsin_ledger_lines WHERE ctid = ANY (ARRAY(
      SELECT ctid FROM (
        SELECT ctid, at_ms, sum(octet_length(lines)) OVER (PARTITION BY tenant ORDER BY at_ms DESC, id DESC) AS bytes
        FROM tocsin_ledger_lines WHERE topic = $1
      ) AS sized WHERE at_ms < $2 OR bytes > ${TOPIC_BYTES_MAX} LIMIT ${DROPPED_ROWS}
    ))`,
};

export async function dropLinesBefore(
  database: PostgresDatabase,
  topic: LedgerTopic,
  at: WallMs,
): Promise<void> {
  for (let count = DROPPED_ROWS; count === DROPPED_ROWS;)
    ({ count } = await database.run(`dropping the old history of ${topic}`, (session) =>
      session.query(dropStatement, [topic, Math.floor(at)]),
    ));
}
