/** The contract of `LedgerStore`, checked for each implementation. */
import { mkdtemp, readdir, rm, writeFile, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { LedgerAttempt, LedgerMessage, LedgerQuery, LedgerStore } from '@tocsin/kernel';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { nodeDisk } from './disk.ts';
import { fileLedgerStore } from './file-ledger-store.ts';
import { PostgresDatabase } from './postgres-database.ts';
import { postgresLedgerStoreOn } from './postgres-ledger-store.ts';
import { noDebianPostgres, startDebianPostgres, type DebianPostgres } from './testing/debian-postgres.ts';
import { faultyDisk } from './testing/faulty-disk.ts';
import { listLogger, nodeRandom, nodeTimers } from './testing/node-seams.ts';
import { newDatabase } from './testing/test-database.ts';

const MINUTE = 60_000;
const DAY = 24 * 60 * MINUTE;

const attemptAt = (minute: number, over: Partial<LedgerAttempt> = {}): LedgerAttempt => ({
  at: minute * MINUTE,
  notificationId: `n${minute}`,
  replica: 'alertmanager-1',
  attempt: 1,
  receiver: 'team',
  integration: 'slack',
  index: 0,
  groupKey: '{}:{alertname="Down"}',
  groupLabels: { alertname: 'Down' },
  reason: 'first notification',
  status: 'delivered',
  statusCode: 200,
  latencyMs: 12,
  failure: '',
  error: '',
  traceId: '',
  firing: 1,
  resolved: 0,
  fingerprints: ['00000000000000aa'],
  ...over,
});
const withText = (attempt: LedgerAttempt, text = ''): LedgerMessage => ({ attempt, text });
const minutesOf = async (
  store: LedgerStore,
  query: Partial<LedgerQuery> = {},
  tenant = '',
): Promise<readonly number[]> =>
  (await store.query(tenant, { from: 0, to: 1e13, limit: 100, ...query })).map(({ at }) => at / MINUTE);

async function linesOf(store: LedgerStore, texts = [''], tenant = ''): Promise<readonly string[]> {
  const found: string[] = [];
  for await (const lines of store.searchLines(tenant, { topic: 'decisions', from: 0, texts }))
    found.push(...lines);
  return found;
}

const opened: LedgerStore[] = [];
afterEach(async () => {
  for (const store of opened.splice(0)) await store.close();
});
const closedLater = (store: LedgerStore): LedgerStore => {
  opened.push(store);
  return store;
};

function ledgerStoreContract(name: string, newStore: () => Promise<LedgerStore>): void {
  const open = async (): Promise<LedgerStore> => closedLater(await newStore());
  describe(`${name} keeps the contract of ledger stores`, () => {
    it('returns the attempts of a period, newest first, up to a limit', async () => {
      const store = await open();
      await store.append(
        '',
        [1, 2].map((minute) => withText(attemptAt(minute))),
      );
      await store.append('', [withText(attemptAt(30))]);
      expect(await store.query('', { from: 0, to: 1e13, limit: 1 })).toEqual([attemptAt(30)]);
      expect(await minutesOf(store)).toEqual([30, 2, 1]);
      expect(await minutesOf(store, { from: MINUTE, to: 2 * MINUTE })).toEqual([2, 1]);
      expect(await minutesOf(store, {}, 'other tenant')).toEqual([]);
    });

    it('finds attempts by notification, receiver and alert', async () => {
      const store = await open();
      const failed = { status: 'failed', error: 'a "quoted"\nerror \0' } as const;
      await store.append('', [
        withText(attemptAt(1, { receiver: 'a "b"' })),
        withText(attemptAt(2, failed)),
        withText(attemptAt(3, { fingerprints: ['00000000000000bb', '00000000000000cc'] })),
      ]);
      expect(await minutesOf(store, { notificationId: 'n2' })).toEqual([2]);
      expect(await minutesOf(store, { notificationId: 'n' })).toEqual([3, 2, 1]);
      expect(await minutesOf(store, { receiver: 'a "b"' })).toEqual([1]);
      expect(await minutesOf(store, { fingerprint: '00000000000000cc' })).toEqual([3]);
      expect(await minutesOf(store, { fingerprint: 'unknown' })).toEqual([]);
    });

    it('returns an attempt once that was stored twice', async () => {
      const store = await open();
      const attempts = [
        withText(attemptAt(1), 'Down'),
        withText(attemptAt(1, { replica: 'alertmanager-2' })),
      ];
      await store.append('', attempts);
      await store.append('', attempts);
      expect(await minutesOf(store)).toEqual([1, 1]);
      expect(await store.messages('', 'n1')).toHaveLength(1);
    });

    it('returns the messages of a notification', async () => {
      const store = await open();
      await store.append('', [withText(attemptAt(1), '{"text":"Down"}'), withText(attemptAt(2))]);
      expect(await store.messages('', 'n1')).toEqual([withText(attemptAt(1), '{"text":"Down"}')]);
      expect(await store.messages('', 'n2')).toEqual([]);
    });

    it('finds the lines of a topic and tenant that contain a text, newest first', async () => {
      const store = await open();
      await store.appendLines('', { topic: 'decisions', at: 1, lines: ['["a"]', '["b","ü"]'] });
      await store.appendLines('', { topic: 'decisions', at: 1, lines: ['["c"]', '["a","ü"]'] });
      await store.appendLines('', { topic: 'episodes', at: 2, lines: ['["a",1]'] });
      await store.appendLines('shop', { topic: 'decisions', at: 2, lines: ['["a",2]'] });
      expect(await linesOf(store, ['"a"', 'ü'])).toEqual(['["a","ü"]', '["b","ü"]', '["a"]']);
      expect(await linesOf(store)).toHaveLength(4);
      expect(await linesOf(store, [''], 'shop')).toEqual(['["a",2]']);
    });

    it('finds a line behind megabytes of others, until it is too old', async () => {
      const store = await open();
      for (const day of [0, 2, 4])
        await store.appendLines('', {
          topic: 'decisions',
          at: day * DAY,
          lines: [`"day ${day}"`, '1'.repeat(2_200_000)],
        });
      await store.dropLinesBefore('episodes', 9 * DAY);
      expect(await linesOf(store, ['day'])).toEqual(['"day 4"', '"day 2"', '"day 0"']);
      await store.dropLinesBefore('decisions', 1.5 * DAY);
      expect(await linesOf(store, ['day'])).toEqual(['"day 4"', '"day 2"']);
    });

    it('deletes old messages earlier than old attempts', async () => {
      const store = await open();
      const days = [0, 2, 4, 6].map((day) => attemptAt((day * DAY) / MINUTE));
      for (const day of days) await store.append('', [withText(day, 'text')]);
      await store.dropBefore(1.5 * DAY, 3.5 * DAY);
      expect((await minutesOf(store)).map((minute) => (minute * MINUTE) / DAY)).toEqual([6, 4, 2]);
      expect(await store.messages('', days[1]?.notificationId ?? '')).toEqual([]);
      expect(await store.messages('', days[2]?.notificationId ?? '')).toHaveLength(1);
    });
  });
}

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

describe.skipIf(noDebianPostgres() !== undefined)('PostgreSQL', () => {
  let server: DebianPostgres;
  const databases: PostgresDatabase[] = [];
  beforeAll(async () => {
    server = await startDebianPostgres();
  });
  afterAll(async () => {
    await Promise.all(databases.map((database) => database.close()));
    await server.remove();
  });

  ledgerStoreContract('the PostgreSQL store', async () => {
    const database = new PostgresDatabase({
      url: await newDatabase(server.url),
      logger: listLogger(),
      timers: nodeTimers,
      random: nodeRandom,
    });
    databases.push(database);
    return postgresLedgerStoreOn(database);
  });
});
