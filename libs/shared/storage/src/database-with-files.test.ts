import { expect, it } from 'vitest';
import { AppError, delay, noMeter, VirtualWorld } from '@tocsin/kernel';
import type { RowCollector, SharedStateStore, StateStore } from '@tocsin/kernel';
import { databaseWithFiles } from './database-with-files.ts';
import { memoryStateStore } from './memory-state-store.ts';
import { RowTable } from './rows.ts';
import { aRow } from './testing/state-store.contract.ts';
import { listLogger, nodeClock, nodeTimers } from './testing/node-seams.ts';

interface Part extends StateStore {
  /** The rows that it holds. They can be read even when the part is closed or fails. */
  readonly rows: SharedStateStore;
  state: 'works' | 'unreachable' | 'hangs' | 'wrong';
}

/** A store whose rows survive `close`. */
function aPart(): Part {
  const rows = memoryStateStore();
  const use = <T>(act: () => Promise<T>): Promise<T> => {
    if (part.state === 'works') return act();
    if (part.state === 'hangs') return new Promise(() => undefined);
    return Promise.reject(
      new AppError(part.state === 'unreachable' ? 'unavailable' : 'precondition', `it is ${part.state}`),
    );
  };
  const part: Part = {
    rows,
    state: 'works',
    merge: (kind, merged) => use(() => rows.merge(kind, merged)),
    load: (kind, nowMs) => use(() => rows.load(kind, nowMs)),
    remove: (kind, named) => use(() => rows.remove(kind, named)),
    collectGarbage: (kind, nowMs) => use(() => rows.collectGarbage(kind, nowMs)),
    close: () => Promise.resolve(),
  };
  return part;
}

/** Leaves out the rows whose key starts with `large`. */
function withoutLarge(): RowCollector {
  const table = new RowTable();
  return {
    put: (row) => void (row.key.startsWith('large') || table.put('alert', row)),
    remove: (row) => table.remove('alert', row),
    finish: () => table.all('alert'),
  };
}

function aStore(parts = { database: aPart(), files: aPart() }, startWaitMs = 0) {
  const logger = listLogger();
  /** Every value that the metric has had. */
  const unreachable: number[] = [];
  const store = databaseWithFiles({
    ...parts,
    collectors: { alert: withoutLarge },
    logger,
    meter: {
      ...noMeter,
      set: ({ name }, value) => void (name === 'tocsin_database_unreachable' && unreachable.push(value)),
    },
    // Time runs a hundred times faster, so that the test does not wait long.
    clock: { wall: () => 0, mono: () => nodeClock.mono() * 100 },
    timers: { after: (ms, run) => nodeTimers.after(ms / 100, run) },
    startWaitMs,
  });
  return { ...parts, store, logger, unreachable };
}
const keys = async (store: StateStore): Promise<readonly string[]> =>
  (await store.load('silence', 0)).map(({ key }) => key).toSorted();

it('copies rows that only the database or only the files have to the other', async () => {
  const { store, database, files } = aStore();
  await database.rows.merge('silence', [aRow('of a peer'), aRow('both', { nanos: 2 })]);
  await files.rows.merge('silence', [aRow('before a stop'), aRow('both', { nanos: 1 })]);
  expect(await keys(store)).toEqual(['before a stop', 'both', 'of a peer']);
  await store.merge('silence', [aRow('new')]);
  const expected = ['before a stop', 'both', 'new', 'of a peer'];
  expect(await keys(database.rows)).toEqual(expected);
  expect(await keys(files.rows)).toEqual(expected);
  expect((await files.rows.load('silence', 0)).find(({ key }) => key === 'both')?.nanos).toBe(2);
});

it('keeps rows that a collector leaves out in the database, but not in the files', async () => {
  const { store, database, files } = aStore();
  await database.rows.merge('alert', [
    aRow('of a peer'),
    aRow('large of a peer'),
    aRow('both', { nanos: 2 }),
  ]);
  await files.rows.merge('alert', [aRow('own'), aRow('large and own'), aRow('both', { nanos: 1 })]);
  const versions = async (part: StateStore): Promise<readonly string[]> =>
    (await part.load('alert', 0)).map(({ key, nanos }) => `${key} ${nanos}`).toSorted();
  const kept = ['both 2', 'of a peer 0', 'own 0'];
  expect(await versions(store)).toEqual(kept);
  expect(await versions(files.rows)).toEqual(kept);
  expect(await versions(database.rows)).toEqual([...kept, 'large and own 0', 'large of a peer 0'].toSorted());
});

it.each(['unreachable', 'wrong'] as const)(
  'keeps rows in files during an outage (%s), warns once, and writes the newest versions to the database afterwards',
  async (state) => {
    const { store, database, unreachable, logger } = aStore();
    database.state = state;
    for (let nanos = 1; nanos <= 50; nanos++)
      await store.merge('silence', [aRow('a', { nanos }), aRow(`${nanos}`)]);
    expect(unreachable).toEqual([1]);
    expect(store.unreachable).toContain(`it is ${state}`);
    expect(logger.lines.filter(({ level }) => level === 'warn')).toHaveLength(1);
    expect(await keys(database.rows)).toEqual([]);
    database.state = 'works';
    await expect.poll(() => unreachable).toEqual([1, 0]);
    expect(store.unreachable).toBeUndefined();
    const rows = await database.rows.load('silence', 0);
    expect(rows).toHaveLength(51);
    expect(rows.find(({ key }) => key === 'a')?.nanos).toBe(50);
    await store.merge('silence', [aRow('after')]);
    expect(await keys(database.rows)).toContain('after');
  },
);

it('restores rows that the database lost during an outage, and repeats removals', async () => {
  const { store, database, unreachable } = aStore();
  await store.merge('silence', [aRow('a'), aRow('b')]);
  await store.merge('dead-letter', [aRow('c'), aRow('d')]);
  await database.rows.merge('rule-instance', [aRow('of a scheduler')]);
  database.state = 'unreachable';
  await store.merge('silence', [aRow('e')]);
  await store.remove('dead-letter', [aRow('d')]);
  await database.rows.remove('silence', [aRow('a')]);
  database.state = 'works';
  await expect.poll(() => unreachable).toEqual([1, 0]);
  expect(await keys(database.rows)).toEqual(['a', 'b', 'e']);
  expect((await database.rows.load('dead-letter', 0)).map(({ key }) => key)).toEqual(['c']);
  expect(await store.load('dead-letter', 0)).toHaveLength(1);
});

it('stores all other rows when the database rejects an invalid one', async () => {
  const database = aPart();
  const merge = database.merge;
  database.merge = (kind, rows) =>
    rows.some(({ key }) => key === 'bad')
      ? Promise.reject(new AppError('invalid', 'too long'))
      : merge(kind, rows);
  const { store, files } = aStore({ database, files: aPart() });
  await files.rows.merge('silence', [aRow('a'), aRow('bad'), aRow('c')]);
  expect(await keys(store)).toEqual(['a', 'bad', 'c']);
  expect(await keys(database.rows)).toEqual(['a', 'c']);
});

it.each(['unreachable', 'wrong', 'hangs'] as const)(
  'starts with local files when the database is unreachable (%s), and reports when the rest can be loaded',
  async (state) => {
    const { store, database, files } = aStore(undefined, 5_000);
    await database.rows.merge('silence', [aRow('in the database')]);
    await files.rows.merge('silence', [aRow('in the files')]);
    database.state = state;
    expect(await keys(store)).toEqual(['in the files']);
    const whole = store.whenComplete?.();
    expect(whole).toBeDefined();
    if (state === 'hangs') return;
    database.state = 'works';
    await whole;
    expect(await keys(store)).toEqual(['in the database', 'in the files']);
  },
);

it('waits for a database that starts at the same time', async () => {
  const { store, database } = aStore(undefined, 60_000);
  await database.rows.merge('silence', [aRow('a')]);
  database.state = 'unreachable';
  setTimeout(() => void (database.state = 'works'), 30);
  expect(await keys(store)).toEqual(['a']);
  expect(store.whenComplete?.()).toBeUndefined();
});

it('does not call a slow database unreachable, but one that stops answering', async () => {
  const world = new VirtualWorld({ seed: 1, turn: () => new Promise(setImmediate) });
  const { clock, timers } = world;
  const [database, logger] = [aPart(), listLogger()];
  const store = databaseWithFiles({ database, files: aPart(), clock, timers, logger, meter: noMeter });
  await database.merge('silence', [aRow('a')]);
  await keys(store);
  await world.run(60_000);

  const { load } = database;
  database.load = (...args) => delay(timers, 10_000).then(() => load(...args));
  const [slow] = await Promise.all([keys(store), world.run(60_000)]);
  expect([slow, store.unreachable, logger.lines]).toEqual([['a'], undefined, []]);

  database.state = 'hangs';
  const [fromFiles] = await Promise.all([keys(store), world.run(60_000)]);
  expect([fromFiles, store.unreachable]).toEqual([['a'], expect.stringContaining('has not answered')]);
});

it('writes rows that the database missed before a restart', async () => {
  const first = aStore();
  first.database.state = 'unreachable';
  await first.store.merge('silence', [aRow('owed')]);
  await first.store.close();
  first.database.state = 'works';
  const { store } = aStore({ database: first.database, files: first.files });
  expect(await keys(store)).toEqual(['owed']);
  expect(await keys(first.database.rows)).toEqual(['owed']);
});

it('writes missed rows to the storage folder as soon as it is writable again', async () => {
  const { store, database, files } = aStore();
  files.state = 'unreachable';
  await store.merge('silence', [aRow('a'), aRow('b')]);
  await store.merge('nflog', [aRow('c')]);
  files.state = 'works';
  expect(await keys(files.rows)).toEqual([]);
  await store.merge('silence', [aRow('d')]);
  await expect.poll(() => keys(files.rows)).toEqual(['a', 'b', 'd']);
  await expect.poll(() => files.rows.load('nflog', 0)).toHaveLength(1);
  expect(await keys(database.rows)).toEqual(['a', 'b', 'd']);
});

it('works without the storage folder, and rejects rows when the database is unreachable as well', async () => {
  const { store, database, files, logger, unreachable } = aStore();
  files.state = 'unreachable';
  await store.merge('silence', [aRow('a'), aRow('b')]);
  await store.merge('silence', [aRow('c')]);
  expect(await keys(store)).toEqual(['a', 'b', 'c']);
  expect(logger.lines.filter(({ level }) => level === 'warn')).toHaveLength(1);
  // The row cannot be stored anywhere, so the caller has to keep it and try again.
  database.state = 'unreachable';
  await expect(store.merge('silence', [aRow('d')])).rejects.toMatchObject({ code: 'unavailable' });
  expect(unreachable).toEqual([1]);
});

it('finishes a running load when it is closed', async () => {
  const { store, database, files } = aStore();
  await files.rows.merge('silence', [aRow('a')]);
  database.load = () => {
    void store.close();
    return Promise.reject(new AppError('unavailable', 'closed'));
  };
  expect(await keys(store)).toEqual(['a']);
});

it('passes the epochs of rows and removals on to the database after an outage', async () => {
  const { store, database, files, unreachable } = aStore();
  await database.rows.merge('silence', [aRow('kept')]);
  database.state = 'unreachable';
  await store.merge('silence', [aRow('old', { epoch: 1 }), aRow('both', { epoch: 1 })]);
  await store.merge('silence', [aRow('both', { epoch: 2 })]);
  await store.remove('silence', [aRow('kept', { epoch: 1 })]);
  await database.rows.claim('', 2);
  // The files do not store epochs. With cells, they lose the rows of a tenant that has left.
  await files.rows.remove('silence', [aRow('old'), aRow('both')]);
  database.state = 'works';
  await expect.poll(() => unreachable).toEqual([1, 0]);
  expect(await keys(database.rows)).toEqual(['both', 'kept']);
});

it('ends an outage although a further row arrives during each write to the database', async () => {
  const { store, database, unreachable } = aStore();
  database.state = 'unreachable';
  await store.merge('silence', [aRow('during')]);
  const { merge } = database;
  let count = 0;
  database.merge = async (kind, rows) => {
    await delay(nodeTimers, 1);
    if (unreachable.at(-1) === 1) void store.merge('silence', [aRow(`later ${count++}`)]);
    await merge(kind, rows);
  };
  database.state = 'works';
  await expect.poll(() => unreachable).toEqual([1, 0]);
  await expect.poll(() => keys(database.rows)).toHaveLength(count + 1);
});
