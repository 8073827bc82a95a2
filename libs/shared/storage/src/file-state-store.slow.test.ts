import { chmodSync, existsSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterEach, describe, expect, it } from 'vitest';
import type { StateKind, StateRow, Timers } from '@tocsin/kernel';
import { fileStateStore } from './file-state-store.ts';
import type { SnapshotReport } from './file-state-store.ts';
import { encodeRecord, readRecordFile, recordFileHeader } from './record-file.ts';
import { aRow, comparable, kinds, withOwnBytes } from './testing/state-store.contract.ts';
import { faultyDisk } from './testing/faulty-disk.ts';
import { jsonSplitter, jsonSplitters } from './testing/json-splitter.ts';
import { listLogger, nodeClock } from './testing/node-seams.ts';
import { closeStores, newFolder, logger, openStore, afterCrash, keysOf } from './testing/file-stores.ts';

afterEach(closeStores);

const levels = (): readonly string[] => logger.lines.map(({ level }) => level);
const entry = (key: string, overrides: Partial<StateRow> = {}): StateRow =>
  withOwnBytes('nflog', aRow(key, overrides));

/** Timers that run when the test calls `fire`. */
function handTimers(): Timers & { fire(): number; readonly delays: number[] } {
  const delays: number[] = [];
  let pending: (() => void)[] = [];
  return {
    delays,
    after(delayMs, run) {
      delays.push(delayMs);
      pending.push(run);
      return () => {
        pending = pending.filter((each) => each !== run);
      };
    },
    fire() {
      const due = pending.splice(0);
      for (const run of due) run();
      return due.length;
    },
  };
}

/** Returns the octal mode of each file in a folder. */
const modesIn = (path: string): Readonly<Record<string, string>> =>
  Object.fromEntries(
    readdirSync(path).map((name) => [name, (statSync(join(path, name)).mode & 0o777).toString(8)]),
  );
it('keeps rows that only a newer release knows, in case it is installed again', async () => {
  const folder = newFolder();
  const rows = [aRow('kept', { expiresAtMs: Date.now() + 60_000 }), aRow('expired', { expiresAtMs: 1 })];
  const record = encodeRecord({ does: 'merge', kind: 'kind 200', rows });
  for (const name of ['tocsin.state', 'tocsin.journal'])
    writeFileSync(join(folder, name), Buffer.concat([recordFileHeader, record]));
  for (const key of ['a', 'b']) {
    const store = openStore(folder);
    await store.merge('alert', [aRow(key)]);
    await store.close();
    expect(logger.lines).toEqual([]);
  }
  const { operations } = readRecordFile(readFileSync(join(folder, 'tocsin.state')));
  const stored = operations.flatMap(({ kind, rows: each }) => each.map(({ key }) => `${kind}: ${key}`));
  expect(stored).toEqual(['alert: a', 'alert: b', 'kind 200: kept']);
  expect(readdirSync(folder).filter((name) => name.includes('corrupt'))).toEqual([]);
});

const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/**
 * Lets the snapshot interval pass and waits until the snapshot is done, which is when the next timer is
 * set.
 */
async function passInterval(timers: ReturnType<typeof handTimers>): Promise<void> {
  const armed = timers.delays.length;
  if (timers.fire() === 0) return;
  while (timers.delays.length === armed) await nextTurn();
}

describe('fileStateStore', () => {
  it('keeps every acknowledged row when the process is killed before the first snapshot', async () => {
    const path = newFolder();
    const store = openStore(path);
    for (const kind of kinds)
      await store.merge(kind, [withOwnBytes(kind, aRow('a')), withOwnBytes(kind, aRow('b'))]);
    await store.merge('group', [aRow('a', { seconds: 1_800_000_000 })]);
    await store.remove('group', [aRow('b')]);
    expect(readdirSync(path)).toEqual(['tocsin.journal']);
    const again = openStore(await afterCrash(path));
    for (const kind of kinds) {
      expect(comparable(await again.load(kind, 0))).toEqual(comparable(await store.load(kind, 0)));
    }
    expect(await keysOf(again, 'group')).toEqual(['a']);
  });

  it('leaves snapshots and no journal behind when it is closed', async () => {
    const path = newFolder();
    const store = openStore(path);
    await store.merge('nflog', [entry('a')]);
    await store.merge('silence', [entry('s')]);
    await store.merge('alert', [aRow('x')]);
    await store.close();
    expect(readdirSync(path).sort()).toEqual(['nflog', 'silences', 'tocsin.state']);
    expect(jsonSplitter(readFileSync(join(path, 'nflog'))).map(({ key }) => key)).toEqual(['a']);
    expect(jsonSplitter(readFileSync(join(path, 'silences'))).map(({ key }) => key)).toEqual(['s']);
  });

  it('does not write other tenants into the files that Alertmanager reads', async () => {
    const path = newFolder();
    const store = openStore(path);
    await store.merge('silence', [entry('mine'), entry('theirs', { tenant: '7' })]);
    await store.close();
    expect(jsonSplitter(readFileSync(join(path, 'silences'))).map(({ key }) => key)).toEqual(['mine']);
    const again = openStore(path);
    expect(comparable(await again.load('silence', 0))).toEqual(
      comparable([entry('mine'), entry('theirs', { tenant: '7' })]),
    );
  });

  it('only appends to the journal until the snapshot interval has passed', async () => {
    const path = newFolder();
    const disk = faultyDisk();
    const timers = handTimers();
    const reports: SnapshotReport[] = [];
    const store = openStore(path, {
      disk,
      timers,
      snapshotIntervalMs: 900_000,
      onSnapshot: (report) => reports.push(report),
    });
    for (let n = 0; n < 50; n++) await store.merge('nflog', [entry(`k${n}`)]);
    expect(disk.replaced).toEqual([]);
    expect(timers.delays).toEqual([900_000]);
    await passInterval(timers);
    // Alerts and silences did not change, so their files are not written.
    expect(disk.replaced).toEqual([join(path, 'nflog')]);
    expect(reports).toMatchObject([{ file: 'nflog', bytes: readFileSync(join(path, 'nflog')).length }]);
    expect(existsSync(join(path, 'tocsin.journal'))).toBe(false);
    await store.merge('nflog', [entry('later')]);
    expect(await keysOf(openStore(await afterCrash(path)), 'nflog')).toHaveLength(51);
    await passInterval(timers);
    await passInterval(timers);
    // There was a change in the second interval, but none in the third.
    expect(reports).toHaveLength(2);
  });

  it('writes snapshots early when the journal is long, and accepts rows meanwhile', async () => {
    const path = newFolder();
    const store = openStore(path);
    const bytes = new Uint8Array(2 * 1024 * 1024);
    const all: Promise<void>[] = [];
    for (let n = 0; n < 40; n++) all.push(store.merge('alert', [aRow(`k${n}`, { bytes })]));
    await Promise.all(all);
    for (let n = 0; n < 10; n++) await store.merge('group', [aRow(`g${n}`)]);
    const isDone = (): boolean =>
      existsSync(join(path, 'tocsin.state')) && !existsSync(join(path, 'tocsin.journal.old'));
    while (!isDone()) await nextTurn();
    const again = openStore(await afterCrash(path));
    expect(await keysOf(again, 'alert')).toHaveLength(40);
    expect(await keysOf(again, 'group')).toHaveLength(10);
  });

  it('does not write a snapshot right after 100,000 new alerts', async () => {
    const path = newFolder();
    const store = openStore(path);
    const bytes = new Uint8Array(500);
    for (let batch = 0; batch < 100; batch++)
      await store.merge(
        'alert',
        Array.from({ length: 1_000 }, (_, n) => aRow(`${batch}/${n}`, { bytes })),
      );
    expect(readdirSync(path)).toEqual(['tocsin.journal']);
  });

  it('combines calls that arrive during a write into one write', async () => {
    const disk = faultyDisk();
    const store = openStore(newFolder(), { disk });
    await store.load('alert', 0);
    const before = disk.steps;
    await Promise.all(Array.from({ length: 100 }, (_, n) => store.merge('alert', [aRow(`k${n}`)])));
    // Opening, and both halves of each append, count as steps.
    expect(disk.steps - before).toBeLessThanOrEqual(5);
    expect(await keysOf(store, 'alert')).toHaveLength(100);
  });

  it('writes nothing for rows it already has', async () => {
    const disk = faultyDisk();
    const store = openStore(newFolder(), { disk });
    await store.merge('nflog', [entry('a')]);
    const before = disk.steps;
    for (let n = 0; n < 10; n++) await store.merge('nflog', [entry('a'), entry('a', { seconds: 1 })]);
    expect(disk.steps).toBe(before);
  });

  it('drops an incomplete record at the end of the journal with a warning, and appends after it', async () => {
    const path = newFolder();
    const store = openStore(path);
    await store.merge('alert', [aRow('a1'), aRow('a2')]);
    const complete = readFileSync(join(path, 'tocsin.journal')).length;
    await store.merge('alert', [aRow('b1'), aRow('b2')]);
    const journal = readFileSync(join(path, 'tocsin.journal'));
    for (let length = complete + 1; length < journal.length; length += 7) {
      const crashed = newFolder();
      writeFileSync(join(crashed, 'tocsin.journal'), journal.subarray(0, length));
      const again = openStore(crashed);
      expect(await keysOf(again, 'alert')).toEqual(['a1', 'a2']);
      expect(levels()).toEqual(['warn']);
      await again.merge('alert', [aRow('c')]);
      const third = openStore(await afterCrash(crashed));
      expect(await keysOf(third, 'alert')).toEqual(['a1', 'a2', 'c']);
      expect(levels()).toEqual([]);
    }
  });

  describe('with a damaged file', () => {
    const corruptCopies = (path: string, name: string): readonly string[] =>
      readdirSync(path).filter((each) => each.startsWith(`${name}.corrupt-`));

    async function filled(): Promise<string> {
      const path = newFolder();
      const store = openStore(path);
      await store.merge('nflog', [entry('n1'), entry('n2'), entry('n3')]);
      await store.merge('silence', [entry('s1')]);
      await store.merge('alert', [aRow('a1'), aRow('a2'), aRow('a3')]);
      await store.close();
      return path;
    }

    it('starts with all readable entries of a damaged snapshot, keeps a copy, and logs an error', async () => {
      const path = await filled();
      const damaged = readFileSync(join(path, 'nflog'));
      // This damages the JSON of the second entry, but no length.
      damaged[damaged.indexOf('n2') - 3] = 0;
      writeFileSync(join(path, 'nflog'), damaged);
      const store = openStore(path);
      expect(await keysOf(store, 'nflog')).toEqual(['n1', 'n3']);
      expect(await keysOf(store, 'silence')).toEqual(['s1']);
      const [copy = ''] = corruptCopies(path, 'nflog');
      expect(copy).toMatch(/^nflog\.corrupt-\d{8}T\d{6}Z$/);
      expect(readFileSync(join(path, copy))).toEqual(damaged);
      expect(logger.lines).toMatchObject([
        { level: 'error', facts: { copy: join(path, copy), kept_rows: 2, lost_entries: 1 } },
      ]);
      // The file was repaired at once, so a crash right now would find a valid file.
      expect(await keysOf(openStore(await afterCrash(path)), 'nflog')).toEqual(['n1', 'n3']);
      expect(levels()).toEqual([]);
    });

    it.each(['nflog', 'silences', 'tocsin.state', 'tocsin.journal', 'tocsin.journal.old'])(
      'starts although %s contains garbage, and keeps a copy',
      async (name) => {
        const path = await filled();
        const noise = Buffer.from('\u00ff\u0003\u0009 this was never ours \u0001', 'latin1');
        writeFileSync(join(path, name), noise);
        const store = openStore(path);
        expect(await keysOf(store, 'nflog')).toEqual(name === 'nflog' ? [] : ['n1', 'n2', 'n3']);
        expect(await keysOf(store, 'alert')).toEqual(name === 'tocsin.state' ? [] : ['a1', 'a2', 'a3']);
        const [copy = ''] = corruptCopies(path, name);
        expect(readFileSync(join(path, copy))).toEqual(noise);
        await store.merge('alert', [aRow('new')]);
        expect(await keysOf(openStore(await afterCrash(path)), 'alert')).toContain('new');
        expect(readFileSync(join(path, copy))).toEqual(noise);
      },
    );

    it('loses only one row when a byte in tocsin.state is damaged', async () => {
      const path = await filled();
      const damaged = readFileSync(join(path, 'tocsin.state'));
      const at = damaged.indexOf('bytes of a2');
      damaged[at] = 0;
      writeFileSync(join(path, 'tocsin.state'), damaged);
      expect(await keysOf(openStore(path), 'alert')).toEqual(['a1', 'a3']);
      expect(corruptCopies(path, 'tocsin.state')).toHaveLength(1);
    });

    it('starts but overwrites nothing while the disk is too full to copy a damaged file', async () => {
      const path = await filled();
      const noise = Buffer.from('noise');
      writeFileSync(join(path, 'tocsin.journal'), noise);
      const disk = faultyDisk();
      disk.failNext(2);
      const store = openStore(path, { disk });
      expect(await keysOf(store, 'alert')).toEqual(['a1', 'a2', 'a3']);
      await expect(store.merge('alert', [aRow('b')])).rejects.toMatchObject({ code: 'unavailable' });
      expect(readFileSync(join(path, 'tocsin.journal'))).toEqual(noise);
      await store.merge('alert', [aRow('b')]);
      expect(readFileSync(join(path, corruptCopies(path, 'tocsin.journal')[0] ?? ''))).toEqual(noise);
    });

    it('does not start and changes nothing when an existing file cannot be read', async () => {
      const path = await filled();
      rmSync(join(path, 'silences'));
      await mkdir(join(path, 'silences'));
      await expect(openStore(path).load('silence', 0)).rejects.toMatchObject({ code: 'unavailable' });
      expect(readdirSync(path).sort()).toEqual(['nflog', 'silences', 'tocsin.state']);
    });
  });

  it('rejects a folder that another store uses, until that is closed', async () => {
    const path = newFolder();
    const first = openStore(path);
    await first.merge('alert', [aRow('a')]);
    const second = openStore(path);
    await expect(second.load('alert', 0)).rejects.toMatchObject({ code: 'precondition' });
    await first.close();
    expect(await keysOf(second, 'alert')).toEqual(['a']);
  });

  it('rejects calls while the disk fails, stores nothing of them, and recovers', async () => {
    const path = newFolder();
    const disk = faultyDisk();
    const store = openStore(path, { disk });
    await store.merge('alert', [aRow('a')]);
    disk.failNext(3);
    for (const key of ['b', 'c']) {
      await expect(store.merge('alert', [aRow(key)])).rejects.toMatchObject({ code: 'unavailable' });
      expect(await keysOf(store, 'alert')).toEqual(['a']);
    }
    disk.failNext(0);
    await store.merge('alert', [aRow('d')]);
    expect(await keysOf(openStore(await afterCrash(path)), 'alert')).toEqual(['a', 'd']);
  });

  it('keeps using the journal while snapshots fail, and writes them later', async () => {
    const path = newFolder();
    const disk = faultyDisk();
    const timers = handTimers();
    const store = openStore(path, { disk, timers });
    const errors = logger.lines;
    const expectAfterCrash = async (nflog: readonly string[], alert: readonly string[]): Promise<void> => {
      const again = openStore(await afterCrash(path));
      expect(await keysOf(again, 'nflog')).toEqual(nflog);
      expect(await keysOf(again, 'alert')).toEqual(alert);
    };
    await store.merge('nflog', [entry('a')]);
    // The journal is renamed, but writing the snapshot fails.
    disk.failNext(1, 1);
    await passInterval(timers);
    expect(errors.map(({ level }) => level)).toEqual(['error']);
    expect(readdirSync(path)).toEqual(['tocsin.journal.old']);
    await store.merge('alert', [aRow('b')]);
    disk.failNext(1);
    await passInterval(timers);
    disk.failNext(1, 1);
    await passInterval(timers);
    await expectAfterCrash(['a'], ['b']);
    await passInterval(timers);
    await expectAfterCrash(['a'], ['b']);
    await passInterval(timers);
    await expectAfterCrash(['a'], ['b']);
    expect(readdirSync(path).sort()).toEqual(['nflog', 'tocsin.state']);
  });

  it('writes rows from the journal of a crashed process into the snapshots when it is closed', async () => {
    const path = newFolder();
    const store = openStore(path);
    for (const kind of kinds) await store.merge(kind, [withOwnBytes(kind, aRow('a'))]);
    const crashed = await afterCrash(path);
    const second = openStore(crashed);
    expect(await keysOf(second, 'nflog')).toEqual(['a']);
    await second.close();
    const third = openStore(crashed);
    for (const kind of kinds) expect(await keysOf(third, kind)).toEqual(['a']);
  });

  const kindOfPair = (pair: number): StateKind => (pair % 2 === 0 ? 'nflog' : 'alert');
  const change = { pair: fc.nat(3), seconds: fc.nat(5) };
  const step = fc.oneof(
    { weight: 4, arbitrary: fc.record({ does: fc.constant('merge' as const), ...change }) },
    { weight: 1, arbitrary: fc.record({ does: fc.constant('remove' as const), ...change }) },
    { weight: 3, arbitrary: fc.record({ does: fc.constant('snapshot' as const), isAwaited: fc.boolean() }) },
    {
      weight: 2,
      arbitrary: fc.record({
        does: fc.constant('fail' as const),
        count: fc.integer({ min: 1, max: 3 }),
        skipped: fc.nat(3),
      }),
    },
  );

  it('keeps every acknowledged call and no partial ones when power is lost at any step', async () => {
    await fc.assert(
      fc.asyncProperty(
        fc.array(step, { maxLength: 15 }),
        fc.oneof(fc.nat(40), fc.constant(Infinity)),
        async (steps, lastStep) => {
          const path = newFolder();
          const disk = faultyDisk();
          const timers = handTimers();
          disk.losePowerAt(lastStep);
          const store = fileStateStore({
            path,
            splitters: jsonSplitters,
            logger: listLogger(),
            clock: nodeClock,
            timers,
            disk,
          });
          // The versions of each pair that may exist after the crash; undefined means no row.
          const possible = new Map<number, Set<number | undefined>>();
          for (const each of steps) {
            if (each.does === 'snapshot' && each.isAwaited) await passInterval(timers);
            if (each.does === 'snapshot') timers.fire();
            if (each.does === 'fail') disk.failNext(each.count, each.skipped);
            if (each.does !== 'merge' && each.does !== 'remove') continue;
            const rows = ['left', 'right'].map((side) =>
              entry(`${each.pair}/${side}`, { seconds: each.seconds }),
            );
            const kind = kindOfPair(each.pair);
            const before = possible.get(each.pair) ?? new Set([undefined]);
            const applied = new Set(
              [...before].map((known) =>
                each.does === 'merge'
                  ? Math.max(known ?? -1, each.seconds)
                  : known !== undefined && known <= each.seconds
                    ? undefined
                    : known,
              ),
            );
            const isAcknowledged = await (
              each.does === 'merge' ? store.merge(kind, rows) : store.remove(kind, rows)
            ).then(
              () => true,
              () => false,
            );
            possible.set(each.pair, isAcknowledged ? applied : new Set([...before, ...applied]));
          }
          disk.losePowerAt(0);
          await store.close();
          const again = openStore(path);
          const loaded = [...(await again.load('nflog', 0)), ...(await again.load('alert', 0))];
          const found = new Map(loaded.map(({ key, seconds }) => [key, seconds]));
          for (const [pair, versions] of possible) {
            expect(versions).toContain(found.get(`${pair}/left`));
            expect(found.get(`${pair}/left`)).toBe(found.get(`${pair}/right`));
          }
          expect(logger.lines.filter(({ level }) => level === 'error')).toEqual([]);
          await again.close();
        },
      ),
      {
        numRuns: 150,
        examples: [
          // The removal reaches the disk although the call fails. Then the same row is stored again.
          [
            [
              { does: 'merge', pair: 3, seconds: 0 },
              { does: 'remove', pair: 3, seconds: 0 },
              { does: 'merge', pair: 3, seconds: 0 },
            ],
            5,
          ],
        ],
      },
    );
  });
});

describe('files of the store', () => {
  it('are only accessible to their owner, even if Alertmanager created them', async () => {
    const parent = newFolder();
    const path = join(parent, 'data');
    const first = openStore(path);
    await first.merge('nflog', [entry('a')]);
    await first.close();
    expect(modesIn(parent)).toEqual({ data: '700' });
    expect(new Set(Object.values(modesIn(path)))).toEqual(new Set(['600']));

    const names = readdirSync(path);
    expect(names).toContain('nflog');
    for (const name of names) chmodSync(join(path, name), 0o644);
    chmodSync(path, 0o755);
    const second = openStore(path);
    expect(await keysOf(second, 'nflog')).toEqual(['a']);
    await second.merge('nflog', [entry('b')]);
    await second.merge('silence', [aRow('s')]);
    await second.merge('alert', [aRow('x')]);
    await second.close();
    expect(new Set(Object.values(modesIn(path)))).toEqual(new Set(['600']));
    expect(modesIn(parent)).toEqual({ data: '755' });
  });
});

it('reads all intact records of a file that is read in several parts', async () => {
  const folder = newFolder();
  const records = [300_000, 300_000, 900_000, 100, 300_000, 900_000].map((size, index) =>
    encodeRecord({ does: 'merge', kind: 'alert', rows: [aRow(`${index}`, { bytes: new Uint8Array(size) })] }),
  );
  records[3]?.fill(0xff, 0, 4);
  writeFileSync(
    join(folder, 'tocsin.journal'),
    Buffer.concat([recordFileHeader, ...records]).subarray(0, -1),
  );
  expect(await keysOf(openStore(folder), 'alert')).toEqual(['0', '1', '2', '4']);
  expect(levels()).toEqual(['error', 'warn']);
});
