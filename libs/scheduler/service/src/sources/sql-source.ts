/** What all SQL databases have in common: their settings, and Grafana's queries `rawSql` with `format`. */
import { AppError, withTimeout } from '@tocsin/kernel';
import type { SqlColumn, SqlServer, SqlTls, WallMs } from '@tocsin/kernel';
import type { GrafanaQuery, Point, Sample, Series, Value } from '@tocsin/scheduler-evaluation';
import type { DataSource, QueryOptions, Span } from './data-source.ts';
import { Semaphore } from './semaphore.ts';
import { queryWindow, requiredText, textIn, withVariables } from './query-window.ts';
import { requireReadingSql } from './reading-sql.ts';
import { expandSqlMacros } from './sql-macros.ts';
import type { GapFill, SqlMacros } from './sql-macros.ts';
import type { SettingValues } from './source-settings.ts';
import type { SourceDeps, SourceLimits } from './source-type.ts';
import { tableValues } from './table.ts';
import { sqlWriteRights } from './write-rights.ts';

export const sqlSettings = {
  url: {
    kind: 'string',
    name: 'url',
    default: '',
    isRequired: true,
    form: {
      pattern: '^(/\\S+|(\\[[^\\]\\s]+\\]|[^:/\\s]+)(:\\d+)?)$',
      expected: 'host:port, or the path of a Unix socket',
    },
    doc: 'Server, as host:port.',
  },
  database: { kind: 'string', name: 'database', default: '', isRequired: true, doc: 'Name of the database.' },
  user: {
    kind: 'string',
    name: 'user',
    default: '',
    isRequired: true,
    doc: 'User. Choose one who [may only read](../guides/tenants.md#queries-of-rules).',
  },
  password: { kind: 'string', name: 'password', default: '', doc: 'Password.' },
  sslmode: {
    kind: 'string',
    name: 'sslmode',
    default: 'require',
    form: {
      pattern: '^(disable|require|verify-ca|verify-full)$',
      expected: 'disable, require, verify-ca or verify-full',
    },
    doc: '`disable`: no TLS. `require`: TLS with any certificate. `verify-ca`: TLS with a valid certificate for any host. `verify-full`: TLS with a valid certificate for this host.',
  },
  tlsCa: {
    kind: 'string',
    name: 'tls.ca',
    default: '',
    doc: 'PEM of the certificate authority of the server. Default: the public authorities.',
  },
  tlsCertificate: {
    kind: 'string',
    name: 'tls.certificate',
    default: '',
    doc: 'PEM of the client certificate.',
  },
  tlsKey: { kind: 'string', name: 'tls.key', default: '', doc: 'PEM of the key of the client certificate.' },
  areProceduresAllowed: {
    kind: 'boolean',
    name: 'allow_procedures',
    default: false,
    doc: "Allow `CALL`, and PostgreSQL's functions that run SQL from a text, such as `dblink`. Editors of rules can then [do all that the user may do](../guides/tenants.md#queries-of-rules). In Grafana's files, this is `jsonData.allowProcedures`.",
  },
  answerBytesMax: {
    kind: 'count',
    name: 'max_answer_bytes',
    default: 16_777_216,
    doc: 'Maximum size of an answer. If it is larger, the query fails.',
  },
} as const;

type SqlValues = SettingValues<typeof sqlSettings>;

interface SqlDialect {
  readonly product: SqlServer['product'];
  readonly port: number;
  readonly macros: SqlMacros;
  /** Columns with these names contain times, even if they consist of numbers. */
  readonly timeColumns: readonly string[];
}

export function openSqlSource(
  values: SqlValues & { readonly timeZone?: string },
  { concurrentMax, isIsolated = false, name, samplesMax }: SourceLimits,
  { clock, sql, timers }: SourceDeps,
  dialect: SqlDialect,
): DataSource {
  const what = `data source ${name}`;
  const server = serverOf(values, dialect);
  const semaphore = new Semaphore(concurrentMax, { clock, timers });
  const read = async (statement: string, options: QueryOptions): Promise<readonly SqlColumn[]> => {
    const { timeoutMs } = options;
    const release = await semaphore.acquire(options, what);
    let isAnswered = true;
    try {
      const { isCall } = requireReadingSql(statement, dialect.product, values.areProceduresAllowed);
      const limits = { timeoutMs, rowsMax: samplesMax, bytesMax: values.answerBytesMax, isIsolated, isCall };
      return await withTimeout(timers, timeoutMs, what, sql.read(server, statement, limits));
    } catch (cause) {
      isAnswered = cause instanceof AppError && !cause.isRetryable;
      if (cause instanceof AppError && !cause.message.startsWith(what))
        throw new AppError(cause.code, `${what}: ${cause.message}`, { cause });
      throw cause;
    } finally {
      release(isAnswered);
    }
  };
  const query = async (
    text: string,
    window: Span,
    isSeries: boolean,
    options: QueryOptions,
  ): Promise<readonly Value[]> => {
    const { fill, statement } = expandSqlMacros(withVariables(text, window), window, dialect.macros);
    const columns = withTimes(await read(statement, options), dialect.timeColumns);
    if (isSeries && columns.length > 0 && !columns.some(({ kind }) => kind === 'time'))
      throw AppError.invalid(`${what}: expected a column "time" in a query with format time_series`);
    const found = tableValues(columns);
    return fill === undefined || !isSeries
      ? found
      : found.map((value) => (value.kind === 'series' ? withoutGaps(value, fill, window) : value));
  };
  return {
    expressionError: (expr) => (expr.trim() === '' ? 'expected an SQL query' : undefined),
    link: () => '',
    // The only thing we can check is whether the database answers.
    size: async (_at, options) => (await read('SELECT 1', options)).length,
    writeRights: (options) => sqlWriteRights(dialect.product, (statement) => read(statement, options)),
    async instant(expr, at, options) {
      const found = await query(expr, { from: at, to: at, stepMs: 1_000 }, false, options);
      return { samples: found.flatMap((value) => sampleOf(value, what)), warnings: [] };
    },
    async query(given, at, options) {
      const text = requiredText(given, 'rawSql', 'an SQL query');
      const found = await query(text, queryWindow(given, at), isTimeSeries(given), options);
      // Grafana reads NULL in a table as NaN, so the average of no rows does not count as NoData.
      return found.map((value) =>
        value.kind === 'number' ? { ...value, value: value.value ?? NaN } : value,
      );
    },
  };
}

const isTimeSeries = (query: GrafanaQuery): boolean => textIn(query, 'format') === 'time_series';

function serverOf(values: SqlValues & { readonly timeZone?: string }, dialect: SqlDialect): SqlServer {
  const { database, password, sslmode, timeZone = '', url, user } = values;
  const [, host = '', port = dialect.port] = /^\[?(.*?)\]?(?::(\d+))?$/.exec(url) ?? [];
  return {
    product: dialect.product,
    host,
    port: Number(port),
    user,
    password,
    database,
    ...(sslmode === 'disable' ? {} : { tls: tlsOf(values) }),
    ...(timeZone === '' ? {} : { timeZone }),
  };
}

const tlsOf = (values: SqlValues): SqlTls => ({
  ...(values.tlsCa === '' ? {} : { caPem: values.tlsCa }),
  ...(values.tlsCertificate === '' ? {} : { certificatePem: values.tlsCertificate }),
  ...(values.tlsKey === '' ? {} : { keyPem: values.tlsKey }),
  isUnverified: values.sslmode === 'require',
  isForAnyHost: values.sslmode === 'verify-ca',
});

/** Macros and functions for Unix times return numbers. */
const withTimes = (columns: readonly SqlColumn[], names: readonly string[]): readonly SqlColumn[] =>
  columns.map((column) =>
    column.kind === 'number' && names.includes(column.name.toLowerCase())
      ? {
          ...column,
          kind: 'time',
          values: column.values.map((value) => (value === null ? null : epochMs(value))),
        }
      : column,
  );

/** Recognises seconds, milliseconds and nanoseconds by their size. */
function epochMs(value: number): WallMs {
  if (value < 1e11) return value * 1000;
  return value < 1e15 ? value : Math.floor(value / 1e6);
}

function withoutGaps(series: Series, fill: GapFill, { from, to }: Span): Series {
  const known = new Map(series.points.map(({ at, value }) => [at, value]));
  const points: Point[] = [];
  let previous: number | null = null;
  for (let at = Math.floor(from / fill.everyMs) * fill.everyMs; at <= to; at += fill.everyMs) {
    const value = known.get(at);
    if (value !== undefined) previous = value;
    points.push({ at, value: value ?? (fill.with === 'previous' ? previous : fill.with) });
  }
  return { ...series, points };
}

function sampleOf(value: Value, what: string): readonly Sample[] {
  if (value.kind === 'no-data') return [];
  if (value.kind === 'number')
    return value.value === null ? [] : [{ labels: value.labels, value: value.value }];
  throw AppError.invalid(`${what}: expected rows without a time, because a rule evaluates a single moment`);
}
