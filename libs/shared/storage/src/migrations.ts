/**
 * The database schema as a list of numbered migrations. Until 0.1.0, change migration 1 instead of adding one.
 * A released migration never changes; a later one corrects it. The SQL is in the code and not in files,
 * because a bundled program has no other files.
 *
 * During an update, and after it was undone, older releases use the newer schema. So a migration may only
 * add things that they do not need: tables, and columns with a default. Removing something takes two
 * releases. The first one stops using it. The second one removes it, and sets `readableFrom` to the last
 * migration of the first.
 *
 * Why: docs/design/decisions/09-upgrades-can-be-undone.md
 */
export interface Migration {
  /** Versions are 1, 2, 3 and so on, without gaps. */
  readonly version: number;
  readonly name: string;
  readonly sql: string;
  /** Releases that do not know this version can no longer use the schema. By default, all of them can. */
  readonly readableFrom?: number;
}

export const migrations: readonly Migration[] = [
  {
    version: 1,
    name: 'first schema',
    sql: `
      -- Tenant and key are bytea, which can hold any JavaScript string, including NUL, and is sorted by bytes
      -- whatever the collation of the database is. If a key is too long for an index entry, key contains
      -- its beginning and a digest, and long_key the complete key.
      CREATE TABLE tocsin_state (
        kind          text    NOT NULL,
        tenant        bytea   NOT NULL,
        key           bytea   NOT NULL,
        long_key      bytea,
        seconds       int8    NOT NULL,
        nanos         int4    NOT NULL CHECK (nanos BETWEEN 0 AND 999999999),
        expires_at_ms int8    NOT NULL,
        bytes         bytea   NOT NULL,
        PRIMARY KEY (kind, tenant, key)
      );
      CREATE INDEX tocsin_state_expiry ON tocsin_state (kind, expires_at_ms);
      COMMENT ON TABLE tocsin_state IS
        'State that survives a restart. The version of a row with the greater (seconds, nanos) wins.';

      CREATE TABLE tocsin_epochs (
        tenant bytea PRIMARY KEY,
        epoch  int8  NOT NULL
      );
      COMMENT ON TABLE tocsin_epochs IS 'With cells, writes to tocsin_state that carry an older epoch are left out.';

      CREATE TABLE tocsin_leases (
        name       text COLLATE "C" PRIMARY KEY,
        text       text NOT NULL,
        renewed_at timestamptz NOT NULL
      );
      COMMENT ON TABLE tocsin_leases IS 'Which cells and replicas are running, by the clock of the database.';

      -- Labels are searched by their hashes, because an index cannot hold long labels. PostgreSQL keeps
      -- statistics about the most common elements of an array, so for a common label it uses the index on
      -- time instead.
      CREATE TABLE tocsin_rule_history (
        tenant        text   COLLATE "C" NOT NULL,
        rule_uid      text   COLLATE "C" NOT NULL,
        fingerprint   text   COLLATE "C" NOT NULL,
        at_ms         int8   NOT NULL,
        previous      text   NOT NULL,
        current       text   NOT NULL,
        dashboard_uid text   NOT NULL,
        panel_id      int8   NOT NULL,
        label_hashes  int8[] NOT NULL,
        stream        text   NOT NULL,
        line          text   NOT NULL,
        schedulers    text[] NOT NULL,
        PRIMARY KEY (tenant, rule_uid, fingerprint, at_ms)
      );
      CREATE INDEX tocsin_rule_history_time ON tocsin_rule_history (tenant, at_ms);
      CREATE INDEX tocsin_rule_history_rule ON tocsin_rule_history (tenant, rule_uid, at_ms);
      CREATE INDEX tocsin_rule_history_labels ON tocsin_rule_history USING gin (label_hashes);
      COMMENT ON TABLE tocsin_rule_history IS 'Changes of the states of alert instances.';

      CREATE TABLE tocsin_rule_revisions (
        tenant   text COLLATE "C" PRIMARY KEY,
        revision int8 NOT NULL,
        write_id text NOT NULL
      );
      CREATE TABLE tocsin_rule_versions (
        tenant     text COLLATE "C" NOT NULL,
        key        text COLLATE "C" NOT NULL,
        version    int4 NOT NULL,
        revision   int8 NOT NULL,
        at_ms      int8 NOT NULL,
        author     text NOT NULL,
        is_deleted bool NOT NULL,
        is_newest  bool NOT NULL,
        text       text NOT NULL,
        PRIMARY KEY (tenant, key, version)
      );
      CREATE INDEX tocsin_rule_versions_newest ON tocsin_rule_versions (tenant, revision) WHERE is_newest;
      COMMENT ON TABLE tocsin_rule_versions IS 'Rules that were written through the APIs, with all their versions.';

      -- Messages are in a table of their own, because they are deleted earlier and are much larger.
      CREATE TABLE tocsin_notifications (
        tenant          text   COLLATE "C" NOT NULL,
        notification_id text   COLLATE "C" NOT NULL,
        replica         text   COLLATE "C" NOT NULL,
        at_ms           int8   NOT NULL,
        receiver        text   COLLATE "C" NOT NULL,
        status          text   COLLATE "C" NOT NULL,
        fingerprints    text[] COLLATE "C" NOT NULL,
        attempt         text   NOT NULL,
        PRIMARY KEY (tenant, notification_id, replica, at_ms)
      );
      CREATE INDEX tocsin_notifications_time ON tocsin_notifications (tenant, at_ms);
      CREATE INDEX tocsin_notifications_age ON tocsin_notifications (at_ms);
      CREATE INDEX tocsin_notifications_alerts ON tocsin_notifications USING gin (fingerprints);
      CREATE TABLE tocsin_notification_messages (
        tenant          text COLLATE "C" NOT NULL,
        notification_id text COLLATE "C" NOT NULL,
        replica         text COLLATE "C" NOT NULL,
        at_ms           int8 NOT NULL,
        message         text NOT NULL,
        PRIMARY KEY (tenant, notification_id, replica, at_ms)
      );
      CREATE INDEX tocsin_notification_messages_time ON tocsin_notification_messages (at_ms);
      COMMENT ON TABLE tocsin_notifications IS 'Every attempt to notify people, as JSON.';

      CREATE TABLE tocsin_ledger_lines (
        topic  text COLLATE "C" NOT NULL,
        tenant text COLLATE "C" NOT NULL,
        at_ms  int8 NOT NULL,
        id     int8 GENERATED ALWAYS AS IDENTITY,
        lines  text COLLATE "C" NOT NULL,
        PRIMARY KEY (topic, tenant, at_ms, id)
      );
      COMMENT ON TABLE tocsin_ledger_lines IS 'Decisions, episodes of alerts and states of receivers, as lines of JSON.';

      -- The clock of the database decides what is old, so that a replica with a wrong clock cannot erase the trail.
      CREATE TABLE tocsin_audit (
        id     text COLLATE "C" PRIMARY KEY,
        at     timestamptz NOT NULL,
        tenant text COLLATE "C" NOT NULL,
        caller text NOT NULL,
        action text NOT NULL,
        object text NOT NULL,
        result text NOT NULL,
        record text NOT NULL
      );
      CREATE INDEX tocsin_audit_time ON tocsin_audit (at);
      CREATE OR REPLACE FUNCTION tocsin_audit_refuse() RETURNS trigger LANGUAGE plpgsql AS
        $$ BEGIN RAISE EXCEPTION 'tocsin_audit is append-only; records can be deleted after 400 days'; END $$;
      CREATE TRIGGER tocsin_audit_unchanged BEFORE UPDATE OR TRUNCATE ON tocsin_audit
        EXECUTE FUNCTION tocsin_audit_refuse();
      CREATE TRIGGER tocsin_audit_kept BEFORE DELETE ON tocsin_audit
        FOR EACH ROW WHEN (OLD.at >= now() - interval '400 days') EXECUTE FUNCTION tocsin_audit_refuse();
      COMMENT ON TABLE tocsin_audit IS 'Who changed what, who was refused, and who signed in, as JSON.';
    `,
  },
];
