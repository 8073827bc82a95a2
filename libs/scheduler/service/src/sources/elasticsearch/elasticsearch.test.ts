/**
 * `recorded-answers.json` contains the answers of OpenSearch 3.5 to the searches in this test. To compare them
 * with a running server, set OPENSEARCH_URL. To record them again, also delete the file.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { OutboundHttp } from '@tocsin/kernel';
import { nodeClock, nodeTimers, readYaml } from '@tocsin/runtime';
import type { QueryModel } from '@tocsin/scheduler-evaluation';
import { outboundHttp } from '@tocsin/transport';
import { decodeUtf8, encodeUtf8 } from '@tocsin/wire';
import { grafanaQuery, openSource, shown } from '../../testing/open-source.ts';
import { NOON } from '../../testing/world.ts';
import { indexNames } from './index-names.ts';

type Sent = Parameters<OutboundHttp['send']>[0];
type Recorded = Record<string, { readonly status: number; readonly body: string }>;

const options = { timeoutMs: 10_000, traceparent: '' };
const file = new URL('recorded-answers.json', import.meta.url);
const serverUrl = process.env['OPENSEARCH_URL'] ?? 'http://opensearch:9200';
const isLive = process.env['OPENSEARCH_URL'] !== undefined;
const isRecording = isLive && !existsSync(file);
const recorded = (isRecording ? {} : JSON.parse(readFileSync(file, 'utf8'))) as Recorded;

/** The values that differ in each answer. */
const stable = (text: string): string => text.replace(/"took":\d+/, '"took":1');

const live = outboundHttp();
const http: OutboundHttp = {
  async send(request: Sent) {
    const key = `${request.url.slice(serverUrl.length)} ${decodeUtf8(request.body as Uint8Array)}`;
    if (isLive) {
      const { body, status } = await live.send(request);
      const answer = { status, body: stable(decodeUtf8(body)) };
      if (isRecording) recorded[key] = answer;
      expect(recorded[key]).toEqual(answer);
    }
    const answer = recorded[key];
    if (answer === undefined) throw new Error(`not recorded: ${key}`);
    return { status: answer.status, headers: {}, body: encodeUtf8(answer.body) };
  },
};

describe('Elasticsearch and OpenSearch', () => {
  beforeAll(async () => {
    if (!isLive) return;
    const put = async (method: string, path: string, body: string): Promise<unknown> =>
      fetch(serverUrl + path, { method, body, headers: { 'content-type': 'application/json' } });
    await put('DELETE', '/logs-2026.11.22', '');
    const types = { '@timestamp': 'date', host: 'keyword', status: 'integer', took: 'double' };
    const properties = Object.fromEntries(Object.entries(types).map(([name, type]) => [name, { type }]));
    await put('PUT', '/logs-2026.11.22', JSON.stringify({ mappings: { properties } }));
    // Each minute, host a logs one error, and host b two successes.
    const documents = [0, 1, 2, 3].flatMap((minute) =>
      ['a', 'b', 'b'].map((host, index) => ({
        '@timestamp': NOON - minute * 60_000,
        host,
        status: host === 'a' ? 500 : 200,
        took: minute + index,
      })),
    );
    const lines = documents.flatMap((each) => ['{"index":{}}', JSON.stringify(each)]);
    await put('POST', '/logs-2026.11.22/_bulk?refresh=true', `${lines.join('\n')}\n`);
  });
  afterAll(async () => {
    await live.close();
    if (isRecording) writeFileSync(file, `${JSON.stringify(recorded, undefined, 2)}\n`);
  });

  const ask = async (model: QueryModel, settings = 'index: logs-2026.11.22'): Promise<readonly unknown[]> => {
    const text = `datasources: [{name: main, type: elasticsearch, url: "${serverUrl}", ${settings}}]`;
    const source = openSource(readYaml(text), { http, clock: nodeClock(), timers: nodeTimers() });
    return shown(await source.query(grafanaQuery({ intervalMs: 60_000, ...model }), NOON, options));
  };
  const count = { id: '1', type: 'count' };
  const byTime = { id: '2', type: 'date_histogram', field: '@timestamp', settings: { interval: 'auto' } };
  const byHost = {
    id: '3',
    type: 'terms',
    field: 'host',
    settings: { size: '10', order: 'desc', orderBy: '_term', min_doc_count: '1' },
  };
  const minutes = (...values: readonly (number | null)[]): readonly unknown[] =>
    values.map((value, index) => [values.length - 1 - index, value]);

  it('counts matching documents for each interval', async () => {
    expect(await ask({ query: 'status:500', metrics: [count], bucketAggs: [byTime] })).toEqual([
      ['{}', minutes(0, 1, 1, 1, 1)],
    ]);
    const trimmed = { ...byTime, settings: { interval: '1m', trimEdges: '1' } };
    expect(await ask({ query: '', metrics: [count], bucketAggs: [trimmed] })).toEqual([
      ['{}', [3, 2, 1].map((minute) => [minute, 3])],
    ]);
  });

  it('returns a series for each group and metric', async () => {
    const metrics = [
      count,
      { id: '4', type: 'avg', field: 'took' },
      { id: '5', type: 'derivative', field: '4', settings: {} },
      { id: '6', type: 'max', field: 'took', hide: true },
    ];
    expect(await ask({ metrics, bucketAggs: [byHost, byTime] })).toEqual([
      ['{"host":"b","metric":"count"}', minutes(0, 2, 2, 2, 2)],
      ['{"field":"took","host":"b","metric":"avg","metricId":"4"}', minutes(null, 4.5, 3.5, 2.5, 1.5)],
      ['{"field":"4","host":"b","metric":"derivative","metricId":"5"}', minutes(null, -1, -1, -1)],
      ['{"host":"a","metric":"count"}', minutes(0, 1, 1, 1, 1)],
      ['{"field":"took","host":"a","metric":"avg","metricId":"4"}', minutes(null, 3, 2, 1, 0)],
      ['{"field":"4","host":"a","metric":"derivative","metricId":"5"}', minutes(null, -1, -1, -1)],
    ]);
  });

  it('returns metrics with several values', async () => {
    const metrics = [
      { id: '1', type: 'percentiles', field: 'took', settings: { percents: ['50'] } },
      {
        id: '4',
        type: 'extended_stats',
        field: 'took',
        meta: { max: true, min: false, std_deviation_bounds_upper: true },
      },
    ];
    const filters = { filters: [{ query: 'host:a', label: 'first' }, { query: 'host:b' }] };
    const found = await ask({
      metrics,
      bucketAggs: [{ id: '7', type: 'filters', settings: filters }, byTime],
    });
    expect(found.map((each) => (each as readonly unknown[])[0])).toEqual(
      ['first', 'host:b'].flatMap((filter) =>
        ['p50.0', 'max', 'std_deviation_bounds_upper'].map((metric) =>
          JSON.stringify({ field: 'took', filter, metric }),
        ),
      ),
    );
    expect(found[1]).toEqual([expect.any(String), minutes(null, 3, 2, 1, 0)]);
  });

  it('returns a number for each group if there are no intervals', async () => {
    const byStatus = {
      id: '8',
      type: 'terms',
      field: 'status',
      settings: { orderBy: '1', order: 'desc', size: '0' },
    };
    expect(await ask({ metrics: [count], bucketAggs: [byStatus] })).toEqual([
      ['{"status":"200"}', 8],
      ['{"status":"500"}', 4],
    ]);
    const sum = { id: '1', type: 'sum', field: 'took' };
    expect(await ask({ metrics: [sum], bucketAggs: [byHost, byStatus] })).toEqual([
      ['{"host":"b","status":"200"}', 24],
      ['{"host":"a","status":"500"}', 6],
    ]);
  });

  it('reports missing data and invalid queries', async () => {
    const metric = { metrics: [count], bucketAggs: [byHost, byTime] };
    expect(await ask({ ...metric, query: 'status:404' })).toEqual(['no-data']);
    expect(await ask(metric, 'index: none')).toEqual(['no-data']);
    await expect(ask({ ...metric, query: 'status:(' })).rejects.toMatchObject({
      code: 'invalid',
      message: expect.stringMatching(
        /^data source main: the server refuses the search: Failed to parse query/,
      ) as string,
    });
    await expect(ask({ ...metric, metrics: [{ id: '1', type: 'logs' }] })).rejects.toThrow(
      'query A: metrics: expected a metric',
    );
    await expect(ask({ metrics: [count] })).rejects.toThrow('query A: bucketAggs: expected a group');
    await expect(ask({ ...metric, queryType: 'PPL' })).rejects.toThrow('PPL is not supported; use Lucene');
    await expect(
      ask(metric, 'index: "[logs-]YYYY.MM.DD", index_interval: Daily, max_samples: 1'),
    ).rejects.toMatchObject({ code: 'limit' });
  });
});

it.each(['{"timed_out":true}', '{"_shards":{"total":2,"failed":1}}'])(
  'rejects an answer without the documents of all shards: %s',
  async (body) => {
    const source = openSource(
      readYaml('datasources: [{name: main, type: elasticsearch, url: "http://elasticsearch"}]'),
      { http: { send: () => Promise.resolve({ status: 200, headers: {}, body: encodeUtf8(body) }) } },
    );
    const byTime = { id: '2', type: 'date_histogram', field: '@timestamp' };
    const model = { metrics: [{ id: '1', type: 'count' }], bucketAggs: [byTime] };
    await expect(source.query(grafanaQuery(model), NOON, options)).rejects.toMatchObject({
      code: 'unavailable',
      message: expect.stringContaining('the answer is incomplete') as string,
    });
  },
);

it.each([
  ['', 'logs-*', 'logs-*'],
  ['', '', '*'],
  ['Hourly', '[logs-]YYYY.MM.DD.HH', 'logs-2026.12.31.23,logs-2027.01.01.00'],
  ['daily', '[logs-]YYYY.MM.DD', 'logs-2026.12.31,logs-2027.01.01'],
  ['weekly', '[logs-]GGGG.WW', 'logs-2026.53'],
  ['monthly', 'YYYY-M[-logs]', '2026-12-logs,2027-1-logs'],
  ['yearly', '[logs-]YY', 'logs-26,logs-27'],
])('with the interval "%s", the pattern %s stands for %s', (interval, pattern, names) => {
  const midnight = Date.UTC(2027, 0, 1);
  expect(indexNames(pattern, interval, { from: midnight - 60_000, to: midnight + 60_000, stepMs: 1 })).toBe(
    names,
  );
});
