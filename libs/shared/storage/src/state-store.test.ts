import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { AppError, noMeter } from '@tocsin/kernel';
import type { StateStore } from '@tocsin/kernel';
import { databaseWithFiles } from './database-with-files.ts';
import { fileStateStore } from './file-state-store.ts';
import { memoryStateStore } from './memory-state-store.ts';
import { stateStoreContract } from './testing/state-store.contract.ts';
import { jsonSplitters } from './testing/json-splitter.ts';
import { listLogger, nodeClock, nodeTimers } from './testing/node-seams.ts';

stateStoreContract('the store in memory', () =>
  Promise.resolve({
    isDurable: false,
    open: () => Promise.resolve(memoryStateStore()),
    remove: () => Promise.resolve(),
  }),
);

stateStoreContract('the store in files', async () => {
  const path = await mkdtemp(join(tmpdir(), 'tocsin-file-store-'));
  const seams = { logger: listLogger(), clock: nodeClock, timers: nodeTimers };
  return {
    isDurable: true,
    open: () => Promise.resolve(fileStateStore({ path, splitters: jsonSplitters, ...seams })),
    remove: () => rm(path, { recursive: true }),
  };
});

stateStoreContract('a database with files beside it', async () => {
  const path = await mkdtemp(join(tmpdir(), 'tocsin-both-'));
  const seams = { logger: listLogger(), clock: nodeClock, timers: nodeTimers };
  const rows = memoryStateStore();
  let isClosed = false;
  return {
    isDurable: true,
    open: () => {
      isClosed = false;
      const whileOpen = <T>(act: () => Promise<T>): Promise<T> =>
        isClosed ? Promise.reject(new AppError('unavailable', 'closed')) : act();
      const database: StateStore = {
        merge: (kind, merged) => whileOpen(() => rows.merge(kind, merged)),
        load: (kind, nowMs) => whileOpen(() => rows.load(kind, nowMs)),
        remove: (kind, named) => whileOpen(() => rows.remove(kind, named)),
        collectGarbage: (kind, nowMs) => whileOpen(() => rows.collectGarbage(kind, nowMs)),
        close: () => Promise.resolve(void (isClosed = true)),
      };
      const files = fileStateStore({ path, splitters: jsonSplitters, ...seams });
      return Promise.resolve(
        databaseWithFiles({ database, files, startWaitMs: 0, meter: noMeter, ...seams }),
      );
    },
    remove: () => rm(path, { recursive: true }),
  };
});
