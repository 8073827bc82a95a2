import { resolve } from 'node:path';
import type { Logger } from '@tocsin/kernel';
import { findPostgres } from './postgres-programs.ts';
import { startPostgresServer } from './postgres-server.ts';
import type { PostgresServer } from './postgres-server.ts';
import { serverAccount } from './server-account.ts';

interface LocalPostgresOptions {
  /**
   * Created on the first start, together with a password. Afterwards it belongs to the account of the
   * server.
   */
  readonly dataDir: string;
  /** Default: 0, which chooses a free port. The server always listens on loopback only. */
  readonly port?: number;
  readonly logger: Logger;
}

/**
 * Starts a PostgreSQL server for the services of one host. It uses the programs that are installed on this
 * machine. As root it runs as user `postgres` or, if there is none, `nobody`. It ends with this process, even
 * when that is killed. Returns undefined when PostgreSQL is not installed.
 *
 * Rejects with AppError `precondition` (no suitable user, or a data folder that is in use, inaccessible or
 * of another version) or `unavailable` (the server does not start).
 */
export async function startLocalPostgres(options: LocalPostgresOptions): Promise<PostgresServer | undefined> {
  const { logger, port = 0 } = options;
  const programs = findPostgres();
  if (programs === undefined) return undefined;
  const account = await serverAccount();
  return startPostgresServer({ programs, account, dataDir: resolve(options.dataDir), port, logger });
}
