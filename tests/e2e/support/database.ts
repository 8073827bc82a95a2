/** Starts Debian's PostgreSQL for one test, with a new data folder. */
import { connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { noDebianPostgres, startDebianPostgres, type DebianPostgres } from '@tocsin/storage/testing';
import type { Stage } from './processes.ts';

/**
 * Whether PostgreSQL is installed. With CI=true, the result is always true, so that tests fail instead of
 * being skipped.
 */
export const hasPostgres = (): boolean => noDebianPostgres() === undefined;

export async function startDatabase(stage: Stage): Promise<DebianPostgres> {
  const database = await startDebianPostgres();
  stage.onEnd(() => database.remove());
  return database;
}

/** The database only listens on loopback, so connections to `address` are forwarded. Returns the URL with it. */
export async function startReachableDatabase(stage: Stage, address: string): Promise<string> {
  const url = new URL((await startDatabase(stage)).url);
  const port = Number(url.port);
  createServer((client) => pipeline(client, connect(port, '127.0.0.1'), client, () => undefined)).listen(
    port,
    address,
  );
  url.hostname = address;
  return url.href;
}
