/**
 * Measures how fast the state history is written, and how fast a long history is queried. Starts its own
 * PostgreSQL server. Run it with `node tools/run.mjs libs/storage/bench/history.ts [entries]`.
 */
import { findEntries, type EntryQuery, type HistoryEntry } from '@tocsin/kernel';
import { PostgresDatabase } from '../src/postgres-database.ts';
import { postgresAppendOnlyStoreOn } from '../src/append-only/postgres-store.ts';
import { startDebianPostgres } from '../src/testing/debian-postgres.ts';
import { listLogger, nodeRandom, nodeTimers } from '../src/testing/node-seams.ts';
import { sql } from '../src/testing/test-database.ts';

const entries = Number(process.argv[2] ?? 1_000_000);
/** This many entries are written through the store. The server copies them until there are enough. */
const written = Math.min(entries, 50_000);
const BATCH = 2_000;
const RULES = 500;
const HOSTS = 10_000;
const EVERY_MS = 2_000;

/**
 * The alert of each host fires and resolves in turn. Half of them are critical, and there are ten clusters.
 */
function entryOf(index: number): HistoryEntry {
  const host = index % HOSTS;
  const isFiring = Math.floor(index / HOSTS) % 2 === 0;
  const rule = host % RULES;
  const labels = {
    alertname: `Rule${rule}`,
    host: `host-${host}`,
    severity: host % 4 < 2 ? 'critical' : 'warning',
    cluster: `cluster-${host % 10}`,
    job: 'node',
  };
  const [previous, current] = isFiring ? ['Normal', 'Alerting'] : ['Alerting', 'Normal'];
  const record = { schemaVersion: 1, previous, current, values: { B: index }, condition: 'B', labels };
  return {
    tenant: '',
    at: index * EVERY_MS,
    ruleUid: `rule-${rule}`,
    fingerprint: host.toString(16).padStart(16, '0'),
    previous: previous ?? '',
    current: current ?? '',
    dashboardUid: '',
    panelId: 0,
    labels,
    scheduler: 'scheduler-0',
    line: JSON.stringify(record),
    stream: '{"from":"state-history","orgID":"1","group":"g","folderUID":"f"}',
  };
}

const copyOf = (copy: number): string => `
  INSERT INTO tocsin_rule_history
  SELECT tenant, rule_uid, fingerprint, at_ms + ${copy * written * EVERY_MS}, previous, current,
         dashboard_uid, panel_id, label_hashes, stream, line
  FROM tocsin_rule_history WHERE at_ms < ${written * EVERY_MS}`;

const server = await startDebianPostgres();
const database = new PostgresDatabase({
  url: server.url,
  logger: listLogger(),
  random: nodeRandom,
  timers: nodeTimers,
});
try {
  const store = postgresAppendOnlyStoreOn(database);
  const startedAt = performance.now();
  for (let from = 0; from < written; from += BATCH) {
    const length = Math.min(BATCH, written - from);
    await store.append(
      'rule-history',
      Array.from({ length }, (_, index) => entryOf(from + index)),
    );
  }
  const seconds = (performance.now() - startedAt) / 1000;
  console.log(`${Math.round(written / seconds)} entries written per second`);
  for (let copy = 1; copy < entries / written; copy++) await sql(server.url, copyOf(copy));
  // The server does this by itself about a minute after many changes.
  await sql(server.url, 'VACUUM ANALYZE tocsin_rule_history');

  const end = entries * EVERY_MS;
  const everything = { tenant: '', from: 0, to: end, limit: 1_000 };
  const questions: readonly (readonly [string, Partial<EntryQuery<'rule-history'>>])[] = [
    ['the last 6 hours', { from: end - 6 * 3_600_000 }],
    ['one rule, all time', { ruleUid: 'rule-7' }],
    ['one host, all time', { labels: [['host', 'host-4711']] }],
    ['a label of every other entry, all time', { labels: [['severity', 'critical']] }],
    ['a label that does not exist', { labels: [['host', 'none']] }],
    ['one host and a common label', { labels: [['host', 'host-4711'], ['job', 'node']] }], // prettier-ignore
    ['one state, all time', { current: 'Alerting' }],
    ['a state that never occurred', { current: 'Error' }],
  ];
  for (const [name, query] of questions) {
    const times: number[] = [];
    let found = 0;
    for (let round = 0; round < 5; round++) {
      const askedAt = performance.now();
      found = (await findEntries(store, 'rule-history', { ...everything, ...query })).length;
      times.push(performance.now() - askedAt);
    }
    const [best = 0] = times.sort((a, b) => a - b);
    console.log(
      `${name}: ${found} entries, fastest ${best.toFixed(1)} ms, slowest ${times.at(-1)?.toFixed(1)} ms`,
    );
  }
} finally {
  await database.close();
  await server.remove();
}
