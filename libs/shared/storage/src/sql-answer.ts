/** What the readers of all databases have in common: limits, dates, TLS and errors. */
import { AppError, messageOf } from '@tocsin/kernel';
import type { ErrorCode, OutboundSql, SqlColumn, SqlServer, SqlTls } from '@tocsin/kernel';
import { failureCode } from './postgres-errors.ts';

export interface OutboundSqlClient extends OutboundSql {
  /** Waits for running statements. */
  close(): Promise<void>;
}

export type ReadLimits = Parameters<OutboundSql['read']>[2];
export type Row = readonly (string | null)[];

/** Counts the text and the rows of an answer. Throws AppError `limit` when there is too much. */
export class AnswerMeter {
  readonly #limits: ReadLimits;
  #bytes = 0;

  constructor(limits: ReadLimits) {
    this.#limits = limits;
  }

  readonly text = (text: string): string => {
    this.#bytes += text.length;
    const { bytesMax } = this.#limits;
    if (this.#bytes > bytesMax) throw new AppError('limit', `the answer is larger than ${bytesMax} bytes`);
    return text;
  };

  rows(count: number): void {
    const { rowsMax } = this.#limits;
    if (count > rowsMax) throw new AppError('limit', `the answer has more than ${rowsMax} rows`);
  }
}

export function columnOf(
  name: string,
  kind: SqlColumn['kind'],
  index: number,
  rows: readonly Row[],
): SqlColumn {
  const texts = rows.map((row) => row[index] ?? null);
  if (kind === 'text') return { name, kind, values: texts };
  const read = kind === 'time' ? timeOf : Number;
  return { name, kind, values: texts.map((text) => (text === null ? null : read(text))) };
}

/** Parses `2026-11-22 10:00:00.123456+00`. The time is in UTC, even if the zone is missing. */
function timeOf(text: string): number | null {
  const [, day, time = '00:00:00', fraction = ''] =
    /^(\d{4}-\d\d-\d\d)(?: (\d\d:\d\d:\d\d)(\.\d{1,3})?)?/.exec(text) ?? [];
  // MySQL also returns days that do not exist, such as 0000-00-00.
  const at = day === undefined ? NaN : Date.parse(`${day}T${time}${fraction}Z`);
  return Number.isNaN(at) ? null : at;
}

interface TlsOptions {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly rejectUnauthorized: boolean;
}

/** Options for the TLS functions of Node.js. */
export const tlsOptionsOf = (tls: SqlTls): TlsOptions => ({
  ...(tls.caPem === undefined ? {} : { ca: tls.caPem }),
  ...(tls.certificatePem === undefined ? {} : { cert: tls.certificatePem }),
  ...(tls.keyPem === undefined ? {} : { key: tls.keyPem }),
  rejectUnauthorized: tls.isUnverified !== true,
});

/** Explains to the author of a rule why the database refuses the query. */
export const refusedQuery = (cause: unknown): AppError =>
  new AppError('invalid', `the database refuses the query: ${messageOf(cause)}`, { cause });

export const overdueQuery = (timeoutMs: number, cause?: unknown): AppError =>
  new AppError('deadline', `no answer within ${timeoutMs} ms`, { cause });

/** By SQLSTATE, or by the error code of Node.js or the MySQL client. */
const ERRORS: readonly (readonly [pattern: RegExp, code: ErrorCode, advice: string])[] = [
  [
    /^(28...|ER_ACCESS_DENIED_.*|ER_HOST_NOT_PRIVILEGED)$/,
    'precondition',
    'check user, password and sslmode of the data source',
  ],
  [
    /^(3D...|ER_BAD_DB_ERROR|ER_DBACCESS_DENIED_ERROR)$/,
    'precondition',
    'check database of the data source, and the permissions of its user',
  ],
  [/SSL|TLS|CERT|VERIFY/, 'precondition', 'check sslmode and tls of the data source'],
  [/^(53300|ER_CON_COUNT_ERROR|ER_TOO_MANY_USER_CONNECTIONS)$/, 'unavailable', 'allow more connections'],
  [/./, 'unavailable', 'check url of the data source, and whether the server is running'],
];

/** Explains to the operator why the database did not answer. */
export function unreadable({ host, port, product }: SqlServer, thrown: unknown): AppError {
  const cause: unknown = thrown instanceof AggregateError ? thrown.errors[0] : thrown;
  const message = messageOf(cause);
  const [, code, advice] = ERRORS.find(([pattern]) => pattern.test(failureCode(cause) ?? message)) ?? [
    '',
    'unavailable' as const,
    'check url of the data source',
  ];
  const where = host.startsWith('/') ? host : `${host}:${port}`;
  return new AppError(code, `cannot read from ${product} at ${where}: ${message} (${advice})`, { cause });
}
