import type { HttpTls } from './http.ts';

/** A column of a query result, with its values in the order of the rows. */
export type SqlColumn =
  | {
      readonly name: string;
      /** Values of kind `time` are in milliseconds since the Unix epoch. */
      readonly kind: 'time' | 'number';
      readonly values: readonly (number | null)[];
    }
  | { readonly name: string; readonly kind: 'text'; readonly values: readonly (string | null)[] };

export interface SqlServer {
  readonly product: 'PostgreSQL' | 'MySQL';
  /** A host, or the absolute path of a Unix socket (PostgreSQL: of its folder). */
  readonly host: string;
  readonly port: number;
  readonly user: string;
  readonly password: string;
  readonly database: string;
  /** If missing, the connection is unencrypted. */
  readonly tls?: SqlTls;
  /** Time zone of the connection, for MySQL only. Default: that of the server. */
  readonly timeZone?: string;
}

export interface SqlTls extends HttpTls {
  /** Accepts a valid certificate that was issued for another host. */
  readonly isForAnyHost?: boolean;
}

/** Queries databases that are used as data sources. */
export interface OutboundSql {
  /**
   * Runs a statement in a read-only transaction. Rejects with AppError `invalid` (the database rejects the statement),
   * `precondition` (wrong password, database or TLS settings), `unavailable`, `deadline` or `limit` (more
   * rows or bytes than allowed).
   */
  read(
    server: SqlServer,
    statement: string,
    options: {
      readonly timeoutMs: number;
      readonly rowsMax: number;
      readonly bytesMax: number;
      /** Uses a separate connection, which is closed afterwards. */
      readonly isIsolated: boolean;
      /** Whether the statement is a `CALL`, for which PostgreSQL has no cursor. */
      readonly isCall?: boolean;
    },
  ): Promise<readonly SqlColumn[]>;
}
