/** Opens stores for PostgreSQL. */
import { AppError, type StateStore } from '@tocsin/kernel';
import { postgresStateStoreOn } from '../postgres-state-store.ts';
import { PostgresDatabase, type PostgresOptions } from '../postgres-database.ts';
import { listLogger, nodeRandom, nodeTimers } from './node-seams.ts';

export const logger: ReturnType<typeof listLogger> = listLogger();
const stores: StateStore[] = [];

export interface OpenedStore extends StateStore {
  /** Connects and migrates now instead of on first use. */
  ready(): Promise<void>;
}

export async function closeStores(): Promise<void> {
  await Promise.all(stores.splice(0).map((store) => store.close()));
}

export function openStore(url: string, options: Partial<PostgresOptions> = {}): OpenedStore {
  const database = new PostgresDatabase({ url, logger, timers: nodeTimers, random: nodeRandom, ...options });
  const store = postgresStateStoreOn(database);
  stores.push(store);
  return { ...store, ready: () => database.run('checking the schema', () => Promise.resolve()) };
}

export const failureOf = async (work: Promise<unknown>): Promise<AppError> => {
  const cause: unknown = await work.then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  if (cause instanceof AppError) return cause;
  throw new Error(`expected an AppError, got ${String(cause)}`);
};
