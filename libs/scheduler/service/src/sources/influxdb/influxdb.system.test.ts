import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { nodeClock, nodeTimers, readYaml } from '@tocsin/runtime';
import type { QueryModel } from '@tocsin/scheduler-evaluation';
import { outboundHttp } from '@tocsin/transport';
import { freePort } from '../../../../../shared/runtime/src/testing/free-port.ts';
import { missingProgram, startProgram } from '../../../../../shared/runtime/src/testing/real-programs.ts';
import type { RunningProgram } from '../../../../../shared/runtime/src/testing/real-programs.ts';
import { grafanaQuery, openSource, shown } from '../../testing/open-source.ts';
import { NOON } from '../../testing/world.ts';

const fileOf = (settings: string) => readYaml(`datasources: [{name: main, ${settings}}]`);
const options = { timeoutMs: 5_000, traceparent: '' };

describe.skipIf(missingProgram('influxd', 'influxdb') !== undefined)('InfluxDB with InfluxQL', () => {
  const http = outboundHttp();
  let server: RunningProgram;
  let url: string;
  const post = async (path: string, text: string): Promise<void> => {
    const type = path.startsWith('/query') ? { 'content-type': 'application/x-www-form-urlencoded' } : {};
    const answer = await fetch(url + path, { method: 'POST', body: text, headers: type });
    if (!answer.ok) throw new Error(await answer.text());
  };

  beforeAll(async () => {
    url = `http://127.0.0.1:${await freePort()}`;
    const rpcPort = await freePort();
    server = await startProgram(
      'influxd',
      () => ['run', '-config', '/dev/null'],
      () => fetch(`${url}/ping`),
      {
        env: (folder) => ({
          INFLUXDB_META_DIR: `${folder}/meta`,
          INFLUXDB_DATA_DIR: `${folder}/data`,
          INFLUXDB_DATA_WAL_DIR: `${folder}/wal`,
          INFLUXDB_HTTP_BIND_ADDRESS: url.slice('http://'.length),
          INFLUXDB_BIND_ADDRESS: `127.0.0.1:${rpcPort}`,
          INFLUXDB_HTTP_AUTH_ENABLED: 'true',
          INFLUXDB_REPORTING_DISABLED: 'true',
        }),
      },
    );
    await post(
      '/query',
      `q=${encodeURIComponent("CREATE USER admin WITH PASSWORD 'p' WITH ALL PRIVILEGES")}`,
    );
    await post('/query?u=admin&p=p', 'q=CREATE DATABASE site');
    const lines = [0, 1, 2, 3].flatMap((minute) =>
      ['a', 'b'].map(
        (host) =>
          `load,host=${host} one=${minute},five=${minute * 5},up=true,note="x" ${NOON - minute * 60_000}`,
      ),
    );
    await post('/write?db=site&precision=ms&u=admin&p=p', lines.join('\n'));
  }, 60_000);
  afterAll(async () => {
    await http.close();
    await server.remove();
  });

  const ask = async (model: QueryModel, settings = ''): Promise<readonly unknown[]> => {
    const own = `type: influxdb, url: "${url}", database: site, basic_auth: {username: admin, password: p}`;
    const deps = { http, clock: nodeClock(), timers: nodeTimers() };
    return shown(await openSource(fileOf(settings || own), deps).query(grafanaQuery(model), NOON, options));
  };
  const raw = (query: string, model: QueryModel = {}): QueryModel => ({ rawQuery: true, query, ...model });

  it('returns a series for each group of tags of a query from the editor', async () => {
    const model = {
      measurement: 'load',
      policy: 'default',
      select: [
        [
          { type: 'field', params: ['five'] },
          { type: 'mean', params: [] },
          { type: 'math', params: [' / 5'] },
          { type: 'alias', params: ['load'] },
        ],
      ],
      tags: [
        { key: 'host', operator: '=~', value: '/^[ab]$/' },
        { key: 'host::tag', operator: '!=', value: 'b', condition: 'AND' },
      ],
      groupBy: [
        { type: 'time', params: ['$__interval'] },
        { type: 'tag', params: ['host'] },
        { type: 'fill', params: ['0'] },
      ],
      orderByTime: 'DESC',
      intervalMs: 60_000,
    };
    const points = [4, 3, 2, 1, 0].map((minute) => [minute, minute === 4 ? 0 : minute]);
    expect(await ask(model)).toEqual([['{"host":"a"}', points]]);
  });

  it('replaces the variables of a raw query, and ignores columns with text', async () => {
    const found = await ask(
      raw(`SELECT one, up, note FROM load WHERE $timeFilter AND host = 'a' GROUP BY host`),
    );
    expect(found).toEqual([
      ['{"__name__":"load.one","host":"a"}', [3, 2, 1, 0].map((minute) => [minute, minute])],
      ['{"__name__":"load.up","host":"a"}', [3, 2, 1, 0].map((minute) => [minute, 1])],
    ]);
    const grouped = raw('SELECT max(one) FROM load WHERE $timeFilter GROUP BY time($interval)', {
      interval: '4m',
    });
    expect(await ask(grouped)).toEqual([['{"__name__":"load.max"}', expect.any(Array)]]);
  });

  it('uses columns with text as labels of a table', async () => {
    expect(
      await ask(raw('SELECT host, one FROM load WHERE $timeFilter AND one = 2', { resultFormat: 'table' })),
    ).toEqual([
      ['{"host":"a"}', [[2, 2]]],
      ['{"host":"b"}', [[2, 2]]],
    ]);
  });

  it('reports missing data, invalid queries and wrong passwords', async () => {
    expect(await ask(raw('SELECT one FROM load WHERE one > 99'))).toEqual(['no-data']);
    await expect(ask(raw('SELECT FROM'))).rejects.toMatchObject({
      code: 'invalid',
      message: expect.stringMatching(
        /^data source main: InfluxDB refuses the query: error parsing query/,
      ) as string,
    });
    await expect(ask(raw('SELECT note FROM load'))).rejects.toThrow('expected numbers');
    await expect(ask({ select: [] })).rejects.toThrow('query A: select: expected the fields to select');
    const other = `type: influxdb, url: "${url}", basic_auth: {username: admin, password: p}`;
    await expect(ask(raw('SELECT one FROM load'), `${other}, database: none`)).rejects.toThrow(
      'database not found: none',
    );
    await expect(
      ask(raw('SELECT one FROM load'), other.replace('password: p', 'password: x')),
    ).rejects.toThrow(
      /^data source main: HTTP 401: .*authorization failed.* \(check its credentials and headers\)$/,
    );
    await expect(
      ask(raw('SELECT one FROM load'), 'type: influxdb, url: "http://127.0.0.1:1"'),
    ).rejects.toThrow(
      /^data source main: .*connection refused \(check its url, and whether the server is running\)$/,
    );
  });

  it('refuses statements that write, however they are hidden', async () => {
    for (const hidden of [
      'DROP DATABASE scratch',
      'SELECT one FROM load; drop database scratch',
      "SELECT one FROM /'/; DROP DATABASE scratch --'",
      "SELECT one / 2 FROM load WHERE host = '/'; DROP DATABASE scratch --'",
      "SELECT one FROM load WHERE host =~ /\\\\/'/; DROP DATABASE scratch --'",
      "SELECT one FROM load WHERE one = 1 /* ' */ -- '\r;DROP DATABASE scratch",
    ]) {
      await expect(ask(raw(hidden)), hidden).rejects.toThrow('expected a query that only reads, found DROP');
      // The server confirms that it would have dropped the database.
      await post('/query?u=admin&p=p', 'q=CREATE DATABASE scratch');
      await post('/query?u=admin&p=p&db=site', `q=${encodeURIComponent(hidden)}`);
      expect(await (await fetch(`${url}/query?u=admin&p=p&q=SHOW+DATABASES`)).text()).not.toContain(
        'scratch',
      );
    }
    await expect(ask(raw('SELECT one * 1.0INTO copy FROM load'))).rejects.toThrow('found INTO');
    const fromEditor = {
      measurement: 'load"; DROP DATABASE site --',
      select: [[{ type: 'field', params: ['one'] }]],
    };
    await expect(ask(fromEditor)).rejects.toThrow('found DROP');
    const mentioning = `SELECT one / 1 AS "drop" FROM /load|set/ WHERE host !~ /kill/ AND note != 'logged into' -- delete`;
    expect(await ask(raw(mentioning))).toHaveLength(1);
  });

  it('tells whether its user is an administrator', async () => {
    await post('/query?u=admin&p=p', "q=CREATE USER ann WITH PASSWORD 'p'");
    const rightsOf = (user: string): unknown =>
      openSource(fileOf(`type: influxdb, url: "${url}", basic_auth: {username: ${user}, password: p}`), {
        http,
        clock: nodeClock(),
        timers: nodeTimers(),
      }).writeRights?.(options);
    expect([await rightsOf('admin'), await rightsOf('ann')]).toEqual([[expect.any(String)], []]);
  });

  it('fails a query that returns too much', async () => {
    const narrow = `type: influxdb, url: "${url}", database: site, basic_auth: {username: admin, password: p}, max_samples: 3`;
    await expect(ask(raw('SELECT one FROM load'), narrow)).rejects.toMatchObject({
      code: 'limit',
      message: 'data source main: the answer has more than 3 rows',
    });
  });
});
