/** Expands the macros in Grafana's SQL queries. */
import { AppError } from '@tocsin/kernel';
import { parseDuration } from '@tocsin/settings';
import type { Span } from './data-source.ts';

/** How to fill gaps in a series. */
export interface GapFill {
  readonly everyMs: number;
  readonly with: 'previous' | number | null;
}

interface ExpandedSql {
  readonly statement: string;
  /** Set if a `$__timeGroup` requests it. */
  readonly fill: GapFill | undefined;
}

/** `$__interval` must already be replaced in `sql`. Throws AppError `invalid`, which names the macro. */
export function expandSqlMacros(sql: string, window: Span, macros: SqlMacros): ExpandedSql {
  let fill: GapFill | undefined;
  // In queries from before Grafana 5.3, `$__timeGroup` also names its column.
  const current = sql.replace(/(\bselect\s+\$__timeGroup)(?=\([^)]*\),)/gi, '$1Alias');
  const statement = current.replace(/\$__([a-zA-Z]+)\(([^)]*)\)/g, (_all, name: string, list: string) => {
    const [column = '', ...rest] = list.split(',').map((argument) => argument.trim());
    const macro = macros.get(name);
    if (macro === undefined) {
      throw AppError.invalid(
        `macro $__${name} is not known; expected one of ${[...macros.keys()].join(', ')}`,
      );
    }
    if (macro.needsColumn && column === '')
      throw AppError.invalid(`$__${name}: expected the name of a column`);
    if (macro.isGroup) fill = gapFillOf(name, rest) ?? fill;
    return macro.sql(column, window, macro.isGroup ? intervalOf(name, rest[0]) : 0);
  });
  return { statement, fill };
}

interface Macro {
  readonly needsColumn: boolean;
  readonly isGroup: boolean;
  readonly sql: (column: string, window: Span, intervalMs: number) => string;
}

/** The macros of a database, by their names without `$__`. */
export type SqlMacros = ReadonlyMap<string, Macro>;

export const ofWindow = (sql: (window: Span) => string): Macro => ({
  needsColumn: false,
  isGroup: false,
  sql: (_column, window) => sql(window),
});
export const ofColumn = (sql: (column: string, window: Span) => string): Macro => ({
  needsColumn: true,
  isGroup: false,
  sql,
});
/** Returns two macros. The one with `Alias` in its name also names the column. */
export const ofGroup = (
  name: string,
  sql: (column: string, seconds: number) => string,
): readonly (readonly [string, Macro])[] =>
  ['', ' AS "time"'].map((alias) => [
    alias === '' ? name : `${name}Alias`,
    {
      needsColumn: true,
      isGroup: true,
      sql: (column, _window, intervalMs) => sql(column, intervalMs / 1000) + alias,
    },
  ]);

export const unixSeconds = (ms: number): number => Math.floor(ms / 1000);
const unixNanos = (ms: number): string => `${Math.floor(ms)}000000`;

/** Macros for columns that contain Unix times. */
export const unixMacros: readonly (readonly [string, Macro])[] = [
  [
    'unixEpochFilter',
    ofColumn(
      (column, { from, to }) => `${column} >= ${unixSeconds(from)} AND ${column} <= ${unixSeconds(to)}`,
    ),
  ],
  ['unixEpochFrom', ofWindow(({ from }) => String(unixSeconds(from)))],
  ['unixEpochTo', ofWindow(({ to }) => String(unixSeconds(to)))],
  [
    'unixEpochNanoFilter',
    ofColumn((column, { from, to }) => `${column} >= ${unixNanos(from)} AND ${column} <= ${unixNanos(to)}`),
  ],
  ['unixEpochNanoFrom', ofWindow(({ from }) => unixNanos(from))],
  ['unixEpochNanoTo', ofWindow(({ to }) => unixNanos(to))],
];

function intervalOf(name: string, text: string | undefined): number {
  const bare = (text ?? '').replace(/^['"]|['"]$/g, '');
  const parsed = /^\d/.test(bare) ? parseDuration(bare) : 0;
  if (parsed > 0) return parsed;
  throw AppError.invalid(
    `$__${name}: expected an interval such as '5m' as second argument, found ${JSON.stringify(bare)}`,
  );
}

function gapFillOf(name: string, [interval, fill]: readonly string[]): GapFill | undefined {
  if (fill === undefined) return undefined;
  const everyMs = intervalOf(name, interval);
  if (fill.toUpperCase() === 'NULL') return { everyMs, with: null };
  if (fill === 'previous') return { everyMs, with: 'previous' };
  const value = Number(fill);
  if (fill !== '' && Number.isFinite(value)) return { everyMs, with: value };
  throw AppError.invalid(
    `$__${name}: expected NULL, previous or a number to fill gaps with, found ${JSON.stringify(fill)}`,
  );
}
