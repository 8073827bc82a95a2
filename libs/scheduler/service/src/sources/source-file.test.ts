import { describe, expect, it } from 'vitest';
import { readYaml } from '@tocsin/runtime';
import { decodeDataSources } from './source-file.ts';

const variables = {
  env: (name: string) => (name === 'PASSWORD' ? 'p#: "1' : undefined),
  file: (path: string) => {
    if (path === '/token') return 'secret\n';
    throw new Error('no such file');
  },
};
const decode = (text: string): ReturnType<typeof decodeDataSources> =>
  decodeDataSources(readYaml(text), variables);
const errorsOf = (text: string): readonly string[] =>
  decode(text).errors.map(({ line, message, path }) => `${line} ${path}: ${message}`);

describe('the file of data sources', () => {
  it('uses a single data source as the default and its name as UID, and reads secrets from files and the environment', () => {
    const { dataSources, errors } = decode(`
datasources:
  - name: main
    type: prometheus
    url: https://prom/x/
    timeout: 5s
    headers: {X-Scope: a}
    basic_auth: {username: me, password: '\${PASSWORD}'}
    bearer_token: $__file{/token}
`);
    expect(errors).toEqual([]);
    expect(dataSources).toMatchObject([
      {
        name: 'main',
        uid: 'main',
        type: 'prometheus',
        isDefault: true,
        timeoutMs: 5_000,
        own: {
          url: 'https://prom/x',
          headers: [['x-scope', 'a']],
          username: 'me',
          password: 'p#: "1',
          bearerToken: 'secret',
        },
      },
    ]);
  });

  it('names every error with its line', () => {
    expect(
      errorsOf(`datasources:
  - {name: a=b, type: prometheus, url: 'ftp://x', timeout: '5', is_default: maybe}
  - {name: c, type: prometheus, url: 'http://c', is_default: true, headers: {bad header: x}, user: u}
  - {name: c, type: exposition, url: 'http://c', is_default: true}
  - {name: d, type: influx}
  - {name: e, type: postgres, url: 'db:5432', user: u, sslmode: prefer, max_samples: 0}
  - {name: f, type: prometheus, url: 'http://f', bearer_token: '$__file{/none}', tls: {cert: x}}
`),
    ).toEqual([
      '2 datasources[0].name: expected a name without = and /',
      '2 datasources[0].is_default: expected true or false, found "maybe"',
      '2 datasources[0].timeout: not a valid duration string: "5"',
      '2 datasources[0].url: expected an http or https URL',
      expect.stringMatching(/^3 datasources\[1\]: unknown field "user"; expected one of name, uid, /),
      '3 datasources[1].headers.bad header: "bad header" is not a valid HTTP header',
      '4 datasources[2]: data source name "c" is repeated',
      '4 datasources[2]: data source uid "c" is repeated',
      '4 datasources[2]: only one data source can be the default',
      '5 datasources[3].type: expected type prometheus, loki, postgres, mysql, influxdb, elasticsearch, exposition, testdata',
      '6 datasources[4].max_samples: expected a whole number from 1, found "0"',
      '6 datasources[4]: database is missing: Name of the database.',
      '6 datasources[4].sslmode: expected disable, require, verify-ca or verify-full',
      '7 datasources[5].tls: unknown field "cert"; expected one of ca, certificate, key, server_name, insecure_skip_verify',
      '7 datasources[5].bearer_token: $__file{/none}: no such file',
    ]);
  });

  it('has no default if it lists several data sources and marks none', () => {
    const { dataSources } = decode(`datasources:
  - {name: a, type: prometheus, url: 'http://a'}
  - {name: b, type: prometheus, url: 'http://b'}
`);
    expect(dataSources.map(({ isDefault }) => isDefault)).toEqual([false, false]);
  });

  it('can be a Grafana provisioning file, whose unsupported types are ignored', () => {
    const { dataSources, errors } = decode(`
apiVersion: 1
prune: true
datasources:
  - name: My Prometheus
    type: prometheus
    uid: prom1
    access: proxy
    url: http://prom:9090
    basicAuth: true
    basicAuthUser: me
    isDefault: true
    jsonData:
      httpMethod: POST
      timeInterval: 30s
      timeout: 20
      tlsSkipVerify: true
      httpHeaderName1: X-Scope-OrgID
    secureJsonData:
      basicAuthPassword: $PASSWORD
      httpHeaderValue1: a$$b
  - {name: Traces, type: tempo, url: 'http://tempo'}
  - name: Orders
    type: grafana-postgresql-datasource
    url: db:5433
    user: reader
    jsonData: {database: orders, sslmode: disable, postgresVersion: 1500}
    secureJsonData: {password: x}
  - name: Events
    type: postgres
    url: db
    user: reader
    database: events
    jsonData: {sslmode: verify-ca, sslRootCertFile: /token}
  - {name: Shop, type: mysql, url: 'db:3306', user: reader, jsonData: {timezone: '+00:00', maxOpenConns: 9, allowProcedures: true}}
  - name: Sensors
    type: influxdb
    url: http://influx:8086
    user: reader
    jsonData: {dbName: site, httpMode: GET}
    secureJsonData: {password: x}
  - name: Flux
    type: influxdb
    url: http://influx:8086
    jsonData: {version: Flux, organization: o, defaultBucket: b}
    secureJsonData: {token: t}
  - name: Logs
    type: grafana-opensearch-datasource
    url: https://search:9200
    jsonData: {database: '[logs-]YYYY', interval: Yearly, timeField: at, flavor: opensearch, version: 2.1.0}
  - {name: Old, type: elasticsearch, url: 'http://es:9200', database: old, jsonData: {esVersion: 70, timeField: at}}
  - {name: Arrow, type: influxdb, url: 'http://influx:8086', jsonData: {version: SQL}}
  - {name: Safe, type: mysql, url: db, user: u, database: a, jsonData: {tlsAuthWithCACert: true}, secureJsonData: {tlsCACert: PEM}}
`);
    expect(errors).toEqual([]);
    expect(dataSources).toMatchObject([
      {
        name: 'My Prometheus',
        uid: 'prom1',
        timeoutMs: 20_000,
        isDefault: true,
        own: {
          username: 'me',
          password: 'p#: "1',
          timeInterval: 30_000,
          isUnverified: true,
          headers: [['x-scope-orgid', 'a$b']],
        },
      },
      {
        name: 'Orders',
        type: 'postgres',
        own: { url: 'db:5433', database: 'orders', user: 'reader', password: 'x', sslmode: 'disable' },
      },
      { name: 'Events', own: { sslmode: 'verify-ca', tlsCa: 'secret' } },
      {
        name: 'Shop',
        type: 'mysql',
        own: { database: '', sslmode: 'disable', timeZone: '+00:00', areProceduresAllowed: true },
      },
      { name: 'Sensors', own: { language: 'influxql', database: 'site', username: 'reader', password: 'x' } },
      { name: 'Flux', own: { language: 'flux', organization: 'o', bucket: 'b', token: 't' } },
      { name: 'Logs', own: { index: '[logs-]YYYY', indexInterval: 'Yearly', timeField: 'at' } },
      { name: 'Old', own: { index: 'old', indexInterval: '' } },
      { name: 'Safe', own: { sslmode: 'verify-full', tlsCa: 'PEM' } },
    ]);
  });
});
