/** Opens stores for PostgreSQL. */
import { AppError } from '@tocsin/kernel';
import { postgresStateStore } from '../postgres-state-store.ts';
import type { PostgresStateStore } from '../postgres-state-store.ts';
import type { PostgresOptions } from '../postgres-database.ts';
import { listLogger, nodeRandom, nodeTimers } from './node-seams.ts';

export const logger: ReturnType<typeof listLogger> = listLogger();
const stores: PostgresStateStore[] = [];

export async function closeStores(): Promise<void> {
  await Promise.all(stores.splice(0).map((store) => store.close()));
}

export function openStore(url: string, options: Partial<PostgresOptions> = {}): PostgresStateStore {
  const store = postgresStateStore({ url, logger, timers: nodeTimers, random: nodeRandom, ...options });
  stores.push(store);
  return store;
}

export const failureOf = async (work: Promise<unknown>): Promise<AppError> => {
  const cause: unknown = await work.then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  if (cause instanceof AppError) return cause;
  throw new Error(`expected an AppError, got ${String(cause)}`);
};
