import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { nodeClock, nodeTimers, readYaml } from '@tocsin/runtime';
import type { QueryModel, Value } from '@tocsin/scheduler-evaluation';
import { sqlReader } from '@tocsin/storage';
import { freePort } from '../../../../shared/runtime/src/testing/free-port.ts';
import { makeCertificate } from '../../../../shared/transport/src/testing/certificate.ts';
import { missingProgram, run, startProgram } from '../../../../shared/runtime/src/testing/real-programs.ts';
import type { RunningProgram } from '../../../../shared/runtime/src/testing/real-programs.ts';
import type { DataSource } from './data-source.ts';
import { decodeDataSources, openDataSource } from './source-file.ts';
import { writableSources } from './write-rights.ts';

const NOON = Date.UTC(2026, 10, 22, 12);
const options = { timeoutMs: 5_000, traceparent: '' };

describe.skipIf(missingProgram('mariadbd', 'mariadb-server') !== undefined)('MySQL', () => {
  let server: RunningProgram;
  let port: number;
  let source: DataSource;
  const certificate = makeCertificate('db.example');
  const reader = sqlReader();
  const sql = (text: string): string =>
    run('mariadb', ['--no-defaults', `--socket=${join(server.folder, 's')}`, '-N', '-e', text]);

  beforeAll(async () => {
    port = await freePort();
    const common = (folder: string): readonly string[] => [
      '--no-defaults',
      `--user=${process.getuid?.() === 0 ? 'root' : (process.env['USER'] ?? '')}`,
      `--datadir=${join(folder, 'data')}`,
      '--innodb-log-file-size=4M',
    ];
    server = await startProgram(
      'mariadbd',
      (folder) => [
        ...common(folder),
        `--port=${port}`,
        '--bind-address=127.0.0.1',
        `--socket=${join(folder, 's')}`,
        `--ssl-cert=${join(folder, 'cert.pem')}`,
        `--ssl-key=${join(folder, 'key.pem')}`,
        // A server in Berlin shows that times are not shifted.
        '--default-time-zone=+01:00',
      ],
      (folder) => run('mariadb-admin', ['--no-defaults', `--socket=${join(folder, 's')}`, 'ping']),
      {
        prepare: (folder) => {
          writeFileSync(join(folder, 'cert.pem'), certificate.certificate);
          writeFileSync(join(folder, 'key.pem'), certificate.key);
          run('mariadb-install-db', [
            ...common(folder),
            '--auth-root-authentication-method=normal',
            '--skip-test-db',
          ]);
        },
      },
    );
    sql(`CREATE DATABASE shop; USE shop;
      CREATE TABLE orders (placed TIMESTAMP, local DATETIME, seconds INT, region VARCHAR(9), total DECIMAL(9,2));
      INSERT INTO orders SELECT FROM_UNIXTIME(${NOON / 1000} - 60 * seq), FROM_UNIXTIME(${NOON / 1000} - 60 * seq),
        ${NOON / 1000} - 60 * seq, region, seq + 1
        FROM seq_0_to_9, (SELECT 'eu' AS region UNION SELECT 'us') AS regions WHERE seq <> 1;
      CREATE USER reader IDENTIFIED BY 'p@ss: "1'; GRANT ALL ON shop.* TO reader;`);
    source = open('sslmode: disable');
  }, 90_000);
  afterAll(async () => {
    await reader.close();
    await server.remove();
  });

  function open(settings: string): DataSource {
    const own = Object.entries({
      url: `"127.0.0.1:${port}"`,
      user: 'reader',
      password: `'p@ss: "1'`,
      database: 'shop',
    });
    const given = own.filter(([name]) => !settings.includes(`${name}:`)).map((pair) => pair.join(': '));
    const text = `datasources: [{name: shop, type: mysql, ${[...given, settings].join(', ')}}]`;
    const { dataSources, errors } = decodeDataSources(readYaml(text), {
      env: (name) => (name === 'CA' ? certificate.certificate : undefined),
      file: () => '',
    });
    expect(errors).toEqual([]);
    const [config] = dataSources;
    if (config === undefined) throw new Error('no source');
    return openDataSource(config, {
      clock: nodeClock(),
      timers: nodeTimers(),
      variables: { env: () => undefined, file: () => '' },
      sql: reader,
      http: { send: () => Promise.reject(new Error('no HTTP')) },
    });
  }

  const ask = (rawSql: string, model: QueryModel = {}, of = source): Promise<readonly Value[]> =>
    of.query(
      {
        refId: 'A',
        queryType: '',
        range: { fromMs: 240_000, toMs: 0 },
        dataSourceUid: 'shop',
        model: { rawSql, ...model },
      },
      NOON,
      options,
    );

  it('returns a number for each row, with its text columns as labels', async () => {
    const found = await ask(
      'SELECT region, SUM(total) AS total FROM orders WHERE $__timeFilter(placed) GROUP BY 1 ORDER BY 1',
    );
    expect(found.map((value) => value.kind === 'number' && [value.labels.toJsonText(), value.value])).toEqual(
      [
        ['{"region":"eu"}', 13],
        ['{"region":"us"}', 13],
      ],
    );
    const { samples } = await source.instant(
      "SELECT COUNT(*) FROM orders WHERE region = 'eu'",
      NOON,
      options,
    );
    expect(samples.map(({ value }) => value)).toEqual([9]);
  });

  it('returns series with filled gaps for time groups', async () => {
    const found = await ask(
      `SELECT $__timeGroupAlias(placed, '1m', 0), region, MAX(total) AS value FROM orders
       WHERE placed >= $__timeFrom() AND placed <= $__timeTo() GROUP BY 1, 2 ORDER BY 2`,
      { format: 'time_series' },
    );
    expect(found).toHaveLength(2);
    expect(found[0]).toMatchObject({
      kind: 'series',
      points: [5, 4, 3, 0, 1].map((value, index) => ({ at: NOON - (4 - index) * 60_000, value })),
    });
  });

  it.each([
    'SELECT $__time(placed), total FROM orders WHERE $__timeFilter(local) AND region = "eu" ORDER BY 1',
    'SELECT seconds AS time, total FROM orders WHERE $__unixEpochFilter(seconds) AND region = "eu"',
    'SELECT $__unixEpochGroupAlias(seconds, $__interval), total FROM orders WHERE $__unixEpochFilter(seconds) AND region = "eu"',
  ])('reads the times of %s', async (rawSql) => {
    const [series] = await ask(rawSql, { format: 'time_series' });
    expect(series).toMatchObject({ points: [4, 3, 2, 0].map((minute) => ({ at: NOON - minute * 60_000 })) });
  });

  it('compares times in the time zone that is set', async () => {
    const inUtc = open('sslmode: disable, timezone: "+00:00"');
    const rawSql = 'SELECT COUNT(*) AS value FROM orders WHERE $__timeFilter(local)';
    expect(await ask(rawSql)).toMatchObject([{ value: 8 }]);
    expect(await ask(rawSql, {}, inUtc)).toMatchObject([{ value: 0 }]);
  });

  it('reports missing data and invalid queries', async () => {
    expect(await ask('SELECT region, total FROM orders WHERE false')).toEqual([{ kind: 'no-data' }]);
    await expect(ask('SELECT no FROM orders')).rejects.toMatchObject({
      code: 'invalid',
      message: "data source shop: the database refuses the query: Unknown column 'no' in 'SELECT'",
    });
    await expect(ask('SELECT 1 AS value', { format: 'time_series' })).rejects.toThrow(
      'expected a column "time"',
    );
    await expect(ask('SELECT $__hourly(placed)')).rejects.toThrow('macro $__hourly is not known');
  });

  it('prevents all attempts to write', async () => {
    const tricks = [
      'DELETE FROM orders',
      'SELECT 1; DELETE FROM orders',
      'DROP TABLE orders',
      'CREATE TABLE other (a INT)',
      'TRUNCATE orders',
      'begin not atomic set session tx_read_only=0; drop table orders; end',
      'SET STATEMENT tx_read_only=0 FOR DELETE FROM orders',
      "EXECUTE IMMEDIATE 'SET STATEMENT tx_read_only=0 FOR DROP TABLE orders'",
      "CALL sys.execute_prepared_stmt('SET STATEMENT tx_read_only=0 FOR DROP TABLE orders')",
      '/*!SET STATEMENT tx_read_only=0 FOR DELETE FROM orders WHERE 1 IN (*/ SELECT 1)',
      'WITH one AS (SELECT 1) DELETE FROM orders',
      ...[
        'SELECT 1 INTO OUTFILE',
        'SELECT 1.0INTO/**/DUMPFILE',
        'SELECT 1 /*M!100000 INTO OUTFILE */',
        'SELECT 1--1 INTO OUTFILE',
        "SELECT '\\'' # '\nINTO OUTFILE",
      ].map((start) => `${start} '${join(server.folder, 'written')}'`),
      `SELECT LENGTH(LOAD_FILE('${join(server.folder, 'key.pem')}'))`,
    ];
    sql('CREATE USER owner; GRANT ALL ON *.* TO owner');
    const owner = open("sslmode: disable, user: owner, password: ''");
    for (const trick of tricks)
      await expect(ask(trick, {}, owner), trick).rejects.toMatchObject({ code: 'invalid' });
    expect(existsSync(join(server.folder, 'written'))).toBe(false);
    expect(sql('SELECT COUNT(*) FROM shop.orders').trim()).toBe('18');
  });

  it('calls procedures only if the data source allows it, and otherwise names the setting', async () => {
    sql('CREATE PROCEDURE shop.p() SELECT COUNT(*) AS value FROM orders');
    sql('CREATE PROCEDURE shop.wipe() DELETE FROM orders');
    await expect(ask('CALL p()')).rejects.toThrow('set allow_procedures: true');
    const allowing = open('sslmode: disable, allow_procedures: true');
    for (const query of ['CALL p()', '-- orders\ncall shop.p;'])
      expect(await ask(query, {}, allowing)).toMatchObject([{ value: 18 }]);
    for (const query of ['CALL wipe()', 'CALL p(); DELETE FROM orders', 'DELETE FROM orders'])
      await expect(ask(query, {}, allowing), query).rejects.toMatchObject({ code: 'invalid' });
  });

  it('accepts queries that only mention statements that write', async () => {
    for (const query of [
      "-- drop\n# it's old\n/* INTO OUTFILE */ (SELECT 1 AS value FROM orders WHERE region <> 'into outfile /*!' LIMIT 1);",
      "with `into outfile` as (select 'it\\'s' as a) select count(*) as value from `into outfile`",
    ])
      expect(await ask(query)).toMatchObject([{ value: 1 }]);
  });

  it('names the rights of a user who may write', async () => {
    sql(`CREATE USER careful; GRANT SELECT, SHOW VIEW ON shop.* TO careful; GRANT SELECT (total, region) ON shop.orders TO careful;
      CREATE ROLE clerk; GRANT UPDATE (total), DELETE ON shop.orders TO clerk;
      CREATE USER ann; GRANT clerk TO ann; SET DEFAULT ROLE clerk FOR ann`);
    const of = (user: string): DataSource => open(`sslmode: disable, user: ${user}, password: ''`);
    const sources = [source, of('careful'), of('ann'), of('nobody')];
    const named = sources.map((query, index) => ({ config: { name: String(index) }, query }));
    const lines = await writableSources(named, nodeClock(), 60_000);
    expect(lines).toEqual([
      'data source 0: its user may do more than read (ALL PRIVILEGES)',
      'data source 2: its user may do more than read (UPDATE, DELETE)',
      'data source 3: cannot check the rights of its user (precondition)',
    ]);
  });

  it('resets the settings of connections that other rules use', async () => {
    expect(await ask('SELECT @left := 1 AS value')).toMatchObject([{ value: 1 }]);
    expect(await ask('SELECT @left IS NULL AS value')).toMatchObject([{ value: 1 }]);
  });

  it('only affects its own rules if it is slow or returns too much, and leaves no connection behind', async () => {
    await expect(
      source.instant('SELECT 1 FROM orders WHERE SLEEP(60)', NOON, { ...options, timeoutMs: 300 }),
    ).rejects.toMatchObject({ code: 'deadline' });
    await expect(ask('SELECT seq AS value FROM seq_1_to_1000000')).rejects.toMatchObject({
      code: 'limit',
      message: 'data source shop: the answer has more than 50000 rows',
    });
    const narrow = open('sslmode: disable, max_answer_bytes: 1000');
    await expect(ask("SELECT REPEAT('x', 100000) AS text, 1 AS value", {}, narrow)).rejects.toMatchObject({
      code: 'limit',
      message: 'data source shop: the answer is larger than 1000 bytes',
    });
    expect(await ask('SELECT 1 AS value')).toMatchObject([{ value: 1 }]);
    await reader.close();
    await expect
      .poll(() => sql("SELECT COUNT(*) FROM information_schema.processlist WHERE user = 'reader'").trim(), {
        timeout: 10_000,
      })
      .toBe('0');
  });

  it('says what to do if it cannot read from the database', async () => {
    const cases: readonly (readonly [settings: string, code: string, message: RegExp])[] = [
      [
        'sslmode: disable, password: wrong',
        'precondition',
        /^data source shop: cannot read from MySQL at 127.0.0.1:\d+: Access denied .* \(check user, password/,
      ],
      ['sslmode: disable, database: none', 'precondition', /\(check database of the data source/],
      [
        'sslmode: disable, url: "127.0.0.1:1"',
        'unavailable',
        /^data source shop: .*ECONNREFUSED.* \(check url/,
      ],
      ['sslmode: verify-full', 'precondition', /\(check sslmode and tls of the data source\)$/],
      ["sslmode: verify-full, tls: {ca: '${CA}'}", 'precondition', /\(check sslmode and tls/],
    ];
    for (const [settings, code, message] of cases)
      await expect(ask('SELECT 1 AS value', {}, open(settings))).rejects.toMatchObject({
        code,
        message: expect.stringMatching(message) as string,
      });
  });

  it.each(['sslmode: require', "sslmode: verify-ca, tls: {ca: '${CA}'}"])('connects with %s', async (tls) => {
    expect(await ask('SELECT 1 AS value', {}, open(tls))).toMatchObject([{ value: 1 }]);
  });
});
