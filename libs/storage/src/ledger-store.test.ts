import { mkdtemp, readdir, rm, writeFile, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { nodeDisk } from './disk.ts';
import { fileLedgerStore } from './file-ledger-store.ts';
import { faultyDisk } from './testing/faulty-disk.ts';
import {
  attemptAt,
  withText,
  minutesOf,
  linesOf,
  closedLater,
  ledgerStoreContract,
} from './ledger-store.contract.ts';

describe('files', () => {
  const folders: string[] = [];
  const newFolder = async (): Promise<string> => {
    const folder = await mkdtemp(join(tmpdir(), 'tocsin-ledger-'));
    folders.push(folder);
    return folder;
  };
  afterAll(() => Promise.all(folders.map((folder) => rm(folder, { recursive: true }))));

  ledgerStoreContract('the file store', async () => fileLedgerStore(await newFolder()));

  it('stay readable after a crash in the middle of a line', async () => {
    const folder = await newFolder();
    const crashed = closedLater(fileLedgerStore(folder));
    await crashed.append('', [withText(attemptAt(1)), withText(attemptAt(2))]);
    const [name = ''] = await readdir(folder);
    const bytes = await readFile(join(folder, name));
    await writeFile(join(folder, name), bytes.subarray(0, -20));
    const store = closedLater(fileLedgerStore(folder));
    await store.append('', [withText(attemptAt(3))]);
    expect(await minutesOf(store)).toEqual([3, 1]);
  });

  it('never exceed their limit, and messages are deleted first', async () => {
    const folder = await newFolder();
    const store = closedLater(fileLedgerStore(folder, { fileBytesMax: 2_000, folderBytesMax: 20_000 }));
    for (let minute = 0; minute < 100; minute++)
      await store.append('', [withText(attemptAt(minute), 'x'.repeat(500))]);
    const files = await nodeDisk.list(folder);
    expect(files.reduce((sum, { bytes }) => sum + bytes, 0)).toBeLessThan(25_000);
    expect((await minutesOf(store)).length).toBeGreaterThan(30);
    expect(await store.messages('', 'n0')).toEqual([]);
  });

  it('keep the attempts during a flood of decisions', async () => {
    const store = closedLater(
      fileLedgerStore(await newFolder(), { fileBytesMax: 1_000, folderBytesMax: 20_000 }),
    );
    for (let minute = 0; minute < 5; minute++) await store.append('', [withText(attemptAt(minute))]);
    for (let at = 0; at < 30; at++)
      await store.appendLines('', { topic: 'decisions', at, lines: ['1'.repeat(1_000)] });
    expect(await minutesOf(store)).toHaveLength(5);
    expect(await linesOf(store)).toHaveLength(4);
  });

  it('refuse to take the last tenth of the disk', async () => {
    const disk = { ...nodeDisk, freeShare: () => Promise.resolve(0.09) };
    const store = closedLater(fileLedgerStore(await newFolder(), {}, disk));
    await expect(store.append('', [withText(attemptAt(1))])).rejects.toMatchObject({ code: 'limit' });
  });

  it('go on in a new file after a failed write', async () => {
    const disk = faultyDisk();
    const store = closedLater(fileLedgerStore(await newFolder(), {}, disk));
    await store.append('', [withText(attemptAt(1))]);
    disk.failNext(1);
    await expect(store.append('', [withText(attemptAt(2))])).rejects.toMatchObject({ code: 'unavailable' });
    await store.append('', [withText(attemptAt(2))]);
    expect(await minutesOf(store)).toEqual([2, 1]);
  });
});
