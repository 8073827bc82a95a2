/** Queries InfluxDB with InfluxQL or Flux. */
import { formEscape } from '@tocsin/http-client';
import { AppError } from '@tocsin/kernel';
import type { GrafanaQuery, Value } from '@tocsin/scheduler-evaluation';
import { encodeUtf8 } from '@tocsin/wire';
import type { DataSource, QueryOptions } from '../data-source.ts';
import { grafanaRulesOnly } from '../grafana-only.ts';
import { queryWindow, textIn } from '../query-window.ts';
import { methodSetting, requestSettings, SourceHttp } from '../source-http.ts';
import { sourceType } from '../source-type.ts';
import type { SourceType } from '../source-type.ts';
import { fluxQuery, fluxValues } from './flux.ts';
import { influxQl, influxQlValues } from './influxql.ts';
import { requireReadingFlux, requireReadingInfluxQl } from './reading-queries.ts';

export const influxdb: SourceType = sourceType({
  doc: 'InfluxDB, with InfluxQL or Flux. Queries that write are refused. That is [no substitute for a user or token that may only read](../guides/tenants.md#queries-of-rules).',
  settings: {
    ...requestSettings,
    language: {
      kind: 'string',
      name: 'language',
      default: 'influxql',
      form: { pattern: '^(influxql|flux)$', expected: 'influxql or flux' },
      doc: 'Language of the queries: `influxql` or `flux`.',
    },
    method: { ...methodSetting, default: 'GET' },
    database: { kind: 'string', name: 'database', default: '', doc: 'Name of the database, for InfluxQL.' },
    organization: { kind: 'string', name: 'organization', default: '', doc: 'Organization, for Flux.' },
    bucket: {
      kind: 'string',
      name: 'bucket',
      default: '',
      doc: 'Bucket that `v.defaultBucket` stands for, for Flux.',
    },
    token: { kind: 'string', name: 'token', default: '', doc: 'Token of InfluxDB 2 and later.' },
  },
  open(values, { concurrentMax, name, samplesMax }, deps): DataSource {
    const headers =
      values.token === ''
        ? values.headers
        : [...values.headers, ['authorization', `Token ${values.token}`] as const];
    const http = new SourceHttp(name, concurrentMax, { ...values, headers }, deps);
    const influx = async (
      text: string,
      policy: string,
      query: GrafanaQuery,
      options: QueryOptions,
    ): Promise<readonly Value[]> => {
      requireReadingInfluxQl(text);
      const target = [
        ['db', values.database],
        ['epoch', 'ms'],
        ...(policy === '' || policy === 'default' ? [] : [['rp', policy] as const]),
      ] as const;
      const request =
        values.method.toUpperCase() === 'POST'
          ? ({ method: 'POST', query: target, fields: () => [['q', text]] as const } as const)
          : ({ method: 'GET', fields: () => [...target, ['q', text]] as const } as const);
      const answer = await http.send({ path: '/query', ...request }, options);
      return influxQlValues(answer.status, answer.text, http.what, samplesMax, query);
    };
    const flux = async (text: string, options: QueryOptions): Promise<readonly Value[]> => {
      requireReadingFlux(text);
      const dialect = { header: true, delimiter: ',', annotations: ['datatype', 'group', 'default'] };
      const answer = await http.send(
        {
          method: 'POST',
          path: `/api/v2/query?org=${formEscape(values.organization)}`,
          accept: 'application/csv',
          content: {
            bytes: encodeUtf8(JSON.stringify({ query: text, type: 'flux', dialect })),
            type: 'application/json',
          },
        },
        options,
      );
      return fluxValues(answer.status, answer.text, http.what, samplesMax);
    };
    // Only administrators may list users. InfluxDB tells nobody else which rights they have.
    const writeRights = async (options: QueryOptions): Promise<readonly string[]> => {
      const fields = () => [['q', 'SHOW USERS'] as const];
      try {
        const { text } = await http.send({ method: 'GET', path: '/query', fields }, options);
        return text.includes('"admin"') ? ['administrator, or authentication is off'] : [];
      } catch (error) {
        if (error instanceof AppError && error.facts['refusedWith'] === 403) return [];
        throw error;
      }
    };
    return {
      ...grafanaRulesOnly,
      size: (_at, options) => http.probe('/ping', options),
      ...(values.language === 'influxql' && { writeRights }),
      async query(query, at, options) {
        const window = queryWindow(query, at);
        return values.language === 'flux'
          ? flux(fluxQuery(query, window, values), options)
          : influx(influxQl(query, window), textIn(query, 'policy'), query, options);
      },
    };
  },
});
