/** Queries PostgreSQL with Grafana's SQL queries. */
import { ofColumn, ofGroup, ofWindow, unixMacros } from './sql-macros.ts';
import type { SqlMacros } from './sql-macros.ts';
import { openSqlSource, sqlSettings } from './sql-source.ts';
import { sourceType } from './source-type.ts';
import type { SourceType } from './source-type.ts';

export const postgres: SourceType = sourceType({
  doc: 'PostgreSQL. Queries run in a read-only transaction. That is [no substitute for a user who may only read](../guides/tenants.md#queries-of-rules).',
  settings: sqlSettings,
  open: (values, limits, deps) =>
    openSqlSource(values, limits, deps, {
      product: 'PostgreSQL',
      port: 5432,
      macros,
      timeColumns: ['time'],
    }),
});

const stamp = (ms: number): string => `'${new Date(ms).toISOString()}'`;

const macros: SqlMacros = new Map([
  ['time', ofColumn((column) => `${column} AS "time"`)],
  ['timeEpoch', ofColumn((column) => `extract(epoch from ${column}) AS "time"`)],
  ['timeFilter', ofColumn((column, { from, to }) => `${column} BETWEEN ${stamp(from)} AND ${stamp(to)}`)],
  ['timeFrom', ofWindow(({ from }) => stamp(from))],
  ['timeTo', ofWindow(({ to }) => stamp(to))],
  ...ofGroup('timeGroup', (column, every) => `floor(extract(epoch from ${column})/${every})*${every}`),
  ...ofGroup('unixEpochGroup', (column, every) => `floor((${column})/${every})*${every}`),
  ...unixMacros,
]);
