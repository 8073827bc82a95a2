/** Opens file stores in temporary folders. */
import { mkdtempSync, rmSync } from 'node:fs';
import { cp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { StateKind, StateStore } from '@tocsin/kernel';
import { fileStateStore } from '../file-state-store.ts';
import type { FileStateStoreOptions } from '../file-state-store.ts';
import { jsonSplitters } from './json-splitter.ts';
import { listLogger, nodeClock, nodeTimers } from './node-seams.ts';

const stores: StateStore[] = [];
const folders: string[] = [];

/** Closes all stores, and removes the folders of `newFolder`. */
export async function closeStores(): Promise<void> {
  await Promise.all(stores.splice(0).map((store) => store.close()));
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true, force: true });
}

export function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'tocsin-file-store-'));
  folders.push(folder);
  return folder;
}

/** The log of the store that was opened last. */
export let logger: ReturnType<typeof listLogger> = listLogger();

export function openStore(path: string, options: Partial<FileStateStoreOptions> = {}): StateStore {
  logger = listLogger();
  const store = fileStateStore({
    path,
    splitters: jsonSplitters,
    logger,
    clock: nodeClock,
    timers: nodeTimers,
    ...options,
  });
  stores.push(store);
  return store;
}

/** Copies the folder as the next start would find it if the process was killed now. */
export async function afterCrash(path: string): Promise<string> {
  const copy = newFolder();
  await cp(path, copy, { recursive: true });
  return copy;
}

export const keysOf = async (store: StateStore, kind: StateKind): Promise<readonly string[]> =>
  (await store.load(kind, 0)).map(({ key }) => key).sort();
