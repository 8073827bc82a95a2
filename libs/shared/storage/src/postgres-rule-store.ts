/**
 * @module storage/postgres-rule-store
 *
 * Stores rules and their versions in PostgreSQL, where all replicas share them. Each write locks the row
 * that holds the revision of the tenant. So if two clients write at the same time, one is first and the
 * other is rejected.
 */
import { ruleConflict } from '@tocsin/kernel';
import type { Random, RuleStore, RuleWrite, StoredRule } from '@tocsin/kernel';
import type { PostgresDatabase, SqlSession, Statement } from './postgres-database.ts';

/** The caller closes the database. Errors do not mention rules, because the table of cells is stored here, too. */
export function postgresRuleStoreOn(database: PostgresDatabase, random: Random): RuleStore {
  return {
    revision: (tenant) =>
      database.run('checking for changes', async (session) => {
        const { rows } = await session.query<{ revision: string }>(revisionStatement, [tenant]);
        return Number(rows[0]?.revision ?? 0);
      }),
    revisions: () =>
      database.run('checking for changes', async (session) => {
        const { rows } = await session.query<{ tenant: string; revision: string }>(revisionsStatement, []);
        return new Map(rows.map(({ revision, tenant }) => [tenant, Number(revision)]));
      }),
    load: (tenant, since) =>
      database.run('loading changes', async (session) => {
        const { rows } = await session.query<RuleRow>(loadStatement, [tenant, since]);
        return rows.map(ruleOf);
      }),
    write: (write) => {
      // If the connection breaks during COMMIT, the write is repeated. This ID shows whether the first
      // attempt succeeded.
      const id = Buffer.from(random.bytes(16)).toString('hex');
      return database.transaction('storing changes', (session) => writeOnce(session, write, id));
    },
    versions: (tenant, key, limit) =>
      database.run('loading versions', async (session) => {
        const { rows } = await session.query<RuleRow>(versionsStatement, [tenant, key, limit]);
        return rows.map(ruleOf);
      }),
    forget: (tenant, deletedBefore) =>
      database.run('forgetting deleted entries', async (session) => {
        const { rows } = await session.query<{ count: string }>(forgetStatement, [
          tenant,
          Math.floor(deletedBefore),
        ]);
        return Number(rows[0]?.count ?? 0);
      }),
    close: () => Promise.resolve(),
  };
}

interface RuleRow {
  readonly key: string;
  readonly version: number;
  readonly revision: string;
  readonly at_ms: string;
  readonly author: string;
  readonly is_deleted: boolean;
  readonly text: string;
}

const ruleOf = ({ at_ms, author, is_deleted, revision, ...row }: RuleRow): StoredRule => ({
  ...row,
  revision: Number(revision),
  at: Number(at_ms),
  by: author,
  isDeleted: is_deleted,
});

const COLUMNS = 'key, version, revision, at_ms, author, is_deleted, text';

const revisionStatement: Statement = {
  name: 'tocsin_rule_revision',
  text: 'SELECT revision FROM tocsin_rule_revisions WHERE tenant = $1',
};
const revisionsStatement: Statement = {
  name: 'tocsin_rule_revisions',
  text: 'SELECT tenant, revision FROM tocsin_rule_revisions',
};
const loadStatement: Statement = {
  name: 'tocsin_rule_load',
  text: `SELECT ${COLUMNS} FROM tocsin_rule_versions WHERE tenant = $1 AND revision > $2 AND is_newest ORDER BY key`,
};
const versionsStatement: Statement = {
  name: 'tocsin_rule_versions',
  text: `SELECT ${COLUMNS} FROM tocsin_rule_versions WHERE tenant = $1 AND key = $2 ORDER BY version DESC LIMIT $3`,
};
const forgetStatement: Statement = {
  name: 'tocsin_rule_forget',
  text: `
    WITH gone AS (
      SELECT key FROM tocsin_rule_versions WHERE tenant = $1 AND is_newest AND is_deleted AND at_ms < $2
    ), dropped AS (
      DELETE FROM tocsin_rule_versions WHERE tenant = $1 AND key IN (SELECT key FROM gone)
    )
    SELECT count(*) AS count FROM gone`,
};
const firstRevisionStatement: Statement = {
  name: 'tocsin_rule_first_revision',
  text: `INSERT INTO tocsin_rule_revisions (tenant, revision, write_id) VALUES ($1, 0, '') ON CONFLICT DO NOTHING`,
};
const lockStatement: Statement = {
  name: 'tocsin_rule_lock',
  text: 'SELECT revision, write_id FROM tocsin_rule_revisions WHERE tenant = $1 FOR UPDATE',
};
const nextRevisionStatement: Statement = {
  name: 'tocsin_rule_next_revision',
  text: 'UPDATE tocsin_rule_revisions SET revision = $2, write_id = $3 WHERE tenant = $1',
};
// All parts of the statement see the table as it was before the write, so `known` has the previous
// versions.
const writeStatement: Statement = {
  name: 'tocsin_rule_write',
  text: `
    WITH change AS (
      SELECT * FROM unnest($2::text[], $3::text[]) AS change (key, text)
    ), known AS (
      SELECT key, version, text FROM tocsin_rule_versions
      WHERE tenant = $1 AND is_newest AND key IN (SELECT key FROM change)
    ), outdated AS (
      UPDATE tocsin_rule_versions SET is_newest = false
      WHERE tenant = $1 AND is_newest AND key IN (SELECT key FROM change)
    )
    INSERT INTO tocsin_rule_versions (tenant, key, version, revision, at_ms, author, is_deleted, is_newest, text)
    SELECT $1, change.key, coalesce(known.version, 0) + 1, $4, $5, $6, change.text IS NULL, true,
      coalesce(change.text, known.text, '')
    FROM change LEFT JOIN known USING (key)`,
};

async function writeOnce(
  session: SqlSession,
  { at, basedOn, by, changes, tenant }: RuleWrite,
  id: string,
): Promise<number> {
  await session.query(firstRevisionStatement, [tenant]);
  const { rows } = await session.query<{ revision: string; write_id: string }>(lockStatement, [tenant]);
  const newest = Number(rows[0]?.revision ?? 0);
  if (rows[0]?.write_id === id) return newest;
  if (newest !== basedOn) throw ruleConflict(basedOn, newest);
  await session.query(writeStatement, [
    tenant,
    changes.map(({ key }) => key),
    changes.map(({ text }) => text ?? null),
    basedOn + 1,
    Math.floor(at),
    by,
  ]);
  await session.query(nextRevisionStatement, [tenant, basedOn + 1, id]);
  return basedOn + 1;
}
