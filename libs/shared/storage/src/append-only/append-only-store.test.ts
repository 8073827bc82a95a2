import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import type { AppendOnlyStore } from '@tocsin/kernel';
import { MemoryLedger } from '@tocsin/kernel/testing';
import { nodeDisk, type Disk } from '../disk.ts';
import { faultyDisk } from '../testing/faulty-disk.ts';
import {
  appendOnlyStoreContract,
  BYTES_MAX,
  entryOf,
  ledgerKinds,
  minutesOf,
} from '../testing/append-only-store.contract.ts';
import { fileAppendOnlyStore } from './file-store.ts';

const folders: string[] = [];
afterAll(() => Promise.all(folders.map((folder) => rm(folder, { recursive: true }))));

async function newFolder(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'tocsin-ledger-'));
  folders.push(folder);
  return folder;
}

function filesIn(folder: string, disk?: Disk): AppendOnlyStore {
  const bytesMax = Object.fromEntries(ledgerKinds.map((kind) => [kind, BYTES_MAX])) as never;
  const store = fileAppendOnlyStore(folder, { fileBytesMax: 2_000, bytesMax }, disk);
  onTestFinished(() => store.close?.());
  return store as AppendOnlyStore;
}

appendOnlyStoreContract('the store in files', ledgerKinds, async () => filesIn(await newFolder()));
appendOnlyStoreContract('the store in memory', ledgerKinds, () => new MemoryLedger(), {
  isOnlyForTests: true,
});

describe('the store in files', () => {
  it('keeps the limit of a tenant across restarts', async () => {
    const folder = await newFolder();
    for (let minute = 0; minute < 40; minute++) {
      const entries = [{ text: 'x'.repeat(1_000) }, { tenant: 'quiet' }].map((fields) =>
        entryOf('decisions', minute, fields),
      );
      await filesIn(folder).append('decisions', entries);
    }
    const files = await nodeDisk.list(folder);
    expect(files.reduce((sum, { bytes }) => sum + bytes, 0)).toBeLessThan(BYTES_MAX + 4_000);
    expect(await minutesOf(filesIn(folder), 'decisions', { tenant: 'quiet' })).toHaveLength(40);
  });

  it('stays readable after a crash in the middle of a line', async () => {
    const folder = await newFolder();
    await filesIn(folder).append('attempts', [entryOf('attempts', 1), entryOf('attempts', 2)]);
    const [name = ''] = await readdir(folder);
    const bytes = await readFile(join(folder, name));
    await writeFile(join(folder, name), bytes.subarray(0, -20));
    const store = filesIn(folder);
    await store.append('attempts', [entryOf('attempts', 3)]);
    expect(await minutesOf(store, 'attempts')).toEqual([3, 1]);
  });

  it('refuses to take the last tenth of the disk', async () => {
    const store = filesIn(await newFolder(), { ...nodeDisk, freeShare: () => Promise.resolve(0.09) });
    await expect(store.append('attempts', [entryOf('attempts', 1)])).rejects.toMatchObject({ code: 'limit' });
  });

  it('goes on in a new file after a failed write', async () => {
    const disk = faultyDisk();
    const store = filesIn(await newFolder(), disk);
    await store.append('attempts', [entryOf('attempts', 1)]);
    disk.failNext(1);
    await expect(store.append('attempts', [entryOf('attempts', 2)])).rejects.toMatchObject({
      code: 'unavailable',
    });
    await store.append('attempts', [entryOf('attempts', 2)]);
    expect(await minutesOf(store, 'attempts')).toEqual([2, 1]);
  });
});
