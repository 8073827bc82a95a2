/**
 * Translates errors of PostgreSQL into the error codes of Tocsin. The classes of SQLSTATE are listed at
 * https://www.postgresql.org/docs/current/errcodes-appendix.html
 */
import { AppError, messageOf } from '@tocsin/kernel';
import type { ErrorCode } from '@tocsin/kernel';

/** Returns the SQLSTATE or the error code of Node.js, if there is one. */
export function failureCode(thrown: unknown): string | undefined {
  // When a host name has several addresses, there is one error for each of them.
  if (thrown instanceof AggregateError) return failureCode(thrown.errors[0]);
  if (!(thrown instanceof Error) || !('code' in thrown)) return undefined;
  return typeof thrown.code === 'string' ? thrown.code : undefined;
}

const isSqlState = (code: string): boolean => /^[0-9A-Z]{5}$/.test(code) && /^[0-9]|^[HPX]/.test(code);

/** The error came from the server, so the connection still works. */
export function isServerResponse(thrown: unknown): boolean {
  const code = failureCode(thrown);
  return code !== undefined && isSqlState(code) && !isConnectionLoss(code);
}

/** Serialization failure or deadlock. The same statements can succeed when they are repeated. */
export function isTransactionConflict(thrown: unknown): boolean {
  const code = failureCode(thrown);
  return code === '40001' || code === '40P01';
}

/** The table or its schema does not exist. */
export const isMissingTable = (thrown: unknown): boolean =>
  ['42P01', '3F000'].includes(failureCode(thrown) ?? '');

/**
 * The server is shutting down, restarting after a crash or still starting, or the connection failed (class
 * 08).
 */
const isConnectionLoss = (code: string): boolean => /^(57P0[1235]|08...)$/.test(code);

const meanings: readonly (readonly [pattern: RegExp, code: ErrorCode])[] = [
  // The schema cannot store this data, for example because a value exceeds a limit of PostgreSQL.
  [/^(22|23|54)...$/, 'invalid'],
  // The user, the database, a table or a permission is missing, so the operator has to act.
  [/^(28|3D|3F|42)...$/, 'precondition'],
];

/**
 * Everything that may resolve itself is `unavailable`: an unreachable or overloaded server, a full disk, a
 * read-only standby.
 */
export function asAppError(thrown: unknown, doing: string, where: string): AppError {
  if (thrown instanceof AppError) return thrown;
  const sqlState = failureCode(thrown) ?? '';
  const code = meanings.find(([pattern]) => pattern.test(sqlState))?.[1] ?? 'unavailable';
  const cause = thrown instanceof AggregateError ? (thrown.errors[0] as unknown) : thrown;
  return new AppError(code, `PostgreSQL at ${where}, ${doing}: ${messageOf(cause)}${hint(sqlState)}`, {
    facts: sqlState === '' ? {} : { code: sqlState },
    cause: thrown,
  });
}

function hint(code: string): string {
  if (code === '28P01') return ' (correct the password in --database.url)';
  if (code === '42501')
    return ' (grant the user of --database.url all rights on the tables, or make it their owner)';
  if (code === '25006') return ' (this is a read-only standby: point --database.url at the primary)';
  if (code === '53100') return ' (its disk is full)';
  if (code === '53300') return ' (raise its max_connections, or use a connection pooler)';
  if (code === '57014') return ' (statement timeout: the server is overloaded, or a lock is taken)';
  return '';
}
