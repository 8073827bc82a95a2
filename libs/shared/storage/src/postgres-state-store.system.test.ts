import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import pg from 'pg';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { AppError } from '@tocsin/kernel';
import type { StateRow } from '@tocsin/kernel';
import { migrations } from './migrations.ts';
import { aRow, comparable } from './testing/state-store.contract.ts';
import { noDebianPostgres, startDebianPostgres } from './testing/debian-postgres.ts';
import type { DebianPostgres } from './testing/debian-postgres.ts';
import { listLogger } from './testing/node-seams.ts';
import { newDatabase, sql } from './testing/test-database.ts';
import { closeStores, failureOf, openStore, type OpenedStore } from './testing/postgres-stores.ts';

afterEach(closeStores);

describe.skipIf(noDebianPostgres() !== undefined)('postgresStateStore', () => {
  let server: DebianPostgres;
  beforeAll(async () => {
    server = await startDebianPostgres();
  }, 120_000);
  afterAll(() => server.remove(), 120_000);

  it('keeps the newest version of each row when three replicas write in any order', async () => {
    const url = await newDatabase(server.url);
    const replicas = [openStore(url), openStore(url), openStore(url)];
    const write = fc.record({
      replica: fc.nat(2),
      rows: fc.array(fc.record({ key: fc.nat(20), seconds: fc.nat(3), nanos: fc.nat(3) }), {
        minLength: 1,
        maxLength: 15,
      }),
    });
    let round = 0;
    await fc.assert(
      fc.asyncProperty(fc.array(write, { minLength: 1, maxLength: 20 }), async (writes) => {
        const prefix = `${++round}/`;
        const newest = new Map<string, StateRow>();
        const merges = writes.map(({ replica, rows }) => {
          const versions = rows.map(({ key, nanos, seconds }) =>
            aRow(`${prefix}${key}`, { seconds, nanos, bytes: Uint8Array.from([seconds, nanos]) }),
          );
          for (const row of versions) {
            const known = newest.get(row.key);
            if (known === undefined || row.seconds * 10 + row.nanos > known.seconds * 10 + known.nanos) {
              newest.set(row.key, row);
            }
          }
          return replicas[replica]?.merge('nflog', versions);
        });
        await Promise.all(merges);
        for (const replica of replicas) {
          const loaded = (await replica.load('nflog', 0)).filter(({ key }) => key.startsWith(prefix));
          expect(comparable(loaded)).toEqual(comparable([...newest.values()]));
        }
      }),
      { numRuns: 30 },
    );
  });

  it('does not deadlock when replicas write and delete the same rows in opposite orders', async () => {
    const url = await newDatabase(server.url);
    const replicas = [openStore(url), openStore(url), openStore(url)];
    const keys = Array.from({ length: 300 }, (_, index) => `k${index}`);
    const work = replicas.map(async (replica, which) => {
      const ordered = which === 1 ? keys.toReversed() : keys;
      for (let round = 1; round <= 15; round++) {
        await replica.merge(
          'alert',
          ordered.map((key) => aRow(key, { seconds: round, expiresAtMs: round })),
        );
        if (which === 2)
          await replica.remove(
            'alert',
            ordered.map((key) => aRow(key, { seconds: round - 5 })),
          );
        else await replica.collectGarbage('alert', round - 3);
      }
    });
    await Promise.all(work);
    const newest = (await replicas[0]?.load('alert', 0)) ?? [];
    expect(newest.map(({ seconds }) => seconds)).toEqual(keys.map(() => 15));
    // Sessions report their statistics when they end, if not earlier.
    await Promise.all(replicas.map((replica) => replica.close()));
    const counted = await sql(
      url,
      `SELECT deadlocks::int FROM pg_stat_database WHERE datname = current_database()`,
    );
    expect(counted).toEqual([{ deadlocks: 0 }]);
  });

  it('keeps every acknowledged row when the server is killed and restarted under load', async () => {
    const url = await newDatabase(server.url);
    const replicas = [openStore(url), openStore(url), openStore(url)];
    await replicas[0]?.ready();
    const acknowledged = new Set<string>();
    const refusals = new Set<string>();
    let isEnough = false;
    const load = replicas.map(async (store, which) => {
      for (let n = 0; !isEnough; n++) {
        const rows = [aRow(`${which}/${n}/a`), aRow(`${which}/${n}/b`)];
        try {
          await store.merge('nflog', rows);
          for (const { key } of rows) acknowledged.add(key);
        } catch (cause) {
          refusals.add(cause instanceof AppError ? cause.code : String(cause));
        }
      }
    });
    const until = async (count: number): Promise<void> => {
      while (acknowledged.size < count) await new Promise((resolve) => setTimeout(resolve, 5));
    };
    await until(200);
    await server.kill();
    await server.start();
    await until(acknowledged.size + 200);
    await server.restart();
    await until(acknowledged.size + 200);
    isEnough = true;
    await Promise.all(load);
    const stored = new Set(((await replicas[0]?.load('nflog', 0)) ?? []).map(({ key }) => key));
    expect([...acknowledged].filter((key) => !stored.has(key))).toEqual([]);
    // Either both rows of an unacknowledged pair exist or none.
    expect(
      [...stored].filter((key) => !stored.has(key.replace(/.$/, key.endsWith('a') ? 'b' : 'a'))),
    ).toEqual([]);
    expect([...refusals].filter((code) => code !== 'unavailable')).toEqual([]);
  }, 120_000);

  it('rejects with `unavailable` while the server is stopped, and recovers by itself', async () => {
    const url = await newDatabase(server.url);
    const store = openStore(url, { logger: listLogger() });
    await store.merge('silence', [aRow('before')]);
    await server.stop();
    expect((await failureOf(store.merge('silence', [aRow('during')]))).code).toBe('unavailable');
    expect((await failureOf(store.load('silence', 0))).code).toBe('unavailable');
    await server.start();
    await store.merge('silence', [aRow('after')]);
    expect((await store.load('silence', 0)).map(({ key }) => key).sort()).toEqual(['after', 'before']);
  }, 60_000);

  it('starts while the server is unreachable, and migrates the schema later', async () => {
    const url = await newDatabase(server.url);
    await server.stop();
    const store = openStore(url);
    expect((await failureOf(store.ready())).code).toBe('unavailable');
    await server.start();
    await store.merge('silence', [aRow('a')]);
    expect(await store.load('silence', 0)).toHaveLength(1);
  }, 60_000);

  it('stores all rows or none when a merge needs several statements', async () => {
    const url = await newDatabase(server.url);
    const store = openStore(url);
    await store.ready();
    await sql(
      url,
      `CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$
         BEGIN RAISE EXCEPTION 'disk full, says the test' USING ERRCODE = '53100'; END $$;
       CREATE TRIGGER refuse BEFORE INSERT ON tocsin_state FOR EACH ROW
         WHEN (new.key = 'row 9998'::bytea) EXECUTE FUNCTION refuse()`,
    );
    const rows = Array.from({ length: 12_000 }, (_, index) => aRow(`row ${index}`));
    const failure = await failureOf(store.merge('group', rows));
    expect(failure).toMatchObject({ code: 'unavailable' });
    expect(failure.message).toContain('its disk is full');
    expect(await store.load('group', 0)).toEqual([]);
    await sql(url, 'DROP TRIGGER refuse ON tocsin_state');
    await store.merge('group', rows);
    expect(await store.load('group', 0)).toHaveLength(12_000);
  });

  it('loads each row exactly once when there are several pages', async () => {
    const url = await newDatabase(server.url);
    const store = openStore(url);
    const rows = Array.from({ length: 20_000 }, (_, index) =>
      aRow(index % 1_000 === 0 ? `${'x'.repeat(1_500)}${index}` : `k${index}`, { tenant: String(index % 3) }),
    );
    await store.merge('alert', rows);
    const loaded = await store.load('alert', 0);
    expect(loaded).toHaveLength(20_000);
    expect(new Set(loaded.map(({ key, tenant }) => `${tenant} ${key}`)).size).toBe(20_000);
  });

  it('cancels a statement that waits too long for a lock, and keeps the connection', async () => {
    const url = await newDatabase(server.url);
    const store = openStore(url, { limits: { statementTimeoutMs: 200, connectionsMax: 1 } });
    await store.ready();
    const blocker = new pg.Client({ connectionString: url });
    await blocker.connect();
    await blocker.query('BEGIN; LOCK TABLE tocsin_state IN ACCESS EXCLUSIVE MODE');
    const failure = await failureOf(store.merge('alert', [aRow('a')]));
    await blocker.end();
    expect(failure).toMatchObject({ code: 'unavailable', facts: { code: '57014' } });
    await store.merge('alert', [aRow('a')]);
  });

  it('reports a wrong password as `precondition` and not as an unreachable server', async () => {
    const url = new URL(server.url);
    url.password = 'wrong';
    expect((await failureOf(openStore(url.href).ready())).code).toBe('precondition');
  });

  it('reports a read-only standby as unavailable and recommends the primary', async () => {
    const url = await newDatabase(server.url);
    await openStore(url).ready();
    await sql(url, `ALTER DATABASE ${new URL(url).pathname.slice(1)} SET default_transaction_read_only = on`);
    const standby = openStore(url);
    const failure = await failureOf(standby.merge('alert', [aRow('a')]));
    expect(failure.code).toBe('unavailable');
    expect(failure.message).toContain('primary');
    expect(await standby.load('alert', 0)).toEqual([]);
  });

  it('notices a dropped schema or replaced database, even if another replica has created the tables again', async () => {
    const url = await newDatabase(server.url);
    const name = new URL(url).pathname.slice(1);
    const [first, second] = [openStore(url), openStore(url, { limits: { schemaCheckMs: 100 } })];
    const dataLosses = [
      () => sql(url, 'DROP SCHEMA public CASCADE'),
      async () => {
        await sql(server.url, `DROP DATABASE ${name} WITH (FORCE)`);
        await sql(server.url, `CREATE DATABASE ${name}`);
      },
    ];
    const untilNoticed = async (store: OpenedStore): Promise<void> => {
      const outcome = (): Promise<string> =>
        store.merge('alert', [aRow('after')]).then(
          () => 'stored',
          () => 'refused',
        );
      await expect.poll(outcome, { timeout: 10_000 }).toBe('refused');
      await expect.poll(outcome, { timeout: 10_000 }).toBe('stored');
    };
    for (const lose of dataLosses) {
      await first.merge('alert', [aRow('before')]);
      // Parallel writes use several connections.
      await Promise.all(['x', 'y', 'z'].map((key) => second.merge('group', [aRow(key)])));
      await lose();
      await untilNoticed(first);
      await untilNoticed(second);
      // The loss is reported only once, and not again on each connection.
      await Promise.all(['x', 'y', 'z'].map((key) => second.merge('group', [aRow(key)])));
      expect((await first.load('alert', 0)).map(({ key }) => key)).toEqual(['after']);
    }
  });

  it('notices that a backup was restored over the tables', async () => {
    const url = await newDatabase(server.url);
    const store = openStore(url, { limits: { schemaCheckMs: 0 } });
    await store.merge('alert', [aRow('before')]);
    const backup = execFileSync('pg_dump', ['--clean', url]);
    await store.merge('alert', [aRow('after')]);
    execFileSync('psql', [url], { input: backup });
    expect((await failureOf(store.load('alert', 0))).message).toContain('restored');
    expect((await store.load('alert', 0)).map(({ key }) => key)).toEqual(['before']);
  });

  it('leaves a working database when the URL names another one, and notices that the copy may lack rows', async () => {
    const old = await newDatabase(server.url);
    const before = openStore(old);
    await before.ready();
    await before.close();
    await sql(server.url, `CREATE DATABASE copied TEMPLATE ${new URL(old).pathname.slice(1)}`);
    let url = old;
    const store = openStore(old, { url: () => url, limits: { schemaCheckMs: 0 } });
    const onSeveralConnections = (): Promise<unknown> =>
      Promise.all(['x', 'y', 'z'].map((key) => store.merge('group', [aRow(key)])));
    await onSeveralConnections();

    url = Object.assign(new URL(old), { pathname: '/copied' }).href;
    expect((await failureOf(store.load('group', 0))).code).toBe('unavailable');
    await onSeveralConnections();
    expect(await sql(url, 'SELECT FROM tocsin_state')).toHaveLength(3);
  });

  it('uses a changed password for new connections', async () => {
    const admin = await newDatabase(server.url);
    const user = `rotated_${new URL(admin).pathname.slice(1)}`;
    const urlWith = (password: string): string =>
      Object.assign(new URL(admin), { username: user, password }).href;
    await sql(admin, `CREATE ROLE ${user} LOGIN PASSWORD 'first'; GRANT ALL ON SCHEMA public TO ${user}`);
    let secret = 'first';
    const store = openStore(admin, {
      url: () => {
        if (secret === '') throw new Error('no such file');
        return urlWith(secret);
      },
    });
    await store.merge('alert', [aRow('a')]);
    const endConnections = `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '${user}'`;
    await sql(admin, `ALTER ROLE ${user} PASSWORD 'second'`);
    await sql(admin, endConnections);
    expect((await failureOf(store.merge('alert', [aRow('b')]))).message).toContain('password');
    secret = 'second';
    await store.merge('alert', [aRow('b')]);
    secret = '';
    await sql(admin, endConnections);
    await store.merge('alert', [aRow('c')]);
    expect(await store.load('alert', 0)).toHaveLength(3);
  });

  describe('database migrations', () => {
    const next = migrations.length + 1;
    it('are applied once when replicas start together, and all replicas are ready', async () => {
      const url = await newDatabase(server.url);
      const slow = { version: next, name: 'slow', sql: 'SELECT pg_sleep(0.3); CREATE TABLE second ()' };
      const replicas = [1, 2, 3].map(() => openStore(url, { migrations: [...migrations, slow] }));
      await Promise.all(replicas.map((replica) => replica.ready()));
      const applied = await sql(url, 'SELECT version FROM tocsin_schema_versions ORDER BY version');
      expect(applied).toEqual([...migrations, slow].map(({ version }) => ({ version })));
      await Promise.all(replicas.map((replica, index) => replica.merge('alert', [aRow(`${index}`)])));
      expect(await replicas[0]?.load('alert', 0)).toHaveLength(3);
    });

    it('leave nothing behind when one of them fails, and succeed after it was fixed', async () => {
      const url = await newDatabase(server.url);
      const broken = {
        version: next,
        name: 'broken',
        sql: 'CREATE TABLE half (); SELECT no_such_function()',
      };
      expect((await failureOf(openStore(url, { migrations: [...migrations, broken] }).ready())).code).toBe(
        'precondition',
      );
      expect(
        await sql(url, `SELECT to_regclass('tocsin_state') AS state, to_regclass('half') AS half`),
      ).toEqual([{ state: null, half: null }]);
      await openStore(url).ready();
    });

    it('let older releases use the database of a newer one, unless a migration excludes them', async () => {
      const url = await newDatabase(server.url);
      const newer = { version: next, name: 'of the next release', sql: 'CREATE TABLE newer ()' };
      await openStore(url, { migrations: [...migrations, newer] }).merge('alert', [aRow('new')]);
      const older = openStore(url);
      await older.merge('alert', [aRow('old')]);
      expect(await older.load('alert', 0)).toHaveLength(2);

      const last = { version: next + 1, name: 'without the past', sql: 'SELECT 1', readableFrom: next };
      const newest = openStore(url, { migrations: [...migrations, newer, last] });
      expect(await newest.load('alert', 0)).toHaveLength(2);
      expect(await openStore(url, { migrations: [...migrations, newer] }).load('alert', 0)).toHaveLength(2);
      const failure = await failureOf(openStore(url).load('alert', 0));
      expect(failure).toMatchObject({
        code: 'precondition',
        facts: { readableFrom: next, newest: migrations.length },
      });
    });

    it('keep the rows of an older release', async () => {
      const url = await newDatabase(server.url);
      await openStore(url).merge('alert', [aRow('a')]);
      const second = { version: next, name: 'second', sql: 'CREATE TABLE second ()' };
      const upgraded = openStore(url, { migrations: [...migrations, second] });
      expect(comparable(await upgraded.load('alert', 0))).toEqual(comparable([aRow('a')]));
    });

    it('are numbered without gaps', () => {
      expect(migrations.map(({ version }) => version)).toEqual(migrations.map((_, index) => index + 1));
    });
  });
});
