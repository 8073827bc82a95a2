/** Queries MySQL and MariaDB with Grafana's SQL queries. */
import { ofColumn, ofGroup, ofWindow, unixMacros, unixSeconds } from './sql-macros.ts';
import type { SqlMacros } from './sql-macros.ts';
import { openSqlSource, sqlSettings } from './sql-source.ts';
import { sourceType } from './source-type.ts';
import type { SourceType } from './source-type.ts';

export const mysql: SourceType = sourceType({
  doc: 'MySQL and MariaDB. Queries must begin with `SELECT`, `WITH` or `SHOW`, unless `allow_procedures` is set, and run in a read-only transaction. That is [no substitute for a user who may only read](../guides/tenants.md#queries-of-rules).',
  settings: {
    ...sqlSettings,
    database: {
      kind: 'string',
      name: 'database',
      default: '',
      doc: 'Name of the database. Without it, queries must name the database of each table.',
    },
    timeZone: {
      kind: 'string',
      name: 'timezone',
      default: '',
      doc: 'Time zone of the connection, for example `+00:00`. The server uses it to compare columns of type `datetime` with the time range. Default: the time zone of the server.',
    },
  },
  open: (values, limits, deps) =>
    openSqlSource(values, limits, deps, {
      product: 'MySQL',
      port: 3306,
      macros,
      timeColumns: ['time', 'time_sec'],
    }),
});

const stamp = (ms: number): string => `FROM_UNIXTIME(${unixSeconds(ms)})`;

const macros: SqlMacros = new Map([
  ['time', ofColumn((column) => `UNIX_TIMESTAMP(${column}) AS time_sec`)],
  ['timeEpoch', ofColumn((column) => `UNIX_TIMESTAMP(${column}) AS time_sec`)],
  ['timeFilter', ofColumn((column, { from, to }) => `${column} BETWEEN ${stamp(from)} AND ${stamp(to)}`)],
  ['timeFrom', ofWindow(({ from }) => stamp(from))],
  ['timeTo', ofWindow(({ to }) => stamp(to))],
  ...ofGroup('timeGroup', (column, every) => `UNIX_TIMESTAMP(${column}) DIV ${every} * ${every}`),
  ...ofGroup('unixEpochGroup', (column, every) => `${column} DIV ${every} * ${every}`),
  ...unixMacros,
]);
