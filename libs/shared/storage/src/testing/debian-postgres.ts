/**
 * Starts a temporary PostgreSQL server for tests, with the programs installed on this machine. It uses a
 * temporary folder and a free port, and runs as user `postgres` when the tests run as root.
 */
import { chmod, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Logger } from '@tocsin/kernel';
import { freePort } from '@tocsin/runtime/testing';
import { findPostgres } from '../postgres-programs.ts';
import { startPostgresServer } from '../postgres-server.ts';
import type { PostgresServer } from '../postgres-server.ts';
import { serverAccount } from '../server-account.ts';
import { listLogger } from './node-seams.ts';

export { newDatabase, sql } from './test-database.ts';

export interface DebianPostgres {
  /** Does not change after a restart. */
  readonly url: string;
  /** Shuts down cleanly. `start` starts the server again with the same data. */
  stop(): Promise<void>;
  /** Ends the server like a crash. Nothing more is written. */
  kill(): Promise<void>;
  /** Starts the server again after `stop` or `kill`, on the same port. */
  start(): Promise<void>;
  restart(): Promise<void>;
  /** Stops the server and deletes its data. */
  remove(): Promise<void>;
}

/**
 * Returns why tests that need a server cannot run on this machine, and prints it. With CI=true it always
 * returns undefined, so that a missing server fails the tests instead of skipping them.
 */
export function noDebianPostgres(): string | undefined {
  if (findPostgres() !== undefined || process.env['CI'] === 'true') return undefined;
  const notice = 'skipped: PostgreSQL is not installed; run apt-get install postgresql';
  console.warn(notice);
  return notice;
}

export async function startDebianPostgres(
  options: { readonly logger?: Logger } = {},
): Promise<DebianPostgres> {
  const programs = findPostgres();
  if (programs === undefined) throw new Error('PostgreSQL is not installed: run apt-get install postgresql');
  const folder = await mkdtemp(join(tmpdir(), 'tocsin-debian-postgres-'));
  // The account of the server must be able to enter this folder.
  await chmod(folder, 0o711);
  const account = await serverAccount();
  const logger = options.logger ?? listLogger();
  const launch = (port: number): Promise<PostgresServer> =>
    startPostgresServer({ programs, account, dataDir: join(folder, 'data'), port, logger });
  let server = await launch(await freePort());
  const start = async (): Promise<void> => {
    server = await launch(server.port);
  };
  return {
    url: server.url,
    stop: () => server.stop(),
    kill: () => server.kill(),
    start,
    restart: async () => {
      await server.stop();
      await start();
    },
    remove: async () => {
      await server.stop();
      await rm(folder, { recursive: true, force: true });
    },
  };
}
