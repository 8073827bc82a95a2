/** Lets one test run with each way to keep state. */
import { startDatabase } from './database.ts';
import type { Stage } from './processes.ts';

/** Starts what the replicas need to keep their state, and returns their flags for it. */
export type Storage = (stage: Stage) => Promise<readonly string[]>;

export const inFiles: Storage = () => Promise.resolve([]);
export const inPostgres: Storage = async (stage) => [`--database.url=${(await startDatabase(stage)).url}`];
