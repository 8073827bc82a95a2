import { describe, expect, it } from 'vitest';
import type { OutboundHttp } from '@tocsin/kernel';
import { readYaml } from '@tocsin/runtime';
import type { QueryModel } from '@tocsin/scheduler-evaluation';
import { encodeUtf8 } from '@tocsin/wire';
import { grafanaQuery, openSource, shown } from '../../testing/open-source.ts';
import { NOON } from '../../testing/world.ts';

const fileOf = (settings: string) => readYaml(`datasources: [{name: main, ${settings}}]`);
const options = { timeoutMs: 5_000, traceparent: '' };

/** These answers follow the documentation of annotated CSV. They were not recorded from a running InfluxDB 2. */
describe('InfluxDB with Flux, by documented answers', () => {
  const series = `#datatype,string,long,dateTime:RFC3339,dateTime:RFC3339,string,string,string,double,dateTime:RFC3339
#group,false,false,true,true,true,true,true,false,false
#default,_result,,,,,,,,
,result,table,_start,_stop,_field,_measurement,host,_value,_time
,,0,2026-11-22T09:56:00Z,2026-11-22T10:00:00Z,load1,system,"a, ""b""",3.56,2026-11-22T09:59:00Z
,,0,2026-11-22T09:56:00Z,2026-11-22T10:00:00Z,load1,system,"a, ""b""",,2026-11-22T10:00:00Z
,,1,2026-11-22T09:56:00Z,2026-11-22T10:00:00Z,load1,system,c,2.51,2026-11-22T09:59:00Z

#datatype,string,long,string,long
#group,false,false,true,false
#default,_result,,,
,result,table,host,_value
,,0,d,7

`;
  const ask = async (
    model: QueryModel,
    answer: readonly [status: number, text: string],
  ): Promise<{ readonly found: readonly unknown[]; readonly sent: Parameters<OutboundHttp['send']>[0] }> => {
    const sent: Parameters<OutboundHttp['send']>[0][] = [];
    const source = openSource(
      fileOf(
        'type: influxdb, url: "http://influx:8086", language: flux, organization: my org, bucket: site, token: t',
      ),
      {
        http: {
          send: (request) => {
            sent.push(request);
            return Promise.resolve({ status: answer[0], headers: {}, body: encodeUtf8(answer[1]) });
          },
        },
      },
    );
    const found = shown(await source.query(grafanaQuery(model), NOON, options));
    const [request] = sent;
    if (request === undefined) throw new Error('nothing was sent');
    return { found, sent: request };
  };

  it('returns series, and numbers for tables without a time', async () => {
    const query = `from(bucket: v.defaultBucket) |> range(start: v.timeRangeStart, stop: v.timeRangeStop)
      |> filter(fn: (r) => r.host == "a") |> aggregateWindow(every: v.windowPeriod, fn: mean)`;
    const { found, sent } = await ask({ query, intervalMs: 60_000 }, [200, series.replaceAll('\n', '\r\n')]);
    expect(found).toEqual([
      [
        String.raw`{"host":"a, \"b\""}`,
        [
          [1, 3.56],
          [0, null],
        ],
      ],
      ['{"host":"c"}', [[1, 2.51]]],
      ['{"host":"d"}', 7],
    ]);
    expect(sent).toMatchObject({
      url: 'http://influx:8086/api/v2/query?org=my+org',
      headers: { Authorization: 'Token t' },
    });
    const { query: text } = JSON.parse(new TextDecoder().decode(sent.body as Uint8Array)) as {
      query: string;
    };
    expect(text.replaceAll(/\s+/g, ' ')).toBe(
      'from(bucket: "site") |> range(start: 2026-11-22T09:56:00.000Z, stop: 2026-11-22T10:00:00.000Z) ' +
        '|> filter(fn: (r) => r.host == "a") |> aggregateWindow(every: 60000ms, fn: mean)',
    );
  });

  it('reports missing data and invalid queries', async () => {
    expect((await ask({ query: 'x' }, [200, '\r\n'])).found).toEqual(['no-data']);
    await expect(
      ask({ query: 'x' }, [400, '{"code":"invalid","message":"undefined identifier x"}']),
    ).rejects.toThrow('data source main: InfluxDB refuses the query: undefined identifier x');
    const late =
      '#datatype,string,string\n#group,true,true\n#default,,\n,error,reference\n,out of memory,897\n';
    await expect(ask({ query: 'x' }, [200, late])).rejects.toThrow('refuses the query: out of memory');
  });
});
