/** Describes how each kind of entry is kept in its table (migrations.ts). */
import { createHash } from 'node:crypto';
import type { EntryKind, FoundEntry, LedgerTopic, StoredEntry } from '@tocsin/kernel';
import type { SqlValue } from '../postgres-database.ts';

interface Table<K extends EntryKind> {
  readonly name: string;
  /** Selects the rows of the kind, if it shares its table. */
  readonly topic?: LedgerTopic;
  readonly rowOf: (entry: StoredEntry<K>) => Readonly<Record<string, SqlValue>>;
  /** Follows `INSERT INTO name (columns)`, and reads the new rows from `fresh`. By default, duplicates are ignored. */
  readonly insert?: string;
  /** The columns that a search reads, and the order that puts the newest row first. */
  readonly select: string;
  readonly order: string;
  readonly foundOf: (row: never) => FoundEntry<K>;
  /** An expression for the bytes of a row before compression, and the limit of their sum for each tenant. */
  readonly size?: { readonly of: string; readonly max: number };
}

const MIB = 1024 * 1024;
/** This holds a month of the largest installation in docs/operations/sizing.md. */
const ROWS_BYTES_MAX = 16 * 1024 * MIB;

const topicTable = <K extends LedgerTopic>(topic: K): Table<K> => ({
  name: 'tocsin_ledger_lines',
  topic,
  rowOf: ({ at, lines, tenant }) => ({ topic, tenant, at_ms: Math.ceil(at), lines: lines.join('\n') }),
  select: 'lines',
  order: 'at_ms DESC, id DESC',
  foundOf: ({ lines }: { lines: string }) => ({ lines: lines.split('\n') }),
  size: { of: 'octet_length(lines)', max: 256 * MIB },
});

/**
 * Every scheduler that evaluates a rule writes its history, so most changes arrive several times, usually with the
 * same time. But if the query of one scheduler fails, it sees the change some evaluations later. So a change gets the
 * time of the last stored one if they are equal and less than 10 minutes apart, and only adds its scheduler to that
 * row. Rows are sorted, so that two writers of the same rows wait for each other instead of deadlocking.
 */
const insertHistory = `
  SELECT DISTINCT ON (1, 2, 3, 4) tenant, rule_uid, fingerprint, coalesce((
      SELECT last.at_ms FROM (
        SELECT * FROM tocsin_rule_history AS stored
        WHERE (stored.tenant, stored.rule_uid, stored.fingerprint) = (change.tenant, change.rule_uid, change.fingerprint)
          AND stored.at_ms > change.since_ms AND stored.at_ms <= change.at_ms
        ORDER BY stored.at_ms DESC LIMIT 1
      ) AS last WHERE (last.previous, last.current) = (change.previous, change.current)
    ), at_ms), previous, current, dashboard_uid, panel_id, label_hashes, stream, line, schedulers
  FROM (
    SELECT *, lag(at_ms, 1, at_ms - 600000) OVER (PARTITION BY tenant, rule_uid, fingerprint ORDER BY at_ms) AS since_ms
    FROM fresh
  ) AS change
  ORDER BY 1, 2, 3, 4
  ON CONFLICT (tenant, rule_uid, fingerprint, at_ms) DO UPDATE SET schedulers = stored.schedulers || excluded.schedulers
  WHERE (stored.previous, stored.current) = (excluded.previous, excluded.current)
    AND NOT stored.schedulers @> excluded.schedulers`;

export const labelHash = (label: readonly [name: string, value: string]): string =>
  createHash('sha256').update(JSON.stringify(label)).digest().readBigInt64BE().toString();

const keyOf = ({ at, notificationId, replica, tenant }: StoredEntry<'attempts'>) =>
  ({ tenant, notification_id: notificationId, replica, at_ms: Math.round(at) }) as const;

export const tables: { readonly [K in EntryKind]: Table<K> } = {
  attempts: {
    name: 'tocsin_notifications',
    rowOf: (entry) => ({
      receiver: entry.receiver,
      status: entry.status,
      fingerprints: entry.fingerprints,
      attempt: JSON.stringify({ ...entry, tenant: undefined, text: undefined, fingerprints: undefined }),
      ...keyOf(entry),
    }),
    select: 'tenant, fingerprints, attempt',
    order: 'at_ms DESC, notification_id, replica',
    foundOf: ({ attempt, ...columns }: { attempt: string }) =>
      ({ ...JSON.parse(attempt), ...columns }) as FoundEntry<'attempts'>,
    size: { of: 'octet_length(attempt) + 20 * cardinality(fingerprints)', max: ROWS_BYTES_MAX },
  },
  messages: {
    name: 'tocsin_notification_messages',
    rowOf: (entry) => ({ message: entry.text, ...keyOf(entry) }),
    select: 'at_ms::float8 AS at, replica, message AS text',
    order: 'at_ms DESC',
    foundOf: (row) => row,
    size: { of: 'octet_length(message)', max: ROWS_BYTES_MAX },
  },
  decisions: topicTable('decisions'),
  episodes: topicTable('episodes'),
  receivers: topicTable('receivers'),
  'rule-history': {
    name: 'tocsin_rule_history',
    rowOf: (entry) => ({
      tenant: entry.tenant,
      rule_uid: entry.ruleUid,
      fingerprint: entry.fingerprint,
      at_ms: entry.at,
      previous: entry.previous,
      current: entry.current,
      dashboard_uid: entry.dashboardUid,
      panel_id: entry.panelId,
      label_hashes: Object.entries(entry.labels).map(labelHash),
      stream: entry.stream,
      line: entry.line,
      schedulers: [entry.scheduler],
    }),
    insert: insertHistory,
    select: 'at_ms::float8 AS at, stream, line, schedulers',
    order: 'at_ms DESC, rule_uid, fingerprint',
    foundOf: (row) => row,
    size: { of: 'octet_length(stream) + octet_length(line)', max: ROWS_BYTES_MAX },
  },
  audit: {
    name: 'tocsin_audit',
    rowOf: (record) => {
      const { action, at, caller, id, object, result, tenant } = record;
      return { id, at, tenant, caller, action, object, result, record: JSON.stringify(record) };
    },
    select: 'record',
    order: 'id DESC',
    foundOf: ({ record }: { record: string }) => JSON.parse(record) as FoundEntry<'audit'>,
  },
};
