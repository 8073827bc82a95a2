import { describe, expect, it } from 'vitest';
import { AppError } from '@tocsin/kernel';
import type { OutboundHttp } from '@tocsin/kernel';
import { readYaml } from '@tocsin/runtime';
import { MODEL_FIELDS, Pipeline } from '@tocsin/scheduler-evaluation';
import type { GrafanaQuery, QueryModel, Value } from '@tocsin/scheduler-evaluation';
import { documentOf } from '@tocsin/settings';
import { encodeUtf8 } from '@tocsin/wire';
import { openSource } from '../testing/open-source.ts';
import { NOON, settled, VirtualTime } from '../testing/world.ts';
import type { DataSource } from './data-source.ts';
import { decodeDataSources, openDataSource } from './source-file.ts';

type Sent = Parameters<OutboundHttp['send']>[0];

const options = { timeoutMs: 10_000, traceparent: '' };
const time = new VirtualTime();

/** Opens a data source from its description in the file. `answer` plays the HTTP server. */
function open(settings: string, answer: (sent: Sent) => readonly [status: number, body: string]) {
  const sent: Sent[] = [];
  const { dataSources, errors } = decodeDataSources(readYaml(`datasources: [{name: main, ${settings}}]`), {
    env: () => undefined,
    file: () => '',
  });
  expect(errors).toEqual([]);
  const [config] = dataSources;
  if (config === undefined) throw new Error('no source');
  const source: DataSource = openDataSource(config, {
    clock: time,
    timers: time,
    variables: { env: () => undefined, file: () => '' },
    sql: { read: () => Promise.reject(new AppError('unavailable', 'no database')) },
    http: {
      send: (request) => {
        sent.push(request);
        const [status, body] = answer(request);
        return Promise.resolve({ status, headers: {}, body: encodeUtf8(body) });
      },
    },
  });
  return { source, sent };
}

const grafanaQuery = (model: QueryModel): GrafanaQuery => ({
  refId: 'A',
  queryType: '',
  range: { fromMs: 60_000, toMs: 0 },
  dataSourceUid: 'main',
  model,
});

/** Formats kind, labels, and values in order. */
const shown = (values: readonly Value[]): readonly unknown[] =>
  values.map((value) =>
    value.kind === 'series'
      ? [value.kind, value.labels.toJsonText(), value.points.map((point) => [point.at - NOON, point.value])]
      : value.kind === 'number'
        ? [value.kind, value.labels.toJsonText(), value.value]
        : [value.kind],
  );

describe('a data source from a file of Grafana', () => {
  const requestsOf = async (
    source: object,
    ask: (opened: DataSource) => unknown,
  ): Promise<readonly string[]> => {
    const sent: string[] = [];
    const send = ({ body, method, url }: Sent): Promise<never> => {
      sent.push(`${method} ${url} ${typeof body === 'string' ? body : ''}`.trim());
      return Promise.reject(new AppError('unavailable', 'no answer'));
    };
    const file = documentOf({ apiVersion: 1, datasources: [{ name: 'a', url: 'http://a', ...source }] });
    await Promise.allSettled([ask(openSource(file, { http: { send } }))].flat());
    return sent;
  };

  it('sends customQueryParameters in the URL of every query to Prometheus', async () => {
    const jsonData = { customQueryParameters: 'dedup=true&extra_label=env=a b' };
    const sent = await requestsOf({ type: 'prometheus', jsonData }, (source) => [
      source.instant('up', 0, options),
      source.metricNames?.(options),
      source.passOn?.({ path: '/api/v1/labels', fields: [['limit', '1']], form: '' }, options),
    ]);
    const parameters = 'dedup=true&extra_label=env%3Da%20b';
    expect(sent).toEqual([
      `POST http://a/api/v1/query?${parameters} query=up&time=0.000&timeout=10000ms`,
      `GET http://a/api/v1/label/__name__/values?${parameters}`,
      `GET http://a/api/v1/labels?limit=1&${parameters}`,
    ]);
  });

  it.each([
    ['prometheus', { httpMethod: 'GET' }, /^GET http:\/\/a\/api\/v1\/query\?query=up&\S+$/],
    ['influxdb', { httpMode: 'POST', dbName: 'b' }, /^POST http:\/\/a\/query\?db=b&epoch=ms q=SELECT\+1$/],
  ])('asks %s with the method in %j', async (type, jsonData, expected) => {
    const query = grafanaQuery({ expr: 'up', instant: true, rawQuery: true, query: 'SELECT 1' });
    const sent = await requestsOf({ type, jsonData }, (source) => source.query(query, NOON, options));
    expect(sent).toEqual([expect.stringMatching(expected)]);
  });
});

it('data sources and expressions read the fields of a model that are not reported, and no others', async () => {
  const read = new Set<string | symbol>();
  const watched = (model: QueryModel): GrafanaQuery =>
    grafanaQuery(
      new Proxy(model, {
        get: (target, name) => {
          read.add(name);
          return Reflect.get(target, name) as unknown;
        },
      }),
    );
  const samples: readonly (readonly [settings: string, model: QueryModel])[] = [
    ['type: prometheus, url: "http://a"', { expr: 'up' }],
    ['type: loki, url: "http://a"', { expr: 'up' }],
    ['type: postgres, url: a, user: a, database: a', { rawSql: 'SELECT 1' }],
    ['type: influxdb, url: "http://a"', { measurement: 'a', select: [[]] }],
    ['type: influxdb, url: "http://a", language: flux', { query: 'a' }],
    ['type: elasticsearch, url: "http://a"', {}],
    ...['random_walk', 'predictable_pulse', 'csv_content', 'csv_metric_values'].map(
      (scenarioId) => ['type: testdata', { scenarioId }] as const,
    ),
  ];
  // InfluxQL reads some fields only when there is a series. The other sources refuse this answer.
  const answer = '{"results":[{"series":[{"name":"a","columns":["time","b"],"values":[[1,1]]}]}]}';
  for (const [settings, model] of samples)
    await Promise.allSettled([
      open(settings, () => [200, answer]).source.query(watched(model), NOON, options),
    ]);
  const all = { expression: 'A', reducer: 'last', window: '1m', downsampler: 'last', upsampler: 'pad' };
  const conditions = [{ evaluator: { type: 'gt', params: [0] } }];
  for (const type of ['reduce', 'resample', 'threshold']) {
    const expression = { ...watched({ ...all, conditions, type }), refId: 'B', dataSourceUid: '__expr__' };
    expect(new Pipeline([grafanaQuery({}), expression], 'B').condition).toBe('B');
  }
  expect(read).toEqual(new Set(MODEL_FIELDS));
});

it.each(['elasticsearch', 'influxdb'])('%s is unreachable if its proxy answers 502', async (type) => {
  let status = 200;
  const { source } = open(`type: ${type}, url: "http://server"`, () => [status, '']);
  await expect(source.size(NOON, options)).resolves.toBe(1);
  status = 502;
  await expect(source.size(NOON, options)).rejects.toMatchObject({
    code: 'unavailable',
    message: 'data source main: HTTP 502',
  });
});

describe('Prometheus', () => {
  const answer = (resultType: string, result: unknown) => (): readonly [number, string] => [
    200,
    JSON.stringify({ status: 'success', data: { resultType, result } }),
  ];

  it('answers an instant Grafana query with numbers, or with no data', async () => {
    const full = open(
      'type: prometheus, url: "http://me:pa%20ss@p:9090/"',
      answer('vector', [{ metric: { job: 'a' }, value: [0, 'NaN'] }]),
    );
    const query = grafanaQuery({ expr: 'up[$__range]', instant: true });
    expect(shown(await full.source.query(query, NOON, options))).toEqual([['number', '{"job":"a"}', NaN]]);
    expect(full.sent[0]).toMatchObject({
      url: 'http://p:9090/api/v1/query',
      headers: { Authorization: `Basic ${btoa('me:pa ss')}` },
      body: `query=up%5B60s%5D&time=${NOON / 1000}.000&timeout=10000ms`,
    });
    const empty = open('type: prometheus, url: "http://p"', answer('vector', []));
    expect(shown(await empty.source.query(query, NOON, options))).toEqual([['no-data']]);
  });

  it('answers a range query with series, at multiples of the step', async () => {
    const { sent, source } = open(
      'type: prometheus, url: "http://p", bearer_token: t, tls: {ca: PEM}',
      answer('matrix', [{ metric: {}, values: [[NOON / 1000, '1']] }]),
    );
    const query = grafanaQuery({ expr: 'up', intervalMs: 7_000 });
    expect(shown(await source.query(query, NOON, options))).toEqual([['series', '{}', [[0, 1]]]]);
    const fields = new URLSearchParams(String(sent[0]?.body));
    expect(Number(fields.get('start')) % 7).toBe(0);
    expect(fields.get('step')).toBe('7.000');
    expect(sent[0]).toMatchObject({
      headers: { Authorization: 'Bearer t' },
      connection: { tls: { caPem: 'PEM' } },
    });
  });

  it('gets a query only once if several rules run it at the same time', async () => {
    const { sent, source } = open('type: prometheus, url: "http://prom:9090"', answer('vector', []));
    await Promise.all([
      ...Array.from({ length: 10 }, () => source.instant('up', NOON, options)),
      source.instant('up', NOON + 1, options),
      source.instant('down', NOON, options),
    ]);
    expect(sent).toHaveLength(3);
    await source.instant('up', NOON, options);
    expect(sent).toHaveLength(4);
  });

  it('sends the parameters and headers of the rule group', async () => {
    const { sent, source } = open(
      'type: prometheus, url: "http://prom", headers: {X-Scope-OrgID: own}',
      answer('vector', []),
    );
    const request = { params: [['nocache', '1']] as const, headers: { 'x-scope-orgid': 'a|b' } };
    await Promise.all([
      source.instant('up', NOON, options),
      source.instant('up', NOON, { ...options, request }),
    ]);
    expect(sent.map(({ headers }) => headers['x-scope-orgid'])).toEqual(['own', 'a|b']);
    expect(sent[1]?.body).toContain('&nocache=1');
  });

  it('fails a query with too many results', async () => {
    const { source } = open('type: prometheus, url: "http://p", max_samples: 1', answer('vector', [1, 2]));
    await expect(source.instant('up', NOON, options)).rejects.toThrow(
      'data source main: the query gave 2 samples, expected at most 1',
    );
  });
});

/** These answers follow the documentation of Loki's HTTP API. They were not recorded from a running Loki. */
describe('Loki, by documented answers', () => {
  const vector =
    '{"status":"success","data":{"resultType":"vector","result":[{"metric":{"level":"error"},"value":[1588889221,"1267"]}],"stats":{"summary":{"bytesProcessedPerSecond":0}}}}';
  const matrix =
    '{"status":"success","data":{"resultType":"matrix","result":[{"metric":{"level":"info"},"values":[[1795341600,"137.95"],[1795341660,"467.115"]]}],"stats":{}}}';
  const streams =
    '{"status":"success","data":{"resultType":"streams","result":[{"stream":{"filename":"/var/log/a"},"values":[["1569266497240578000","foo"]]}]}}';

  it('answers instant and range queries for metrics', async () => {
    const { sent, source } = open('type: loki, url: "http://loki:3100"', ({ url }) => [
      200,
      url.includes('query_range') ? matrix : vector,
    ]);
    const instant = grafanaQuery({ expr: 'sum by (level) (rate({a="b"}[1m]))', queryType: 'instant' });
    expect(shown(await source.query(instant, NOON, options))).toEqual([
      ['number', '{"level":"error"}', 1267],
    ]);
    const range = grafanaQuery({ expr: 'x', queryType: 'range' });
    expect(shown(await source.query(range, NOON, options))).toEqual([
      [
        'series',
        '{"level":"info"}',
        [
          [0, 137.95],
          [60_000, 467.115],
        ],
      ],
    ]);
    expect(sent[1]?.url).toBe(
      `http://loki:3100/loki/api/v1/query_range?query=x&start=${NOON - 60_000}000000&end=${NOON}000000&step=1s`,
    );
  });

  it('reports invalid queries, and rejects log queries', async () => {
    const broken = open('type: loki, url: "http://loki"', () => [
      400,
      'parse error at line 1, col 1: syntax error: unexpected IDENTIFIER\n',
    ]);
    await expect(broken.source.instant('x', NOON, options)).rejects.toMatchObject({
      code: 'invalid',
      message: 'data source main: parse error at line 1, col 1: syntax error: unexpected IDENTIFIER',
    });
    const lines = open('type: loki, url: "http://loki"', () => [200, streams]);
    await expect(lines.source.instant('{a="b"}', NOON, options)).rejects.toThrow(
      'rule result is not a vector or scalar, but a streams',
    );
  });
});

describe('the testdata source', () => {
  const { source } = open('type: testdata', () => [500, '']);
  const ask = async (model: QueryModel): Promise<readonly unknown[]> =>
    shown(await source.query(grafanaQuery(model), NOON, options));

  it('returns the same random walk on all replicas, and another one for each seed', async () => {
    const walk = { scenarioId: 'random_walk', seriesCount: 2, min: 0, max: 3, startValue: 1 };
    const first = await ask(walk);
    expect(first).toHaveLength(2);
    expect(await ask(walk)).toEqual(first);
    expect(await ask({ ...walk, seed: 7 })).not.toEqual(first);
  });

  it('returns a pulse that depends on the time', async () => {
    const pulseWave = { timeStep: 20, onCount: 1, offCount: 2, onValue: 5, offValue: 0 };
    const [series] = await ask({ scenarioId: 'predictable_pulse', pulseWave });
    const values = (series as readonly [string, string, readonly (readonly number[])[]])[2].map(([, v]) => v);
    expect(values.toSorted()).toEqual([0, 0, 5, 5]);
    expect(values[0]).toBe(values[3]);
  });

  it('reads CSV tables with or without time', async () => {
    expect(await ask({ scenarioId: 'csv_content', csvContent: 'host,value\na,1\nb,\n' })).toEqual([
      ['number', '{"host":"a"}', 1],
      ['number', '{"host":"b"}', null],
    ]);
    const csvContent = `time,host,value\n${NOON + 5},a,2\n${NOON},a,1\n${NOON},b,3`;
    expect(await ask({ scenarioId: 'csv_content', csvContent })).toEqual([
      [
        'series',
        '{"host":"a"}',
        [
          [0, 1],
          [5, 2],
        ],
      ],
      ['series', '{"host":"b"}', [[0, 3]]],
    ]);
    expect(await ask({ scenarioId: 'csv_content', csvContent: 'a,b\n' })).toEqual([['no-data']]);
  });

  it('can return no data, an error or a late answer', async () => {
    expect(await ask({ scenarioId: 'no_data_points' })).toEqual([['no-data']]);
    await expect(ask({ scenarioId: 'server_error' })).rejects.toThrow('always fails');
    await expect(ask({ scenarioId: 'chaos' })).rejects.toThrow('query A: scenarioId: chaos is not known');
    let isThere = false;
    void ask({ scenarioId: 'slow_query', stringInput: '3s' }).then(() => (isThere = true));
    await time.pass(2_900);
    expect(isThere).toBe(false);
    await time.pass(200);
    await settled();
    expect(isThere).toBe(true);
  });
});
