import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { nodeClock, nodeTimers, readYaml } from '@tocsin/runtime';
import type { QueryModel, Value } from '@tocsin/scheduler-evaluation';
import { sqlReader } from '@tocsin/storage';
import {
  noDebianPostgres,
  startDebianPostgres,
  type DebianPostgres,
} from '../../../../shared/storage/src/testing/debian-postgres.ts';
import { sql } from '../../../../shared/storage/src/testing/test-database.ts';
import type { LoadedSource } from '../rules/rule-set.ts';
import { labelsOf, World } from '../testing/world.ts';
import type { DataSource } from './data-source.ts';
import { decodeDataSources, openDataSource } from './source-file.ts';
import type { SourceDeps } from './source-type.ts';
import { trialSourceOf } from './trial-source.ts';

const NOON = Date.UTC(2026, 10, 22, 12);
const options = { timeoutMs: 5_000, traceparent: '' };

describe.skipIf(noDebianPostgres() !== undefined)('PostgreSQL', () => {
  let server: DebianPostgres;
  let source: DataSource;
  const reader = sqlReader();

  beforeAll(async () => {
    server = await startDebianPostgres();
    await sql(server.url, 'CREATE TABLE orders (placed timestamptz, region text, total int)');
    await sql(
      server.url,
      `INSERT INTO orders SELECT to_timestamp(${NOON / 1000} - 60 * minute), region, minute + 1
       FROM generate_series(0, 9) minute, (VALUES ('eu'), ('us')) as regions(region) WHERE minute <> 1`,
    );
    source = open(server.url, '');
  }, 60_000);
  afterAll(async () => {
    await reader.close();
    await server.remove();
  });

  const deps: SourceDeps = {
    clock: nodeClock(),
    timers: nodeTimers(),
    variables: { env: () => undefined, file: () => '' },
    sql: reader,
    http: { send: () => Promise.reject(new Error('no HTTP')) },
  };
  const open = (url: string, settings: string): DataSource => opened(url, settings).query;

  function opened(url: string, settings: string): LoadedSource {
    const { hostname, password, pathname, port, username } = new URL(url);
    const text = `datasources: [{name: shop, type: postgres, url: "${hostname}:${port}", sslmode: disable,
      user: "${username}", password: "${password}", database: "${pathname.slice(1)}" ${settings}}]`;
    const { dataSources, errors } = decodeDataSources(readYaml(text), {
      env: () => undefined,
      file: () => '',
    });
    expect(errors).toEqual([]);
    const [config] = dataSources;
    if (config === undefined) throw new Error('no source');
    return { config, query: openDataSource(config, deps) };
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
      'SELECT region, sum(total) AS total FROM orders WHERE $__timeFilter(placed) GROUP BY 1 ORDER BY 1;',
    );
    expect(found.map((value) => value.kind === 'number' && [value.labels.toJsonText(), value.value])).toEqual(
      [
        ['{"region":"eu"}', 13],
        ['{"region":"us"}', 13],
      ],
    );
    const { samples } = await source.instant(
      "SELECT count(*) FROM orders WHERE region = 'eu'",
      NOON,
      options,
    );
    expect(samples.map(({ value }) => value)).toEqual([9]);
  });

  it('returns series with filled gaps for time groups', async () => {
    const [series] = await ask(
      `SELECT $__timeGroupAlias(placed, '1m', 0), region, max(total) AS value FROM orders
       WHERE placed >= $__timeFrom() AND placed <= $__timeTo() AND region = 'eu' GROUP BY 1, 2`,
      { format: 'time_series' },
    );
    expect(series).toMatchObject({
      kind: 'series',
      points: [5, 4, 3, 0, 1].map((value, index) => ({ at: NOON - (4 - index) * 60_000, value })),
    });
  });

  it('evaluates whole rules, from their queries to their alerts', async () => {
    const { host, password, pathname, username: user } = new URL(server.url);
    const settings = { url: host, sslmode: 'disable', user, password, database: pathname.slice(1) };
    const world = new World([], [{ name: 'shop', type: 'postgres', ...settings }]);
    const ruleOf = (title: string, format: string, rawSql: string): object => ({
      uid: title,
      title,
      condition: 'C',
      execErrState: 'Error',
      labels: { summary: '{{ $$labels.region }} has {{ $$values.B }}' },
      data: [
        { refId: 'A', datasourceUid: 'shop', relativeTimeRange: { from: 600 }, model: { format, rawSql } },
        ...Object.entries({
          B: { type: 'reduce', expression: 'A', reducer: 'max' },
          C: { type: 'threshold', expression: 'B', conditions: [{ evaluator: { type: 'gt', params: [9] } }] },
        }).map(([refId, model]) => ({ refId, datasourceUid: '__expr__', model })),
      ],
    });
    const rules = [
      ruleOf('table', 'table', "SELECT region, sum(total) FROM orders WHERE region = 'us' GROUP BY 1"),
      ruleOf(
        'series',
        'time_series',
        "SELECT $__timeGroup(placed, '1m'), region, max(total) FROM orders WHERE region = 'eu' GROUP BY 1, 2",
      ),
      // The average of no rows is NULL, which is not NoData in Grafana.
      ruleOf('null', 'table', 'SELECT avg(total) FROM orders WHERE false'),
    ];
    const groups = [{ name: 'shop', folder: 'Shop', interval: '1m', rules }];
    world.files = { ...world.files, provisioning: [{ file: 'shop.yml', text: JSON.stringify({ groups }) }] };
    const alertmanager = world.alertmanager('am');
    // Virtual time must not pass while the real database is working.
    const running: Promise<unknown>[] = [];
    const read: SourceDeps['sql']['read'] = (...given) => {
      const answer = reader.read(...given);
      running.push(answer);
      return answer;
    };
    const scheduler = await world.start({}, { sql: { read } });
    for (let second = 0; second < 120; second++) {
      await Promise.allSettled(running);
      await world.time.pass(1_000);
    }
    await scheduler.stop();
    await Promise.allSettled(running);
    const alerts = alertmanager.alerts
      .map(labelsOf)
      .map(({ alertname, summary }) => `${alertname}: ${summary}`);
    expect(new Set(alerts)).toEqual(new Set(['table: us has 53', 'series: eu has 10']));
  });

  it('reports missing data and invalid queries', async () => {
    expect(await ask('SELECT region, total FROM orders WHERE false')).toEqual([{ kind: 'no-data' }]);
    await expect(ask('SELECT no FROM orders')).rejects.toMatchObject({
      code: 'invalid',
      message: 'data source shop: the database refuses the query: column "no" does not exist',
    });
    await expect(ask('SELECT 1 AS value', { format: 'time_series' })).rejects.toThrow(
      'expected a column "time"',
    );
    await expect(ask('SELECT $__hourly(placed)')).rejects.toThrow('macro $__hourly is not known');
    await expect(ask('SELECT region FROM orders')).rejects.toThrow('expected a column of numbers');
  });

  it('says what to do if it cannot read from the database', async () => {
    const wrong = open(server.url.replace(/:[^:@]*@/, ':wrong@'), '');
    await expect(ask('SELECT 1 AS value', {}, wrong)).rejects.toMatchObject({
      code: 'precondition',
      message: expect.stringMatching(
        /^data source shop: cannot read from PostgreSQL at 127.0.0.1:\d+: password authentication failed .* \(check user, password/,
      ) as string,
    });
    const unreachable = open(server.url.replace(/:\d+\//, ':1/'), '');
    await expect(ask('SELECT 1 AS value', {}, unreachable)).rejects.toMatchObject({
      code: 'unavailable',
      message: expect.stringMatching(/ECONNREFUSED.* \(check url of the data source/) as string,
    });
  });

  it('prevents all attempts to write', async () => {
    const tricks = [
      'DELETE FROM orders',
      'SELECT 1; COMMIT; DELETE FROM orders',
      'WITH gone AS (DELETE FROM orders RETURNING total) SELECT total FROM gone',
      "SELECT 1 FROM set_config('transaction_read_only', 'off', false), nextval('none')",
    ];
    for (const trick of tricks) await expect(ask(trick)).rejects.toMatchObject({ code: 'invalid' });
    expect(await sql(server.url, 'SELECT count(*)::int AS count FROM orders')).toEqual([{ count: 18 }]);
  });

  it('refuses functions whose effects no rollback undoes, however they are hidden', async () => {
    const call = 'pg_cancel_backend(0)::int';
    for (const hidden of [
      call.toUpperCase(),
      'pg_catalog."pg_cancel_backend"(0)::int',
      '(0).pg_cancel_backend::int',
      "length(pg_read_file_old('PG_VERSION', 0, 1))",
      'U&"pg_cancel_backen\\0064"(0)::int',
      "length(query_to_xml('SELECT pg_cancel' || '_backend(0)', true, true, '')::text)",
      `length('\\') + ${call} --'`,
      `length(E'\\'') + ${call} --'`,
      `length(E'a''\\'' || '\\') + ${call} --'`,
      `length(E'a' -- b\n'\\'' || '\\') + ${call} --'`,
      `length($a$ $A$ '$a$) + ${call} --'`,
      `/* /* */ ' */ ${call} --'`,
      `1 AS a$$, ${call} --$$`,
      `-- '\r${call} --'`,
    ]) {
      // The server confirms that each of them is valid.
      await sql(server.url, `SELECT ${hidden}`);
      await expect(ask(`SELECT ${hidden}`), hidden).rejects.toThrow('expected a query that only reads');
    }
    const mentioning = `SELECT 1 AS value /* ${call} */ WHERE '${call}' <> $$ ${call}$$ -- ${call}`;
    expect(await ask(mentioning)).toMatchObject([{ value: 1 }]);
  });

  it('calls procedures only if the data source allows it, and otherwise names the setting', async () => {
    const create = (head: string, body: string): Promise<unknown> =>
      sql(server.url, `CREATE PROCEDURE ${head} LANGUAGE plpgsql AS 'BEGIN ${body}; END'`);
    await create('p(INOUT value int = 0)', 'SELECT count(*) INTO value FROM orders');
    await create('wipe()', 'DELETE FROM orders');
    await create('escape()', 'COMMIT; DELETE FROM orders');
    const allowing = open(server.url, ', allow_procedures: true');
    const fromText = "SELECT 18 AS value FROM query_to_xml('SELECT 1', true, true, '')";
    for (const query of ['CALL p()', '/* orders */ call p();', fromText]) {
      await expect(ask(query)).rejects.toThrow('set allow_procedures: true');
      expect(await ask(query, {}, allowing)).toMatchObject([{ value: 18 }]);
    }
    for (const query of [
      'CALL wipe()',
      'CALL escape()',
      'CALL p(); COMMIT',
      'CALL p(pg_cancel_backend(0)::int)',
    ])
      await expect(ask(query, {}, allowing), query).rejects.toMatchObject({ code: 'invalid' });
  });

  it('names the rights of a user who may write', async () => {
    const url = Object.assign(new URL(server.url), { username: 'ann', password: 'p' }).href;
    await sql(server.url, "CREATE USER ann PASSWORD 'p'; GRANT SELECT ON orders TO ann");
    expect(await open(url, '').writeRights?.(options)).toEqual([]);
    await sql(server.url, 'GRANT DELETE ON orders TO ann');
    expect(await open(url, '').writeRights?.(options)).toEqual(['DELETE']);
    expect(await source.writeRights?.(options)).toEqual(['superuser']);
  });

  it('resets the settings of connections that other rules use', async () => {
    expect(await ask("SELECT 1 AS value FROM set_config('search_path', 'nowhere', false)")).toHaveLength(1);
    expect(await ask('SELECT count(*) FROM orders')).toMatchObject([{ value: 18 }]);
  });

  it('uses a separate connection for each query of a rule test', async () => {
    const backendOf = async (of: DataSource): Promise<unknown> => {
      const [found] = await ask('SELECT pg_backend_pid() AS pid, pg_advisory_lock(1)::text', {}, of);
      return found?.kind === 'number' ? found.value : undefined;
    };
    const trial = trialSourceOf(opened(server.url, ''), deps).query;
    const backends = [await backendOf(trial), await backendOf(trial), await backendOf(source)];
    expect(new Set(backends).size).toBe(3);
  });

  it('only affects its own rules if it is slow or returns too much', async () => {
    await expect(
      source.instant('SELECT 1 FROM pg_sleep(60)', NOON, { ...options, timeoutMs: 100 }),
    ).rejects.toMatchObject({
      code: 'deadline',
    });
    await expect(ask('SELECT generate_series(1, 1000000) AS value')).rejects.toMatchObject({
      code: 'limit',
      message: 'data source shop: the answer has more than 50000 rows',
    });
    const narrow = open(server.url, ', max_answer_bytes: 1000');
    await expect(ask("SELECT repeat('x', 100000) AS text, 1 AS value", {}, narrow)).rejects.toMatchObject({
      code: 'limit',
      message: 'data source shop: the answer is larger than 1000 bytes',
    });
    expect(await ask('SELECT 1 AS value')).toMatchObject([{ kind: 'number', value: 1 }]);
  });
});
